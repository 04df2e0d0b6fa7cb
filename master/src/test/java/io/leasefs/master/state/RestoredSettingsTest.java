package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.CopyTree;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What the restore of a snapshot does to the quotas, policies and schedules of subdirectories. */
class RestoredSettingsTest {
  private final StateClient admin = StateClient.admin();
  private final MetadataState state = admin.state;

  @Test
  void aDirectoryThatExistsBeforeAndAfterKeepsItsPresentSettings() {
    changeSettingsAndRestore(4);

    assertThat(List.of("/d/a/set", "/d/raised", "/d/lifted", "/d/deleted"))
        .map(this::maxBytes)
        .containsExactly(500L, 900L, Quota.UNLIMITED, 100L);
    assertThat(state.erasurePolicies().list())
        .map(one -> one.directory().text())
        .containsExactly("/d/a/set");
    assertThat(state.snapshots().scheduleReads().list(admin.access(), path("/")))
        .map(one -> one.directory().text())
        .containsExactly("/d/a/set");
    assertThat(admin.put("/d/a/set/large", 0644, 501)).isEqualTo("QUOTA_EXCEEDED");
  }

  @Test
  void aRestoreFromBelowLevel4KeepsItsMeaning() {
    changeSettingsAndRestore(3);

    assertThat(List.of("/d/a/set", "/d/raised", "/d/lifted"))
        .map(this::maxBytes)
        .containsExactly(Quota.UNLIMITED, 100L, 100L);
    assertThat(state.erasurePolicies().list()).isEmpty();
  }

  private void changeSettingsAndRestore(int level) {
    ok(admin.run(_ -> new Operation.RaiseFeatureLevel(new FeatureLevel(level))));
    for (String name : List.of("/d/raised", "/d/lifted", "/d/deleted")) {
      ok(admin.mkdir(name, 0755), limit(name, 100));
    }
    ok(admin.mkdir("/d/a/set", 0755), admin.put("/d/was-file", 0644, 1), admin.snapshot("/d", "s"));
    var schedule = Optional.of(new SnapshotSchedule(3_600_000, 7_200_000));
    var policy = Optional.of(new ErasurePolicy(ErasureScheme.parse("rs-3-2"), 0, 1));
    ok(
        limit("/d/a/set", 500),
        limit("/d/raised", 900),
        limit("/d/lifted", Quota.UNLIMITED),
        admin.delete("/d/deleted"),
        admin.delete("/d/was-file"),
        admin.mkdir("/d/was-file/x", 0755),
        limit("/d/was-file/x", 1),
        admin.run(call -> new Operation.SetSnapshotSchedule(call, path("/d/a/set"), schedule)),
        admin.run(_ -> new Operation.SetErasurePolicy(path("/d/a/set"), policy)),
        admin.copy(CopyTree.Kind.RESTORE, "/d/.snapshot/s", "/d"));
  }

  private String limit(String directory, long bytes) {
    return admin.setQuota(directory, bytes, Quota.UNLIMITED);
  }

  private long maxBytes(String directory) {
    return state.quota(path(directory)).quota().maxBytes();
  }
}
