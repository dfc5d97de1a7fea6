import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Producers and consumer groups that keep working while brokers restart, until STOP_FILE exists.
 *
 *     java -cp 'JARS/*' LiveApplication.java BOOTSTRAP STOP_FILE TRANSACTIONAL_TOPIC TOPIC...
 *
 * Every third transaction is aborted. The groups live-classic and live-consumer, named after their group protocols,
 * read all the topics.
 */
public class LiveApplication {
  static final int RECORDS_PER_ROUND = 10;
  static final Duration ROUND = Duration.ofMillis(500);

  static String bootstrap;
  static Path stopFile;

  public static void main(String[] args) throws Exception {
    bootstrap = args[0];
    stopFile = Path.of(args[1]);
    var topics = List.of(args).subList(2, args.length);
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      System.exit(1);
    });
    for (var protocol : List.of("classic", "consumer")) new Thread(() -> consume(protocol, topics)).start();
    produce(topics.get(0), topics.subList(1, topics.size()));
  }

  static Properties properties() {
    var properties = new Properties();
    properties.put("bootstrap.servers", bootstrap);
    for (var part : List.of("key", "value")) {
      properties.put(part + ".serializer", "org.apache.kafka.common.serialization.StringSerializer");
      properties.put(part + ".deserializer", "org.apache.kafka.common.serialization.StringDeserializer");
    }
    return properties;
  }

  static void produce(String transactionalTopic, List<String> topics) throws InterruptedException {
    var properties = properties();
    properties.put("transactional.id", "live");
    properties.put("transaction.timeout.ms", 300_000);
    properties.put("max.block.ms", 300_000);
    try (var plain = new KafkaProducer<String, String>(properties());
        var transactional = new KafkaProducer<String, String>(properties)) {
      transactional.initTransactions();
      for (int round = 0; !Files.exists(stopFile); ++round) {
        for (var topic : topics) send(plain, topic, round);
        transactional.beginTransaction();
        send(transactional, transactionalTopic, round);
        transactional.flush(); // An abort would discard records that were not sent yet.
        if (round % 3 == 1) transactional.abortTransaction(); else transactional.commitTransaction();
        Thread.sleep(ROUND.toMillis());
      }
    }
  }

  static void send(KafkaProducer<String, String> producer, String topic, int round) {
    for (int i = 0; i < RECORDS_PER_ROUND; ++i) producer.send(new ProducerRecord<>(topic, "key" + i, "round" + round));
  }

  static void consume(String protocol, List<String> topics) {
    var properties = properties();
    properties.put("group.id", "live-" + protocol);
    properties.put("group.protocol", protocol);
    properties.put("isolation.level", "read_committed");
    properties.put("auto.offset.reset", "latest");
    properties.put("auto.commit.interval.ms", 1000);
    try (var consumer = new KafkaConsumer<String, String>(properties)) {
      consumer.subscribe(topics);
      while (!Files.exists(stopFile)) consumer.poll(ROUND);
    }
  }
}
