import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/**
 * Counts the values of a topic exactly once, through the topics counter-counts-repartition and counter-counts-changelog,
 * until SIGTERM. Arguments: BOOTSTRAP INPUT OUTPUT STATE_DIRECTORY.
 */
public class ClickCounts {
  public static void main(String[] arguments) {
    var properties = new Properties();
    properties.put("bootstrap.servers", arguments[0]);
    properties.put("application.id", "counter");
    properties.put("state.dir", arguments[3]);
    properties.put("processing.guarantee", "exactly_once_v2");
    properties.put("commit.interval.ms", "2000");
    properties.put("transaction.timeout.ms", "120000");
    properties.put("repartition.purge.interval.ms", "5000");
    properties.put("default.key.serde", Serdes.StringSerde.class);
    properties.put("default.value.serde", Serdes.StringSerde.class);

    var builder = new StreamsBuilder();
    builder.<String, String>stream(arguments[1])
        .groupBy((key, page) -> page)
        .count(Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("counts")))
        .toStream()
        .mapValues(count -> count.toString())
        .to(arguments[2]);
    var streams = new KafkaStreams(builder.build(), properties);
    streams.setUncaughtExceptionHandler(error -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
      return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
    });
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }
}
