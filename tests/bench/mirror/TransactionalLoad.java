import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Commits transactions of one record per partition, and prints records per second without the first transaction.
 *
 *     java -cp 'JARS/*' TransactionalLoad.java BOOTSTRAP TOPIC PARTITIONS TRANSACTIONS
 */
public class TransactionalLoad {
  public static void main(String[] args) {
    String topic = args[1];
    int partitions = Integer.parseInt(args[2]);
    int transactions = Integer.parseInt(args[3]);
    Map<String, Object> config = Map.of("bootstrap.servers", args[0], "transactional.id", topic);
    try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
      producer.initTransactions();
      long begin = 0;
      for (int i = 0; i < transactions; ++i) {
        if (i == 1) begin = System.nanoTime();
        producer.beginTransaction();
        for (int partition = 0; partition < partitions; ++partition)
          producer.send(new ProducerRecord<>(topic, partition, null, new byte[100]));
        producer.commitTransaction();
      }
      System.out.println(1e9 * partitions * (transactions - 1) / (System.nanoTime() - begin));
    }
  }
}
