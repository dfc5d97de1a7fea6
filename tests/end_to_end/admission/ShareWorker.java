import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;

/** BOOTSTRAP GROUP TOPIC: asks a share group for five records, and prints how many the first poll has acquired. */
public class ShareWorker {
  public static void main(String[] arguments) throws Exception {
    try (var admin = Admin.create(Map.of("bootstrap.servers", arguments[0]))) {
      var earliest = new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
      var group = new ConfigResource(ConfigResource.Type.GROUP, arguments[1]);
      admin.incrementalAlterConfigs(Map.of(group, List.of(earliest))).all().get();
    }
    var settings = Map.<String, Object>of("bootstrap.servers", arguments[0], "group.id", arguments[1], "max.poll.records", 5);
    try (var worker = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      worker.subscribe(List.of(arguments[2]));
      int count = 0;
      while (count == 0) count = worker.poll(Duration.ofSeconds(1)).count();
      worker.commitSync();
      System.out.println(count);
    }
  }
}
