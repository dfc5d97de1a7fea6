import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.management.JMException;
import javax.management.ObjectName;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsReporter;

/** A broker's plugin that tells each connection to the port `request.counts.port` how many requests the broker has
 * completed. Unlike a client of JMX, it needs no JVM of its own, whose start would disturb the measurement. */
public class RequestCounts implements MetricsReporter {
  static final AtomicBoolean isStarted = new AtomicBoolean();  // a node that is also a controller has several instances

  static void serve(int port) {
    try (var listener = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      while (true) {
        try (var client = listener.accept()) {
          for (String request : List.of("Produce", "FetchConsumer", "FetchFollower")) {
            var name = new ObjectName("kafka.network:type=RequestMetrics,name=TotalTimeMs,request=" + request);
            Object count = ManagementFactory.getPlatformMBeanServer().getAttribute(name, "Count");
            client.getOutputStream().write((request + " " + count + "\n").getBytes());
          }
        }
      }
    } catch (IOException | JMException error) {
      throw new IllegalStateException(error);
    }
  }

  public void configure(Map<String, ?> properties) {
    if (isStarted.getAndSet(true)) return;
    int port = Integer.parseInt(properties.get("request.counts.port").toString());
    var thread = new Thread(() -> serve(port));
    thread.setDaemon(true);
    thread.start();
  }

  public void init(List<KafkaMetric> metrics) {}
  public void metricChange(KafkaMetric metric) {}
  public void metricRemoval(KafkaMetric metric) {}
  public void close() {}
}
