package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.Versioning;
import io.leasefs.csi.volume.RefusedException;
import io.leasefs.csi.volume.SizeRange;
import io.leasefs.csi.volume.VolumeLayout;
import io.leasefs.csi.volume.VolumeParameters;
import io.leasefs.csi.volume.VolumeRoots;
import io.leasefs.csi.volume.VolumeStore;
import io.leasefs.csi.volume.VolumeStore.ContentSource;
import io.leasefs.csi.volume.VolumeStore.StoredVolume;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The CSI controller's volumes and snapshots on a cluster. */
@Timeout(120)
class VolumeStoreTest {
  private static final VolumeParameters DEFAULTS = VolumeParameters.parse(Map.of());
  private static InProcessCluster cluster;
  private static LeaseFs fs;

  private final VolumeStore store = newStore();

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(1, "--replication", "1");
    fs = cluster.client();
  }

  @AfterAll
  static void stop() {
    fs.close();
    cluster.close();
  }

  @BeforeEach
  void createVolume() {
    create(store, "a", 100);
    try (FileWriter writer = fs.create("/v/a/f")) {
      writer.write(new byte[50]);
    }
  }

  @AfterEach
  void noDraftRemains() {
    List<FileStatus> drafts = fs.list("/v/.drafts", "", 10);
    fs.delete("/v", true, true);
    assertThat(drafts).isEmpty();
  }

  @Test
  void concurrentControllersCreateOneVolume() throws Exception {
    Callable<StoredVolume> call = () -> create(newStore(), "b", 7);
    try (ExecutorService threads = Executors.newFixedThreadPool(6)) {
      for (Future<StoredVolume> result : threads.invokeAll(Collections.nCopies(6, call))) {
        assertThat(result.get()).isEqualTo(new StoredVolume("b", 7));
      }
    }
    assertThatThrownBy(() -> create(store, "b", 8)).hasMessageContaining("another quota");
    assertThatThrownBy(() -> copy("b", 7, "a", false)).hasMessageContaining("another source");
    assertThat(store.volumes("", 1)).extracting(StoredVolume::id).containsExactly("a");
    assertThat(store.volumes("a", 9)).extracting(StoredVolume::id).containsExactly("b");
  }

  @Test
  void aClassGivesItsFileDefaultsToNewVolumesAndCopies() {
    var databases = VolumeParameters.parse(Map.of("chunkSize", "2MiB", "durability", "synced"));
    var size = new SizeRange(100, 0);
    store.createVolume("new", size, databases, Optional.empty());
    store.createVolume("copy", size, databases, Optional.of(new ContentSource("a", false)));
    for (String path : List.of("/v/new/table", "/v/copy/table")) {
      FileStatus file = fs.touch(path, CreateOptions.DEFAULT, 0);
      assertThat(file.chunkBytes()).isEqualTo(2 << 20);
      assertThat(file.durability()).isEqualTo(Durability.SYNCED);
    }
    assertThatThrownBy(() -> store.createVolume("a", size, databases, Optional.empty()))
        .hasMessageContaining("other file defaults");
  }

  @Test
  void retryCompletesTheDraftOfAFailedCall() {
    fs.mkdir("/v/.snapshots");
    fs.setQuota("/v/.snapshots", new Quota(0, 0));
    assertThatThrownBy(() -> store.createSnapshot("s", "a")).hasMessageContaining("quota");
    assertThat(store.findSnapshot("s")).isEmpty();
    fs.setQuota("/v/.snapshots", Quota.NONE);
    store.deleteVolume("a");
    assertThat(newStore().createSnapshot("s", "a").sizeBytes()).isEqualTo(100);
  }

  @Test
  void abandonedDraftIsDeletedAfterADay() {
    fs.mkdir("/v/.snapshots");
    fs.setQuota("/v/.snapshots", new Quota(0, 0));
    assertThatThrownBy(() -> store.createSnapshot("s", "a")).hasMessageContaining("quota");

    store.collectDrafts(Instant.now().plus(Duration.ofHours(23)));
    assertThat(fs.entries("/v/.drafts")).hasSize(1);
    store.collectDrafts(Instant.now().plus(Duration.ofHours(25)));
    assertThat(fs.entries("/v/.drafts")).isEmpty();

    fs.setQuota("/v/.snapshots", Quota.NONE);
    assertThat(store.createSnapshot("s", "a").sizeBytes()).isEqualTo(100);
  }

  @Test
  void snapshotOutlivesItsVolumeWithOwnersAndTimes() {
    FileStatus file = fs.setOwner("/v/a/f", "999", "998");
    var snapshot = store.createSnapshot("s", "a");
    store.deleteVolume("a");
    fs.emptyTrash(0);
    assertThat(store.createSnapshot("s", "a")).isEqualTo(snapshot);
    assertThat(store.snapshots("a"::equals, "", 9)).containsExactly(snapshot);
    assertThatThrownBy(() -> copy("b", 49, "s", true)).isInstanceOf(RefusedException.class);
    copy("b", 50, "s", true);
    store.deleteSnapshot("s");
    assertThat(copy("b", 50, "s", true).capacityBytes()).isEqualTo(50);
    assertThat(fs.stat("/v/b/f"))
        .extracting(FileStatus::owner, FileStatus::group, FileStatus::modifiedTime)
        .containsExactly("999", "998", file.modifiedTime());
  }

  @Test
  void deletedVolumeIsRestoredWithItsQuota() {
    List.of("a", "a", "..", ".drafts").forEach(store::deleteVolume);
    assertThat(store.volumes("", 9)).isEmpty();
    fs.restore("/v/a");
    assertThat(store.volumes("", 9)).containsExactly(new StoredVolume("a", 100));
    assertThat(fs.stat("/v/a/f").lengthBytes()).isEqualTo(50);
  }

  @Test
  void onlyAnOperatorsSnapshotInsideAVolumePreventsItsDeletion() {
    fs.snapshots().create("/v", "all");
    fs.snapshots().create("/v/a", "one");
    assertThatThrownBy(() -> store.deleteVolume("a")).hasMessageContaining("snapshot");
    fs.snapshots().delete("/v/a", "one");
    store.deleteVolume("a");
    fs.snapshots().delete("/v", "all");
    assertThat(fs.exists("/v/a")).isFalse();
  }

  @Test
  void expansionNeverShrinksAndKeepsOtherLimits() {
    fs.setQuota("/v/a", new Quota(100, 5, 1000));
    assertThat(store.expandVolume("a", new SizeRange(300, 0))).isEqualTo(300);
    assertThat(store.expandVolume("a", new SizeRange(200, 0))).isEqualTo(300);
    assertThatThrownBy(() -> store.expandVolume("a", new SizeRange(200, 200)))
        .isInstanceOf(RefusedException.class);
    assertThat(fs.quota("/v/a").quota()).isEqualTo(new Quota(300, 5, 1000));
  }

  @Test
  void snapshotWithoutARecordedCapacityHasTheSizeOfItsContent() {
    store.createSnapshot("s", "a");
    fs.removeXattr("/v/.snapshots/s", "csi.capacity");
    assertThat(store.findSnapshot("s").orElseThrow().sizeBytes()).isEqualTo(50);
  }

  @Test
  void trashNamesTheClaimOfAVolumeButNotOfItsCopy() {
    fs.emptyTrash(0);
    createFor("shop/orders");
    copy("c", 7, "b", false);
    fs.snapshots().create("/v/b", "one");
    assertThatThrownBy(() -> store.deleteVolume("b")).hasMessageContaining("snapshot");
    fs.snapshots().delete("/v/b", "one");
    List.of("c", "b", "b").forEach(store::deleteVolume);
    assertThat(fs.trash())
        .extracting(entry -> entry.path().text())
        .containsExactlyInAnyOrder("/v/.deleted/b,bytes=7,claim=shop:orders", "/v/b", "/v/c");
  }

  @Test
  void neitherALongClaimNorAFullQuotaPreventsADeletion() {
    createFor("shop/" + "x".repeat(253));
    fs.setQuota("/v", new Quota(Quota.UNLIMITED, 1));
    store.deleteVolume("b");
    assertThat(fs.exists("/v/b")).isFalse();
  }

  @Test
  void aLargeVolumeInAVersionedBucketIsDeletedInParts() {
    fs.mkdir("/kept");
    fs.versions().setState("/kept", Versioning.State.ENABLED);
    VolumeStore versioned = new VolumeStore(fs, new VolumeLayout(FilePath.parse("/kept")));
    var claimed = new VolumeParameters(0777, Quota.UNLIMITED, FileDefaults.NONE, "shop/data");
    versioned.createVolume("b", new SizeRange(7, 0), claimed, Optional.empty());
    try (BulkWriter writer = fs.bulkWriter()) {
      for (int i = 0; i < 1_001; i++) {
        var _ = writer.put("/kept/b/" + i, ByteBuffer.allocate(0), CreateOptions.DEFAULT);
      }
    }

    versioned.deleteVolume("b");
    assertThat(fs.exists("/kept/b")).isFalse();
    assertThat(fs.versions().listOld("/kept", "b/", "", "", Optional.empty(), 9_999).versions())
        .filteredOn(version -> !version.marker())
        .hasSize(1_001);
  }

  @Test
  void fsGroupChangesExistingFilesOnceAndFollowsNoLink() {
    FileStatus outside = fs.mkdirs("/v/outside");
    fs.createSymlink("/v/a/link", "/v/outside");
    fs.setMode("/v/a/f", 04700);
    FilePath db = fs.mkdirs("/v/a/db").path();
    fs.apply(
        IntStream.range(0, 210)
            .mapToObj(i -> new PathChange.Mkdir(false, 0700).at(db.child("d" + i)))
            .toList());
    VolumeRoots roots = new VolumeRoots(() -> fs);

    roots.shareWith("/v/a", "2000");
    assertThat(fs.entries(db.text()))
        .hasSize(210)
        .allMatch(entry -> entry.group().equals("2000") && entry.mode() == 02770);
    assertThat(fs.stat("/v/a/f"))
        .extracting(FileStatus::group, FileStatus::mode)
        .containsExactly("2000", 0760);
    assertThat(fs.stat("/v/outside").group()).isEqualTo(outside.group());

    fs.setMode("/v/a/f", 0600);
    roots.shareWith("/v/a", "2000");
    assertThat(fs.stat("/v/a/f").mode()).isEqualTo(0600);
  }

  @Test
  void fsGroupGivesNothingToTheUsersThatAnAclNames() {
    fs.setAcl("/v/a/f", Acl.parse("u::rw,u:alice:rw,g::-,m::r,o::-"));

    new VolumeRoots(() -> fs).shareWith("/v/a", "2000");
    assertThat(fs.stat("/v/a/f").acl()).isEqualTo(Acl.parse("u::rw,u:alice:r,g::rw,m::rw,o::-"));
  }

  private void createFor(String claim) {
    store.createVolume(
        "b",
        new SizeRange(7, 0),
        new VolumeParameters(0777, Quota.UNLIMITED, FileDefaults.NONE, claim),
        Optional.empty());
  }

  private static VolumeStore newStore() {
    return new VolumeStore(fs, new VolumeLayout(FilePath.parse("/v")));
  }

  private static StoredVolume create(VolumeStore store, String name, long bytes) {
    return store.createVolume(name, new SizeRange(bytes, 0), DEFAULTS, Optional.empty());
  }

  private StoredVolume copy(String name, long bytes, String source, boolean isSnapshot) {
    return store.createVolume(
        name,
        new SizeRange(bytes, 0),
        DEFAULTS,
        Optional.of(new ContentSource(source, isSnapshot)));
  }
}
