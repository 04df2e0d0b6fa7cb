package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.RenameMode;
import io.leasefs.master.log.Operation;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PermissionsTest {
  private final StateClient admin = StateClient.admin();
  private final StateClient etl = admin.user("etl", "data", "ops");
  private final StateClient analyst = admin.user("analyst", "data");
  private final StateClient guest = admin.user("guest");

  @BeforeEach
  void createDirectories() {
    ok(
        admin.mkdir("/etl", 0750),
        admin.chown("/etl", "etl", "data"),
        admin.mkdir("/tmp", 01777),
        admin.mkdir("/open", 0777));
  }

  @Test
  void newEntriesBelongToTheirCreatorAndTheParentsGroup() {
    denied(
        etl.mkdir("/x", 0755),
        analyst.put("/etl/x/y", 0644, 1),
        analyst.create("/etl/x", 0644, true),
        analyst.overwrite("/etl/x"));
    ok(
        etl.put("/etl/a/b", 0644, 1),
        etl.create("/etl/c", 0644, false),
        etl.overwrite("/etl/d"),
        guest.mkdir("/etl", 0755));
    assertThat(admin.state.list(path("/etl"), "", 9))
        .hasSize(3)
        .extracting(entry -> entry.owner() + ":" + entry.group())
        .containsOnly("etl:data");
  }

  @Test
  void onlyTheFirstMatchingClassCounts() {
    ok(etl.put("/open/f", 0406, 1), etl.chown("/open/f", "etl", "data"));
    denied(etl.open("/open/f"), analyst.open("/open/f"), analyst.overwrite("/open/f"));
    ok(guest.open("/open/f"), admin.open("/open/f"));
  }

  @Test
  void onlyTheOwnerAndWritersMayHaveChunksSealedToSetATime() {
    ok(etl.put("/open/f", 0464, 1), etl.chown("/open/f", "etl", "data"));
    assertThat(etl.access().maySetTimes(path("/open/f"))).isTrue();
    assertThat(analyst.access().maySetTimes(path("/open/f"))).isTrue();
    assertThat(guest.access().maySetTimes(path("/open/f"))).isFalse();
  }

  @Test
  void aClosedDirectoryHidesWhatExistsInIt() {
    ok(etl.put("/etl/f", 0666, 1), guest.put("/open/g", 0644, 1));
    denied(
        guest.open("/etl/f"),
        guest.open("/etl/none"),
        guest.mkdir("/etl/f/x", 0755),
        guest.delete("/etl/none"),
        guest.run(call ->
            new Operation.ChangePath(
                call,
                path("/open/g"),
                new PathChange.Rename(path("/etl/f/x"), RenameMode.INTO_DIRECTORY),
                0)));
    assertThat(analyst.open("/etl/none")).isEqualTo("NOT_FOUND");
  }

  @Test
  void stickyDirectoryProtectsEntriesFromEveryKindOfRemoval() {
    ok(etl.put("/tmp/f", 0666, 1), guest.put("/tmp/g", 0644, 1));
    denied(
        guest.delete("/tmp/f"),
        guest.rename("/tmp/f", "/open/f"),
        guest.rename("/tmp/g", "/tmp/f"),
        guest.put("/tmp/f", 0644, 1),
        guest.overwrite("/tmp/f"),
        guest.concat("/tmp/g", "/tmp/f"));
    ok(guest.create("/tmp/h", 0644, false));
    var publication =
        Optional.of(
            new MasterApi.Publication(path("/tmp/f"), true, Optional.empty(), PublishOptions.NONE));
    denied(
        guest.run(call ->
            new Operation.CloseFile(
                call,
                admin.stat("/tmp/h").id(),
                1,
                Optional.empty(),
                publication,
                false,
                0,
                Optional.empty())));
    ok(guest.delete("/tmp/g"), admin.chown("/tmp", "guest", "data"), guest.delete("/tmp/f"));
  }

  @Test
  void recursiveDeleteNeedsEveryDirectoryThatHasEntries() {
    ok(
        guest.mkdir("/open/a", 0777),
        etl.put("/open/a/b/f", 0644, 1),
        etl.mkdir("/open/a/empty", 0));
    denied(guest.delete("/open/a"));
    ok(etl.chmod("/open/a/b", 01777));
    denied(guest.delete("/open/a"));
    ok(etl.chmod("/open/a/b", 0777), guest.delete("/open/a"));
  }

  @Test
  void renameNeedsBothDirectoriesAndConcatNeedsTheContent() {
    ok(
        etl.put("/etl/f", 0644, 1),
        etl.put("/open/secret", 0600, 1),
        analyst.put("/open/g", 0644, 1));
    denied(
        analyst.rename("/etl/f", "/open/f"),
        analyst.rename("/open/g", "/etl/g"),
        analyst.concat("/open/g", "/open/secret"),
        analyst.concat("/etl/f", "/open/g"));
    ok(etl.rename("/open/g", "/etl/g"), etl.concat("/etl/f", "/etl/g"));
  }

  @Test
  void ownersChangeModeAndGroupButNotOwnerOrQuota() {
    denied(
        etl.chmod("/open", 0700),
        analyst.chown("/etl", "analyst", "data"),
        etl.chown("/etl", "guest", "data"),
        etl.chown("/etl", "etl", "finance"),
        etl.setQuota("/etl", 1, 1));
    ok(etl.chown("/etl", "etl", "ops"), etl.chmod("/etl", 0), etl.chmod("/etl", 0700));
  }

  @Test
  void eachUserHasTheirOwnTrash() {
    ok(
        etl.put("/open/f", 0644, 1),
        etl.delete("/open/f"),
        analyst.put("/open/f", 0644, 2),
        analyst.delete("/open/f"));
    assertThat(admin.state.trash(admin.identity)).hasSize(2);
    assertThat(admin.state.trash(guest.identity)).isEmpty();
    assertThat(guest.restore("/open/f")).isEqualTo("NOT_FOUND");
    ok(admin.chmod("/open", 0755));
    denied(etl.restore("/open/f"));
    ok(admin.chmod("/open", 0777), etl.restore("/open/f"));
    assertThat(admin.stat("/open/f").owner()).isEqualTo("etl");
    ok(etl.delete("/open/f"), etl.run(call -> new Operation.EmptyTrash(Optional.of(call), 1)));
    assertThat(admin.state.trash(admin.identity))
        .extracting(MasterApi.Trashed::lengthBytes)
        .containsExactly(2L);
  }

  @Test
  void aFileIdGivesNoMoreThanItsPath() {
    ok(etl.put("/etl/f", 0644, 0));
    FileId file = admin.stat("/etl/f").id();
    assertThat(analyst.access().mayRead(file)).isTrue();
    assertThatThrownBy(() -> guest.access().checkLocate(file))
        .hasMessageContaining("permission denied")
        .hasMessageNotContaining("/etl");
    denied(guest.closeLate(file, 0), analyst.closeLate(file, 1));
    ok(etl.closeLate(file, 1), etl.delete("/etl/f"));
    assertThat(guest.access().mayRead(file)).isFalse();
    assertThat(etl.access().mayRead(file)).isTrue();
  }

  @Test
  void aDeletedFileStaysBehindTheDirectoryThatWasClosed() {
    admin.withCurrentRules();
    ok(guest.put("/open/f", 0644, 1));
    FileId file = admin.stat("/open/f").id();
    ok(admin.chmod("/open", 0700), admin.delete("/open/f"));
    assertThat(guest.access().mayRead(file)).isFalse();
    assertThat(guest.access().mayOpenForWrite(file)).isFalse();

    ok(
        admin.run(call ->
            new Operation.ChangePath(
                call, path("/open"), new PathChange.Delete(false, true, false), 0)));
    FileId directory = admin.state.purgeable(1, _ -> false).getFirst();
    admin.state.apply(admin.state.nextOrdinal(0), 1, new Operation.PurgeFiles(List.of(directory)));
    assertThat(admin.state.stat(directory)).isEmpty();
    assertThat(guest.access().mayRead(file)).isFalse();
  }

  @Test
  void aDirectoryThatIsClosedLaterAlsoHidesItsDeletedTrees() {
    admin.withCurrentRules();
    ok(guest.put("/open/d/f", 0644, 1));
    FileId file = admin.stat("/open/d/f").id();
    ok(admin.delete("/open/d/f"), admin.delete("/open/d"));
    assertThat(guest.access().mayRead(file)).isTrue();
    ok(admin.chmod("/open", 0700));
    assertThat(guest.access().mayRead(file)).isFalse();
  }

  @Test
  void aHiddenDeletedFileIsOpenedOnlyByTheEntriesOfOlderReleases() {
    ok(guest.put("/open/f", 0644, 1));
    FilePath byId = FilePath.ofId(admin.stat("/open/f").id());
    ok(admin.chmod("/open", 0700), admin.delete("/open/f"), guest.open(byId.text()));
    admin.withCurrentRules();
    assertThat(guest.open(byId.text())).isEqualTo("NOT_FOUND");
  }

  @Test
  void aWriterKeepsItsOpenFileAfterAChmod() {
    ok(etl.put("/etl/f", 0664, 0), analyst.open("/etl/f"), etl.chmod("/etl", 0700));
    FileId file = admin.stat("/etl/f").id();
    assertThat(analyst.access().mayWrite(file)).isTrue();
    assertThat(analyst.access().mayRead(file)).isFalse();
    assertThat(guest.access().mayOpenForWrite(file)).isFalse();
  }

  @Test
  void refusalToWriteInTheRootHasItsOwnReason() {
    assertThatThrownBy(() -> guest.access().check(path("/"), FileMode.WRITE))
        .isInstanceOfSatisfying(
            LeaseFsException.class,
            denied ->
                assertThat(ErrorReason.decode(denied.code(), String.valueOf(denied.getMessage())))
                    .isEqualTo(ErrorReason.ROOT_NOT_WRITABLE));
  }

  @Test
  void totalsNeedEveryDirectoryUnlessTheyAreThoseOfAQuota() {
    guest.access().checkList(path("/"));
    analyst.access().checkUsage(path("/"));
    assertThatThrownBy(() -> guest.access().checkUsage(path("/")))
        .hasMessage("/: permission denied: guest needs r-x on /etl (rwxr-x--- etl:data)");
    assertThatThrownBy(() -> guest.access().checkQuotaUsage(path("/")))
        .hasMessageContaining("denied");
    ok(admin.setQuota("/", 9, 9));
    guest.access().checkQuotaUsage(path("/"));
  }

  private static void denied(String... results) {
    assertThat(results).containsOnly("PERMISSION");
  }
}
