package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.Versions;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Quota;
import io.leasefs.master.log.Operation;
import io.leasefs.master.replicated.Checkpoint;
import io.leasefs.master.state.removal.Evictions;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a mount's removals leave in the trash, and how it gives way. */
class UndoableRemovalTest {
  private static final PathChange UNLINK = new PathChange.Delete(false, true, true);
  private static final long HOUR = 3_600_000;

  private StateClient client = StateClient.adminAt(4);

  @AfterEach
  void stateIsConsistent() {
    client.state.invariant();
  }

  @Test
  void everyNameLeavesAnEntry() {
    ok(client.put("/q/f", 0644, 5), link("/q/g", "/q/f"), unlink("/q/f", 0));
    assertThat(client.stat("/q/g").details().links()).isEqualTo(1);
    assertThat(unlink("/q", 0)).isEqualTo("NOT_EMPTY");
    ok(unlink("/q/g", 0), unlink("/q", 0));
    assertThat(trash()).containsExactly("/q", "/q/g", "/q/f");

    ok(client.restore("/q"), client.restore("/q/f"), client.restore("/q/g"));
    assertThat(client.stat("/q/f").details().links()).isEqualTo(2);
  }

  @Test
  void removalIsPermanentBelowLevelFour() {
    client = StateClient.adminAt(3);
    ok(client.put("/q/f", 0644, 5), unlink("/q/f", 0), unlink("/q", 0));
    assertThat(trash()).isEmpty();
  }

  @Test
  void anOpenFileIsEvictedOnlyAfterItsRelease() {
    ok(client.put("/q/f", 0644, 5), client.change("/q/f", new PathChange.Hold(true)));
    String byId = FilePath.ofId(client.stat("/q/f").id()).text();
    ok(unlink("/q/f", 0), evict(evictions().overCount(0, 10)));
    assertThat(trash()).containsExactly("/q/f");
    ok(client.change(byId, new PathChange.Hold(false)), evict(evictions().overCount(0, 10)));
    assertThat(trash()).isEmpty();
  }

  @Test
  void temporaryFilesGoFirstInAQuotaAndInTheCluster() {
    ok(client.put("/q/document", 0644, 5), unlink("/q/document", HOUR));
    for (String name : List.of("/q/a.tmp", "/q/b.tmp", "/q/c.tmp", "/q/d.tmp")) {
      ok(client.put(name, 0644, 5), unlink(name, 1));
    }
    ok(client.setQuota("/q", 20, Quota.UNLIMITED), evict(evictions().overQuota(1)));
    ok(evict(evictions().overCount(0, 1)), evict(evictions().overCount(2, 10)));
    assertThat(trash()).containsExactly("/q/d.tmp", "/q/document");
  }

  @Test
  void aDirectoryOutlastsItsEntries() {
    ok(client.put("/q/document", 0644, 5), unlink("/q/document", HOUR), unlink("/q", 1));
    ok(evict(evictions().overCount(1, 10)));
    assertThat(trash()).containsExactly("/q");
    ok(client.run(_ -> new Operation.PurgeFiles(client.state.purgeable(10))));
    ok(evict(evictions().overCount(0, 10)));
    assertThat(trash()).isEmpty();
  }

  @Test
  void removedNamesMakeRoomForNewOnes() {
    ok(client.put("/q/f", 0644, 5));
    for (int i = 0; i < PathChange.CreateLink.MAX_NAMES + 10; i++) {
      ok(link("/q/lock", "/q/f"), unlink("/q/lock", 0));
    }
    assertThat(trash()).hasSize(PathChange.CreateLink.MAX_NAMES - 1);
    assertThat(client.stat("/q/f").details().links()).isEqualTo(1);
  }

  @Test
  void aRemovedNameDoesNotLimitItsFile() {
    ok(client.put("/q/f", 0644, 0), link("/g", "/q/f"), client.put("/all", 0644, 1));
    FileId file = client.stat("/g").id();
    Quota nothingRetained = new Quota(Quota.UNLIMITED, Quota.UNLIMITED, 0);
    ok(client.change("/q", new PathChange.SetQuota(nothingRetained)), unlink("/q/f", 0));
    ok(client.closeLate(file, 12), client.concat("/all", "/g"));
    assertThat(trash()).isEmpty();
  }

  @Test
  void aTemporaryNameLeavesEarlyIfItsFileLivesOn() {
    ok(client.put("/q/tmp", 0644, 5), link("/q/mail", "/q/tmp"), unlink("/q/tmp", 0));
    ok(client.put("/q/a", 0644, 5), link("/q/b", "/q/a"), unlink("/q/a", 0), unlink("/q/b", 0));
    assertThat(evictions().temporaryNames(0, 1, 10).deletions()).isEmpty();
    ok(evict(evictions().temporaryNames(0, HOUR, 10).deletions()));
    assertThat(trash()).containsExactly("/q/b", "/q/a");
  }

  @ParameterizedTest
  @CsvSource({"3, 644", "4, 600"})
  void aRestoredFileStaysPrivateFromLevelFour(int level, String mode) {
    client = StateClient.adminAt(level);
    ok(client.put("/q/f", 0644, 5), client.put("/q/g", 0644, 5), client.chmod("/q", 0700));
    ok(client.delete("/q/f"), client.delete("/q/g"), client.restore("/q/g"));
    ok(client.delete("/q"), client.mkdir("/q", 0755), client.restore("/q/f"));
    assertThat(client.stat("/q/f").mode()).isEqualTo(Integer.parseInt(mode, 8));
  }

  @Test
  void aRestoredNameNeitherExposesNorChangesAFileThatHasAnother() {
    ok(client.put("/q/f", 0644, 5), client.mkdir("/p", 0700), link("/p/g", "/q/f"));
    ok(client.chmod("/q", 0700), unlink("/q/f", 0), client.chmod("/q", 0755));
    assertThat(client.restore("/q/f")).isEqualTo("PERMISSION");
    assertThat(client.stat("/p/g").mode()).isEqualTo(0644);
    ok(unlink("/p/g", 0), client.restore("/q/f"));
    assertThat(client.stat("/q/f").mode()).isEqualTo(0600);
  }

  @Test
  void evictionsSurviveACheckpointAndShowOnlyToThoseWhoMayListADirectory() throws IOException {
    ok(client.put("/q/d/f", 0644, 5), client.put("/q/tmp", 0644, 5), link("/q/mail", "/q/tmp"));
    ok(client.mkdir("/other", 0755), client.chmod("/q", 0711));
    ok(unlink("/q/d/f", HOUR), unlink("/q/d", HOUR), unlink("/q/tmp", 2 * HOUR));
    ok(evict(evictions().overCount(0, 10)));
    ByteArrayOutputStream checkpoint = new ByteArrayOutputStream();
    Checkpoint.write(client.state, checkpoint);
    MetadataState loaded = Checkpoint.read(new ByteArrayInputStream(checkpoint.toByteArray()));

    assertThat(loaded.evictions().evictedOfRemovalsAfter(0))
        .isEqualTo(new Evictions.Total(1, HOUR));
    assertThat(loaded.evictions().evictedOfRemovalsAfter(HOUR).count()).isZero();
    assertThat(evictedMillis(loaded, client, "/q")).isEqualTo(HOUR);
    assertThat(evictedMillis(loaded, client, "/other")).isZero();
    assertThat(evictedMillis(loaded, client.user("guest"), "/q")).isZero();
  }

  private static long evictedMillis(MetadataState state, StateClient caller, String directory) {
    var query = new Versions.Query(Versions.Listing.CURRENT, path(directory), 0, "");
    Versions.Item item = state.versions(query, caller.identity).items().getFirst();
    return item.node().orElseThrow().evictedMillis();
  }

  private String link(String path, String existing) {
    return client.change(path, new PathChange.CreateLink(path(existing)));
  }

  private String unlink(String path, long wallMillis) {
    return client.run(call -> new Operation.ChangePath(call, path(path), UNLINK, wallMillis));
  }

  private Evictions evictions() {
    return client.state.evictions();
  }

  private String evict(List<Long> deletions) {
    return client.run(_ -> new Operation.EvictVersions(deletions, false));
  }

  private List<String> trash() {
    return client.state.trash(Optional.empty()).stream().map(one -> one.path().text()).toList();
  }
}
