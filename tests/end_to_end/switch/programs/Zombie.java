import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Two producers of one transactional id. When told `return`, the fenced one fails a record and aborts, which makes it
 * ask for a new epoch. Then each tries to commit a record. Arguments: DIRECTORY BOOTSTRAP TOPIC
 */
public class Zombie {
  static String topic;

  public static void main(String[] arguments) throws Exception {
    topic = arguments[2];
    Map<String, Object> settings = Map.of("bootstrap.servers", arguments[1], "transactional.id", topic);
    var zombie = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    zombie.initTransactions();
    commit(zombie, "first");
    var successor = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    successor.initTransactions();
    commit(successor, "successor before");
    say("replaced");

    while (!Files.exists(Path.of(arguments[0], "return"))) Thread.sleep(100);
    try {
      zombie.beginTransaction();
      zombie.send(new ProducerRecord<>(topic, "x".repeat(2 << 20)));  // above max.request.size
      zombie.abortTransaction();
      commit(zombie, "zombie");
    } catch (KafkaException error) {
      say("refused " + error + " " + error.getCause());
    }
    commit(successor, "successor after");
    say("stopped");
  }

  static void commit(KafkaProducer<String, String> producer, String value) {
    producer.beginTransaction();
    producer.send(new ProducerRecord<>(topic, value));
    producer.commitTransaction();
  }

  static void say(String event) {
    System.out.println(System.currentTimeMillis() + " " + event);
  }
}
