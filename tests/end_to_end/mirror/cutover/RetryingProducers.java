import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.UUID;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Three transactional producers for TOPIC and three for beside-TOPIC, which begin again with a new producer after every
 * error. Arguments: BOOTSTRAP PASSWORD TOPIC DIRECTORY.
 *
 * They run until DIRECTORY/stop-producers exists. Each line of output is an event and its subject.
 */
public class RetryingProducers {
  static final long PAUSE_MS = 300;
  static final Properties COMMON = new Properties();
  static Path stop;

  public static void main(String[] arguments) {
    COMMON.put("bootstrap.servers", arguments[0]);
    COMMON.put("security.protocol", "SASL_PLAINTEXT");
    COMMON.put("sasl.mechanism", "PLAIN");
    COMMON.put("sasl.jaas.config", "org.apache.kafka.common.security.plain.PlainLoginModule required "
        + "username=\"application\" password=\"" + arguments[1] + "\";");
    COMMON.put("transaction.timeout.ms", 120_000);
    stop = Path.of(arguments[3], "stop-producers");
    for (var topic : List.of(arguments[2], "beside-" + arguments[2])) {
      for (int number = 0; number < 3; ++number) {
        var id = topic + "-" + number;
        new Thread(() -> run(topic, id)).start();
      }
    }
  }

  static void run(String topic, String id) {
    var properties = (Properties) COMMON.clone();
    properties.put("transactional.id", id);
    while (!Files.exists(stop)) {
      var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
      try {
        producer.initTransactions();
        System.out.println("initialized " + id);
        while (!Files.exists(stop)) transact(producer, topic, id);
      } catch (Exception error) {
        System.err.println(id + ": " + error);
        System.out.println("failed " + id);
      } finally {
        producer.close(Duration.ZERO); // leaves an open transaction to the next producer
      }
    }
    System.out.println("stopped " + id);
  }

  static void transact(KafkaProducer<String, String> producer, String topic, String id) throws Exception {
    var values = List.of(id + ":" + UUID.randomUUID(), id + ":" + UUID.randomUUID());
    producer.beginTransaction();
    for (int partition = 0; partition < values.size(); ++partition) {
      Thread.sleep(PAUSE_MS);
      producer.send(new ProducerRecord<>(topic, partition, null, values.get(partition))).get();
    }
    producer.commitTransaction();
    values.forEach(value -> System.out.println("acknowledged " + value));
  }
}
