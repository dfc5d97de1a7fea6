import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** The consumer that ../test_switch_gaps.py describes. */
public class Position {
  public static void main(String[] arguments) {
    var topic = arguments[2];
    var isMember = arguments[4].equals("group");
    var settings = new HashMap<String, Object>(Map.of("bootstrap.servers", arguments[1]));
    if (isMember) settings.put("group.id", arguments[3]);
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    if (isMember) consumer.subscribe(List.of(topic));
    else consumer.assign(List.of(new TopicPartition(topic, 0)));
    while (true) {
      for (var record : consumer.poll(Duration.ofSeconds(1))) {
        if (record.value().startsWith("!")) System.out.println(System.currentTimeMillis() + " read " + record.value());
      }
    }
  }
}
