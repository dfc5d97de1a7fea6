import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;

/** An application's records of every kind, and all that a consumer sees of them.
 *
 *     java -cp 'JARS/*' Records.java write BOOTSTRAP TOPIC COUNT KEYS    COUNT of each kind in each codec; KEYS different keys
 *     java -cp 'JARS/*' Records.java read BOOTSTRAP ISOLATION TOPIC...   a line a partition: how many, and a digest of all
 *     java -cp 'JARS/*' Records.java group BOOTSTRAP TOPIC GROUP COUNT   reads so many, commits, prints their offsets
 */
public class Records {
  static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");
  static final List<String> KINDS = List.of("plain", "idempotent", "transactional");

  public static void main(String[] args) throws Exception {
    switch (args[0]) {
      case "write" -> write(args[1], args[2], Integer.parseInt(args[3]), Integer.parseInt(args[4]));
      case "read" -> read(args[1], args[2], List.of(args).subList(3, args.length));
      case "group" -> group(args[1], args[2], args[3], Integer.parseInt(args[4]));
      default -> throw new IllegalArgumentException(args[0]);
    }
  }

  static Properties properties(String bootstrap) {
    var properties = new Properties();
    properties.put("bootstrap.servers", bootstrap);
    for (var what : List.of("key", "value")) {
      properties.put(what + ".serializer", "org.apache.kafka.common.serialization.ByteArraySerializer");
      properties.put(what + ".deserializer", "org.apache.kafka.common.serialization.ByteArrayDeserializer");
    }
    return properties;
  }

  static void write(String bootstrap, String topic, int count, int keys) {
    var random = new Random(topic.hashCode());
    for (var codec : CODECS) {
      for (var kind : KINDS) {
        var properties = properties(bootstrap);
        properties.put("compression.type", codec);
        properties.put("enable.idempotence", !kind.equals("plain"));
        properties.put("linger.ms", 5);
        var isTransactional = kind.equals("transactional");
        if (isTransactional) properties.put("transactional.id", topic + "-" + codec);
        try (var producer = new KafkaProducer<byte[], byte[]>(properties)) {
          if (isTransactional) producer.initTransactions();
          for (int i = 0, transaction = 0; i < count; ++transaction) {
            if (isTransactional) producer.beginTransaction();
            for (int end = Math.min(count, i + 7); i < end; ++i) {
              var key = keys == 0 && i % 5 == 0 ? null : ("key" + random.nextInt(keys == 0 ? 1000 : keys)).getBytes();
              var value = new byte[random.nextInt(300)];
              random.nextBytes(value);
              var record = new ProducerRecord<>(topic, null, 1_700_000_000_000L + random.nextInt(100_000), key, value);
              if (i % 3 == 0) record.headers().add("kind", kind.getBytes()).add(new RecordHeader("none", (byte[]) null));
              producer.send(record);
            }
            if (!isTransactional) continue;
            producer.flush(); // Kafka 4 can refuse an abort that overtakes the transaction's first batch.
            if (transaction % 3 == 1) producer.abortTransaction(); else producer.commitTransaction();
          }
        }
      }
    }
  }

  static ByteBuffer field(byte[] bytes) {
    return bytes == null
        ? ByteBuffer.allocate(4).putInt(-1).flip()
        : ByteBuffer.allocate(4 + bytes.length).putInt(bytes.length).put(bytes).flip();
  }

  static void digest(MessageDigest digest, ConsumerRecord<byte[], byte[]> record) {
    digest.update(ByteBuffer.allocate(16).putLong(record.offset()).putLong(record.timestamp()).flip());
    digest.update(field(record.key()));
    digest.update(field(record.value()));
    for (Header header : record.headers()) {
      digest.update(field(header.key().getBytes(StandardCharsets.UTF_8)));
      digest.update(field(header.value()));
    }
  }

  static void read(String bootstrap, String isolation, List<String> topics) throws Exception {
    var properties = properties(bootstrap);
    properties.put("isolation.level", isolation);
    properties.put("auto.offset.reset", "earliest");
    try (var consumer = new KafkaConsumer<byte[], byte[]>(properties)) {
      var partitions = topics.stream().flatMap(topic -> consumer.partitionsFor(topic).stream())
          .map(info -> new TopicPartition(info.topic(), info.partition())).toList();
      var digests = new TreeMap<String, MessageDigest>();
      var counts = new TreeMap<String, Integer>();
      for (var partition : partitions) {
        digests.put(partition.toString(), MessageDigest.getInstance("SHA-256"));
        counts.put(partition.toString(), 0);
      }
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
      while (partitions.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
        for (var record : consumer.poll(Duration.ofMillis(200))) {
          var name = new TopicPartition(record.topic(), record.partition()).toString();
          digest(digests.get(name), record);
          counts.merge(name, 1, Integer::sum);
        }
      }
      for (var name : digests.keySet())
        System.out.println(name + " " + counts.get(name) + " " + HexFormat.of().formatHex(digests.get(name).digest()));
    }
  }

  static void group(String bootstrap, String topic, String group, int count) {
    var properties = properties(bootstrap);
    properties.put("group.id", group);
    properties.put("auto.offset.reset", "earliest");
    properties.put("enable.auto.commit", false);
    properties.put("max.poll.records", 10);
    try (var consumer = new KafkaConsumer<byte[], byte[]>(properties)) {
      consumer.subscribe(List.of(topic));
      for (int read = 0; read < count;) {
        for (var record : consumer.poll(Duration.ofMillis(200))) {
          System.out.println(record.partition() + " " + record.offset());
          ++read;
        }
        consumer.commitSync();
      }
    }
  }
}
