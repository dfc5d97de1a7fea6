import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/**
 * An idempotent and a transactional producer, a consumer group, and an exactly-once Streams application that counts
 * each producer's records into TOPIC-counts. Arguments: BOOTSTRAP PASSWORD TOPIC DIRECTORY.
 *
 * The producers write until they are fenced or DIRECTORY/stop-producers exists, and the others read until
 * DIRECTORY/stop-consumers does. Each line of output is an event and its subject.
 */
public class Applications {
  interface Task {
    void run() throws Exception;
  }

  static final Duration PAUSE = Duration.ofMillis(200);
  static final Properties COMMON = new Properties();
  static String topic;
  static Path directory;

  public static void main(String[] arguments) {
    COMMON.put("bootstrap.servers", arguments[0]);
    COMMON.put("security.protocol", "SASL_PLAINTEXT");
    COMMON.put("sasl.mechanism", "PLAIN");
    COMMON.put("sasl.jaas.config", "org.apache.kafka.common.security.plain.PlainLoginModule required "
        + "username=\"application\" password=\"" + arguments[1] + "\";");
    COMMON.put("transaction.timeout.ms", 120_000);
    topic = arguments[2];
    directory = Path.of(arguments[3]);
    start("idempotent", () -> produce("idempotent", false));
    start("transactional", () -> produce("transactional", true));
    start("consumer", Applications::consume);
    start("streams", Applications::count);
  }

  static void start(String name, Task task) {
    new Thread(() -> {
      try {
        task.run();
        System.out.println("stopped " + name);
      } catch (Exception error) {
        fail(error);
      }
    }).start();
  }

  static <T> T fail(Throwable error) {
    error.printStackTrace();
    Runtime.getRuntime().halt(1);
    return null;
  }

  static boolean keepsRunning(String role) {
    return !Files.exists(directory.resolve("stop-" + role));
  }

  static void produce(String name, boolean isTransactional) throws Exception {
    var properties = (Properties) COMMON.clone();
    if (isTransactional) properties.put("transactional.id", topic + "-producer");
    try (var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
      if (isTransactional) producer.initTransactions();
      try {
        for (int round = 0; keepsRunning("producers"); ++round) {
          var values = List.of(name + ":" + UUID.randomUUID(), name + ":" + UUID.randomUUID());
          if (isTransactional) producer.beginTransaction();
          for (int partition = 0; partition < values.size(); ++partition) {
            producer.send(new ProducerRecord<>(topic, partition, null, values.get(partition))).get();
            if (!isTransactional) System.out.println("acknowledged " + values.get(partition));
            Thread.sleep(PAUSE.toMillis());
          }
          if (isTransactional && round % 3 == 1) {
            producer.abortTransaction();
          } else if (isTransactional) {
            producer.commitTransaction();
            values.forEach(value -> System.out.println("acknowledged " + value));
          }
        }
      } catch (ExecutionException error) {
        if (!(error.getCause() instanceof TopicAuthorizationException)) throw error;
        if (isTransactional) producer.abortTransaction();
        System.out.println("fenced " + name);
      }
    }
  }

  static void consume() {
    var properties = (Properties) COMMON.clone();
    properties.put("group.id", topic + "-group");
    properties.put("isolation.level", "read_committed");
    properties.put("auto.offset.reset", "earliest");
    try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (keepsRunning("consumers")) {
        consumer.poll(PAUSE).forEach(record -> System.out.println("consumed " + record.value()));
      }
      consumer.commitSync();
    }
  }

  static void count() throws InterruptedException {
    var properties = (Properties) COMMON.clone();
    properties.put("application.id", topic + "-streams");
    properties.put("processing.guarantee", "exactly_once_v2");
    properties.put("state.dir", directory.resolve("state").toString());
    properties.put("statestore.cache.max.bytes", 0);
    properties.put("commit.interval.ms", 1000);
    properties.put("repartition.purge.interval.ms", 1000);
    properties.put("session.timeout.ms", 15_000); // Streams does not leave its group when it closes.
    properties.put("default.key.serde", Serdes.StringSerde.class);
    properties.put("default.value.serde", Serdes.StringSerde.class);
    var builder = new StreamsBuilder();
    builder.<String, String>stream(topic)
        .groupBy((key, value) -> value.split(":")[0])
        .count(Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("counts")))
        .toStream()
        .mapValues(count -> count.toString())
        .to(topic + "-counts");
    try (var streams = new KafkaStreams(builder.build(), properties)) {
      streams.setUncaughtExceptionHandler(error -> fail(error));
      streams.start();
      while (keepsRunning("consumers")) Thread.sleep(PAUSE.toMillis());
    }
  }
}
