package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.RetainedBytes;
import io.leasefs.master.log.Operation;
import io.leasefs.master.replicated.Checkpoint;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RetainedBytesTest {
  private static final String EXCEEDED = "QUOTA_EXCEEDED";

  private final StateClient client = StateClient.admin().withCurrentRules();

  @Test
  void trashStaysChargedWhenItsDirectoriesAreMovedDeletedAndPurged() {
    ok(client.put("/q/a/b/f", 0644, 5), client.put("/q/a/g", 0644, 7), client.delete("/q/a/b/f"));
    ok(client.rename("/q", "/r"), remove("/r/a/b"), purge());
    assertRetained("/r/a", 5, 0, 0);
    ok(client.delete("/r/a"));
    assertRetained("/r", 12, 0, 0);
    ok(client.restore("/r/a"));
    assertRetained("/r", 5, 0, 0);
    ok(client.run(_ -> new Operation.EmptyTrash(Optional.empty(), Long.MAX_VALUE)));
    assertRetained("/", 0, 0, 0);
  }

  @Test
  void trashOfAnOlderReleaseIsChargedByItsPath() {
    StateClient old = StateClient.admin();
    ok(old.put("/q/a/f", 0644, 5), old.delete("/q/a/f"), old.rename("/q/a", "/b"));
    assertThat(old.withCurrentRules().state.quota(path("/q")).retained())
        .contains(new RetainedBytes(5, 0, 0));
  }

  @Test
  void snapshotsAreChargedOnceForWhatOnlyTheyContain() {
    ok(client.put("/q/a/f", 0644, 5), client.put("/q/g", 0644, 7));
    ok(client.snapshot("/q", "one"), client.snapshot("/q", "two"));
    assertRetained("/q", 0, 0, 0);
    ok(remove("/q/a/f"), purge());
    assertRetained("/", 0, 5, 0);
    ok(deleteSnapshot("two"), purge());
    assertRetained("/q", 0, 5, 0);
    ok(client.copy(Operation.CopyTree.Kind.RESTORE, "/q/.snapshot/one", "/q"));
    assertRetained("/q", 7, 5, 0);
    ok(deleteSnapshot("one"), purge());
    assertRetained("/q", 7, 0, 0);
  }

  @Test
  void theLimitRefusesEveryWayIntoTheTrashButNotAPermanentDelete() {
    ok(client.put("/q/f", 0644, 6), client.put("/q/g", 0644, 6), client.put("/q/h", 0644, 6));
    ok(client.snapshot("/q", "s"), limit(Quota.UNLIMITED, 11), client.delete("/q/h"));
    ok(client.put("/out/f", 0644, 6), client.delete("/out/f"));
    assertThat(
            List.of(
                client.delete("/q/f"),
                client.put("/q/f", 0644, 1),
                client.rename("/q/g", "/q/f"),
                client.rename("/out", "/q/in"),
                client.copy(Operation.CopyTree.Kind.CLONE_REPLACING, "/q/g", "/q/f"),
                client.copy(Operation.CopyTree.Kind.RESTORE, "/q/.snapshot/s", "/q")))
        .containsOnly(EXCEEDED);
    ok(remove("/q/f"));
  }

  @Test
  void aSnapshotNeedsRoomForItsContentAndWaitsForThePurge() {
    ok(client.put("/q/f", 0644, 6), limit(Quota.UNLIMITED, 11), client.snapshot("/q", "one"));
    ok(remove("/q/f"), client.put("/q/f", 0644, 6));
    assertThat(client.snapshot("/q", "two")).isEqualTo("BUSY");
    ok(purge());
    assertThat(client.snapshot("/q", "two")).isEqualTo(EXCEEDED);
  }

  @Test
  void heldFilesCountUntilTheyAreReleased() {
    ok(client.put("/q/f", 0644, 6), client.put("/q/g", 0644, 6), limit(Quota.UNLIMITED, 11));
    String first = byId("/q/f");
    ok(hold(first, true), hold("/q/g", true), remove("/q/f"));
    assertRetained("/q", 0, 0, 6);
    assertThat(List.of(remove("/q/g"), client.overwrite("/q/g"), expend("/q/g")))
        .containsOnly(EXCEEDED);
    ok(hold(first, false), remove("/q/g"));
  }

  @Test
  void aDeletedFileGrowsOnlyWithinTheLimit() {
    ok(client.put("/q/f", 0644, 0), limit(Quota.UNLIMITED, 11));
    var file = client.stat("/q/f").id();
    ok(client.delete("/q/f"));
    assertThat(client.closeLate(file, 12)).isEqualTo(EXCEEDED);
    ok(client.closeLate(file, 11));
    assertRetained("/q", 11, 0, 0);
  }

  @Test
  void onlyExpendableVersionsOfTheDirectoryAreEvictedOldestFirst() {
    ok(client.put("/other", 0644, 9), expend("/other"));
    ok(client.put("/q/kept", 0644, 9), client.delete("/q/kept"), limit(10, Quota.UNLIMITED));
    for (String name : List.of("/q/held", "/q/b/first", "/q/second", "/q/a/third", "/q/fourth")) {
      ok(client.put(name, 0644, 5), hold(name, true));
      if (!name.equals("/q/held")) {
        ok(hold(name, false));
      }
      ok(expend(name));
    }
    ok(client.delete("/q/b"), evict(client.state.evictions().overQuota(10)));
    assertThat(trash())
        .containsExactly("/q/b", "/q/fourth", "/q/a/third", "/q/held", "/q/kept", "/other");
    assertThat(client.state.evictions().overQuota(10)).isEmpty();

    ok(limit(10, 19), evict(client.state.evictions().overQuota(10)));
    assertThat(trash()).doesNotContain("/q/a/third").contains("/q/fourth");

    ok(evict(client.state.evictions().overCount(0, 1)));
    assertThat(trash()).containsExactly("/q/b", "/q/fourth", "/q/held", "/q/kept");
  }

  private List<String> trash() {
    return client.state.trash(Optional.empty()).stream().map(one -> one.path().text()).toList();
  }

  private String evict(List<Long> deletions) {
    return client.run(_ -> new Operation.EvictVersions(deletions, false));
  }

  private String limit(long bytes, long retained) {
    Quota quota = new Quota(bytes, Quota.UNLIMITED, retained);
    return client.run(
        call -> new Operation.ChangePath(call, path("/q"), new PathChange.SetQuota(quota), 0));
  }

  private String remove(String path) {
    return client.run(call ->
        new Operation.ChangePath(call, path(path), new PathChange.Delete(true, true, false), 0));
  }

  private String expend(String path) {
    return client.run(call ->
        new Operation.ChangePath(call, path(path), new PathChange.Delete(false, false, true), 0));
  }

  private String deleteSnapshot(String name) {
    return client.run(call -> new Operation.DeleteSnapshot(call, path("/q/.snapshot/" + name), 0));
  }

  private String hold(String path, boolean held) {
    return client.change(path, new PathChange.Hold(held));
  }

  private String byId(String path) {
    return FilePath.ofId(client.stat(path).id()).text();
  }

  private String purge() {
    while (!client.state.purgeable(100).isEmpty()) {
      ok(client.run(_ -> new Operation.PurgeFiles(client.state.purgeable(100))));
    }
    return "OK";
  }

  /** Checks the running state and its checkpoint. */
  private void assertRetained(String directory, long trash, long snapshots, long open) {
    try {
      ByteArrayOutputStream checkpoint = new ByteArrayOutputStream();
      Checkpoint.write(client.state, checkpoint);
      MetadataState loaded = Checkpoint.read(new ByteArrayInputStream(checkpoint.toByteArray()));
      for (MetadataState state : List.of(client.state, loaded)) {
        state.invariant();
        assertThat(state.quota(path(directory)).retained())
            .contains(new RetainedBytes(trash, snapshots, open));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
