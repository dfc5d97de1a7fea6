import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

// A producer with its defaults, for test_order.py: Numbers BOOTSTRAP TOPIC RECORDS PER_SECOND.
// It fails unless every record is acknowledged.
public class Numbers {
  public static void main(String[] words) throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", words[0]);
    List<Future<?>> sent = new ArrayList<>();
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (int index = 0; index < Integer.parseInt(words[2]); index++) {
        sent.add(producer.send(new ProducerRecord<>(words[1], "record-" + index + ";")));
        Thread.sleep(1000 / Integer.parseInt(words[3]));
      }
    }
    for (var one : sent) one.get();
    System.out.println("{\"acknowledged\":" + sent.size() + "}");
  }
}
