import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Copies a topic of one partition in transactions, and commits only after every 50 records.
 * Arguments: DIRECTORY BOOTSTRAP INPUT OUTPUT
 */
public class BatchLoop implements ConsumerRebalanceListener {
  static KafkaProducer<String, String> producer;
  static int uncommitted;

  public static void main(String[] arguments) {
    var input = new TopicPartition(arguments[2], 0);
    var output = arguments[3];
    producer = new KafkaProducer<>(Map.of("bootstrap.servers", arguments[1], "transactional.id", output),
        new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    Map<String, Object> settings = Map.of("bootstrap.servers", arguments[1], "group.id", output,
        "auto.offset.reset", "earliest", "enable.auto.commit", false, "max.poll.records", 1);
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(input.topic()), new BatchLoop());
    while (uncommitted > 0 || !Files.exists(Path.of(arguments[0], "stop"))) {
      for (var record : consumer.poll(Duration.ofMillis(100))) {
        if (uncommitted++ == 0) producer.beginTransaction();
        producer.send(new ProducerRecord<>(output, record.value()));
        if (uncommitted < 50) continue;
        try {
          var next = new OffsetAndMetadata(record.offset() + 1);
          producer.sendOffsetsToTransaction(Map.of(input, next), consumer.groupMetadata());
          producer.commitTransaction();
          uncommitted = 0;
          say("committed " + next.offset());
        } catch (CommitFailedException error) {
          consumer.seek(input, record.offset() + 1 - uncommitted);
          abort();
        }
      }
    }
    say("stopped");
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    if (uncommitted > 0) abort();
  }

  static void abort() {
    producer.abortTransaction();
    uncommitted = 0;
    say("aborted");
  }

  static void say(String event) {
    System.out.println(System.currentTimeMillis() + " " + event);
  }
}
