package io.leasefs.cluster.loopback;

import static io.leasefs.cluster.loopback.KernelStandIn.APPEND;
import static io.leasefs.cluster.loopback.KernelStandIn.EXCLUSIVE;
import static io.leasefs.cluster.loopback.KernelStandIn.ME;
import static io.leasefs.cluster.loopback.KernelStandIn.PAGED;
import static io.leasefs.cluster.loopback.KernelStandIn.PROCESS;
import static io.leasefs.cluster.loopback.KernelStandIn.READ;
import static io.leasefs.cluster.loopback.KernelStandIn.READ_WRITE;
import static io.leasefs.cluster.loopback.KernelStandIn.TRUNCATE;
import static io.leasefs.fuse.kernel.Operations.ROOT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.meta.LentNames;
import io.leasefs.cluster.loopback.KernelStandIn.OpenFile;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.Quota;
import io.leasefs.fuse.MountRehearsal;
import io.leasefs.fuse.fs.ClusterFileSystem;
import io.leasefs.fuse.fs.LocalOwner;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.FileLock;
import io.leasefs.fuse.kernel.FileLock.Family;
import io.leasefs.fuse.kernel.Operations;
import io.leasefs.fuse.kernel.Operations.Changes;
import io.leasefs.fuse.kernel.Operations.XattrMode;
import io.leasefs.fuse.kernel.Stat;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * The mount's file system without a kernel. Two mounts share a cluster; each test has a directory.
 */
@Timeout(120)
@EnabledOnOs(OS.LINUX)
@Tag("slow")
class ClusterFileSystemTest {
  private static final int FIFO = 0010000;
  private static final Operations.Waiter PATIENT = new Waiter(false, false);

  private static InProcessCluster cluster;

  @AutoClose private final LeaseFs client = cluster.client();
  @AutoClose private final KernelStandIn mount = new KernelStandIn(cluster);
  @AutoClose private final KernelStandIn other = new KernelStandIn(cluster);
  private final ClusterFileSystem fs = mount.fs;

  private String path;
  private long dir;

  private record Waiter(boolean isInterrupted, boolean isGone) implements Operations.Waiter {}

  private record Entry(String name, long inode, int type, long nextOffset) {}

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(3);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /** A mount that changed the root could obtain a delegation before the test begins. */
  @BeforeEach
  void makeDirectory(TestInfo test) {
    String name = test.getTestMethod().orElseThrow().getName();
    path = "/" + name;
    client.mkdir(path);
    dir = fs.lookUp(ROOT, name).inode();
    assertThat(other.fs.lookUp(ROOT, name).inode()).isEqualTo(dir);
  }

  @Test
  void lookupFindsWhatAnotherMountCreatedAfterAMiss() {
    assertThat(mount.errno(() -> fs.lookUp(dir, "f"))).isEqualTo(Errno.ENOENT);
    long inode = other.put(dir, "f", "hello");

    Stat stat = fs.lookUp(dir, "f");
    assertThat(stat.inode()).isEqualTo(inode);
    assertThat(stat.mode()).isEqualTo(Stat.REGULAR | 0644);
    assertThat(stat.lengthBytes()).isEqualTo(5);
    assertThat(stat.uid()).isEqualTo(ME.uid());
    assertThat(stat.links()).isOne();
  }

  @Test
  void inodeIsKnownUntilItsLastReferenceIsForgotten() {
    long inode = mount.put(dir, "f", "x");
    fs.lookUp(dir, "f");
    fs.forget(inode, 1);
    assertThat(fs.getAttributes(inode).lengthBytes()).isOne();
    fs.forget(inode, 1);
    assertThat(mount.errno(() -> fs.getAttributes(inode))).isEqualTo(Errno.ESTALE);
  }

  @Test
  void fileHandleOutlastsItsMountAndFollowsRenames() {
    long sub = fs.makeDirectory(ME, dir, "sub", 0755).inode();
    long inode = mount.put(sub, "f", "kept");
    long above = fs.makeDirectory(ME, dir, "above", 0755).inode();
    fs.rename(dir, "sub", above, "moved", false);
    for (String root : List.of("/", path)) {
      try (KernelStandIn later = new KernelStandIn(cluster, false, root, LocalOwner.DEFAULT)) {
        assertThat(later.fs.lookUp(inode, ".").lengthBytes()).isEqualTo(4);
        assertThat(later.fs.lookUp(sub, ".").inode()).isEqualTo(sub);
        assertThat(later.get(sub, "f")).isEqualTo("kept");
        assertThat(later.fs.lookUp(sub, "..").inode()).isEqualTo(above);
        assertThat(later.fs.lookUp(above, "..").inode()).isEqualTo(root.equals(path) ? ROOT : dir);
        assertThat(later.fs.lookUp(ROOT, "..").inode()).isEqualTo(ROOT);
      }
    }
  }

  @Test
  void fileHandleIsStaleUnlessItsFileHasANameBelowTheRoot() {
    long root = fs.makeDirectory(ME, dir, "root", 0755).inode();
    long outside = mount.put(dir, "root2", "x");
    long trashed = mount.put(root, "trashed", "x");
    long linked = mount.put(root, "first", "x");
    fs.link(linked, root, "second");
    client.delete(path + "/root/first", false, false);
    client.delete(path + "/root/trashed", false, false);
    try (KernelStandIn below =
        new KernelStandIn(cluster, false, path + "/root", LocalOwner.DEFAULT)) {
      for (long number : List.of(dir, root, outside, trashed, 0L, -1L, Long.MAX_VALUE)) {
        assertThat(below.errno(() -> below.fs.lookUp(number, "."))).isEqualTo(Errno.ESTALE);
        assertThat(below.errno(() -> below.fs.lookUp(number, ".."))).isEqualTo(Errno.ESTALE);
      }
      fs.rename(dir, "root", dir, "renamed", false);
      assertThat(below.fs.lookUp(linked, ".").inode()).isEqualTo(linked);
    }
    assertThat(other.errno(() -> other.fs.lookUp(trashed, "."))).isEqualTo(Errno.ESTALE);
  }

  @Test
  void fileHandleFindsDelayedFilesAndSnapshots() {
    try (KernelStandIn delayed = new KernelStandIn(cluster, true, path, LocalOwner.DEFAULT)) {
      for (int i = 0; i < 4; i++) {
        long inode = delayed.put(ROOT, "f" + i, "x");
        delayed.fs.forget(inode, 1);
        assertThat(delayed.fs.lookUp(inode, ".").lengthBytes()).isOne();
      }
      client.snapshots().create(path, "s");
      long snapshot = fs.lookUp(fs.lookUp(dir, ".snapshot").inode(), "s").inode();
      assertThat(delayed.fs.lookUp(fs.lookUp(snapshot, "f0").inode(), ".").lengthBytes()).isOne();
    }
  }

  @Test
  void identityAppearsAsTheChosenUserAndGroup() {
    LocalOwner owner =
        new LocalOwner(OptionalInt.of(1234), OptionalInt.of(5678), /* seesAcls= */ true);
    try (KernelStandIn mapped = new KernelStandIn(cluster, false, path, owner)) {
      Stat made = mapped.fs.makeDirectory(new Operations.Caller(1234, 5678), ROOT, "d", 0755);
      assertThat(List.of(made.uid(), made.gid())).containsExactly(1234, 5678);
      assertThat(client.stat(path + "/d").owner()).isEmpty();
      assertThat(client.stat(path + "/d").group()).isEmpty();
    }
  }

  @Test
  void flushOfTheMountSendsOpenFilesAndReportsALossOnce() {
    mount.put(dir, "f", "old");
    try (KernelStandIn writer = new KernelStandIn(cluster, true, path, LocalOwner.DEFAULT)) {
      OpenFile file = writer.open(ROOT, "f", READ_WRITE);
      writer.write(file, 0, "newer");
      writer.fs.flushAll();
      assertThat(other.get(dir, "f")).isEqualTo("newer");
      client.delete(path, true, true);
      writer.write(file, 0, "lost");
      assertThat(writer.errno(writer.fs::flushAll)).isEqualTo(Errno.ESTALE);
      writer.fs.flushAll();
    }
  }

  @Test
  void cachedAttributesAreInvalidatedBeforeAnotherClientsChangeReturns() throws Exception {
    long inode = mount.put(dir, "f", "x");
    do {
      Thread.sleep(20); // A path that has just changed is not leased.
      mount.invalidatedAttributes.clear();
    } while (!fs.getAttributes(inode).valid().isPositive());
    client.setMode(path + "/f", 0600);
    assertThat(mount.invalidatedAttributes).contains(inode);
    assertThat(fs.getAttributes(inode).mode()).isEqualTo(Stat.REGULAR | 0600);
  }

  @Test
  void anotherClientsRenameWaitsForALentName() {
    assertWaitsForTheLoan(() -> client.rename(path + "/sub", path + "/moved", false));
  }

  /** The kernel would move the name's timeout to the new name, which no lease protects. */
  @Test
  void ownRenameWaitsForALentName() {
    assertWaitsForTheLoan(() -> fs.rename(dir, "sub", dir, "moved", false));
  }

  private void assertWaitsForTheLoan(Runnable change) {
    client.mkdirs(path + "/sub");
    long asked;
    do {
      asked = System.nanoTime();
    } while (fs.lookUp(dir, "sub").nameValid().isZero());
    change.run();
    assertThat(System.nanoTime() - asked)
        .isGreaterThan(LentNames.LOAN_NANOS + LentNames.MARGIN_NANOS);
  }

  @Test
  void rehearsalRunsWithoutAKernelAndRemovesItsFiles() {
    try (var rehearsal =
        new MountRehearsal(LeaseFsConfig.of(List.of(cluster.masterAddress())), path)) {
      rehearsal.run(3);
    }
    assertThat(client.list(path, "", 1)).isEmpty();
  }

  @Test
  void createOpensAFileThatAnotherMountMadeUnlessItIsExclusive() {
    long inode = other.put(dir, "f", "old");
    assertThat(mount.errno(() -> mount.create(dir, "f", EXCLUSIVE))).isEqualTo(Errno.EEXIST);

    OpenFile kept = mount.create(dir, "f", READ_WRITE);
    assertThat(kept.inode()).isEqualTo(inode);
    assertThat(mount.read(kept)).isEqualTo("old");
    mount.close(kept);

    mount.close(mount.create(dir, "f", TRUNCATE));
    assertThat(other.get(dir, "f")).isEmpty();
  }

  @Test
  void writesAreVisibleHereAtOnceAndElsewhereAfterAFlush() {
    OpenFile file = mount.create(dir, "f", READ_WRITE);
    mount.write(file, 0, "hello world");
    Stat buffered = fs.getAttributes(file.inode());
    assertThat(buffered.lengthBytes()).isEqualTo(11);
    assertThat(buffered.valid()).isZero();

    mount.write(file, 6, "there!");
    assertThat(mount.get(dir, "f")).isEqualTo("hello there!");
    mount.write(file, 0, "H");
    fs.flush(file.handle(), PROCESS).join();
    assertThat(other.get(dir, "f")).isEqualTo("Hello there!");

    mount.write(file, 14, "x");
    fs.file(file.handle()).sync();
    assertThat(other.get(dir, "f")).isEqualTo("Hello there!\0\0x");
    mount.close(file);
    assertThat(mount.errno(() -> mount.read(file))).isEqualTo(Errno.EBADF);
  }

  @Test
  void appendsOfTwoMountsIgnoreTheKernelsOffset() {
    mount.put(dir, "log", "a");
    OpenFile here = mount.open(dir, "log", APPEND);
    OpenFile there = other.open(dir, "log", APPEND);
    mount.append(here, 1, "b");
    other.append(there, 1, "c");
    mount.append(here, 2, "d");
    mount.close(here);
    other.close(there);
    assertThat(mount.get(dir, "log")).isEqualTo("abcd");
  }

  @Test
  void pagesAreKeptOnlyWhileTheContentIsUnchanged() {
    long inode = mount.put(dir, "f", "one");
    assertThat(mount.get(dir, "f")).isEqualTo("one");
    Operations.Opened same = fs.open(inode, READ);
    fs.release(same.handle());
    assertThat(same.keepPages()).isTrue();

    OpenFile there = other.open(dir, "f", READ_WRITE);
    other.write(there, 0, "two");
    other.close(there);
    Operations.Opened changed = fs.open(inode, READ);
    assertThat(changed.keepPages()).isFalse();
    assertThat(mount.read(new OpenFile(inode, changed.handle()))).isEqualTo("two");
    fs.release(changed.handle());
  }

  @Test
  void directReadSeesADirectWriteOfAnotherMountAtOnce() {
    mount.put(dir, "f", "one");
    OpenFile here = mount.open(dir, "f", READ);
    OpenFile there = other.open(dir, "f", READ_WRITE);
    assertThat(mount.read(here)).isEqualTo("one");

    for (String content : List.of("two", "three")) {
      other.writeDirectly(there, 0, content);
      assertThat(mount.read(here, KernelStandIn.DIRECT)).isEqualTo(content);
    }
    other.close(there);
    mount.close(here);
  }

  @Test
  void truncationWithWhichTheKernelUndoesADirectWriteKeepsTheBytesOfOthers() {
    long inode = mount.put(dir, "f", "a");
    OpenFile here = mount.open(dir, "f", READ_WRITE);
    OpenFile there = other.open(dir, "f", APPEND);
    other.append(there, 1, "b");
    other.close(there);

    assertThat(mount.errno(() -> mount.writeDirectly(here, 1L << 60, "c"))).isEqualTo(Errno.EFBIG);
    assertThat(fs.setAttributes(inode, length(1), 0).lengthBytes()).isEqualTo(2);
    assertThat(fs.setAttributes(inode, length(1), 0).lengthBytes()).as("by a program").isEqualTo(1);
    mount.close(here);
  }

  @Test
  void truncateCutsBufferedBytesAndGrowsWithZeros() {
    OpenFile file = mount.create(dir, "f", READ_WRITE);
    mount.write(file, 0, "abcdef");
    assertThat(fs.setAttributes(file.inode(), length(2), 0).lengthBytes()).isEqualTo(2);
    fs.file(file.handle()).allocate(3);
    fs.file(file.handle()).allocate(1);
    mount.close(file);
    assertThat(other.get(dir, "f")).isEqualTo("ab\0");

    assertThat(fs.setAttributes(file.inode(), length(5), 0).lengthBytes()).isEqualTo(5);
    assertThat(other.get(dir, "f")).isEqualTo("ab\0\0\0");
    assertThat(mount.errno(() -> fs.setAttributes(file.inode(), length(1L << 50), 0)))
        .isEqualTo(Errno.EFBIG);
  }

  @Test
  void copyOfAWholeLargeFileIsACloneAndOtherCopiesAreLeftToTheKernel() {
    String content = "0123456789".repeat(30_000);
    mount.put(dir, "source", content);
    OpenFile source = mount.open(dir, "source", READ);
    OpenFile target = mount.create(dir, "target", READ_WRITE);
    assertThat(mount.errno(() -> fs.copyRange(source.handle(), 1, target.handle(), 0, 1 << 20)))
        .isEqualTo(Errno.EOPNOTSUPP);
    assertThat(fs.copyRange(source.handle(), 0, target.handle(), 0, 1 << 20)).isEqualTo(300_000);
    mount.close(source);
    mount.close(target);
    assertThat(other.get(dir, "target")).isEqualTo(content);
  }

  @Test
  void openFileFollowsARename() {
    long sub = fs.makeDirectory(ME, dir, "sub", 0755).inode();
    OpenFile file = mount.create(dir, "f", READ_WRITE);
    mount.write(file, 0, "a");
    other.fs.lookUp(dir, "sub");
    other.fs.rename(dir, "f", sub, "g", true);
    mount.write(file, 1, "b");
    mount.close(file);

    assertThat(mount.errno(() -> fs.lookUp(dir, "f"))).isEqualTo(Errno.ENOENT);
    assertThat(fs.lookUp(sub, "g").inode()).isEqualTo(file.inode());
    assertThat(other.get(sub, "g")).isEqualTo("ab");
  }

  @Test
  void renameReplacesAFileThatStaysReadableWhileItIsOpen() {
    mount.put(dir, "f", "old");
    mount.put(dir, "new", "new");
    OpenFile old = mount.open(dir, "f", READ);
    assertThat(mount.errno(() -> fs.rename(dir, "new", dir, "f", false))).isEqualTo(Errno.EEXIST);

    fs.rename(dir, "new", dir, "f", true);
    assertThat(mount.get(dir, "f")).isEqualTo("new");
    assertThat(mount.read(old)).isEqualTo("old");
    assertThat(fs.getAttributes(old.inode()).links()).isZero();
    mount.close(old);
  }

  @Test
  void renameReplacesOnlyAnEmptyDirectory() {
    long source = fs.makeDirectory(ME, dir, "source", 0755).inode();
    long target = fs.makeDirectory(ME, dir, "target", 0755).inode();
    mount.put(target, "f", "x");
    assertThat(mount.errno(() -> fs.rename(dir, "source", dir, "target", true)))
        .isEqualTo(Errno.ENOTEMPTY);
    assertThat(mount.errno(() -> fs.rename(dir, "source", source, "inner", true)))
        .isEqualTo(Errno.EINVAL);

    fs.remove(target, "f", 0).join();
    fs.rename(dir, "source", dir, "target", true);
    assertThat(fs.lookUp(dir, "target").inode()).isEqualTo(source);
    assertThat(mount.errno(() -> fs.rename(dir, "source", dir, "x", true))).isEqualTo(Errno.ENOENT);
  }

  @Test
  void removedFileIsUsableUntilItsLastHandleIsReleased() {
    OpenFile first = mount.create(dir, "f", READ_WRITE);
    OpenFile second = mount.open(dir, "f", READ);
    String byId = FilePath.ofId(client.stat(path + "/f").id()).text();
    mount.write(first, 0, "a");
    fs.remove(dir, "f", 0).join();
    client.emptyTrash(0);
    assertThat(mount.errno(() -> fs.lookUp(dir, "f"))).isEqualTo(Errno.ENOENT);
    assertThat(names(dir)).containsExactly(".", "..");

    mount.write(first, 1, "b");
    mount.close(first);
    assertThat(mount.read(second)).isEqualTo("ab");
    assertThat(fs.getAttributes(second.inode()).links()).isZero();
    assertThat(client.exists(byId)).isTrue();
    mount.close(second);
    assertThat(client.exists(byId)).isFalse();
  }

  @Test
  void fileThatAnotherMountRemovedStaysReadable() {
    mount.put(dir, "f", "a");
    OpenFile file = mount.open(dir, "f", READ_WRITE);
    other.fs.remove(dir, "f", 0).join();
    assertThat(mount.read(file)).isEqualTo("a");
    assertThat(fs.getAttributes(file.inode()).links()).isZero();
    mount.close(file);
  }

  @Test
  void fileThatAnotherMountHasRemovedBecomesStaleInTheTrash() throws InterruptedException {
    long inode = mount.put(dir, "f", "a");
    other.fs.remove(dir, "f", 0).join();
    assertThat(fs.getAttributes(inode).links()).isZero();
    Thread.sleep(3_100);
    assertThat(mount.errno(() -> fs.getAttributes(inode))).isEqualTo(Errno.ESTALE);
  }

  @Test
  void writeToAFileWhoseDirectoryWasDeletedFailsAtEveryClose() {
    mount.put(dir, "f", "a");
    OpenFile file = mount.open(dir, "f", READ_WRITE);
    client.delete(path, true, true);
    mount.write(file, 1, "lost");
    assertThat(mount.errno(() -> fs.flush(file.handle(), PROCESS).join())).isEqualTo(Errno.ESTALE);
    assertThat(mount.errno(() -> fs.flush(file.handle(), PROCESS).join())).isEqualTo(Errno.ESTALE);
    assertThat(mount.invalidatedContent(file)).contains(file.inode());
    fs.release(file.handle());
  }

  @Test
  void listingResumesAtAnOffsetAndGivesInodesAndTypes() {
    long file = mount.put(dir, "a", "x");
    long sub = fs.makeDirectory(ME, dir, "b", 0755).inode();
    long link = fs.makeSymlink(ME, dir, "c", "a").inode();
    long fifo = fs.makeNode(ME, dir, "d", FIFO | 0600, 0).inode();
    long handle = fs.openDirectory(dir);
    List<Entry> entries = readDirectory(handle, 0, 3);
    fs.remove(dir, "a", 0).join();
    entries.addAll(readDirectory(handle, entries.getLast().nextOffset(), 100));
    fs.releaseDirectory(handle);

    assertThat(entries).extracting(Entry::name).containsExactly(".", "..", "a", "b", "c", "d");
    assertThat(entries).extracting(Entry::inode).containsExactly(dir, ROOT, file, sub, link, fifo);
    assertThat(entries.subList(2, 6))
        .extracting(Entry::type)
        .containsExactly(Stat.REGULAR, Stat.DIRECTORY, Stat.SYMLINK, FIFO);
    assertThat(names(dir)).containsExactly(".", "..", "b", "c", "d");
  }

  @Test
  void linksAndSpecialFilesLookTheSameInAnotherMount() {
    fs.makeSymlink(ME, dir, "link", "../é");
    fs.makeNode(ME, dir, "fifo", FIFO | 0640, 0);
    Stat link = other.fs.lookUp(dir, "link");
    assertThat(other.fs.readLink(link.inode())).isEqualTo("../é");
    assertThat(link.lengthBytes()).isEqualTo(5);
    assertThat(other.fs.lookUp(dir, "fifo").mode()).isEqualTo(FIFO | 0640);
    assertThat(mount.errno(() -> fs.readLink(dir))).isEqualTo(Errno.EINVAL);
  }

  @Test
  void timeThatIsSetWhileWritesAreBufferedSurvivesTheClose() {
    OpenFile file = mount.create(dir, "f", READ_WRITE);
    mount.write(file, 0, "x");
    OptionalInt none = OptionalInt.empty();
    fs.setAttributes(
        file.inode(),
        new Changes(
            OptionalInt.of(0400), none, none, OptionalLong.empty(), false, modifiedAt(5_000)),
        0);
    mount.close(file);

    Stat stat = other.fs.lookUp(dir, "f");
    assertThat(stat.modified().toEpochMilli()).isEqualTo(5_000);
    assertThat(stat.mode()).isEqualTo(Stat.REGULAR | 0400);
  }

  @Test
  void timeThatAnotherMountSetsAfterTheLastWriteSurvivesTheClose() {
    for (OpenFile file : writtenInEveryWay()) {
      setTimeInOtherMount(file, 5_000);
      assertThat(fs.getAttributes(file.inode()).modified().toEpochMilli()).isEqualTo(5_000);

      fs.file(file.handle()).sync();
      mount.close(file);

      assertThat(other.fs.getAttributes(file.inode()).modified().toEpochMilli()).isEqualTo(5_000);
    }
  }

  @Test
  void writeAfterAnotherMountHasSetTheTimeChangesIt() {
    for (OpenFile file : writtenInEveryWay()) {
      setTimeInOtherMount(file, 5_000);
      long before = System.currentTimeMillis();

      mount.write(file, fs.getAttributes(file.inode()).lengthBytes(), "later");
      assertThat(fs.getAttributes(file.inode()).modified().toEpochMilli())
          .isGreaterThanOrEqualTo(before);
      mount.close(file);

      Stat closed = other.fs.getAttributes(file.inode());
      assertThat(closed.modified().toEpochMilli()).isGreaterThanOrEqualTo(before);
    }
  }

  /** Returns open files whose last change is in the cluster, and that the other mount has found. */
  private List<OpenFile> writtenInEveryWay() {
    List.of("overwritten", "appended", "truncated").forEach(name -> mount.put(dir, name, "old"));
    OpenFile truncated = mount.open(dir, "truncated", READ_WRITE);
    List<OpenFile> files =
        List.of(
            truncated,
            mount.create(dir, "created", READ_WRITE),
            mount.open(dir, "overwritten", READ_WRITE),
            mount.open(dir, "appended", APPEND));
    for (OpenFile file : files) {
      other.fs.lookUp(file.inode(), ".");
      mount.write(file, 0, "new");
      fs.file(file.handle()).sync();
    }
    fs.setAttributes(truncated.inode(), lengthOrTime(OptionalLong.of(1), ExactTimes.NONE), 0);
    return files;
  }

  private void setTimeInOtherMount(OpenFile file, long millis) {
    Changes time = lengthOrTime(OptionalLong.empty(), modifiedAt(millis));
    other.fs.setAttributes(file.inode(), time, 0);
  }

  private static Changes lengthOrTime(OptionalLong length, ExactTimes times) {
    OptionalInt none = OptionalInt.empty();
    return new Changes(none, none, none, length, false, times);
  }

  private static ExactTimes modifiedAt(long millis) {
    return new ExactTimes(Optional.empty(), Optional.of(Instant.ofEpochMilli(millis)));
  }

  @Test
  void newEntriesBelongToTheirCreatorAndKeepASetgidGroup() {
    long shared = fs.makeDirectory(new Operations.Caller(54_321, 54_322), dir, "s", 02775).inode();
    Stat plain = fs.makeDirectory(new Operations.Caller(54_323, 54_324), dir, "p", 0755);
    Stat inner = fs.makeDirectory(new Operations.Caller(54_323, 54_324), shared, "i", 0755);
    assertThat(List.of(plain.uid(), plain.gid())).containsExactly(54_323, 54_324);
    assertThat(List.of(inner.uid(), inner.gid())).containsExactly(54_323, 54_322);
    assertThat(inner.mode()).isEqualTo(Stat.DIRECTORY | 02755);
  }

  @Test
  void oneRequestChangesOwnerAndMode() {
    long inode = mount.put(dir, "f", "x");
    fs.setAttributes(inode, ownerAndMode(54_321, 0600), 0);
    Stat stat = other.fs.lookUp(dir, "f");
    assertThat(List.of(stat.uid(), stat.mode())).containsExactly(54_321, Stat.REGULAR | 0600);
  }

  @Test
  void userAttributesAreServed() {
    long inode = mount.put(dir, "f", "x");
    byte[] value = "v".getBytes(UTF_8);
    assertThat(mount.errno(() -> fs.setXattr(inode, "user.a", value, XattrMode.REPLACE)))
        .isEqualTo(Errno.ENODATA);
    fs.setXattr(inode, "user.a", value, XattrMode.CREATE);
    assertThat(mount.errno(() -> fs.setXattr(inode, "user.a", value, XattrMode.CREATE)))
        .isEqualTo(Errno.EEXIST);
    assertThat(mount.errno(() -> fs.getXattr(inode, "system.leasefs.node")))
        .isEqualTo(Errno.EOPNOTSUPP);
    assertThat(fs.listXattrs(inode, ME)).containsExactly("user.a");
    assertThat(fs.getXattr(inode, "user.a")).isEqualTo(value);

    fs.removeXattr(inode, "user.a");
    assertThat(mount.errno(() -> fs.getXattr(inode, "user.a"))).isEqualTo(Errno.ENODATA);
    assertThat(mount.errno(() -> fs.removeXattr(inode, "user.a"))).isEqualTo(Errno.ENODATA);
  }

  @Test
  void rangeLocksConflictAcrossMountsUntilTheirOwnerCloses() {
    mount.put(dir, "f", "x");
    OpenFile here = mount.open(dir, "f", READ_WRITE);
    OpenFile there = other.open(dir, "f", READ_WRITE);
    FileLock held =
        new FileLock(Family.FCNTL, new LockRange(PROCESS, 42, LockRange.Mode.EXCLUSIVE, 0, 9));
    FileLock overlapping =
        new FileLock(Family.FCNTL, new LockRange(PROCESS, 43, LockRange.Mode.SHARED, 9, 20));
    fs.setLock(here.handle(), held, PATIENT);

    assertThat(other.fs.testLock(there.handle(), overlapping).orElseThrow())
        .extracting(LockRange::mode, LockRange::first, LockRange::last)
        .containsExactly(LockRange.Mode.EXCLUSIVE, 0L, 9L);
    assertThat(other.errno(() -> other.fs.setLock(there.handle(), overlapping, PATIENT)))
        .isEqualTo(Errno.EAGAIN);
    assertThat(
            other.errno(
                () -> other.fs.awaitLock(there.handle(), overlapping, new Waiter(true, false))))
        .isEqualTo(Errno.EINTR);
    assertThat(
            other.fs.testLock(
                there.handle(),
                new FileLock(
                    Family.FCNTL, new LockRange(PROCESS, 43, LockRange.Mode.EXCLUSIVE, 10, 20))))
        .isEmpty();
    assertThat(other.fs.testLock(there.handle(), flock(LockRange.Mode.EXCLUSIVE))).isEmpty();

    fs.flush(here.handle(), PROCESS).join();
    assertThat(other.fs.testLock(there.handle(), overlapping)).isEmpty();
    fs.release(here.handle());
    other.close(there);
  }

  @Test
  void nextHolderOfALockSeesWhatTheLastOneBuffered() {
    mount.put(dir, "f", "old");
    OpenFile here = mount.open(dir, "f", READ_WRITE);
    OpenFile there = other.open(dir, "f", READ_WRITE);
    other
        .fs
        .file(there.handle())
        .read(0, ByteBuffer.allocate(1), PAGED); // The mount reads the rest ahead.
    fs.setLock(here.handle(), flock(LockRange.Mode.EXCLUSIVE), PATIENT);
    CompletableFuture<String> next =
        CompletableFuture.supplyAsync(() -> {
          other.fs.awaitLock(there.handle(), flock(LockRange.Mode.EXCLUSIVE), PATIENT);
          ByteBuffer rest = ByteBuffer.allocate(2);
          other.fs.file(there.handle()).read(1, rest, PAGED);
          return UTF_8.decode(rest.flip()).toString();
        });
    mount.write(here, 0, "new");
    fs.setLock(here.handle(), flock(LockRange.Mode.UNLOCKED), PATIENT);

    assertThat(next.join()).isEqualTo("ew");
    assertThat(other.invalidatedContent(there)).contains(there.inode());
    other.fs.flush(there.handle(), PROCESS).join();
    assertThat(fs.testLock(here.handle(), flock(LockRange.Mode.SHARED))).isPresent();
    other.fs.release(there.handle());
    assertThat(fs.testLock(here.handle(), flock(LockRange.Mode.SHARED))).isEmpty();
    mount.close(here);
  }

  @Test
  void lockOfAKilledWaiterIsUndone() {
    OpenFile here = mount.create(dir, "f", READ_WRITE);
    OpenFile there = other.open(dir, "f", READ);
    fs.awaitLock(here.handle(), flock(LockRange.Mode.EXCLUSIVE), new Waiter(false, true));
    assertThat(other.fs.testLock(there.handle(), flock(LockRange.Mode.SHARED))).isEmpty();
    mount.close(here);
    other.close(there);
  }

  @Test
  void refusalsHaveTheErrorNumbersOfALocalFileSystem() {
    long sub = fs.makeDirectory(ME, dir, "sub", 0755).inode();
    long file = mount.put(sub, "f", "x");
    assertThat(mount.errno(() -> fs.makeDirectory(ME, dir, "sub", 0755))).isEqualTo(Errno.EEXIST);
    assertThat(mount.errno(() -> fs.makeDirectory(ME, file, "x", 0755))).isEqualTo(Errno.ENOTDIR);
    assertThat(mount.errno(() -> fs.remove(dir, "sub", 0).join())).isEqualTo(Errno.ENOTEMPTY);
    assertThat(mount.errno(() -> fs.remove(dir, "missing", 0).join())).isEqualTo(Errno.ENOENT);
    assertThat(mount.errno(() -> mount.create(dir, "n".repeat(256), EXCLUSIVE)))
        .isEqualTo(Errno.ENAMETOOLONG);

    client.setQuota(path + "/sub", new Quota(Quota.UNLIMITED, 1));
    assertThat(mount.errno(() -> mount.create(sub, "g", EXCLUSIVE))).isEqualTo(Errno.EDQUOT);

    client.snapshots().create(path, "s");
    long snapshot = fs.lookUp(fs.lookUp(dir, ".snapshot").inode(), "s").inode();
    assertThat(mount.errno(() -> fs.makeDirectory(ME, snapshot, "x", 0755))).isEqualTo(Errno.EROFS);
  }

  private static Changes length(long bytes) {
    OptionalInt none = OptionalInt.empty();
    return new Changes(none, none, none, OptionalLong.of(bytes), false, ExactTimes.NONE);
  }

  private static Changes ownerAndMode(int uid, int mode) {
    OptionalLong none = OptionalLong.empty();
    return new Changes(
        OptionalInt.of(mode),
        OptionalInt.of(uid),
        OptionalInt.empty(),
        none,
        false,
        ExactTimes.NONE);
  }

  private static FileLock flock(LockRange.Mode type) {
    return new FileLock(Family.FLOCK, new LockRange(7, 42, type, 0, Long.MAX_VALUE));
  }

  private List<String> names(long directory) {
    long handle = fs.openDirectory(directory);
    List<Entry> entries = readDirectory(handle, 0, 100);
    fs.releaseDirectory(handle);
    return entries.stream().map(Entry::name).toList();
  }

  private List<Entry> readDirectory(long handle, long offset, int room) {
    List<Entry> entries = new ArrayList<>();
    fs.readDirectory(
        handle,
        offset,
        (name, inode, type, next) ->
            entries.size() < room && entries.add(new Entry(name, inode, type, next)));
    return entries;
  }
}
