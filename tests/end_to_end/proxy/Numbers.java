import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

// A producer with its defaults, for test_order.py: Numbers BOOTSTRAP TOPIC.
// It writes 50 records a second until its standard input ends, and lists those that have failed.
public class Numbers {
  public static void main(String[] words) throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", words[0]);
    List<Future<?>> sent = new ArrayList<>();
    var input = new FutureTask<>(System.in::read);
    new Thread(input).start();
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (int index = 0; !input.isDone(); index++) {
        sent.add(producer.send(new ProducerRecord<>(words[1], "record-" + index + ";")));
        Thread.sleep(20);
      }
    }
    List<Integer> failed = new ArrayList<>();
    for (int index = 0; index < sent.size(); index++) {
      try {
        sent.get(index).get();
      } catch (ExecutionException error) {
        failed.add(index);
      }
    }
    System.out.println("{\"acknowledged\":" + (sent.size() - failed.size()) + ",\"failed\":" + failed + "}");
  }
}
