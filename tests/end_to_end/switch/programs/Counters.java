import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.apache.kafka.common.serialization.LongSerializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.processor.StateRestoreListener;

/** The Kafka Streams applications that ../counters.py describes. */
public class Counters {
  static final int PARTITIONS = 2, BUSY_KEYS = 200;
  static String directory, bootstrap;
  static int keys;

  public static void main(String[] arguments) throws InterruptedException {
    directory = arguments[0];
    bootstrap = arguments[1];
    keys = Integer.parseInt(arguments[2]);
    var applications = List.of(arguments).subList(3, arguments.length);
    var producer = new KafkaProducer<>(Map.of("bootstrap.servers", bootstrap, "linger.ms", 20, "batch.size", 1 << 18),
        new IntegerSerializer(), new LongSerializer());
    for (var application : applications) {
      for (int key = 0; key < keys; ++key) send(producer, application + "-counts-changelog", key, 1);
    }
    producer.flush();
    var instances = applications.stream()
        .flatMap(application -> IntStream.range(0, 2).mapToObj(member -> instance(application, member)))
        .toList();
    instances.forEach(KafkaStreams::start);

    long sent = 0;
    for (; !isTold("stop-input"); ++sent) {
      int busy = (int) (sent % BUSY_KEYS);
      int key = busy * (keys / BUSY_KEYS) + busy % PARTITIONS;
      for (var application : applications) send(producer, application + "-in", key, sent);
      Thread.sleep(50);
    }
    producer.close();
    say("sent", sent);
    while (!isTold("stop")) Thread.sleep(100);
    instances.forEach(KafkaStreams::close);
    say("stopped", "");
  }

  static void send(KafkaProducer<Integer, Long> producer, String topic, int key, long value) {
    producer.send(new ProducerRecord<>(topic, key % PARTITIONS, key, value), (metadata, error) -> {
      if (error != null) say("error", error);
    });
  }

  static KafkaStreams instance(String application, int member) {
    var label = application + " " + member + " ";
    var words = application.split("-");
    var settings = new Properties();
    settings.putAll(Map.of("bootstrap.servers", bootstrap, "application.id", application,
        "client.id", application + "-member-" + member, "state.dir", directory + "/state-" + member));
    if (words[1].equals("streams")) settings.put("group.protocol", "streams");
    if (words[2].equals("eos")) settings.put("processing.guarantee", "exactly_once_v2");
    var builder = new StreamsBuilder();
    builder.stream(application + "-in", Consumed.with(Serdes.Integer(), Serdes.Long()))
        .peek((key, number) -> say("processed", label + number))
        .groupByKey()
        .count(Materialized.as("counts"))
        .toStream()
        .to(application + "-out");
    var streams = new KafkaStreams(builder.build(), settings);
    streams.setGlobalStateRestoreListener(new RestoreReporter(label));
    streams.setUncaughtExceptionHandler(error -> {
      error.printStackTrace();
      say("error", label + error);
      return null;
    });
    return streams;
  }

  record RestoreReporter(String label) implements StateRestoreListener {
    public void onRestoreStart(TopicPartition partition, String store, long first, long end) {}

    public void onBatchRestored(TopicPartition partition, String store, long end, long count) {
      say("restored", label + count);
    }

    public void onRestoreEnd(TopicPartition partition, String store, long count) {}
  }

  static boolean isTold(String instruction) {
    return Files.exists(Path.of(directory, instruction));
  }

  static void say(String event, Object details) {
    System.out.println(System.currentTimeMillis() + " " + event + " " + details);
  }
}
