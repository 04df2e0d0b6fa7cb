package io.leasefs.cluster.loopback;

import static io.leasefs.common.model.RenameMode.INTO_DIRECTORY;
import static io.leasefs.common.model.RenameMode.OVERWRITE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.CacheOptions;
import io.leasefs.client.ChunkLocation;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileChecksum;
import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Durability;
import io.leasefs.testkit.LeaseFsExtension;
import io.leasefs.testkit.MiniCluster;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Exclusive writers, lease recovery, concat, rename modes, locations and checksums. */
@Tag("slow")
class HdfsSemanticsTest {
  private static final int MIB = 1 << 20;
  private static final CreateOptions PARENTS = CreateOptions.DEFAULT.withParents(true);

  @RegisterExtension
  static final LeaseFsExtension CLUSTER = new LeaseFsExtension(3, "--chunk-size", "1MiB");

  @Test
  void exclusiveAndSharedWritersExcludeEachOther(LeaseFs fs) throws IOException {
    try (FileWriter writer = fs.createExclusive("/one", PARENTS, false)) {
      flush(writer, "abc");
      assertThat(fs.stat("/one").lengthBytes()).isEqualTo(3);
      assertThat(fs.isFileClosed("/one")).isFalse();
      fails(ErrorCode.FILE_IN_USE, () -> fs.appendExclusive("/one"));
      fails(ErrorCode.FILE_IN_USE, () -> fs.append("/one"));
      fails(ErrorCode.FILE_IN_USE, () -> fs.truncate("/one", 1));
    }
    assertThat(fs.isFileClosed("/one")).isTrue();
    try (FileWriter shared = fs.append("/one")) {
      fails(ErrorCode.FILE_IN_USE, () -> fs.appendExclusive("/one"));
      assertThat(fs.recoverLease("/one")).isFalse();
      flush(shared, "d");
    }
    assertThat(read(fs, "/one")).isEqualTo("abcd");
    fails(ErrorCode.IS_A_DIRECTORY, () -> fs.isFileClosed("/"));
    fails(ErrorCode.NOT_FOUND, () -> fs.recoverLease("/missing"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void recoveredWriterCannotFollowIntoTheReopenedChunk(
      boolean sameClient, LeaseFs fs, MiniCluster cluster) throws Exception {
    String path = "/wal-" + sameClient;
    try (LeaseFs other = cluster.connect()) {
      FileWriter old = (sameClient ? fs : other).createExclusive(path, PARENTS, false);
      flush(old, "old");
      recover(fs, path);
      try (FileWriter next = fs.appendExclusive(path)) {
        assertThat(next.status().lengthBytes()).isEqualTo(3);
        flush(next, "new");
        fails(ErrorCode.FENCED, () -> flush(old, "late"));
        fails(ErrorCode.FENCED, old::close);
        flush(next, "!");
      }
    }
    assertThat(read(fs, path)).isEqualTo("oldnew!");
  }

  @Test
  void recoveredWriterCannotCommitASmallFile(LeaseFs fs) throws Exception {
    FileWriter old = fs.createExclusive("/buffered", PARENTS, false);
    old.write(7);
    recover(fs, "/buffered");
    fails(ErrorCode.FENCED, old::close);
    assertThat(read(fs, "/buffered")).isEmpty();
  }

  @Test
  void recoverTruncateAndAppend(LeaseFs fs) throws Exception {
    FileWriter old = fs.createExclusive("/resumed", PARENTS, false);
    flush(old, "keep-drop");
    recover(fs, "/resumed");
    fails(ErrorCode.FENCED, () -> flush(old, "late"));
    old.abort();
    fs.truncate("/resumed", 5);
    try (FileWriter next = fs.appendExclusive("/resumed")) {
      assertThat(next.status().lengthBytes()).isEqualTo(5);
      flush(next, "more");
    }
    assertThat(read(fs, "/resumed")).isEqualTo("keep-more");
  }

  @Test
  void overwriteReplacesOnlyFilesAndSkipsTheTrash(LeaseFs fs) throws IOException {
    write(fs, "/over/a/f", "first");
    fails(ErrorCode.ALREADY_EXISTS, () -> fs.createExclusive("/over/a/f", PARENTS, false));
    fails(ErrorCode.IS_A_DIRECTORY, () -> write(fs, "/over/a", "x"));
    fails(ErrorCode.NOT_A_DIRECTORY, () -> write(fs, "/over/a/f/g", "x"));
    fails(
        ErrorCode.INVALID_ARGUMENT,
        () -> fs.createExclusive("/over/a/f", PARENTS.withReplication(99), true));
    assertThat(read(fs, "/over/a/f")).isEqualTo("first");
    write(fs, "/over/a/f", "second");
    assertThat(read(fs, "/over/a/f")).isEqualTo("second");
    assertThat(fs.trash()).isEmpty();
  }

  @Test
  void renameModes(LeaseFs fs) throws IOException {
    write(fs, "/mv/f", "1");
    fs.mkdirs("/mv/dir");
    fs.mkdirs("/mv/empty");
    assertThat(fs.rename("/mv/f", "/mv/dir", INTO_DIRECTORY).path().text()).isEqualTo("/mv/dir/f");
    write(fs, "/mv/f", "2");
    fails(ErrorCode.ALREADY_EXISTS, () -> fs.rename("/mv/f", "/mv/dir", INTO_DIRECTORY));
    fails(ErrorCode.INVALID_ARGUMENT, () -> fs.rename("/mv/dir", "/mv/dir", INTO_DIRECTORY));
    fails(ErrorCode.IS_A_DIRECTORY, () -> fs.rename("/mv/f", "/mv/empty", OVERWRITE));
    fails(ErrorCode.NOT_A_DIRECTORY, () -> fs.rename("/mv/empty", "/mv/f", OVERWRITE));
    fails(ErrorCode.NOT_EMPTY, () -> fs.rename("/mv/empty", "/mv/dir", OVERWRITE));
    fails(ErrorCode.NOT_EMPTY, () -> fs.rename("/mv/empty", "/", OVERWRITE));
    fs.rename("/mv/f", "/mv/dir/f", OVERWRITE);
    fs.rename("/mv/dir", "/mv/empty", OVERWRITE);
    assertThat(read(fs, "/mv/empty/f")).isEqualTo("2");
    assertThat(fs.entries("/mv")).hasSize(1);
  }

  @Test
  void concatenatedChunksStayWritableAfterARestart(LeaseFs fs, MiniCluster cluster)
      throws IOException {
    String large = "x".repeat(MIB + 10);
    write(fs, "/cat/target", "head");
    write(fs, "/parts/large", large);
    write(fs, "/parts/empty", "");
    write(fs, "/parts/small", "tail");
    try (FileReader source = fs.open("/parts/small")) {
      fs.concat("/cat/target", List.of("/parts/large", "/parts/empty", "/parts/small"));
      fails(ErrorCode.NOT_FOUND, source::length);
    }
    cluster.master().kill();
    cluster.startMaster();
    assertThat(fs.entries("/parts")).isEmpty();
    assertThat(fs.usage("/parts").lengthBytes()).isZero();
    assertThat(fs.usage("/cat").lengthBytes()).isEqualTo(MIB + 18);
    try (LeaseFsChannel channel = fs.newByteChannel("/cat/target")) {
      channel.position(4).write(UTF_8.encode("y"));
    }
    try (FileWriter writer = fs.appendExclusive("/cat/target")) {
      flush(writer, "+");
    }
    String expected = "heady" + large.substring(1) + "tail+";
    assertThat(crc(read(fs, "/cat/target"))).isEqualTo(crc(expected));
    assertThat(fs.checksum("/cat/target")).isEqualTo(crc(expected));
  }

  @Test
  void refusedConcatChangesNothing(LeaseFs fs) throws IOException {
    write(fs, "/no/a", "a");
    write(fs, "/no/b", "b");
    fs.create("/no/synced", PARENTS.withDurability(Durability.SYNCED)).close();
    fs.create("/no/wide", PARENTS.withChunkBytes(2 * MIB)).close();
    for (String bad : List.of("/no/a", "/no/b", "/no/synced", "/no/wide")) {
      fails(ErrorCode.INVALID_ARGUMENT, () -> fs.concat("/no/a", List.of("/no/b", bad)));
    }
    fails(ErrorCode.INVALID_ARGUMENT, () -> fs.concat("/no/a", List.of()));
    fails(ErrorCode.NOT_FOUND, () -> fs.concat("/no/a", List.of("/no/b", "/no/c")));
    FileWriter open = fs.create("/no/c");
    fails(ErrorCode.FILE_IN_USE, () -> fs.concat("/no/a", List.of("/no/b", "/no/c")));
    open.close();
    fs.append("/no/c", 5).close();
    fails(ErrorCode.FENCED, () -> fs.concat("/no/a", List.of("/no/b", "/no/c")));
    assertThat(read(fs, "/no/a")).isEqualTo("a");
    assertThat(read(fs, "/no/b")).isEqualTo("b");
  }

  @Test
  void checksumsAndLocationsCoverTheOpenChunk(LeaseFs fs) {
    String text = "0123456789".repeat(250_000);
    try (FileWriter writer = fs.createExclusive("/sum", PARENTS, false)) {
      assertThat(fs.checksum("/sum")).isEqualTo(crc(""));
      flush(writer, text);
      for (int length : new int[] {0, 1, MIB, MIB + 1, text.length()}) {
        assertThat(fs.checksum("/sum", length)).isEqualTo(crc(text.substring(0, length)));
      }
      List<ChunkLocation> rest = fs.locations("/sum", MIB, Long.MAX_VALUE);
      assertThat(rest.getFirst().offset()).isEqualTo(MIB);
      assertThat(rest.getLast().offset() + rest.getLast().length()).isEqualTo(text.length());
      assertThat(rest).allMatch(chunk -> !chunk.replicas().isEmpty());
      assertThat(fs.locations("/sum", 0, MIB)).hasSize(1);
      assertThat(fs.locations("/sum", text.length(), 1)).isEmpty();
    }
    assertThat(fs.checksum("/sum")).isEqualTo(crc(text));
    fails(ErrorCode.INVALID_ARGUMENT, () -> fs.checksum("/sum", -1));
  }

  @Test
  void changesRevokeCachedMetadata(LeaseFs fs, MiniCluster cluster) throws IOException {
    write(fs, "/cached/a", "a");
    write(fs, "/cached/b", "b");
    try (LeaseFs caching =
        LeaseFs.connect(cluster.clientConfig().withCache(CacheOptions.named("reader")))) {
      assertThat(read(caching, "/cached/a") + read(caching, "/cached/b")).isEqualTo("ab");
      write(fs, "/cached/b", "B");
      assertThat(read(caching, "/cached/a") + read(caching, "/cached/b")).isEqualTo("aB");
      fs.concat("/cached/a", List.of("/cached/b"));
      assertThat(read(caching, "/cached/a")).isEqualTo("aB");
      assertThat(caching.exists("/cached/b")).isFalse();
      assertThat(caching.exists("/a")).isFalse();
      fs.rename("/cached/a", "/", INTO_DIRECTORY);
      assertThat(caching.exists("/cached/a")).isFalse();
      assertThat(read(caching, "/a")).isEqualTo("aB");
    }
  }

  private static void recover(LeaseFs fs, String path) throws InterruptedException {
    for (int attempt = 0; !fs.recoverLease(path); attempt++) {
      assertThat(attempt).as("attempts to recover " + path).isLessThan(60);
      Thread.sleep(100);
    }
  }

  private static FileChecksum crc(String text) {
    return new FileChecksum(text.length(), Crc32c.of(UTF_8.encode(text)));
  }

  private static void flush(FileWriter writer, String text) {
    writer.write(text.getBytes(UTF_8));
    writer.flush();
  }

  private static void write(LeaseFs fs, String path, String text) {
    try (FileWriter writer = fs.createExclusive(path, PARENTS, true)) {
      writer.write(text.getBytes(UTF_8));
    }
  }

  private static String read(LeaseFs fs, String path) throws IOException {
    try (var in = fs.newInputStream(path)) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  private static void fails(ErrorCode code, Runnable call) {
    assertThatThrownBy(call::run)
        .isInstanceOfSatisfying(
            LeaseFsException.class,
            failure -> assertThat(failure.code()).as(failure.getMessage()).isEqualTo(code));
  }
}
