import java.io.FileReader;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Prints the values of a topic until a signal stops it. Arguments: a properties file and the topic. */
public class SiteReader {
  private static volatile boolean isStopping;

  public static void main(String[] arguments) throws Exception {
    var properties = new Properties();
    properties.load(new FileReader(arguments[0]));
    var reader = Thread.currentThread();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      isStopping = true;
      try {
        reader.join();
      } catch (InterruptedException ignored) {
        // The JVM ends anyway.
      }
    }));
    try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(arguments[1]));
      while (!isStopping) {
        consumer.poll(Duration.ofMillis(100)).forEach(record -> System.out.println("read " + record.value()));
      }
      consumer.commitSync();
    }
  }
}
