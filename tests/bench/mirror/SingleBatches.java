import java.io.BufferedOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;

/** Writes a partition's log segments, in which idempotent producers take turns with batches of one random record.
 *
 *     java SingleBatches.java DIRECTORY BATCHES PRODUCERS
 */
public class SingleBatches {
  static final int SEGMENT_BATCHES = 500_000, VALUE_BYTES = 100, CRC_END = 21;
  static final long TIMESTAMP = 1_700_000_000_000L;
  // As varints: the record's length of 107, its attributes, two deltas of 0, no key, and the value's length.
  static final byte[] RECORD_START = {(byte) 0xd6, 1, 0, 0, 0, 1, (byte) 0xc8, 1};

  static final SplittableRandom random = new SplittableRandom(0);
  static final byte[] value = new byte[VALUE_BYTES];
  static final ByteBuffer batch = ByteBuffer.allocate(61 + RECORD_START.length + VALUE_BYTES + 1);

  static byte[] batchAt(int offset, int producers) {
    random.nextBytes(value);
    batch.clear().putLong(offset).putInt(batch.capacity() - 12);
    batch.putInt(0).put((byte) 2).putInt(0);  // leader epoch, magic and room for the CRC
    batch.putShort((short) 0).putInt(0).putLong(TIMESTAMP).putLong(TIMESTAMP);  // attributes, last offset delta, times
    batch.putLong(offset % producers).putShort((short) 0).putInt(offset / producers);  // producer, epoch and sequence
    batch.putInt(1).put(RECORD_START).put(value).put((byte) 0);  // one record without headers
    var crc = new CRC32C();
    crc.update(batch.array(), CRC_END, batch.capacity() - CRC_END);
    return batch.putInt(CRC_END - 4, (int) crc.getValue()).array();
  }

  public static void main(String[] args) throws IOException {
    Path directory = Files.createDirectory(Path.of(args[0]));
    int batches = Integer.parseInt(args[1]), producers = Integer.parseInt(args[2]);
    for (int first = 0; first < batches; first += SEGMENT_BATCHES) {
      Path segment = directory.resolve(String.format("%020d.log", first));
      try (var out = new BufferedOutputStream(Files.newOutputStream(segment), 1 << 20)) {
        for (int offset = first; offset < Math.min(batches, first + SEGMENT_BATCHES); ++offset)
          out.write(batchAt(offset, producers));
      }
    }
  }
}
