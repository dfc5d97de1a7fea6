import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Idempotent producers that write PRODUCER:NUMBER to all partitions in turn. Every record is a batch, so after a pause
 * five requests are in flight, and more wait.
 * Arguments: DIRECTORY BOOTSTRAP TOPIC PRODUCERS MILLISECONDS_BETWEEN_RECORDS
 */
public class Producers {
  public static void main(String[] arguments) throws Exception {
    var topic = arguments[2];
    var producers = new ArrayList<KafkaProducer<String, String>>();
    while (producers.size() < Integer.parseInt(arguments[3])) {
      Map<String, Object> settings = Map.of("bootstrap.servers", arguments[1], "enable.idempotence", true,
          "client.id", topic + "-" + producers.size(), "max.in.flight.requests.per.connection", 5, "batch.size", 0);
      producers.add(new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer()));
    }
    int partitions = producers.get(0).partitionsFor(topic).size();
    for (int number = 0; !Files.exists(Path.of(arguments[0], "stop")); ++number) {
      for (int index = 0; index < producers.size(); ++index) {
        int partition = (number + index) % partitions;
        var value = index + ":" + number;
        producers.get(index).send(new ProducerRecord<>(topic, partition, null, value), (metadata, error) ->
            say(error == null ? "acknowledged " + partition + " " + value : "error " + value + " " + error));
      }
      Thread.sleep(Long.parseLong(arguments[4]));
    }
    producers.forEach(KafkaProducer::close);
    say("stopped");
  }

  static void say(String event) {
    System.out.println(System.currentTimeMillis() + " " + event);
  }
}
