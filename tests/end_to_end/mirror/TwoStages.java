import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Repartitioned;

/** Passes the values of NAME-in to NAME-out through a repartition topic. Arguments: BOOTSTRAP NAME STATE_DIRECTORY. */
public class TwoStages {
  public static void main(String[] arguments) {
    String name = arguments[1];
    var properties = new Properties();
    properties.put("bootstrap.servers", arguments[0]);
    properties.put("application.id", name);
    properties.put("state.dir", arguments[2]);
    properties.put("processing.guarantee", "exactly_once_v2");
    properties.put("producer.transaction.timeout.ms", "60000");
    properties.put("repartition.purge.interval.ms", "3000");
    properties.put("default.key.serde", Serdes.StringSerde.class);
    properties.put("default.value.serde", Serdes.StringSerde.class);

    var builder = new StreamsBuilder();
    builder.<String, String>stream(name + "-in")
        .selectKey((key, value) -> value)
        .repartition(Repartitioned.as("mid"))
        .to(name + "-out");
    new KafkaStreams(builder.build(), properties).start();
  }
}
