package io.leasefs.hadoop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.Quota;
import io.leasefs.proto.v1.ListClientsRequest;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32C;
import org.apache.hadoop.HadoopIllegalArgumentException;
import org.apache.hadoop.fs.BlockLocation;
import org.apache.hadoop.fs.ClusterStorageCapacityExceededException;
import org.apache.hadoop.fs.ContentSummary;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileChecksum;
import org.apache.hadoop.fs.FileRange;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.InvalidPathHandleException;
import org.apache.hadoop.fs.Options.HandleOpt;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.PathHandle;
import org.apache.hadoop.fs.RawPathHandle;
import org.apache.hadoop.fs.StorageStatistics;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.ipc.RemoteException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** HDFS behavior that Hadoop's suites do not check. */
@Tag("slow")
@Timeout(120)
@ExtendWith(SharedCluster.class)
class LeaseFileSystemTest {
  private static final int CHUNK = 1 << 20;
  private static final byte[] DATA = new byte[2 * CHUNK + 1000];

  static {
    new Random(1).nextBytes(DATA);
  }

  private final Path directory = new Path("/connector");
  private final Path file = new Path(directory, "file");
  private LeaseFileSystem files;
  private LeaseFileSystem other;

  @BeforeEach
  void connect() throws IOException {
    files = (LeaseFileSystem) FileSystem.newInstance(SharedCluster.configuration());
    other = (LeaseFileSystem) SharedCluster.fileSystem();
  }

  @AfterEach
  void cleanUp() throws IOException {
    files.close();
    other.delete(directory, true);
  }

  @Test
  void listingsAndSummariesCountTheFlushedBytesOfAReopenedFile() throws IOException {
    write(file, 0, 1000);
    try (FSDataOutputStream out = files.append(file)) {
      out.write(DATA, 1000, 500);
      out.hflush();
      assertThat(other.getFileStatus(file).getLen()).isEqualTo(1500);
      assertThat(other.listStatus(directory)[0].getLen()).isEqualTo(1500);
      assertThat(other.listFiles(directory, true).next().getLen()).isEqualTo(1500);
      assertThat(other.getContentSummary(directory).getLength()).isEqualTo(1500);
    }
  }

  @Test
  void theListOfClientsNamesTheConnector() throws IOException {
    files.mkdirs(directory);
    try (LeaseFs fs = SharedCluster.connect()) {
      var all = ListClientsRequest.newBuilder().setAll(true).build();
      assertThat(fs.admin().listClients(all).join().getClientsList())
          .extracting(client -> client.getDescription().getProgram())
          .contains("hadoop");
    }
  }

  @Test
  void aReaderMayContinueBeyondItsSplit() throws Exception {
    write(file, 0, DATA.length);
    try (FSDataInputStream in =
        files.openFile(file).opt("fs.option.openfile.split.end", "1000").build().get()) {
      assertThat(Arrays.mismatch(in.readAllBytes(), DATA)).isEqualTo(-1);
    }
  }

  private void write(Path path, int from, int to) throws IOException {
    try (FSDataOutputStream out = files.create(path, true, 4096, (short) 3, CHUNK)) {
      out.write(DATA, from, to - from);
    }
  }

  private void assertHoldsFirst(int length) throws IOException {
    try (FSDataInputStream in = other.open(file)) {
      assertThat(Arrays.mismatch(in.readAllBytes(), Arrays.copyOf(DATA, length))).isEqualTo(-1);
    }
  }

  @Test
  void leaseRecoveryKeepsFlushedBytesAndFencesTheWriter() throws Exception {
    FSDataOutputStream old = files.create(file);
    old.write(DATA, 0, 100);
    old.hflush();
    assertThat(other.isFileClosed(file)).isFalse();
    assertThatThrownBy(() -> other.append(file))
        .isInstanceOfSatisfying(
            RemoteException.class,
            e -> assertThat(e.getClassName()).endsWith(".AlreadyBeingCreatedException"));

    while (!other.recoverLease(file)) {
      Thread.sleep(20);
    }
    old.write(DATA, 0, 7);
    assertThatThrownBy(old::hflush).isInstanceOf(IOException.class);
    assertThatThrownBy(old::close).isInstanceOf(IOException.class);
    try (FSDataOutputStream out = other.append(file)) {
      assertThat(out.getPos()).isEqualTo(100);
      out.write(DATA, 100, 50);
    }
    assertHoldsFirst(150);
  }

  @Test
  void anotherClientCanAppendAsSoonAsAnEmptyFileIsClosed() throws IOException {
    for (int length = 1; length <= 20; length++) {
      files.create(file).close();
      try (FSDataOutputStream out = other.append(file)) {
        out.write(DATA, 0, length);
      }
      assertHoldsFirst(length);
    }
  }

  @Test
  void anOpenReaderFollowsSyncedBytes() throws IOException {
    try (FSDataOutputStream out = files.create(file);
        FSDataInputStream in = other.open(file)) {
      assertThatThrownBy(() -> in.seek(50)).isInstanceOf(EOFException.class);
      out.write(DATA, 0, 100);
      out.hsync();
      in.seek(50);
      assertThatThrownBy(() -> in.seek(101)).isInstanceOf(EOFException.class);
      assertThat(in.readAllBytes()).isEqualTo(Arrays.copyOfRange(DATA, 50, 100));
      assertThat(other.getFileStatus(file).getLen()).isEqualTo(100);
    }
  }

  @Test
  void truncateThenAppend() throws IOException {
    write(file, 0, DATA.length);
    assertThatThrownBy(() -> files.truncate(file, DATA.length + 1L))
        .isInstanceOf(HadoopIllegalArgumentException.class);
    assertThatThrownBy(() -> files.truncate(directory, 0))
        .isInstanceOf(FileNotFoundException.class);
    assertThat(files.truncate(file, CHUNK + 5)).isTrue();
    try (FSDataOutputStream out = files.append(file)) {
      out.write(DATA, CHUNK + 5, 5);
    }
    assertHoldsFirst(CHUNK + 10);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 500, CHUNK + 1, 2 * CHUNK + 1000})
  void theChecksumDependsOnlyOnTheContent(int length) throws IOException {
    Path rest = new Path(directory, "rest");
    write(file, 0, 777);
    write(rest, 777, DATA.length);
    files.concat(file, new Path[] {rest});
    CRC32C expected = new CRC32C();
    expected.update(DATA, 0, length);

    FileChecksum checksum =
        length == DATA.length ? files.getFileChecksum(file) : files.getFileChecksum(file, length);
    assertThat(checksum.getAlgorithmName()).isEqualTo("COMPOSITE-CRC32C");
    assertThat(ByteBuffer.wrap(checksum.getBytes()).getInt()).isEqualTo((int) expected.getValue());
  }

  @Test
  void blockLocationsNameTheReplicasOfEachChunkInTheRange() throws IOException {
    write(file, 0, DATA.length);
    BlockLocation[] blocks = files.getFileBlockLocations(file, CHUNK + 1, Long.MAX_VALUE);
    assertThat(blocks)
        .extracting(BlockLocation::getOffset)
        .containsExactly((long) CHUNK, 2L * CHUNK);
    assertThat(blocks).extracting(BlockLocation::getLength).containsExactly((long) CHUNK, 1000L);
    assertThat(blocks[0].getHosts()).containsOnly("127.0.0.1");
    assertThat(blocks[0].getTopologyPaths())
        .doesNotHaveDuplicates()
        .allMatch(path -> path.matches("/r[12]/127.0.0.1:\\d+"));
    assertThat(files.listLocatedStatus(directory).next().getBlockLocations()).hasSize(3);
    assertThat(files.getFileBlockLocations(file, DATA.length, 1)).isEmpty();
  }

  @Test
  void vectoredReadsCrossChunksAndCountForTheCallingThread() throws IOException {
    write(file, 0, DATA.length);
    List<FileRange> ranges =
        List.of(FileRange.createFileRange(2 * CHUNK - 5, 10), FileRange.createFileRange(9, CHUNK));
    @SuppressWarnings("deprecation") // Spark reads these.
    var thread = FileSystem.getStatistics("leasefs", LeaseFileSystem.class).getThreadStatistics();
    long before = thread.getBytesRead();
    try (FSDataInputStream in = files.open(file)) {
      in.readVectored(ranges, length -> ByteBuffer.allocateDirect(length + 100));
      for (FileRange range : ranges) {
        assertThat(range.getData().join())
            .isEqualTo(ByteBuffer.wrap(DATA, (int) range.getOffset(), range.getLength()));
      }
    }
    assertThat(thread.getBytesRead() - before).isEqualTo(CHUNK + 10);
  }

  @Test
  void changesNeedOneOperationEachAndNoLookups() throws IOException {
    StorageStatistics counters = files.getStorageStatistics();
    counters.reset();
    write(file, 0, 10);
    write(file, 0, 20);
    files.mkdirs(new Path(directory, "into"));
    assertThat(files.rename(file, new Path(directory, "into"))).isTrue();
    assertThat(files.delete(new Path(directory, "into/file"), false)).isTrue();
    assertThat(counters.getLong("writeOps")).isEqualTo(5);
    assertThat(counters.getLong("readOps")).isZero();
    assertThat(counters.getLong("bytesWritten")).isEqualTo(30);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"a b", "day=2020%2F01", "50%", "a?b#c", "12:30", "e\u0301\u00a0日本", "a\\[b]"})
  void namesAreStoredAndListedUnchanged(String name) throws IOException {
    Path path = new Path("/connector/" + name);
    write(path, 0, 1);
    assertThat(files.listStatus(directory))
        .extracting(FileStatus::getPath)
        .containsExactly(files.makeQualified(path));
    try (LeaseFs client = SharedCluster.connect()) {
      assertThat(client.list("/connector").next().path().name()).isEqualTo(name);
    }
  }

  @Test
  void quotasAreReportedAndEnforced() throws IOException {
    write(file, 0, 100);
    try (LeaseFs client = SharedCluster.connect()) {
      client.setQuota("/connector", new Quota(1000, 1));
    }
    ContentSummary summary = files.getContentSummary(directory);
    assertThat(summary.getQuota()).isEqualTo(summary.getFileAndDirectoryCount());
    assertThat(summary.getSpaceQuota() - summary.getSpaceConsumed()).isEqualTo(3 * 900);
    assertThat(files.getContentSummary(file).getQuota()).isEqualTo(-1);
    assertThatThrownBy(() -> files.create(file.suffix("2")))
        .isInstanceOf(ClusterStorageCapacityExceededException.class);
  }

  @Test
  void attributesAreStored() throws IOException {
    files.getConf().set(FsPermission.UMASK_LABEL, "027");
    write(file, 0, 1);
    files.setTimes(file, 1234, -1);
    files.setTimes(file, -1, 99);
    files.setPermission(directory, new FsPermission((short) 01777));
    assertThat(files.setReplication(file, (short) 2)).isTrue();
    assertThat(files.setReplication(directory, (short) 2)).isFalse();

    FileStatus status = other.getFileStatus(file);
    assertThat(status.getPermission()).hasToString("rw-r-----");
    assertThat(status.getModificationTime()).isEqualTo(1234);
    assertThat(status.getReplication()).isEqualTo((short) 2);
    assertThat(other.getFileStatus(directory).getPermission()).hasToString("rwxrwxrwt");
  }

  @Test
  void aHandleNeverOpensTheFileThatReplacedItsOwn() throws IOException {
    write(file, 0, 1);
    PathHandle handle = files.getPathHandle(files.getFileStatus(file), HandleOpt.reference());
    write(file, 0, 1);
    assertThatThrownBy(() -> files.open(handle))
        .isInstanceOfAny(FileNotFoundException.class, InvalidPathHandleException.class);
    assertThatThrownBy(() -> files.open(new RawPathHandle(ByteBuffer.allocate(3))))
        .isInstanceOf(InvalidPathHandleException.class);
  }

  @Test
  void closingTheFileSystemCompletesOpenFiles() throws IOException {
    files.create(file).write(DATA, 0, 10);
    files.close();
    assertHoldsFirst(10);
    assertThatThrownBy(() -> files.exists(file))
        .isInstanceOf(IOException.class)
        .hasMessage("Filesystem closed");
  }
}
