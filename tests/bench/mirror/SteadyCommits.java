import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Producers that commit every 100 ms, like the threads of a Streams application with exactly_once_v2. A transaction
 * has five records, or one for each partition if that is more. A producer ends at its first error or after SECONDS.
 *
 *     java -cp 'JARS/*' SteadyCommits.java BOOTSTRAP TOPIC PARTITIONS PRODUCERS SECONDS
 */
public class SteadyCommits {
  private static final long INTERVAL_MS = 100;

  public static void main(String[] args) throws InterruptedException {
    int producers = Integer.parseInt(args[3]);
    long deadline = System.currentTimeMillis() + 1000 * Long.parseLong(args[4]);
    var ready = new CountDownLatch(producers);
    for (int i = 0; i < producers; ++i) {
      Map<String, Object> config = Map.of("bootstrap.servers", args[0], "transactional.id", args[1] + "-" + i,
          "buffer.memory", 1 << 20);
      new Thread(() -> run(config, args[1], Integer.parseInt(args[2]), deadline, ready)).start();
    }
    ready.await();
    System.out.println("ready");
  }

  private static void run(Map<String, Object> config, String topic, int partitions, long deadline, CountDownLatch ready) {
    try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
      producer.initTransactions();
      ready.countDown();
      ready.await();
      Thread.sleep(ThreadLocalRandom.current().nextLong(INTERVAL_MS));
      for (long now = System.currentTimeMillis(); now < deadline; now = System.currentTimeMillis()) {
        producer.beginTransaction();
        try {
          for (int i = 0; i < Math.max(5, partitions); ++i)
            producer.send(new ProducerRecord<>(topic, i % partitions, null, new byte[100]));
          Thread.sleep(Math.max(0, now + INTERVAL_MS - System.currentTimeMillis()));
          producer.commitTransaction();
        } catch (RuntimeException error) {
          producer.abortTransaction();
          return;
        }
      }
    } catch (InterruptedException error) {
      Thread.currentThread().interrupt();
    }
  }
}
