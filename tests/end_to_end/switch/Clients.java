import java.io.FileReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/** The roles that applications.py describes, with Kafka's Java clients. Arguments: DIRECTORY NAME ROLE... */
public class Clients {
  static final Duration POLL = Duration.ofMillis(100);
  static final Properties COMMON = new Properties();
  static Path directory;
  static long pauseMs;
  static String input;
  static Map<String, String> classicTimers;

  public static void main(String[] arguments) throws Exception {
    directory = Path.of(arguments[0]);
    pauseMs = Long.parseLong(Files.readString(directory.resolve("pause-ms")));
    COMMON.load(new FileReader(directory.resolve("java.properties").toFile()));
    classicTimers = Map.of("session.timeout.ms", Files.readString(directory.resolve("session-ms")),
        "heartbeat.interval.ms", Files.readString(directory.resolve("heartbeat-ms")));
    input = arguments[1] + "-in";
    for (var role : List.of(arguments).subList(2, arguments.length)) {
      var name = arguments[1] + "-" + role;
      new Thread(() -> {
        try {
          run(withoutMember(role), name);
          say("stopped", name, "");
        } catch (Throwable error) {
          fail(name, error);
        }
      }).start();
    }
  }

  static void run(String role, String name) throws Exception {
    switch (role) {
      case "idempotent" -> produce(name);
      case "transactional" -> transact(name);
      case "transform" -> transform(name);
      case "streams" -> count(name, "classic");
      case "newstreams" -> count(name, "streams");
      default -> consume(role, name);
    }
  }

  static String withoutMember(String name) {
    return name.split("\\.")[0];
  }

  static void say(String event, String name, Object detail) {
    System.out.println(System.currentTimeMillis() + " " + event + " " + name + " " + detail);
  }

  static <T> T fail(String name, Throwable error) {
    error.printStackTrace();
    say("error", name, error.toString().replace('\n', ' '));
    return null;
  }

  static boolean keepsRunning(String kind) {
    return !Files.exists(directory.resolve("stop-" + kind));
  }

  static Properties settings(String name, Object... pairs) {
    var properties = (Properties) COMMON.clone();
    properties.put("client.id", name);
    for (int i = 0; i < pairs.length; i += 2) properties.put(pairs[i], pairs[i + 1]);
    return properties;
  }

  static KafkaProducer<String, String> producer(Properties properties) {
    return new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
  }

  static KafkaConsumer<String, String> consumer(String name, String protocol, Object... pairs) {
    var properties = settings(name, pairs);
    properties.putAll(Map.of("group.id", withoutMember(name), "isolation.level", "read_committed",
        "auto.offset.reset", "earliest", "enable.auto.commit", "false", "group.protocol", protocol));
    if (protocol.equals("classic")) properties.putAll(classicTimers);
    return new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
  }

  record LossReporter(String name) implements ConsumerRebalanceListener {
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}

    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

    public void onPartitionsLost(Collection<TopicPartition> partitions) {
      if (!partitions.isEmpty()) say("lost", name, partitions);
    }
  }

  static void produce(String name) throws Exception {
    try (var producer = producer(settings(name))) {
      for (int number = 0; keepsRunning("producers"); ++number) {
        int sent = number;
        producer.send(new ProducerRecord<>(input, number % 2, name, name + ":" + number), (metadata, error) -> {
          if (error == null) say("acknowledged", name, sent);
          else fail(name, error);
        });
        Thread.sleep(pauseMs);
      }
    }
  }

  static void transact(String name) throws Exception {
    try (var producer = producer(settings(name, "transactional.id", name))) {
      producer.initTransactions();
      for (int round = 0; keepsRunning("producers"); ++round) {
        producer.beginTransaction();
        for (int number : List.of(2 * round, 2 * round + 1)) {
          producer.send(new ProducerRecord<>(input, number % 2, name, name + ":" + number)).get();
        }
        if (round % 3 == 1) {
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
          for (int number : List.of(2 * round, 2 * round + 1)) say("acknowledged", name, number);
        }
        Thread.sleep(100);
      }
    }
  }

  static Map<TopicPartition, OffsetAndMetadata> positions(ConsumerRecords<String, String> records) {
    var offsets = new HashMap<TopicPartition, OffsetAndMetadata>();
    records.forEach(record -> offsets.put(new TopicPartition(record.topic(), record.partition()),
        new OffsetAndMetadata(record.offset() + 1, record.leaderEpoch(), "")));
    return offsets;
  }

  static void transform(String name) {
    try (var consumer = consumer(name, "classic"); var producer = producer(settings(name, "transactional.id", name))) {
      producer.initTransactions();
      consumer.subscribe(List.of(input), new LossReporter(name));
      while (keepsRunning("consumers")) {
        var records = consumer.poll(POLL);
        if (records.isEmpty()) continue;
        producer.beginTransaction();
        for (var record : records) {
          producer.send(new ProducerRecord<>(withoutMember(name), record.partition(), null, record.value()));
        }
        producer.sendOffsetsToTransaction(positions(records), consumer.groupMetadata());
        producer.commitTransaction();
        say("transformed", name, records.count());
      }
    }
  }

  static void consume(String role, String name) {
    var pairs = role.equals("static") ? new Object[] {"group.instance.id", name} : new Object[0];
    try (var consumer = consumer(name, role.equals("consumer") ? "consumer" : "classic", pairs)) {
      if (role.equals("assign")) consumer.assign(List.of(new TopicPartition(input, 0), new TopicPartition(input, 1)));
      else consumer.subscribe(List.of(input), new LossReporter(name));
      while (keepsRunning("consumers")) {
        var records = consumer.poll(POLL);
        if (records.isEmpty()) continue;
        records.forEach(record -> say("read", name, record.partition() + " " + record.offset()));
        var offsets = positions(records);
        try {
          consumer.commitSync(offsets);
          offsets.forEach((partition, next) -> say("committed", name, partition.partition() + " " + next.offset()));
        } catch (CommitFailedException | RebalanceInProgressException error) {
          say("rebalanced", name, error);
        } catch (UnknownMemberIdException error) {
          // The consumer protocol throws this if the session has expired, which only the kills may cause.
          if (!Files.exists(directory.resolve("brokers-are-killed"))) throw error;
          say("rebalanced", name, error);
        }
      }
    }
  }

  static void count(String name, String protocol) throws InterruptedException {
    var properties = settings(name, "application.id", name, "processing.guarantee", "exactly_once_v2",
        "state.dir", directory.resolve("state").toString(), "statestore.cache.max.bytes", 0,
        "commit.interval.ms", 300, "default.key.serde", Serdes.StringSerde.class,
        "default.value.serde", Serdes.StringSerde.class);
    if (protocol.equals("classic")) properties.putAll(classicTimers);
    else properties.put("group.protocol", protocol);
    var builder = new StreamsBuilder();
    builder.<String, String>stream(input)
        .groupBy((key, value) -> value.split(":")[0])
        .count(Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("counts")))
        .toStream()
        .peek((key, count) -> say("counted", name, count))
        .mapValues(count -> count.toString())
        .to(name);
    try (var streams = new KafkaStreams(builder.build(), properties)) {
      streams.setUncaughtExceptionHandler(error -> fail(name, error));
      streams.start();
      while (keepsRunning("consumers")) Thread.sleep(POLL.toMillis());
    }
  }
}
