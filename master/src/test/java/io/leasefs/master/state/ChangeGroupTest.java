package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.log.Operation;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ChangeGroupTest {
  private static final Xattrs TAG = Xattrs.NONE.with("user.tag", new byte[] {1});
  private static final PathChange SET_TAG = new PathChange.SetXattr(TAG, true, true);
  private static final PathChange MKDIR = new PathChange.Mkdir(false, 0755);
  private static final PathChange DELETE = new PathChange.Delete(false, false, false);

  private final StateClient admin = StateClient.admin().withCurrentRules();

  @Test
  void membersSeeTheEffectsOfEarlierOnes() {
    assertThat(admin.batch(group(MKDIR.at(path("/d")), SET_TAG.at(path("/d")), rename("/d", "/e"))))
        .containsExactly("OK", "OK", "OK");

    assertThat(admin.access().withXattrs(admin.stat("/e")).details().xattrs()).isEqualTo(TAG);
  }

  @Test
  void failureUndoesTheGroupButNotTheRestOfTheBatch() {
    ok(admin.mkdir("/d", 0755), admin.put("/d/f", 0644, 10));
    List<FileStatus> before = List.of(admin.stat("/d"), admin.stat("/d/f"));
    admin.wallMillis = 5_000;

    List<String> outcomes =
        admin.batch(
            group(
                MKDIR.at(path("/d/sub")),
                new SmallFiles.Create(
                    path("/d/sub/new"), false, 1, StateClient.CHUNK, Durability.REPLICATED, 0644),
                new PathChange.CreateSymlink("f").at(path("/d/link")),
                new PathChange.SetAttributes(Optional.of(2), Optional.of(0600), Optional.of(7L))
                    .at(path("/d/f")),
                new PathChange.SetOwner(Optional.of("etl"), Optional.empty()).at(path("/d")),
                SET_TAG.at(path("/d/f")),
                DELETE.at(path("/missing"))),
            MKDIR.at(path("/other")));

    assertThat(outcomes.subList(0, 7)).containsOnly("NOT_FOUND");
    assertThat(outcomes.get(7)).isEqualTo("OK");
    assertThat(List.of(admin.stat("/d"), admin.access().withXattrs(admin.stat("/d/f"))))
        .isEqualTo(before);
    assertThat(admin.state.inodeCount()).isEqualTo(4);
    assertThat(admin.state.sessions())
        .allMatch(one -> admin.state.openFiles(one.session()).isEmpty());
  }

  @Test
  void preconditionKeepsADirectoryThatHasChanged() {
    ok(admin.mkdir("/d", 0755));
    ChangeGroup deleteIfUntagged =
        group(require("/d", Optional.of(Xattrs.NONE)), DELETE.at(path("/d")));

    ok(admin.change("/d", SET_TAG));
    assertThat(admin.batch(deleteIfUntagged)).containsOnly("ALREADY_EXISTS");
    ok(admin.change("/d", new PathChange.RemoveXattr("user.tag")));
    assertThat(admin.batch(deleteIfUntagged)).containsOnly("OK");
    ok(admin.mkdir("/d", 0755));
    assertThat(admin.batch(deleteIfUntagged)).containsOnly("ALREADY_EXISTS");
  }

  @Test
  void preconditionKeepsWhatIsInUse() {
    ok(
        admin.create("/open", 0644, false),
        admin.put("/held", 0644, 1),
        admin.change("/held", new PathChange.Hold(true)));
    ok(
        admin.mkdir("/limited", 0755),
        admin.setQuota("/limited", 1, 1),
        admin.mkdir("/coded/plain", 0755));
    var policy = new ErasurePolicy(new ErasureScheme(2, 2), 0, 1);
    ok(admin.run(_ -> new Operation.SetErasurePolicy(path("/coded"), Optional.of(policy))));

    assertThat(deleteIfUnused("/coded/plain")).isEqualTo("OK");
    assertThat(List.of("/open", "/held", "/limited", "/coded"))
        .map(this::deleteIfUnused)
        .containsOnly("ALREADY_EXISTS");
  }

  @Test
  void onlyTheLastMemberMayBeIrreversible() {
    ok(admin.mkdir("/d", 0755));

    assertThat(admin.batch(group(DELETE.at(path("/d")), MKDIR.at(path("/e")))))
        .containsOnly("INVALID_ARGUMENT");
    assertThat(admin.state.exists(path("/d"))).isTrue();
  }

  @Test
  void eachDeletionInABatchCanBeRestored() {
    var restore = new PathChange.Restore();
    ok(admin.mkdir("/a", 0755), admin.mkdir("/b", 0755));

    assertThat(
            admin.batch(
                DELETE.at(path("/a")),
                DELETE.at(path("/b")),
                restore.at(path("/a")),
                restore.at(path("/b"))))
        .containsOnly("OK");
  }

  @Test
  void permissionsQuotasAndSnapshotsApplyInABatch() {
    ok(admin.mkdir("/open", 0777), admin.put("/secret", 0600, 0), admin.snapshot("/open", "s"));
    ok(admin.mkdir("/small", 0777), admin.setQuota("/small", Quota.UNLIMITED, 1));

    assertThat(
            admin
                .user("etl")
                .batch(
                    DELETE.at(path("/secret")),
                    require("/secret", Optional.of(Xattrs.NONE)),
                    new PathChange.SetQuota(Quota.NONE).at(path("/small")),
                    MKDIR.at(path("/open/.snapshot/s/d")),
                    group(MKDIR.at(path("/small/a")), MKDIR.at(path("/small/b"))),
                    MKDIR.at(path("/small/c"))))
        .containsExactly(
            "PERMISSION",
            "PERMISSION",
            "PERMISSION",
            "PERMISSION",
            "QUOTA_EXCEEDED",
            "QUOTA_EXCEEDED",
            "OK");
  }

  private String deleteIfUnused(String path) {
    return admin
        .batch(group(new PathChange.RequireUnused().at(path(path)), DELETE.at(path(path))))
        .getLast();
  }

  private SmallFiles.Change require(String path, Optional<Xattrs> xattrs) {
    return new PathChange.Require(admin.stat(path).id(), Optional.empty(), xattrs).at(path(path));
  }

  private static SmallFiles.Change rename(String from, String to) {
    return new PathChange.Rename(path(to), false).at(path(from));
  }

  private static ChangeGroup group(SmallFiles.Change... members) {
    return new ChangeGroup(List.of(members));
  }
}
