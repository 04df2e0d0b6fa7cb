package io.leasefs.cluster.loopback;

import static io.leasefs.cluster.loopback.KernelStandIn.APPEND;
import static io.leasefs.cluster.loopback.KernelStandIn.EXCLUSIVE;
import static io.leasefs.cluster.loopback.KernelStandIn.ME;
import static io.leasefs.cluster.loopback.KernelStandIn.READ_WRITE;
import static io.leasefs.fuse.kernel.Operations.ROOT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.ChangeFeed;
import io.leasefs.client.FileHandle;
import io.leasefs.client.FileReader;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.RestorePlan;
import io.leasefs.client.blocking.Waits;
import io.leasefs.cluster.loopback.KernelStandIn.OpenFile;
import io.leasefs.common.api.FileChange;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.Quota;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.FileLock;
import io.leasefs.fuse.kernel.Operations;
import io.leasefs.fuse.kernel.Stat;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A mount without a kernel that holds a delegation, and what other clients see of its work. */
@Timeout(120)
@EnabledOnOs(OS.LINUX)
class DelegatedMountTest {
  private static final AtomicInteger directories = new AtomicInteger();
  private static final Operations.Waiter PATIENT = new Waiter(false, false);

  private static InProcessCluster cluster;

  @AutoClose private final LeaseFs client = cluster.client();

  private KernelStandIn mount;
  private String path;
  private long dir;

  private record Waiter(boolean isInterrupted, boolean isGone) implements Operations.Waiter {}

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(3);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @AfterEach
  void unmount() {
    mount.close();
  }

  /** A request may be refused while an earlier change is still being applied, and is repeated. */
  private void mountAndObtainDelegation(boolean writeBack) {
    path = "/d" + directories.incrementAndGet();
    client.mkdir(path);
    mount = new KernelStandIn(cluster, writeBack);
    dir = mount.fs.lookUp(ROOT, path.substring(1)).inode();
    while (!isDelegated()) {
      mount.fs.makeDirectory(ME, dir, "first", 0755);
      mount.fs.remove(dir, "first", 0).join();
    }
  }

  @Test
  void aRestoreRightAfterACloseDoesNotFindTheFileOpen() {
    mountAndObtainDelegation(true);
    OpenFile file = mount.create(dir, "file", EXCLUSIVE);
    mount.write(file, 0, "x");
    assertThat(client.stat(path + "/file").details().beingWritten()).isTrue();
    mount.close(file);

    assertThat(client.history().planAt(path, Instant.now(), path).problems()).isEmpty();
  }

  @Test
  void aHolderDatesItsChangesByTheLeadersClock() throws Exception {
    try (var ahead = InProcessCluster.start(1, "--fault-wall", "30", "--replication", "1");
        LeaseFs other = ahead.client()) {
      mount = new KernelStandIn(ahead);
      Instant empty = other.mkdir("/d").modifiedTime();
      dir = mount.fs.lookUp(ROOT, "d").inode();
      while (mount.delegations.directories().isEmpty()) {
        mount.fs.makeDirectory(ME, dir, "first", 0755);
        mount.fs.remove(dir, "first", 0).join();
      }
      mount.fs.makeDirectory(ME, dir, "delayed", 0755);

      assertThat(other.history().planAt("/d", empty, "/d").changes())
          .extracting(RestorePlan.Change::path)
          .containsExactly("/d/delayed");
      mount.close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anotherClientChangesANameOnlyAfterTheKernelHasDroppedIt(boolean ancestor) {
    mountAndObtainDelegation(false);
    mount.put(dir, "file", "x");
    long asked;
    Stat entry;
    do {
      asked = System.nanoTime();
      entry = ancestor ? mount.fs.lookUp(ROOT, path.substring(1)) : mount.fs.lookUp(dir, "file");
    } while (entry.nameValid().isZero());

    String name = ancestor ? path : path + "/file";
    client.rename(name, name + "-moved", false);

    assertThat(System.nanoTime() - asked).isGreaterThan(entry.nameValid().toNanos());
    assertThat(mount.fs.lookUp(dir, ancestor ? "file" : "file-moved").nameValid()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"false, 3", "true, 3", "false, 300000"})
  void followersLearnOfContentOnlyWhenItsDescriptorIsReleased(boolean writeBack, int bytes) {
    mountAndObtainDelegation(writeBack);
    ChangeFeed feed = client.changes(path);
    OpenFile file = mount.create(dir, "f", EXCLUSIVE);
    for (int part = 0; part < 3; part++) {
      mount.fs.flush(file.handle(), 0).join(); // A child process closes its duplicate.
      client.stat(path + "/f");
      mount.write(file, (long) part * bytes, "x".repeat(bytes));
    }
    mount.close(file);
    assertThat(firstWritten(feed)).isEqualTo(3L * bytes);

    file = mount.open(dir, "f", READ_WRITE);
    mount.fs.setAttributes(file.inode(), length(0), 0);
    client.stat(path + "/f");
    mount.write(file, 0, "new");
    mount.close(file);
    assertThat(firstWritten(feed)).isEqualTo(3);
  }

  private static long firstWritten(ChangeFeed feed) {
    while (true) {
      List<FileChange> changes = feed.poll(Duration.ofSeconds(60));
      assertThat(changes).isNotEmpty();
      for (FileChange change : changes) {
        if (change.kind() == FileChange.Kind.WRITTEN) {
          return change.lengthBytes().orElseThrow();
        }
      }
    }
  }

  private boolean isDelegated() {
    return Waits.join(mount.delegations.settle(idOf(dir)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anotherClientSeesEverythingWithTheAttributesThatTheMountShowed(boolean writeBack) {
    mountAndObtainDelegation(writeBack);
    long lookups = mount.lookups();
    long sub = mount.fs.makeDirectory(ME, dir, "sub", 0750).inode();
    OpenFile file = mount.create(sub, "tmp", EXCLUSIVE);
    mount.write(file, 0, "hello");
    mount.fs.setAttributes(file.inode(), modeAndTime(0600, 1_000_000), 0);
    mount.close(file);
    mount.put(dir, "old", "old");
    mount.fs.rename(sub, "tmp", dir, "old", true);
    mount.fs.makeSymlink(ME, sub, "link", "../old");
    mount.fs.setXattr(file.inode(), "user.a", new byte[] {1}, Operations.XattrMode.CREATE);
    OpenFile stillOpen = mount.create(sub, "open", EXCLUSIVE);
    mount.write(stillOpen, 0, "unsent");
    assertThat(mount.errno(() -> mount.fs.lookUp(sub, "tmp"))).isEqualTo(Errno.ENOENT);
    assertThat(mount.errno(() -> mount.fs.remove(dir, "sub", 0).join())).isEqualTo(Errno.ENOTEMPTY);
    Stat shownFile = mount.fs.getAttributes(file.inode());
    Stat shownOpen = mount.fs.getAttributes(stillOpen.inode());
    Stat shownDirectory = mount.fs.getAttributes(sub);
    assertThat(mount.lookups()).isEqualTo(lookups);

    assertThat(content(path + "/sub/open")).isEqualTo("unsent");
    assertThat(isDelegated()).isTrue();
    client.mkdir(path + "/foreign");
    assertThat(isDelegated()).isFalse();
    assertThat(mount.invalidatedAttributes).contains(file.inode(), sub);
    assertThat(content(path + "/old")).isEqualTo("hello");
    assertThat(client.stat(path + "/old").details().xattrs().names()).containsExactly("user.a");
    assertThat(client.stat(path + "/sub/link").details().linkTarget()).contains("../old");
    assertSame(shownFile, client.stat(path + "/old"));
    assertSame(shownOpen, client.stat(path + "/sub/open"));
    assertSame(shownDirectory, client.stat(path + "/sub"));
    mount.write(stillOpen, 6, ", and more");
    mount.close(stillOpen);
    assertThat(content(path + "/sub/open")).isEqualTo("unsent, and more");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void linkAndUnlinkKeepTheDelegation(boolean writeBack) {
    mountAndObtainDelegation(writeBack);
    long lookups = mount.lookups();
    long sub = mount.fs.makeDirectory(ME, dir, "sub", 0750).inode();
    long inode = mount.put(dir, "tmp", "object");
    mount.fs.link(inode, sub, "one");
    assertThat(mount.fs.link(inode, sub, "two").links()).isEqualTo(3);
    mount.fs.remove(dir, "tmp", 0).join();
    Stat shown = mount.fs.lookUp(sub, "one");
    assertThat(shown.links()).isEqualTo(2);
    assertThat(mount.fs.getAttributes(dir).links()).isEqualTo(3);
    assertThat(isDelegated()).isTrue();
    assertThat(mount.lookups()).isEqualTo(lookups);

    assertThat(content(path + "/sub/two")).isEqualTo("object");
    assertSame(shown, client.stat(path + "/sub/one"));
    assertThat(client.stat(path + "/sub/one").details().links()).isEqualTo(2);
  }

  @Test
  void defaultModeHasEachChangeInTheClusterWhenItReturns() {
    mountAndObtainDelegation(false);
    long inode = mount.put(dir, "f", "one");
    assertThat(contentWithoutRecall(inode)).isEqualTo("one");

    OpenFile file = mount.open(dir, "f", READ_WRITE);
    mount.write(file, 1, "ther");
    mount.close(file);
    assertThat(contentWithoutRecall(inode)).isEqualTo("other");

    mount.fs.setAttributes(inode, modeAndTime(0600, 5_000), 0);
    mount.fs.rename(dir, "f", dir, "g", false);
    FileStatus logged = client.layoutById(idOf(inode)).status();
    assertThat(logged.path().text()).isEqualTo(path + "/g");
    assertThat(logged.mode()).isEqualTo(0600);
    assertThat(isDelegated()).isTrue();
  }

  @Test
  void syncAndUnmountingSendDelayedChanges() {
    mountAndObtainDelegation(true);
    long first = mount.put(dir, "first", "1");
    mount.fs.syncDirectory(dir);
    assertThat(contentWithoutRecall(first)).isEqualTo("1");

    OpenFile file = mount.create(dir, "second", EXCLUSIVE);
    mount.write(file, 0, "2");
    mount.fs.file(file.handle()).sync();
    assertThat(contentWithoutRecall(file.inode())).isEqualTo("2");
    mount.close(file);

    long third = mount.put(dir, "third", "3");
    mount.close();
    assertThat(contentWithoutRecall(third)).isEqualTo("3");
    mount = new KernelStandIn(cluster);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fileThatOutgrowsTheMemoryKeepsAllItsBytes(boolean writeBack) {
    mountAndObtainDelegation(writeBack);
    String part = "0123456789".repeat(10_000);
    for (boolean syncs : new boolean[] {false, true}) {
      OpenFile file = mount.create(dir, "big-" + syncs, EXCLUSIVE);
      for (int i = 0; i < 4; i++) {
        mount.write(file, (long) i * part.length(), part);
        if (syncs) {
          mount.fs.file(file.handle()).sync();
        }
        assertThat(mount.fs.getAttributes(file.inode()).lengthBytes())
            .isEqualTo((i + 1L) * part.length());
        assertThat(mount.read(file)).isEqualTo(part.repeat(i + 1));
      }
      mount.close(file);
    }
    assertThat(isDelegated()).isTrue();
    assertThat(content(path + "/big-false")).isEqualTo(part.repeat(4));
    assertThat(content(path + "/big-true")).isEqualTo(part.repeat(4));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void reopeningAFileToAppendNeedsNoNewChunkVersion(boolean writeBack) {
    mountAndObtainDelegation(writeBack);
    long inode = mount.put(dir, "log", "");
    for (int i = 0; i < 20; i++) {
      OpenFile file = mount.open(dir, "log", APPEND);
      mount.append(file, i, "x");
      mount.close(file);
      assertThat(mount.fs.getAttributes(inode).lengthBytes()).isEqualTo(i + 1);
    }

    assertThat(client.stat(path + "/log").lengthBytes()).isEqualTo(20);
    assertThat(client.layout(path + "/log").chunks())
        .singleElement()
        .satisfies(chunk -> assertThat(chunk.configuration().version()).isLessThan(10));
    assertThat(content(path + "/log")).isEqualTo("x".repeat(20));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void removedFileStaysUsableWhileItIsOpen(boolean writeBack) {
    mountAndObtainDelegation(writeBack);
    OpenFile file = mount.create(dir, "tmp", EXCLUSIVE);
    mount.write(file, 0, "before");
    mount.fs.remove(dir, "tmp", 0).join();
    mount.write(file, 6, " and after");

    assertThat(mount.read(file)).isEqualTo("before and after");
    mount.close(file);
    assertThat(isDelegated()).isTrue();
    assertThat(client.exists(path + "/tmp")).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"7, true", "5000000, true", "7, false", "5000000, false"})
  void timesThatWereShownAfterAResizeStay(long length, boolean delegated) {
    mountAndObtainDelegation(false);
    long inode = mount.put(dir, "f", "x".repeat(400_000));
    OpenFile file = mount.open(dir, "f", READ_WRITE);
    if (!delegated) {
      Waits.join(mount.delegations.close());
    }
    mount.write(file, 0, "changed");
    Stat shown = mount.fs.setAttributes(inode, length(length), 0);
    mount.close(file);

    mount.close();

    assertSame(shown, client.stat(path + "/f"));
    mount = new KernelStandIn(cluster);
  }

  @Test
  void timesOfAStreamWhoseHeaderWasRewrittenStay() {
    mountAndObtainDelegation(false);
    OpenFile file = mount.create(dir, "f", EXCLUSIVE);
    mount.write(file, 0, "x".repeat(1_500_000));
    mount.write(file, 0, "header");
    Stat shown = mount.fs.getAttributes(file.inode());
    mount.close(file);

    assertSame(shown, client.stat(path + "/f"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fileThatIsRemovedBetweenLookupAndOpenIsReadable(boolean replaced) {
    mountAndObtainDelegation(true);
    long inode = mount.put(dir, "f", "old");
    if (replaced) {
      mount.put(dir, "new", "new");
      mount.fs.rename(dir, "new", dir, "f", true);
    } else {
      mount.fs.remove(dir, "f", 0).join();
    }

    OpenFile file = new OpenFile(inode, mount.fs.open(inode, KernelStandIn.READ).handle());

    assertThat(mount.read(file)).isEqualTo("old");
    assertThat(isDelegated()).isTrue();
    mount.close(file);
  }

  @Test
  void lockKeepsCachedBytesUntilTheyMayBeStale() {
    mountAndObtainDelegation(false);
    mount.put(dir, "db", "first");
    OpenFile file = mount.open(dir, "db", KernelStandIn.READ);
    assertThat(readLocked(file)).isEqualTo("first");
    mount.invalidatedContent(file).clear();
    assertThat(readLocked(file)).isEqualTo("first");
    assertThat(mount.invalidatedContent(file)).isEmpty();

    mount.fs.setAttributes(file.inode(), length(3), 0);
    assertThat(readLocked(file)).isEqualTo("fir");

    try (FileHandle other = client.handles().open(client.stat(path + "/db"))) {
      other.write(0, UTF_8.encode("other"));
    }
    mount.invalidatedContent(file).clear();
    assertThat(readLocked(file)).isEqualTo("other");
    assertThat(mount.invalidatedContent(file)).contains(file.inode());
    mount.close(file);
  }

  private String readLocked(OpenFile file) {
    mount.fs.setLock(file.handle(), lock(1, LockRange.Mode.SHARED), PATIENT);
    String content = mount.read(file);
    mount.fs.setLock(file.handle(), lock(1, LockRange.Mode.UNLOCKED), PATIENT);
    return content;
  }

  @Test
  void lockThatTheMountGrantedItselfExcludesAnotherMount() {
    mountAndObtainDelegation(false);
    mount.put(dir, "db", "");
    try (KernelStandIn other = new KernelStandIn(cluster)) {
      other.fs.lookUp(ROOT, path.substring(1));
      OpenFile theirs = other.open(dir, "db", KernelStandIn.READ);
      OpenFile ours = mount.open(dir, "db", READ_WRITE);
      while (!isDelegated()) {
        mount.fs.setLock(ours.handle(), lock(1, LockRange.Mode.SHARED), PATIENT);
        mount.fs.setLock(ours.handle(), lock(1, LockRange.Mode.UNLOCKED), PATIENT);
      }
      mount.fs.setLock(ours.handle(), lock(1, LockRange.Mode.EXCLUSIVE), PATIENT);
      assertThat(
              mount.errno(
                  () -> mount.fs.setLock(ours.handle(), lock(2, LockRange.Mode.SHARED), PATIENT)))
          .isEqualTo(Errno.EAGAIN);
      assertThat(isDelegated()).isTrue();

      assertThat(
              other.errno(
                  () -> other.fs.setLock(theirs.handle(), lock(1, LockRange.Mode.SHARED), PATIENT)))
          .isEqualTo(Errno.EAGAIN);

      mount.close(ours);
      other.fs.setLock(theirs.handle(), lock(1, LockRange.Mode.SHARED), PATIENT);
      other.close(theirs);
    }
  }

  @Test
  void snapshotHasTheDelayedChanges() {
    mountAndObtainDelegation(true);
    mount.put(dir, "f", "delayed");
    client.snapshots().create(path, "s");
    assertThat(content(path + "/.snapshot/s/f")).isEqualTo("delayed");
  }

  @Test
  void fullQuotaRefusesAtOnce() {
    mountAndObtainDelegation(true);
    mount.put(dir, "f", "x");
    client.setQuota(path, new Quota(Quota.UNLIMITED, client.quota(path).usedFiles()));
    for (int i = 0; i < 3; i++) {
      assertThat(mount.errno(() -> mount.fs.makeDirectory(ME, dir, "d", 0755)))
          .isEqualTo(Errno.EDQUOT);
    }
  }

  private static FileLock lock(long owner, LockRange.Mode type) {
    return new FileLock(FileLock.Family.FCNTL, new LockRange(owner, 1, type, 0, 9));
  }

  private static Operations.Changes modeAndTime(int mode, long millis) {
    return new Operations.Changes(
        OptionalInt.of(mode),
        OptionalInt.empty(),
        OptionalInt.empty(),
        OptionalLong.empty(),
        false,
        new ExactTimes(Optional.empty(), Optional.of(Instant.ofEpochMilli(millis))));
  }

  private static Operations.Changes length(long bytes) {
    return new Operations.Changes(
        OptionalInt.empty(),
        OptionalInt.empty(),
        OptionalInt.empty(),
        OptionalLong.of(bytes),
        false,
        ExactTimes.NONE);
  }

  private static void assertSame(Stat shown, FileStatus logged) {
    assertThat(logged.id()).isEqualTo(idOf(shown.inode()));
    assertThat(logged.mode()).isEqualTo(shown.mode() & Stat.PERMISSION_MASK);
    assertThat(logged.lengthBytes()).isEqualTo(shown.lengthBytes());
    assertThat(logged.modifiedMillis()).isEqualTo(shown.modified().toEpochMilli());
    assertThat(logged.details().changedMillis()).isEqualTo(shown.changedMillis());
  }

  private static FileId idOf(long inode) {
    return new FileId(inode - ROOT - 1);
  }

  private String content(String file) {
    return text(client.open(file));
  }

  private String contentWithoutRecall(long inode) {
    return text(client.open(idOf(inode), FilePath.ofId(idOf(inode))));
  }

  private static String text(FileReader reader) {
    try (reader) {
      ByteBuffer bytes = ByteBuffer.allocate((int) reader.length());
      reader.read(0, bytes);
      return UTF_8.decode(bytes.flip()).toString();
    }
  }
}
