package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.KeyVersions.Query;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.Versioning.State;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.state.quota.QuotaFill;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Quotas limit the old versions of a bucket, and never refuse a deletion in it. */
class VersionQuotasTest {
  private static final String FULL = "QUOTA_EXCEEDED";
  private static final PathChange MARK = new PathChange.DeleteVersion(Optional.empty(), false);

  private final StateClient admin = StateClient.adminAt(5);

  @BeforeEach
  void makeBucket() {
    var enable = new PathChange.SetVersioning(Optional.of(State.ENABLED), false, Optional.empty());
    ok(admin.mkdir("/b", 0777), admin.mkdir("/b/d", 0777), admin.change("/b", enable));
  }

  @ParameterizedTest
  @ValueSource(strings = {"/", "/b", "/b/d"})
  void oldVersionsMayTakeAsManyBytesAsTheFiles(String limited) {
    ok(admin.setQuota(limited, 10, Quota.UNLIMITED));
    ok(put("/b/d/k", 4), put("/b/d/k", 4), put("/b/d/k", 4));

    assertThat(List.of(put("/b/d/k", 4), admin.open("/b/d/k"))).containsOnly(FULL);
    assertThat(new SpaceReads(admin.state).quotasAfter(-1, 10).fills())
        .filteredOn(fill -> fill.limit().equals("retained"))
        .extracting(QuotaFill::ratio)
        .containsExactly(0.8);
    ok(admin.change(limited, new PathChange.SetQuota(new Quota(10, Quota.UNLIMITED, 12))));
    ok(put("/b/d/k", 4));
  }

  @ParameterizedTest
  @ValueSource(strings = {"/", "/b", "/b/d"})
  void nothingIsAddedWhileDeletionsHaveTakenOldVersionsAboveTheLimit(String limited) {
    ok(put("/f", 1), admin.setQuota(limited, 10, Quota.UNLIMITED));
    ok(put("/b/d/k", 6), put("/b/d/k", 6), put("/b/d/l", 1), admin.delete("/b/d/k"));

    assertThat(
            List.of(
                put("/b/d/new", 1),
                admin.create("/b/d/new", 0644, false),
                admin.rename("/f", "/b/d/new"),
                admin.change("/b/d/new", new PathChange.CreateLink(path("/f"))),
                admin.copy(CopyTree.Kind.CLONE, "/f", "/b/d/new")))
        .containsOnly(FULL);
    ok(put("/outside", 1), admin.mkdir("/b/d/e", 0755), admin.rename("/b/d/l", "/b/d/m"));
    ok(purge(versions().getFirst()), put("/b/d/new", 1));
    assertThat(admin.stat("/b/d/k").lengthBytes()).isEqualTo(6);
  }

  @Test
  void aFileOfTheSameBucketCannotBeMovedPastADirectorysLimit() {
    ok(put("/b/d/k", 6), admin.delete("/b/d/k"), admin.setQuota("/b/d", 5, Quota.UNLIMITED));
    ok(put("/b/f", 1));

    assertThat(admin.rename("/b/f", "/b/d/f")).isEqualTo(FULL);
  }

  @Test
  void aFullBucketCanBeEmptied() {
    List.of("/b/1", "/b/2", "/b/3", "/b/d/4").forEach(key -> ok(put(key, 1), put(key, 1)));
    ok(admin.change("/b", new PathChange.SetQuota(new Quota(1, 1, 1))));

    ok(admin.delete("/b/1"), admin.change("/b/2", MARK));
    ok(admin.change("/b/3", PathChange.Delete.entryAsMount()));
    ok(admin.change("/b/d", PathChange.Delete.treePermanently()));
    versions().reversed().forEach(version -> ok(purge(version)));
    ok(admin.delete("/b"));
  }

  @Test
  void aLimitOnFilesLeavesRoomToDeleteEachOnce() {
    ok(admin.delete("/b/d"), admin.setQuota("/b", Quota.UNLIMITED, 2));
    ok(put("/b/1", 0), put("/b/2", 0), admin.delete("/b/1"), admin.delete("/b/2"));

    ok(put("/b/3", 0));
    assertThat(List.of(put("/b/3", 0), admin.change("/b/none", MARK))).containsOnly(FULL);
    ok(admin.delete("/b/3"));
    assertThat(put("/b/4", 0)).isEqualTo(FULL);
  }

  private String put(String key, int length) {
    return admin.put(key, 0644, length);
  }

  private List<ObjectVersion> versions() {
    var all = Query.list(path("/b"), "", "", "", Optional.empty(), 100);
    return admin.state.keyVersions(all, admin.identity).versions();
  }

  private String purge(ObjectVersion version) {
    return admin.change(
        version.status().path().text(),
        new PathChange.DeleteVersion(Optional.of(version.id()), false));
  }
}
