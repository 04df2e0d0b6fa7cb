package io.leasefs.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.google.common.collect.Sets;
import com.google.common.primitives.Bytes;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LockOptions;
import io.leasefs.cluster.cli.StoppedMasterBackup;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.api.MastersApi.MasterState;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.api.SnapshotApi.ScheduleStatus;
import io.leasefs.common.api.SnapshotApi.SnapshotStatus;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.master.replicated.Checkpoint;
import io.leasefs.master.state.MetadataState;
import io.leasefs.mirror.Mirror;
import io.leasefs.mirror.MirrorOptions;
import io.leasefs.mirror.Site;
import io.leasefs.mirror.tree.ClientFiles;
import io.leasefs.s3.AccessKey;
import io.leasefs.s3.GatewayConfig;
import io.leasefs.s3.S3Gateway;
import io.leasefs.s3.TrustedProxies;
import io.leasefs.server.disk.LocalDisk;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Starts real servers on cluster directories written by the released versions. Each cluster has a
 * checkpoint and a log tail, and was killed. The archives also hold the expected contents. The
 * cluster rises to feature level 4 as it starts.
 *
 * <p>The cluster of d52ed6d has a file in the trash and an open file. The two clusters of c0b36ec
 * have packed, overwritten and truncated files, a quota, an owner and a lock. Its backup was taken
 * from the single master before {@code /late} was written.
 *
 * <p>The two clusters of 786f821c have a snapshot, a clone, links, extended attributes, a FIFO, an
 * S3 object and an unfinished upload. Each is stored twice: in the checkpoint under a name that
 * begins with {@code /checkpoint}, and only in the log under one that begins with {@code /log}.
 *
 * <p>Those of 790188f3 add holes, hard links, erasure-coded files, bucket settings and object tags.
 *
 * <p>Those of 4a161c83 are at feature level 2. They add a snapshot schedule, files that a mount
 * wrote under a quota, a private bucket, and a maintenance of {@code cs4} that has expired. The
 * first master of each wrote one more checkpoint at the end, which includes {@code /log}. The
 * backup was taken from the single master at its end.
 *
 * <p>Those of 35440dbd are at feature level 3. They add two snapshots that share directories, one
 * of them locked, and a mirror whose standby is one round behind.
 *
 * <p>Those of bf904ef61 are at feature level 4. They add a versioned bucket with locked versions,
 * and a directory with ACLs, file defaults and a schedule of two tiers.
 */
@Tag("slow")
class UpgradeTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final int S_IFIFO = 0010000;

  /** When the archive of each feature level was written, as the names of its snapshots begin. */
  private static final Map<Integer, String> WRITTEN_AT =
      Map.of(2, "20270101T", 3, "20270104T13", 4, "20270109T03");

  private static final List<String> ROOTS = List.of("/checkpoint", "/log");

  private interface Check {
    void run(ReleasedCluster cluster, LeaseFs files) throws Exception;
  }

  @TempDir Path directory;
  private final Map<String, byte[]> expected = new TreeMap<>();
  private final Map<String, String> expectedLinks = new TreeMap<>();

  /** These servers are processes, so that they can be killed. */
  @Test
  void releasedDataIsReadableAndWritableAcrossACrash() throws IOException {
    unpackD52ed6d();
    MiniConfig config =
        MiniConfig.in(directory.resolve("data"), 3, List.of("--trash-expiry", "36500d"), List.of())
            .withJvmFlags("-XX:TieredStopAtLevel=1");
    try (MiniCluster cluster = MiniCluster.start(config)) {
      assertContents(cluster);
      killDuringMigration(cluster);
      assertContents(cluster);
      try (LeaseFs files = cluster.connect()) {
        assertLevel(files, FeatureLevel.OLDEST);
        assertThat(files.restore("/trashed").lengthBytes()).isEqualTo(21);
        for (String path : List.of("/tree/a/b/f1", "/tree/empty", "/tree/three-chunks", "/open")) {
          byte[] more = "appended after the upgrade\n".getBytes(UTF_8);
          try (FileWriter writer = files.append(path)) {
            writer.write(more, 0, more.length);
          }
          expected.merge(path, more, Bytes::concat);
        }
        finalizeUpgrade(files);
      }
      cluster.servers().forEach(ServerChild::kill);
      cluster.restartAll();
      assertContents(cluster);
    }
  }

  @Test
  void releasedMasterGrowsToThreeAndCanBeReplaced() throws Exception {
    unpackD52ed6d();
    try (ReleasedCluster cluster = new ReleasedCluster(directory.resolve("data"), 3, 3)) {
      cluster.start();
      try (LeaseFs files = cluster.connect()) {
        MastersApi masters = files.admin().masters();
        addJoiningMasters(masters);
        LeaseFs.join(masters.remove(new ServerId("master1")));
        cluster.stopMaster(1);
        awaitHealthy(files, cluster);
        assertContents(files);
        files.mkdir("/without-the-first");
        assertThat(LeaseFs.join(masters.list()))
            .extracting(master -> master.id().name())
            .containsExactly("master2", "master3");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void releasedClusterKeepsContentsAttributesAndLockTokens(int masters) throws Exception {
    unpackC0b36ec("masters" + masters);
    upgrade(
        masters,
        3,
        (_, files) -> {
          assertContents(files);
          assertMetadata(files, "token" + masters);
        },
        (_, files) -> assertContents(files));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void releasedClusterKeepsSnapshotsLinksAndBuckets(int masters) throws Exception {
    unpackXz("786f821c", "masters" + masters);
    assertThat(expected).hasSize(8);
    upgrade(
        masters,
        3,
        (cluster, files) -> {
          for (String root : ROOTS) {
            assertSnapshotsAndLinks(files, root);
            assertBucket(cluster, root + "-bucket", "a/object");
          }
          assertNextLockToken(files, "token" + masters);
        },
        (_, files) -> assertFirstSnapshots(files));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void releasedClusterKeepsHolesHardLinksStripesAndBucketSettings(int masters) throws Exception {
    unpackXz("790188f3", "masters" + masters);
    assertThat(expected).hasSize(10);
    upgrade(
        masters,
        4,
        (cluster, files) -> {
          for (String root : ROOTS) {
            assertContentsOf790188f3(cluster, files, root);
          }
          assertNextLockToken(files, "token" + masters);
        },
        this::assertSnapshotsAndDegradedStripes);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void levelTwoClusterKeepsSchedulesQuotasAndPrivateBuckets(int masters) throws Exception {
    unpack4a161c83("masters" + masters);
    if (masters == 3) {
      // Without its last checkpoint, the first master replays the log as the other two do.
      try (Stream<Path> stored = Files.walk(directory.resolve("masters3/master"))) {
        Files.delete(
            stored.filter(file -> file.endsWith("snapshot.5_285")).findAny().orElseThrow());
      }
    }
    upgrade(
        masters,
        4,
        (cluster, files) -> assertLevelTwoContents(cluster, files, 2, "token" + masters),
        this::assertSnapshotsAndDegradedStripes);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void levelThreeClusterKeepsSharedAndLockedSnapshotsAndMirrors(int masters) throws Exception {
    unpackXz("35440dbd", "masters" + masters);
    assertThat(expected).hasSize(10);
    upgrade(
        masters,
        4,
        (cluster, files) -> {
          assertLevelTwoContents(cluster, files, 3, "token" + masters);
          assertSharedSnapshotsAndMirrors(cluster, files);
        },
        this::assertSnapshotsAndDegradedStripes);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void levelFourClusterKeepsVersionsAclsAndFileDefaults(int masters) throws Exception {
    unpackXz("bf904ef61", "masters" + masters);
    assertThat(expected).hasSize(10);
    upgrade(
        masters,
        4,
        (cluster, files) -> assertLevelTwoContents(cluster, files, 4, "token" + masters),
        (cluster, files) -> {
          assertSharedSnapshotsAndMirrors(cluster, files);
          for (String root : ROOTS) {
            assertLockedVersions(files, root + "-vault");
            assertAclsAndFileDefaults(files, root + "-team");
          }
          assertSnapshotsAndDegradedStripes(cluster, files);
        });
  }

  @Test
  void releasedBackupCanBeRestored() throws Exception {
    unpackC0b36ec("masters1");
    expected.remove("/late");
    restore(
        "master.backup",
        3,
        (_, files) -> {
          assertContents(files);
          assertThat(files.exists("/late")).isFalse();
          assertMetadata(files, "token1");
        });
  }

  @Test
  void levelTwoBackupCanBeRestored() throws Exception {
    unpack4a161c83("masters1");
    restore(
        "masters1.backup",
        4,
        (cluster, files) -> {
          assertLevelTwoContents(cluster, files, 2, "token1");
          assertSnapshotsAndDegradedStripes(cluster, files);
        });
  }

  @ParameterizedTest
  @CsvSource({
    "d52ed6d, data/master, /open",
    "c0b36ec, masters3/master2, /late",
    "786f821c, masters3/master2, /log",
    "790188f3, masters3/master2, /log-coded/f",
    "4a161c83, masters3/master2, /log-private",
    "35440dbd, masters3/master3, /log-standby",
    "bf904ef61, masters3/master3, /log-team/kept"
  })
  void releasedDirectoryGivesABackupWithItsLog(String commit, String master, String logged)
      throws IOException {
    if (commit.equals("d52ed6d")) {
      unpackD52ed6d();
    } else {
      unpackXz(commit, master);
    }
    Path file = directory.resolve("survivor.backup");
    new StoppedMasterBackup().write(directory.resolve(master), file, false);
    try (InputStream in = Files.newInputStream(file)) {
      in.skipNBytes(MastersApi.Backup.HEADER_BYTES);
      MetadataState state = Checkpoint.read(in);
      state.invariant();
      assertThat(state.stat(new FilePath(logged)).path().text()).isEqualTo(logged);
    }
  }

  /** Checks a cluster at level 4, and again after a write, a restart and finalizing. */
  private void upgrade(int masters, int chunkServers, Check raised, Check finalized)
      throws Exception {
    Path data = directory.resolve("masters" + masters);
    byte[] written = "written after the upgrade\n".getBytes(UTF_8);
    try (ReleasedCluster cluster = new ReleasedCluster(data, masters, chunkServers)) {
      cluster.start();
      try (LeaseFs files = cluster.connect()) {
        awaitHealthy(files, cluster);
        assertLevel(files, FeatureLevel.OLDEST);
        raised.run(cluster, files);
        try (FileWriter writer = files.create("/written")) {
          writer.write(written, 0, written.length);
        }
      }
      cluster.stop();
      cluster.start();
      try (LeaseFs files = cluster.connect()) {
        awaitHealthy(files, cluster);
        finalizeUpgrade(files);
        try (InputStream content = files.newInputStream("/written")) {
          assertThat(content).hasBinaryContent(written);
        }
        finalized.run(cluster, files);
      }
    }
  }

  /** Replaces the single master with one that starts from a backup in the archive. */
  private void restore(String backup, int chunkServers, Check restored) throws Exception {
    Path data = directory.resolve("masters1");
    Files.move(data.resolve("master"), directory.resolve("lost"));
    try (ReleasedCluster cluster = new ReleasedCluster(data, 1, chunkServers)) {
      // The generation can be raised only after one lease TTL.
      cluster.start("--restore", directory.resolve(backup).toString(), "--lease-ttl", "5s");
      try (LeaseFs files = cluster.connect()) {
        raiseGeneration(files);
        awaitHealthy(files, cluster);
        assertLevel(files, FeatureLevel.OLDEST);
        restored.run(cluster, files);
      }
    }
  }

  /** Waits until all chunkservers have reported, and every chunk is fully replicated. */
  private static void awaitHealthy(LeaseFs files, ReleasedCluster cluster) {
    await(() -> {
      ClusterStatus status = LeaseFs.join(files.admin().status());
      return status.reportsIn()
          && status.nodesLive() == cluster.chunkServerCount()
          && status.nodesSilent() == 0
          && status.underReplicated() + status.damaged() + status.unavailable() == 0;
    });
  }

  private static void addJoiningMasters(MastersApi masters) {
    await(() -> {
      List<MasterStatus> group = LeaseFs.join(masters.list());
      for (MasterStatus master : group) {
        if (master.state() == MasterState.JOINING && master.address().isPresent()) {
          LeaseFs.join(masters.add(master.id(), master.raftAddress()));
        }
      }
      return group.stream().filter(MasterStatus::isUp).count() == 3;
    });
  }

  /** The leader must first have heard from every server. */
  private static void finalizeUpgrade(LeaseFs files) {
    await(() -> LeaseFs.join(files.admin().status()).canFinalize());
    assertThat(LeaseFs.join(files.admin().finalizeUpgrade())).isEqualTo(FeatureLevel.NEWEST);
    assertLevel(files, FeatureLevel.NEWEST);
  }

  private static void assertLevel(LeaseFs files, FeatureLevel level) {
    assertThat(LeaseFs.join(files.admin().status()).featureLevel()).contains(level);
  }

  private void unpackD52ed6d() throws IOException {
    unpack(
        new GZIPInputStream(getClass().getResourceAsStream("/released/d52ed6d-cluster.tar.gz")),
        "data");
    assertThat(expected).hasSize(26);
  }

  private void unpackC0b36ec(String wanted) throws IOException {
    unpackXz("c0b36ec", wanted);
    assertThat(expected).hasSize(47);
  }

  private void unpack4a161c83(String wanted) throws IOException {
    unpackXz("4a161c83", wanted);
    assertThat(expected).hasSize(10);
  }

  private void unpackXz(String commit, String wanted) throws IOException {
    Path archive = directory.resolve("archive.xz");
    try (InputStream resource =
        getClass().getResourceAsStream("/released/" + commit + "-cluster.tar.xz")) {
      Files.copy(resource, archive);
    }
    unpack(new ProcessBuilder("xz", "-dc", archive.toString()).start().getInputStream(), wanted);
  }

  /** Unpacks one directory and the files at the top, and reads the expected contents. */
  private void unpack(InputStream tar, String wanted) throws IOException {
    try (var archive = new TarArchiveInputStream(tar, UTF_8.name())) {
      for (TarArchiveEntry entry; (entry = archive.getNextEntry()) != null; ) {
        String name = entry.getName();
        if (name.startsWith("expect/")) {
          if (entry.isSymbolicLink()) {
            expectedLinks.put(name.substring("expect".length()), entry.getLinkName());
          } else if (entry.isFile()) {
            expected.put(name.substring("expect".length()), archive.readAllBytes());
          }
        } else if (name.startsWith(wanted + "/") || !name.contains("/")) {
          if (entry.isDirectory()) {
            Files.createDirectories(directory.resolve(name));
          } else {
            Files.copy(archive, directory.resolve(name));
          }
        }
      }
    }
  }

  /** The master refuses until the leases of the lost master have expired. */
  private static void raiseGeneration(LeaseFs files) {
    long deadline = System.nanoTime() + LIMIT.toNanos();
    while (true) {
      try {
        var _ = LeaseFs.join(files.admin().raiseGeneration());
        return;
      } catch (LeaseFsException e) {
        assertThat(e.code()).as(e.getMessage()).isEqualTo(ErrorCode.BUSY);
        pause(deadline, 200);
      }
    }
  }

  private void assertContentsOf790188f3(ReleasedCluster cluster, LeaseFs files, String root)
      throws Exception {
    assertSnapshotsAndLinks(files, root);
    assertHolesAndHardLinks(files, root + "-more");
    assertBucket(cluster, root + "-bucket", "a/object", "tagged");
    assertBucketSettings(cluster, root + "-bucket");
    assertFile(files, root + "-coded/f", "/coded");
  }

  private void assertLevelTwoContents(
      ReleasedCluster cluster, LeaseFs files, int writtenLevel, String tokenFile) throws Exception {
    for (String root : ROOTS) {
      assertContentsOf790188f3(cluster, files, root);
      assertSchedule(files, root + "-scheduled", WRITTEN_AT.get(writtenLevel));
      assertWrittenUnderQuota(files, root + "-quota");
      assertThat(files.stat(root + "-private").mode()).isEqualTo(0700);
    }
    assertNextLockToken(files, tokenFile);
    assertThat(LeaseFs.join(files.admin().nodes()))
        .hasSize(4)
        .allSatisfy(node -> assertThat(node.maintenanceLeftNanos()).isZero());
  }

  private void assertSharedSnapshotsAndMirrors(ReleasedCluster cluster, LeaseFs files)
      throws IOException {
    for (String root : ROOTS) {
      assertSharedSnapshots(files, root + "-shared");
      assertMirrorContinues(cluster, files, root + "-shared", root + "-standby");
    }
  }

  private void assertFirstSnapshots(LeaseFs files) throws IOException {
    for (String root : ROOTS) {
      assertTree(files, root + "/.snapshot/first", "/old");
    }
  }

  private void assertSharedSnapshots(LeaseFs files, String root) throws IOException {
    assertTree(files, root + "/.snapshot/two", "/new");
    files.snapshots().delete(root, "two");
    assertThatThrownBy(() -> files.snapshots().delete(root, "one"))
        .isInstanceOf(LeaseFsException.class)
        .hasMessageContaining("locked");
    assertTree(files, root + "/.snapshot/one", "/old");
  }

  private void assertLockedVersions(LeaseFs files, String bucket) throws IOException {
    assertFile(files, bucket + "/key", "/part");
    assertThat(files.stat(bucket + "/key").objectLock().legalHold()).isTrue();
    assertThat(files.exists(bucket + "/gone")).isFalse();
    List<ObjectVersion> old =
        files.versions().listOld(bucket, "", "", "", Optional.empty(), 10).versions();
    assertThat(old)
        .extracting(one -> one.status().path().name(), ObjectVersion::marker, ObjectVersion::latest)
        .containsExactly(
            tuple("gone", true, true),
            tuple("gone", false, false),
            tuple("key", false, true),
            tuple("key", false, false));
    assertThatThrownBy(() -> files.versions().delete(bucket + "/gone", old.get(1).id(), true))
        .isInstanceOf(LeaseFsException.class)
        .hasMessageContaining("compliance");
  }

  private static void assertAclsAndFileDefaults(LeaseFs files, String root) {
    assertThat(files.stat(root).fileDefaults())
        .extracting(FileDefaults::replication, FileDefaults::chunkBytes)
        .containsExactly(2, 2L << 20);
    assertThat(files.snapshots().schedules(root).getFirst().tiers().tiers()).hasSize(2);
    assertThat(files.stat(root + "/kept").acl().toString()).contains("user:nobody:");
    assertThat(xattr(files, root + "/kept", "trusted.colour")).asString(UTF_8).isEqualTo("green");
  }

  private void assertMirrorContinues(
      ReleasedCluster cluster, LeaseFs files, String source, String standby) throws IOException {
    assertTree(files, standby, "/old");
    assertThatThrownBy(() -> files.mkdir(standby + "/refused"))
        .isInstanceOf(LeaseFsException.class)
        .hasMessageContaining("standby");
    try (LeaseFs from = cluster.connect();
        LeaseFs to = cluster.connect()) {
      LeaseFs.join(
          new Mirror(MirrorOptions.DEFAULT, _ -> {})
              .runOnce(
                  new Site(source, ClientFiles.of(from), new FilePath(source)),
                  new Site(standby, ClientFiles.of(to), new FilePath(standby))));
    }
    assertTree(files, standby, "/new");
  }

  private void assertSnapshotsAndDegradedStripes(ReleasedCluster cluster, LeaseFs files)
      throws IOException {
    assertFirstSnapshots(files);
    cluster.stopChunkServer(1);
    cluster.stopChunkServer(2);
    assertFile(files, "/checkpoint-coded/f", "/coded");
    assertFile(files, "/log-coded/f", "/coded");
  }

  private void assertSchedule(LeaseFs files, String root, String writtenAt) throws IOException {
    long interval = Duration.ofHours(1_000).toMillis();
    assertThat(files.snapshots().schedules(root))
        .extracting(ScheduleStatus::schedule)
        .containsExactly(new SnapshotSchedule(interval, 100 * interval));
    SnapshotStatus oldest = files.snapshots().list(root).getFirst();
    assertThat(oldest.name()).startsWith("auto-" + writtenAt);
    assertFile(files, oldest.path().text() + "/part", "/part");
  }

  private void assertWrittenUnderQuota(LeaseFs files, String root) throws IOException {
    assertTree(files, root + "/sub", "/old/sub");
    QuotaUsage usage = files.quota(root);
    assertThat(usage.quota()).isEqualTo(new Quota(100L << 20, 100));
    assertThat(usage.usedBytes()).isEqualTo(expectedBytesBelow("/old/sub/"));
  }

  private long expectedBytesBelow(String prefix) {
    return expected.entrySet().stream()
        .filter(file -> file.getKey().startsWith(prefix))
        .mapToLong(file -> file.getValue().length)
        .sum();
  }

  private void assertMetadata(LeaseFs files, String tokenFile) throws IOException {
    QuotaUsage tree = files.quota("/tree");
    assertThat(tree.quota()).isEqualTo(new Quota(1L << 30, 1_000));
    assertThat(tree.usedBytes()).isEqualTo(expectedBytesBelow("/tree/"));
    assertThat(files.stat("/tree/sub"))
        .extracting(FileStatus::owner, FileStatus::group)
        .containsExactly("alice", "staff");
    assertThat(files.stat("/edited").mode()).isEqualTo(0640);
    assertNextLockToken(files, tokenFile);
  }

  private void assertNextLockToken(LeaseFs files, String tokenFile) throws IOException {
    long lastToken = Long.parseLong(Files.readString(directory.resolve(tokenFile)).strip());
    assertThat(files.locks().tryAcquire("deploy", LockOptions.DEFAULT, LIMIT).orElseThrow().token())
        .isGreaterThan(lastToken);
  }

  private void assertSnapshotsAndLinks(LeaseFs files, String root) throws IOException {
    assertTree(files, root, "/new");
    assertTree(files, root + "-clone", "/old");
    assertTree(files, root + "/.snapshot/first", "/old");
    assertThat(files.quota(root).quota().maxBytes()).isEqualTo(1L << 30);
    assertThat(xattr(files, root + "/sub/f1", "user.colour")).asString(UTF_8).isEqualTo("blue");
    assertThat(ByteBuffer.wrap(xattr(files, root + "-fifo", "system.leasefs.node")).getInt())
        .isEqualTo(S_IFIFO);

    files.delete(root + "-clone", true, true);
    files.truncate(root + "/big", 1);
    assertTree(files, root + "/.snapshot/first", "/old");
  }

  private void assertHolesAndHardLinks(LeaseFs files, String root) throws IOException {
    assertFile(files, root + "/sparse", "/sparse");
    assertThat(files.stat(root + "/sparse").isSparse()).isTrue();
    FileStatus second = files.stat(root + "/second");
    assertThat(second.id()).isEqualTo(files.stat(root + "/part").id());
    assertThat(second.details().links()).isEqualTo(2);
    assertThat(second.modifiedTime()).isEqualTo(Instant.ofEpochSecond(1_700_000_000, 123_456_789));
    files.delete(root + "/part", false, true);
    assertFile(files, root + "/second", "/part");
  }

  private void assertFile(LeaseFs files, String path, String model) throws IOException {
    try (InputStream content = files.newInputStream(path)) {
      assertThat(content.readAllBytes()).as(path).isEqualTo(expected.get(model));
    }
  }

  /** Requires a directory to hold exactly the files and links of one in the archive. */
  private void assertTree(LeaseFs files, String path, String model) throws IOException {
    List<String> found = new ArrayList<>();
    for (FileStatus entry : files.entries(path)) {
      String child = path + "/" + entry.path().name();
      String modelChild = model + "/" + entry.path().name();
      found.add(entry.path().name());
      if (entry.isDirectory()) {
        assertTree(files, child, modelChild);
      } else if (expectedLinks.containsKey(modelChild)) {
        assertThat(entry.details().linkTarget()).as(child).contains(expectedLinks.get(modelChild));
      } else {
        assertFile(files, child, modelChild);
      }
    }
    assertThat(found)
        .as(path)
        .hasSameElementsAs(
            Sets.union(expected.keySet(), expectedLinks.keySet()).stream()
                .filter(name -> name.startsWith(model + "/"))
                .map(name -> name.substring(model.length() + 1).replaceFirst("/.*", ""))
                .toList());
  }

  private static byte[] xattr(LeaseFs files, String path, String name) {
    return files.stat(path).details().xattrs().get(name).orElseThrow();
  }

  /** Reads the object, then completes the upload. Both have the same content. */
  private void assertBucket(ReleasedCluster cluster, String bucket, String... keys)
      throws Exception {
    byte[] part = expected.get("/part");
    String md5 = HexFormat.of().formatHex(MessageDigest.getInstance("MD5").digest(part));
    AccessKey key = AccessKey.random();
    try (S3Gateway gateway = startGateway(cluster, key)) {
      SigningClient s3 = new SigningClient(gateway.endpoint(), key);
      HttpResponse<String> object = s3.get(bucket + "/a/object", Map.of());
      assertThat(object.body().getBytes(UTF_8)).isEqualTo(part);
      assertThat(object.headers().firstValue("ETag")).contains('"' + md5 + '"');
      assertThat(object.headers().firstValue("x-amz-meta-colour")).contains("red");
      assertThat(elements(s3.get(bucket, Map.of("list-type", "2")), "Key")).containsExactly(keys);

      HttpResponse<String> uploads = s3.get(bucket, Map.of("uploads", ""));
      assertThat(elements(uploads, "Key")).containsExactly("upload");
      Map<String, String> upload = Map.of("uploadId", elements(uploads, "UploadId").getFirst());
      assertThat(elements(s3.get(bucket + "/upload", upload), "PartNumber")).containsExactly("1");
      s3.send(
          "POST",
          bucket + "/upload",
          upload,
          "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>"
              + md5
              + "</ETag></Part></CompleteMultipartUpload>");
      assertThat(s3.get(bucket + "/upload", Map.of()).body().getBytes(UTF_8)).isEqualTo(part);
    }
  }

  private static void assertBucketSettings(ReleasedCluster cluster, String bucket)
      throws Exception {
    AccessKey key = AccessKey.random();
    try (S3Gateway gateway = startGateway(cluster, key)) {
      SigningClient s3 = new SigningClient(gateway.endpoint(), key);
      assertThat(elements(s3.get(bucket, Map.of("cors", "")), "AllowedOrigin")).isNotEmpty();
      assertThat(elements(s3.get(bucket, Map.of("lifecycle", "")), "Status")).hasSize(1);
      assertThat(s3.get(bucket, Map.of("policy", "")).body())
          .contains("arn:aws:s3:::" + bucket.substring(1));
      HttpResponse<String> tags = s3.get(bucket + "/tagged", Map.of("tagging", ""));
      assertThat(elements(tags, "Key")).containsExactly("team");
      assertThat(elements(tags, "Value")).containsExactly("blue");
    }
  }

  private static S3Gateway startGateway(ReleasedCluster cluster, AccessKey key) throws IOException {
    ServerAddress free = new ServerAddress("127.0.0.1", 0);
    GatewayConfig config =
        new GatewayConfig(
            cluster.clientConfig(),
            List.of(key),
            free,
            free,
            Optional.empty(),
            "",
            Duration.ofDays(36_500),
            false,
            false,
            Duration.ofDays(1),
            /* privateBuckets= */ false,
            TrustedProxies.NONE,
            /* encryptedDisks= */ false);
    return S3Gateway.start(config);
  }

  private static List<String> elements(HttpResponse<String> xml, String name) {
    return Pattern.compile("<" + name + ">([^<]*)<")
        .matcher(xml.body())
        .results()
        .map(match -> match.group(1))
        .toList();
  }

  /** Kills everything as soon as a chunkserver starts to pack, then lets the migration finish. */
  private void killDuringMigration(MiniCluster cluster) throws IOException {
    Disk disk = new LocalDisk(cluster.folder().resolve("cs1"));
    long deadline = System.nanoTime() + LIMIT.toNanos();
    while (disk.list("packs").isEmpty()) {
      pause(deadline, 1);
    }
    cluster.servers().forEach(ServerChild::kill);
    cluster.restartAll();
    // The chunk of the open file may keep its journal.
    while (journals(disk) > 1) {
      pause(deadline, 200);
    }
  }

  private static long journals(Disk disk) throws IOException {
    long count = 0;
    for (String name : disk.list("chunks")) {
      count +=
          disk.list("chunks/" + name).stream().filter(file -> file.endsWith(".journal")).count();
    }
    return count;
  }

  private static void pause(long deadline, long millis) {
    assertThat(System.nanoTime()).as("the cluster makes progress").isLessThan(deadline);
    LockSupport.parkNanos(millis * 1_000_000);
  }

  private static void await(BooleanSupplier done) {
    long deadline = System.nanoTime() + LIMIT.toNanos();
    while (!done.getAsBoolean()) {
      pause(deadline, 100);
    }
  }

  private void assertContents(MiniCluster cluster) throws IOException {
    cluster.awaitHealthy(LIMIT);
    try (LeaseFs files = cluster.connect()) {
      assertContents(files);
    }
  }

  private void assertContents(LeaseFs files) throws IOException {
    for (String path : expected.keySet()) {
      assertFile(files, path, path);
    }
  }
}
