import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.processor.StateRestoreListener;
import org.apache.kafka.streams.processor.api.ContextualProcessor;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;

/** The Java fleets that ../fleets.py describes. Each thread stands for a pod. */
public class Fleet extends Thread implements ConsumerRebalanceListener, StateRestoreListener {
  static final String TOPIC = "numbers";
  static final ArrayDeque<Fleet> members = new ArrayDeque<>();
  static String directory, bootstrap, kind;
  static int started;

  final int number = started++;
  volatile boolean isStopping;
  Runnable commit = () -> {};

  public static void main(String[] arguments) {
    directory = arguments[0];
    bootstrap = arguments[1];
    kind = arguments[2];
    int size = Integer.parseInt(arguments[3]);
    for (boolean hasGrown = false;; pause(20)) {
      if (!hasGrown && isTold("grow")) {
        hasGrown = true;
        size += 3;
      }
      while (members.size() < size) add();
      if (!isTold("churn") || isTold("rest")) continue;
      add();
      pause(2000);
      members.remove().isStopping = true;
      pause(2000);
    }
  }

  static void add() {
    members.add(new Fleet());
    members.getLast().start();
  }

  @Override
  public void run() {
    try {
      if (kind.equals("streams")) count();
      else consume();
    } catch (RuntimeException error) {
      error.printStackTrace();
      say("error", error);
    }
  }

  void consume() {
    boolean isExact = kind.endsWith("exact");
    var settings = new HashMap<String, Object>(Map.of("bootstrap.servers", bootstrap, "group.id", kind,
        "client.id", "consumer-" + kind + "-1", "auto.offset.reset", "earliest", "enable.auto.commit", !isExact));
    if (kind.equals("consumer")) settings.put("group.protocol", kind);
    if (isExact || kind.equals("cooperative")) {
      settings.put("partition.assignment.strategy", CooperativeStickyAssignor.class.getName());
    }
    Map<String, Object> transactional = Map.of("bootstrap.servers", bootstrap, "transactional.id", kind + number,
        "buffer.memory", 1 << 20);
    var text = new StringSerializer();
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        var producer = isExact ? new KafkaProducer<>(transactional, text, text) : null) {
      if (isExact) producer.initTransactions();
      else commit = consumer::commitSync;
      consumer.subscribe(List.of(TOPIC), this);
      while (!isStopping) {
        var records = consumer.poll(Duration.ofMillis(200));
        records.forEach(record -> say("read", record.partition() + " " + record.offset()));
        if (isExact && !records.isEmpty()) copy(records, consumer, producer);
      }
    }
  }

  void copy(ConsumerRecords<String, String> records, KafkaConsumer<String, String> consumer,
      KafkaProducer<String, String> producer) {
    if (kind.equals("slowexact")) pause(2000);
    producer.beginTransaction();
    try {
      records.forEach(record -> producer.send(new ProducerRecord<>(kind, record.partition(), null, record.value())));
      producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
      producer.commitTransaction();
    } catch (CommitFailedException error) {
      producer.abortTransaction();
      for (var partition : records.partitions()) consumer.seek(partition, records.records(partition).get(0).offset());
    }
  }

  void count() {
    var settings = new Properties();
    settings.putAll(Map.of("bootstrap.servers", bootstrap, "application.id", kind,
        "processing.guarantee", "exactly_once_v2", "state.dir", directory + "/state-" + number));
    var store = Stores.keyValueStoreBuilder(Stores.persistentKeyValueStore("counts"), Serdes.String(), Serdes.Long());
    var topology = new Topology()
        .addSource("in", new StringDeserializer(), new StringDeserializer(), TOPIC)
        .addProcessor("count", Counter::new, "in")
        .addStateStore(store, "count")
        .addSink("out", kind, new StringSerializer(), new StringSerializer(),
            (topic, key, value, count) -> Optional.of(Set.of(Integer.parseInt(key))), "count");
    var streams = new KafkaStreams(topology, settings);
    streams.setGlobalStateRestoreListener(this);
    streams.setUncaughtExceptionHandler(error -> {
      error.printStackTrace();
      say("error", error);
      return null;
    });
    streams.start();
    while (!isStopping) pause(100);
    // By default an instance does not leave, and its group waits for its session to expire.
    streams.close(new KafkaStreams.CloseOptions().leaveGroup(true));
  }

  class Counter extends ContextualProcessor<String, String, String, String> {
    @Override
    public void process(Record<String, String> record) {
      var position = context().recordMetadata().orElseThrow();
      say("read", position.partition() + " " + position.offset());
      KeyValueStore<String, Long> store = context().getStateStore("counts");
      long count = Objects.requireNonNullElse(store.get("count"), 0L) + 1;
      store.put("count", count);
      context().forward(new Record<>(String.valueOf(position.partition()), String.valueOf(count), record.timestamp()));
    }
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}

  /** The automatic commit precedes a cooperative rebalance, during which the member reads on. */
  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    try {
      commit.run();
    } catch (CommitFailedException | RebalanceInProgressException error) {
      say("threw", error);
    }
  }

  @Override
  public void onPartitionsLost(Collection<TopicPartition> partitions) {
    if (!partitions.isEmpty() && !isStopping) say("lost", partitions);  // as every close() during a rebalance does
  }

  @Override
  public void onRestoreStart(TopicPartition partition, String store, long first, long end) {}

  @Override
  public void onBatchRestored(TopicPartition partition, String store, long end, long count) {
    if (count > 0) say("restored", partition.partition() + " " + count);
  }

  @Override
  public void onRestoreEnd(TopicPartition partition, String store, long count) {}

  static boolean isTold(String instruction) {
    return Files.exists(Path.of(directory, instruction));
  }

  static void pause(int milliseconds) {
    try {
      Thread.sleep(milliseconds);
    } catch (InterruptedException error) {
      throw new IllegalStateException(error);
    }
  }

  void say(String event, Object details) {
    System.out.println(System.currentTimeMillis() + " " + event + " " + number + " " + details);
  }
}
