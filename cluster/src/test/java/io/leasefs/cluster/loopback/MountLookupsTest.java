package io.leasefs.cluster.loopback;

import static io.leasefs.cluster.loopback.KernelStandIn.DIRECT;
import static io.leasefs.cluster.loopback.KernelStandIn.ME;
import static io.leasefs.cluster.loopback.KernelStandIn.PAGED;
import static io.leasefs.cluster.loopback.KernelStandIn.READ;
import static io.leasefs.cluster.loopback.KernelStandIn.READ_WRITE;
import static io.leasefs.fuse.kernel.Operations.ROOT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.FileHandle;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.blocking.Waits;
import io.leasefs.cluster.loopback.KernelStandIn.OpenFile;
import io.leasefs.common.model.FileId;
import io.leasefs.fuse.fs.LocalOwner;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.Operations.Route;
import io.leasefs.fuse.kernel.Stat;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Bounds the lookups at the master for calls on an open file, and checks that the layouts which a
 * mount keeps instead hide no change by another client.
 */
@Tag("slow")
@Timeout(120)
@EnabledOnOs(OS.LINUX)
class MountLookupsTest {
  private static final int CALLS = 50;
  private static final int CLUSTER_BYTES = 64 << 10;
  private static final int LENGTH = 300_000;
  private static final Set<String> LOOKUPS = Set.of("Layout", "CacheLookup", "Stat");
  private static final Duration PATIENCE = Duration.ofSeconds(20);

  @AutoClose private static InProcessCluster cluster;

  @AutoClose private final LeaseFs other = cluster.client();
  @AutoClose private final KernelStandIn mount = new KernelStandIn(cluster);
  private final String directory = "/" + UUID.randomUUID();
  private final String path = directory + "/f";
  private long dir;
  private long end = LENGTH;

  /** The reasons for which a mount can read a file without the master. */
  enum State {
    LEASED,
    LEASED_AFTER_THE_OPEN,
    DELEGATED,
    WRITTEN_HERE,
    WRITTEN_ELSEWHERE
  }

  private interface Call {
    void run() throws IOException;
  }

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(3);
  }

  @BeforeEach
  void createFile() {
    other.mkdir(directory);
    try (FileWriter writer = other.create(path)) {
      writer.write(UTF_8.encode("a".repeat(LENGTH)));
    }
    dir = mount.fs.lookUp(ROOT, directory.substring(1)).inode();
  }

  @ParameterizedTest
  @EnumSource
  void directReadsNeedNoLookupAndSeeEveryChange(State state) throws IOException {
    try (FileHandle writer = other.handles().open(other.stat(path))) {
      OpenFile file = openIn(state, writer);
      Call reads = () -> assertLookups(0, () -> read(file, 0, DIRECT));

      reads.run();
      writer.writeThrough(0, UTF_8.encode("b"));
      assertThat(read(file, 0, DIRECT)).isEqualTo("baaa");

      reads.run();
      other.snapshots().create(directory, "s");
      writer.writeThrough(1, UTF_8.encode("c"));
      assertThat(read(file, 0, DIRECT)).isEqualTo("bcaa");

      writer.extend(10 << 20);
      assertThat(read(file, LENGTH - 1, DIRECT)).isEqualTo("a\0\0\0");
      writer.writeThrough(LENGTH, UTF_8.encode("d"));
      assertThat(read(file, LENGTH - 1, DIRECT)).isEqualTo("ad\0\0");

      writer.truncate(2);
      assertThat(read(file, 0, DIRECT)).isEqualTo("bc");
    }
  }

  /** The sealed chunk that the reader knows stays readable, because the snapshot keeps it. */
  @ParameterizedTest
  @EnumSource(names = {"LEASED", "DELEGATED"})
  void directReadSeesAChangeBetweenTwoLeases(State state) throws IOException {
    try (FileHandle writer = other.handles().open(other.stat(path))) {
      other.snapshots().create(directory, "s");
      OpenFile file = openIn(state, writer);
      assertLookups(0, () -> read(file, 0, DIRECT));

      writer.writeThrough(0, UTF_8.encode("b"));
      writer.finishWrites();
      var _ = openIn(state, writer);

      assertThat(read(file, 0, DIRECT)).isEqualTo("baaa");
    }
  }

  @Test
  void directReadUnderADelegationSeesTheMountsOwnCopyOnWrite() throws IOException {
    other.snapshots().create(directory, "s");
    obtainDelegation();
    OpenFile file = mount.open(dir, "f", READ_WRITE);
    assertLookups(0, () -> read(file, 0, DIRECT));

    mount.writeDirectly(file, 0, "b");

    assertThat(read(file, 0, DIRECT)).isEqualTo("baaa");
  }

  @Test
  void directReadOfASealedChunkNeedsOneLookupWhileTheFileHasAWriter() throws IOException {
    try (FileHandle writer = other.handles().open(other.stat(path))) {
      writer.keepOpen(false);
      other.snapshots().create(directory, "s");
      OpenFile file = mount.open(dir, "f", READ);

      assertLookups(1, () -> read(file, 0, DIRECT));
    }
  }

  @Test
  void mountOfOneSnapshotShowsTheOriginalNumbersAndNeverReachesItsSuccessor() {
    long sub = mount.fs.makeDirectory(ME, dir, "sub", 0755).inode();
    long file = mount.put(sub, "g", "old");
    other.snapshots().create(directory, "s");
    try (KernelStandIn first = mountAt("/.snapshot/s");
        KernelStandIn all = mountAt("/.snapshot")) {
      long shownSub = first.fs.lookUp(ROOT, "sub").inode();
      Stat copy = first.fs.lookUp(shownSub, "g");
      assertThat(copy.shownInode()).isEqualTo(file);
      assertThat(first.fs.lookUp(copy.inode(), ".").shownInode()).isEqualTo(file);
      assertThat(listing(first, shownSub)).isEqualTo(Map.of(".", sub, "..", dir, "g", file));
      long amongOthers = all.fs.lookUp(all.fs.lookUp(ROOT, "s").inode(), "sub").inode();
      assertThat(listing(all, amongOthers)).containsEntry("g", copy.inode());
      assertThat(copy.inode()).isNotEqualTo(file);

      other.snapshots().delete(directory, "s");
      other.snapshots().create(directory, "s");
      assertThat(first.errno(() -> first.fs.lookUp(ROOT, "f"))).isEqualTo(Errno.ESTALE);
      assertThat(first.errno(() -> first.get(shownSub, "g"))).isEqualTo(Errno.ESTALE);
      try (KernelStandIn second = mountAt("/.snapshot/s")) {
        assertThat(second.errno(() -> second.fs.lookUp(copy.inode(), "."))).isEqualTo(Errno.ESTALE);
      }
    }
  }

  private KernelStandIn mountAt(String below) {
    return new KernelStandIn(
        cluster, /* writeBack= */ false, directory + below, LocalOwner.DEFAULT);
  }

  private static Map<String, Long> listing(KernelStandIn kernel, long inode) {
    Map<String, Long> numbers = new HashMap<>();
    long handle = kernel.fs.openDirectory(inode);
    kernel.fs.readDirectory(handle, 0, (name, number, _, _) -> numbers.put(name, number) == null);
    return numbers;
  }

  private OpenFile openIn(State state, FileHandle writer) {
    switch (state) {
      case LEASED -> {}
      case DELEGATED -> obtainDelegation();
      case WRITTEN_HERE -> mount.writeDirectly(mount.open(dir, "f", READ_WRITE), 0, "a");
      case WRITTEN_ELSEWHERE, LEASED_AFTER_THE_OPEN -> writer.writeThrough(0, UTF_8.encode("a"));
    }
    OpenFile file = mount.open(dir, "f", READ);
    if (state == State.LEASED_AFTER_THE_OPEN) {
      writer.finishWrites();
    }
    return file;
  }

  /** A request may be refused while an earlier change is still being applied, and is repeated. */
  private void obtainDelegation() {
    while (!Waits.join(mount.delegations.settle(new FileId(dir - ROOT - 1)))) {
      mount.fs.makeDirectory(ME, dir, "first", 0755);
      mount.fs.remove(dir, "first", 0).join();
    }
  }

  /** QEMU zeroes each new cluster of a qcow2 image, and then writes a part of it. */
  @Test
  void firstWritesToADiskImageNeedNoLookup() throws IOException {
    OpenFile file = mount.open(dir, "f", READ_WRITE);
    assertLookups(
        0,
        () -> {
          mount.fs.file(file.handle()).punchHole(end, CLUSTER_BYTES);
          mount.fs.file(file.handle()).allocate(end + CLUSTER_BYTES);
          mount.writeDirectly(file, end, "b");
          end += CLUSTER_BYTES;
        });
    assertThat(other.stat(path).lengthBytes()).isEqualTo(end);
  }

  /** PostgreSQL extends a table in this way, and writes the pages only later. */
  @Test
  void repeatedAllocationNeedsNoLookup() throws IOException {
    OpenFile file = mount.open(dir, "f", READ_WRITE);
    assertLookups(0, () -> mount.fs.file(file.handle()).allocate(end += 8192));
    assertThat(other.stat(path).lengthBytes()).isEqualTo(end);

    mount.close(file);
    assertThat(other.stat(path).openWriters()).isZero();
  }

  @Test
  void holesInAnOpenChunkNeedNoLookup() throws IOException {
    OpenFile file = mount.open(dir, "f", READ_WRITE);
    assertLookups(
        0,
        () -> {
          mount.writeDirectly(file, CLUSTER_BYTES, "b");
          mount.fs.file(file.handle()).punchHole(CLUSTER_BYTES, CLUSTER_BYTES);
          assertThat(mount.fs.file(file.handle()).seek(0, true)).isEqualTo(CLUSTER_BYTES);
          assertThat(mount.fs.file(file.handle()).seek(CLUSTER_BYTES, false))
              .isEqualTo(2 * CLUSTER_BYTES);
        });
  }

  @Test
  void allocationAndHolesUseTheLengthThatAnotherClientHasSet() {
    OpenFile file = mount.open(dir, "f", READ_WRITE);
    mount.writeDirectly(file, 0, "a");
    mount.fs.file(file.handle()).allocate(LENGTH + 10);

    other.truncate(path, 2);
    mount.fs.file(file.handle()).punchHole(1, 100);
    assertThat(read(file, 0, DIRECT)).isEqualTo("a\0");

    mount.fs.file(file.handle()).allocate(100);
    assertThat(mount.fs.getAttributes(file.inode()).lengthBytes()).isEqualTo(100);

    other.extend(path, 5 << 20);
    try (FileHandle writer = other.handles().open(other.stat(path))) {
      writer.writeThrough(5 << 20, UTF_8.encode("bb"));
    }
    mount.fs.file(file.handle()).punchHole(5 << 20, 1);
    mount.fs.file(file.handle()).allocate(200);
    assertThat(read(file, 5 << 20, DIRECT)).isEqualTo("\0b");
    assertThat(mount.fs.getAttributes(file.inode()).lengthBytes()).isEqualTo((5 << 20) + 2);
  }

  @Test
  void bufferedReadAfterEachWriteNeedsNoLookup() throws IOException {
    OpenFile file = mount.open(dir, "f", READ_WRITE);
    assertLookups(
        0,
        () -> {
          mount.write(file, end, "b");
          assertThat(read(file, end++, PAGED)).isEqualTo("b");
        });
  }

  /** Only the master knows the mode, the owner and the link count. */
  @Test
  void fstatOfAFileThatIsBeingWrittenNeedsOneLookup() throws IOException {
    OpenFile file = mount.open(dir, "f", READ_WRITE);
    assertLookups(
        1,
        () -> {
          mount.writeDirectly(file, end++, "b");
          assertThat(mount.fs.getAttributes(file.inode()).lengthBytes()).isEqualTo(end);
        });
  }

  @Test
  void channelsOfAFileThatIsBeingWrittenNeedNoLookup() throws IOException {
    URI uri = URI.create("leasefs://" + cluster.masterAddress() + "/");
    try (FileSystem files = FileSystems.newFileSystem(uri, Map.of())) {
      Path file = files.getPath(path);
      try (var writer = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
          var reader = FileChannel.open(file)) {
        assertLookups(
            0,
            () -> {
              writer.write(UTF_8.encode("b"), end++);
              assertThat(writer.size()).isEqualTo(end);
              assertThat(writer.read(ByteBuffer.allocate(4), end - 1)).isOne();
              assertThat(reader.read(ByteBuffer.allocate(4), end - 1)).isOne();
            });
      }
    }
  }

  private String read(OpenFile file, long offset, Route route) {
    ByteBuffer target = ByteBuffer.allocate(4);
    mount.fs.file(file.handle()).read(offset, target, route);
    return UTF_8.decode(target.flip()).toString();
  }

  /**
   * Allows a tenth of a lookup more for each call. A busy machine can only add lookups, so the best
   * attempt counts.
   */
  private static void assertLookups(int perCall, Call call) throws IOException {
    double bound = (perCall + 0.1) * CALLS;
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    double lookups;
    do {
      double before = lookups();
      for (int i = 0; i < CALLS; i++) {
        call.run();
      }
      lookups = lookups() - before;
    } while (lookups >= bound && System.nanoTime() - deadline < 0);
    assertThat(lookups).as("lookups for %d calls", CALLS).isLessThan(bound);
  }

  private static double lookups() {
    return cluster.masterMetrics().get("leasefs.rpc.calls").meters().stream()
        .filter(meter -> LOOKUPS.contains(meter.getId().getTag("method")))
        .mapToDouble(meter -> meter.measure().iterator().next().getValue())
        .sum();
  }
}
