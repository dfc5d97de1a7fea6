import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** The groups that ../groups.py describes, with Kafka's Java consumer. */
public class Members extends Thread implements ConsumerRebalanceListener {
  static String directory, bootstrap, sessionMs;
  final String group, protocol, load;
  final boolean commitsManually;
  final int member;

  public static void main(String[] arguments) {
    directory = arguments[0];
    bootstrap = arguments[1];
    sessionMs = arguments[2];
    var members = List.of(arguments).subList(3, arguments.length).stream()
        .flatMap(group -> List.of(new Members(group, 0), new Members(group, 1)).stream());
    members.forEach(Thread::start);
  }

  Members(String group, int member) {
    var words = group.split("-");
    this.group = group;
    this.member = member;
    protocol = words[1];
    commitsManually = words[2].equals("manual");
    load = words[3];
    setUncaughtExceptionHandler((thread, error) -> say("error", error));
  }

  Map<String, Object> settings() {
    var name = group + "-member-" + member;
    var settings = new HashMap<String, Object>(Map.of("bootstrap.servers", bootstrap, "group.id", group,
        "client.id", name, "auto.offset.reset", "earliest", "enable.auto.commit", !commitsManually,
        "max.poll.records", 10));
    if (protocol.equals("consumer")) settings.put("group.protocol", protocol);
    else settings.put("session.timeout.ms", sessionMs);
    if (group.endsWith("-impatient")) settings.put("max.poll.interval.ms", 8000);
    if (protocol.equals("static")) settings.put("group.instance.id", name);
    if (protocol.equals("cooperative")) {
      settings.put("partition.assignment.strategy", CooperativeStickyAssignor.class.getName());
    }
    return settings;
  }

  @Override
  public void run() {
    var consumer = new KafkaConsumer<>(settings(), new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(load), this);
    while (true) {
      try {
        poll(consumer);
      } catch (KafkaException error) {
        say("threw", error);
      }
      if (member == 1 && mustStall()) {
        say("stalled", "");
        while (mustStall()) pause(100);
      }
    }
  }

  void poll(KafkaConsumer<String, String> consumer) {
    var records = consumer.poll(Duration.ofMillis(200));
    if (records.isEmpty()) return;
    var positions = new StringJoiner(" ");
    records.forEach(record -> positions.add(record.partition() + ":" + record.offset()));
    say("read", positions);
    if (load.equals("lagging")) pause(300);
    if (commitsManually) consumer.commitSync();
  }

  boolean mustStall() {
    return Files.exists(Path.of(directory, "stall-" + group)) && !Files.exists(Path.of(directory, "resume"));
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    if (!partitions.isEmpty()) say("revoked", partitions);
  }

  @Override
  public void onPartitionsLost(Collection<TopicPartition> partitions) {
    if (!partitions.isEmpty()) say("lost", partitions);
  }

  static void pause(int milliseconds) {
    try {
      Thread.sleep(milliseconds);
    } catch (InterruptedException error) {
      throw new IllegalStateException(error);
    }
  }

  void say(String event, Object details) {
    System.out.println(System.currentTimeMillis() + " " + event + " " + group + " " + member + " " + details);
  }
}
