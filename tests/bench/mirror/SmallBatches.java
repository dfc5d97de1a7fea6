import com.github.luben.zstd.ZstdCompressCtx;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;

/** Writes a partition's log segments, in which idempotent producers take turns with batches of random records.
 * CODEC is none or zstd. With zstd the values are JSON, because noise would not shrink.
 *
 *     java SmallBatches.java DIRECTORY BATCHES PRODUCERS RECORDS_PER_BATCH KEY_BYTES VALUE_BYTES CODEC
 */
public class SmallBatches {
  static final int SEGMENT_BATCHES = 500_000, CRC_END = 21, HEADER_END = 61;
  static final short ZSTD = 4;
  static final long TIMESTAMP = 1_700_000_000_000L;

  static final SplittableRandom random = new SplittableRandom(0);
  static final ByteBuffer batch = ByteBuffer.allocate(1 << 20), record = ByteBuffer.allocate(1 << 20);
  static final ZstdCompressCtx zstd = new ZstdCompressCtx();
  static int producers, records;
  static byte[] key, value;
  static short codec;

  static void putVarint(ByteBuffer out, int number) {
    int rest = number << 1 ^ number >> 31;
    for (; rest > 0x7f; rest >>>= 7) out.put((byte) (rest | 0x80));
    out.put((byte) rest);
  }

  static void putRandom(byte[] bytes) {
    random.nextBytes(bytes);
    putVarint(record, bytes.length == 0 ? -1 : bytes.length);
    record.put(bytes);
  }

  /** An order whose items are cut off at the value's size. */
  static void putJson(byte[] bytes) {
    var text = new StringBuilder("{\"customer\":" + random.nextInt(1_000_000) + ",\"status\":\"placed\",\"items\":[");
    while (text.length() < bytes.length) {
      text.append("{\"sku\":\"SKU-" + random.nextInt(100_000) + "\",\"quantity\":" + random.nextInt(1, 10) + "},");
    }
    putVarint(record, bytes.length);
    record.put(text.toString().getBytes(), 0, bytes.length);
  }

  static void compressRecords() {
    byte[] frame = zstd.compress(Arrays.copyOfRange(batch.array(), HEADER_END, batch.position()));
    batch.position(HEADER_END).put(frame);
  }

  static void putRecord(int offsetDelta) {
    record.clear().putShort((short) 0);  // attributes and timestamp delta
    putVarint(record, offsetDelta);
    putRandom(key);
    if (codec == ZSTD) putJson(value);
    else putRandom(value);
    record.put((byte) 0).flip();  // no headers
    putVarint(batch, record.limit());
    batch.put(record);
  }

  static void buildBatch(int index) {
    batch.clear().putLong((long) index * records).putInt(0);  // room for the length
    batch.putInt(0).put((byte) 2).putInt(0);  // leader epoch, magic and room for the CRC
    batch.putShort(codec).putInt(records - 1).putLong(TIMESTAMP).putLong(TIMESTAMP);
    batch.putLong(index % producers).putShort((short) 0).putInt(index / producers * records);  // ID, epoch and sequence
    batch.putInt(records);
    for (int delta = 0; delta < records; ++delta) putRecord(delta);
    if (codec == ZSTD) compressRecords();
    var crc = new CRC32C();
    crc.update(batch.array(), CRC_END, batch.position() - CRC_END);
    batch.putInt(8, batch.position() - 12).putInt(CRC_END - 4, (int) crc.getValue());
  }

  public static void main(String[] args) throws IOException {
    Path directory = Files.createDirectory(Path.of(args[0]));
    int batches = Integer.parseInt(args[1]);
    producers = Integer.parseInt(args[2]);
    records = Integer.parseInt(args[3]);
    key = new byte[Integer.parseInt(args[4])];
    value = new byte[Integer.parseInt(args[5])];
    codec = args[6].equals("zstd") ? ZSTD : 0;
    for (int first = 0; first < batches; first += SEGMENT_BATCHES) {
      Path segment = directory.resolve(String.format("%020d.log", (long) first * records));
      try (var out = new BufferedOutputStream(Files.newOutputStream(segment), 1 << 20)) {
        for (int index = first; index < Math.min(batches, first + SEGMENT_BATCHES); ++index) {
          buildBatch(index);
          out.write(batch.array(), 0, batch.position());
        }
      }
    }
  }
}
