import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/**
 * Counts the values of a topic under the streams rebalance protocol until it meets LAST_WORD, then prints the count of
 * "word". The topic's name is also the application id. Arguments: BOOTSTRAP TOPIC LAST_WORD STATE_DIRECTORY.
 */
public class WordCount {
  public static void main(String[] arguments) throws Exception {
    String topic = arguments[1];
    String lastWord = arguments[2];
    var properties = new Properties();
    properties.put("bootstrap.servers", arguments[0]);
    properties.put("application.id", topic);
    properties.put("state.dir", arguments[3]);
    properties.put("group.protocol", "streams");
    properties.put("statestore.cache.max.bytes", "0");
    properties.put("default.key.serde", Serdes.StringSerde.class);
    properties.put("default.value.serde", Serdes.StringSerde.class);

    var total = new AtomicLong();
    var finished = new CompletableFuture<Void>();
    var builder = new StreamsBuilder();
    builder.<String, String>stream(topic)
        .groupBy((key, word) -> word)
        .count(Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("counts")))
        .toStream()
        .foreach((word, count) -> {
          if (word.equals("word")) total.set(count);
          if (word.equals(lastWord)) finished.complete(null);
        });
    try (var streams = new KafkaStreams(builder.build(), properties)) {
      streams.setUncaughtExceptionHandler(error -> {
        finished.completeExceptionally(error);
        return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
      });
      streams.start();
      finished.get();
    }
    System.out.println(total.get());
  }
}
