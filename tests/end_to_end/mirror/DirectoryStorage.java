import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata.CustomMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/** Tiered storage in a directory that all brokers of a test cluster share.
 *
 * While the directory has a file "delay", each segment read sleeps for the milliseconds in that file. It also appends
 * a byte to the file "delayed-reads", so that a test can wait for slow reads instead of for a time.
 */
public class DirectoryStorage implements RemoteStorageManager {
  private static final String LOG = "LOG";

  private Path root;

  @Override
  public void configure(Map<String, ?> configs) {
    root = Path.of(configs.get("directory").toString());
  }

  @Override
  public Optional<CustomMetadata> copyLogSegmentData(RemoteLogSegmentMetadata segment, LogSegmentData data)
      throws RemoteStorageException {
    try {
      var target = Files.createDirectories(directory(segment));
      Files.copy(data.logSegment(), target.resolve(LOG));
      Files.copy(data.offsetIndex(), target.resolve(IndexType.OFFSET.name()));
      Files.copy(data.timeIndex(), target.resolve(IndexType.TIMESTAMP.name()));
      Files.copy(data.producerSnapshotIndex(), target.resolve(IndexType.PRODUCER_SNAPSHOT.name()));
      Files.write(target.resolve(IndexType.LEADER_EPOCH.name()), Utils.toArray(data.leaderEpochIndex()));
      if (data.transactionIndex().isPresent())
        Files.copy(data.transactionIndex().get(), target.resolve(IndexType.TRANSACTION.name()));
      return Optional.empty();
    } catch (IOException error) {
      throw new RemoteStorageException(error);
    }
  }

  @Override
  public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int first) throws RemoteStorageException {
    return fetchLogSegment(segment, first, segment.segmentSizeInBytes() - 1);
  }

  @Override
  public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int first, int last)
      throws RemoteStorageException {
    delay();
    return new ByteArrayInputStream(read(segment, LOG), first, last - first + 1);
  }

  @Override
  public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType type) throws RemoteStorageException {
    return new ByteArrayInputStream(read(segment, type.name()));
  }

  @Override
  public void deleteLogSegmentData(RemoteLogSegmentMetadata segment) throws RemoteStorageException {
    try {
      Utils.delete(directory(segment).toFile());
    } catch (IOException error) {
      throw new RemoteStorageException(error);
    }
  }

  @Override
  public void close() {}

  private Path directory(RemoteLogSegmentMetadata segment) {
    return root.resolve(segment.remoteLogSegmentId().id().toString());
  }

  private byte[] read(RemoteLogSegmentMetadata segment, String name) throws RemoteStorageException {
    try {
      return Files.readAllBytes(directory(segment).resolve(name));
    } catch (NoSuchFileException error) {
      throw new RemoteResourceNotFoundException(error);
    } catch (IOException error) {
      throw new RemoteStorageException(error);
    }
  }

  private void delay() throws RemoteStorageException {
    try {
      Thread.sleep(Long.parseLong(Files.readString(root.resolve("delay"))));
      Files.write(root.resolve("delayed-reads"), new byte[1], StandardOpenOption.APPEND);
    } catch (NoSuchFileException noDelay) {
      // Reads are fast.
    } catch (IOException | InterruptedException error) {
      throw new RemoteStorageException(error);
    }
  }
}
