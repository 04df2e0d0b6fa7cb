package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationCodec;
import io.leasefs.proto.v1.OperationProto;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PathChangeApplierTest {
  private static final Xattrs TAG = Xattrs.NONE.with("user.tag", new byte[] {1});
  private static final PathChange SET_TAG = new PathChange.SetXattr(TAG, true, true);

  private final StateClient admin = StateClient.admin();
  private final StateClient etl = admin.user("etl");
  private final StateClient guest = admin.user("guest");
  private final MetadataState state = admin.state;

  @BeforeEach
  void createDirectory() {
    ok(admin.mkdir("/open", 0777));
  }

  @Test
  void extendedAttributesNeedReadPermissionToSeeAndWritePermissionToChange() {
    ok(
        etl.put("/open/secret", 0600, 1),
        etl.put("/open/public", 0644, 1),
        change(etl, "/open/secret", SET_TAG),
        change(etl, "/open/public", SET_TAG));
    assertThat(xattrs(etl, "/open/secret")).isEqualTo(TAG);
    assertThat(xattrs(guest, "/open/public")).isEqualTo(TAG);
    assertThat(xattrs(guest, "/open/secret")).isEqualTo(Xattrs.NONE);
    assertThat(change(guest, "/open/public", SET_TAG)).isEqualTo("PERMISSION");
    assertThat(publish(guest, "/open/public", "/open/mine", PublishOptions.NONE.withXattrs(TAG)))
        .isEqualTo("PERMISSION");
  }

  @Test
  void pathByIdNeedsTheSamePermissionsAndDoesNotRevealTheName() {
    ok(etl.mkdir("/open/private", 0700), etl.put("/open/private/f", 0666, 1));
    String file = byId("/open/private/f");
    assertThat(
            List.of(
                guest.open(file),
                guest.delete(file),
                guest.put(byId("/open/private") + "/g", 0644, 1),
                change(guest, file, new PathChange.Hold(true))))
        .containsOnly("PERMISSION");
    assertThatThrownBy(() -> guest.access().check(path(file), 0))
        .hasMessageNotContaining("private");
    assertThat(change(guest, file, new PathChange.Hold(false))).isEqualTo("NOT_FOUND");
  }

  @Test
  void pathByIdFollowsRenamesAndKeepsTheRulesOfPaths() {
    ok(etl.mkdir("/open/a/b", 0755));
    String directory = byId("/open/a");
    ok(etl.rename(directory, "/open/c"), etl.put(directory + "/f", 0644, 1));
    assertThat(etl.stat(directory + "/f").path()).isEqualTo(path("/open/c/f"));
    assertThat(etl.rename(directory, "/open/c/b/inside")).isEqualTo("INVALID_ARGUMENT");
    ok(etl.delete(directory));
    assertThat(etl.put(directory + "/g", 0644, 1)).isEqualTo("NOT_FOUND");
    ok(etl.restore("/open/c"));
  }

  @Test
  void conditionFailsOnceTheTargetHasBeenOpenedOrReplaced() {
    ok(
        etl.put("/open/f", 0644, 1),
        change(etl, "/open/f", SET_TAG),
        etl.put("/open/a", 0644, 2),
        etl.put("/open/b", 0644, 3));
    PublishOptions first = PublishOptions.NONE.ifUnchanged(etl.stat("/open/f"));
    ok(etl.open("/open/f"));
    FileStatus open = etl.stat("/open/f");
    assertThat(open.details().contentVersion()).isEqualTo(FileDetails.UNSETTLED);
    assertThat(publish(etl, "/open/a", "/open/f", PublishOptions.NONE.ifUnchanged(open)))
        .isEqualTo("ALREADY_EXISTS");
    endSessions();
    assertThat(publish(etl, "/open/a", "/open/f", first)).isEqualTo("ALREADY_EXISTS");
    assertThat(publish(etl, "/open/a", "/open/none", first)).isEqualTo("NOT_FOUND");

    PublishOptions second =
        PublishOptions.NONE.ifUnchanged(etl.stat("/open/f")).withSkipTrash(true);
    ok(publish(etl, "/open/a", "/open/f", second));
    assertThat(publish(etl, "/open/b", "/open/f", second)).isEqualTo("ALREADY_EXISTS");
    assertThat(etl.stat("/open/f").lengthBytes()).isEqualTo(2);
    assertThat(state.trashCount()).isZero();
  }

  @Test
  void renameWithTooManyAttributesChangesNothing() {
    Xattrs large = Xattrs.NONE.with("a", new byte[6000]);
    ok(
        etl.put("/open/f", 0644, 1),
        change(etl, "/open/f", new PathChange.SetXattr(large, true, true)));
    assertThat(
            publish(
                etl,
                "/open/f",
                "/open/g",
                PublishOptions.NONE.withXattrs(Xattrs.NONE.with("b", new byte[6000]))))
        .isEqualTo("INVALID_ARGUMENT");
    assertThat(xattrs(etl, "/open/f")).isEqualTo(large);
  }

  @Test
  void heldFileOutlivesItsDeletionUntilTheLastHoldEnds() {
    ok(etl.put("/open/f", 0644, 1));
    FileId id = etl.stat("/open/f").id();
    String file = byId("/open/f");
    ok(
        change(etl, file, new PathChange.Hold(true)),
        change(guest, file, new PathChange.Hold(true)),
        etl.run(call ->
            new Operation.ChangePath(
                call, path("/open/f"), new PathChange.Delete(false, true, false), 0)),
        change(etl, file, new PathChange.Hold(false)));
    assertThat(state.purgeable(9)).isEmpty();
    assertThat(guest.access().mayRead(id)).isTrue();
    assertThat(admin.user("other").access().mayRead(id)).isFalse();
    assertThat(etl.rename(file, "/open/back")).isEqualTo("NOT_FOUND");
    endSessions();
    assertThat(state.purgeable(9)).containsExactly(id);
  }

  @Test
  void linkCountsAgainstQuotasAndHasNoContent() {
    PathChange link = new PathChange.CreateSymlink("../elsewhere");
    ok(
        etl.put("/open/f", 0644, 1),
        change(etl, "/open/link", link),
        admin.setQuota("/open", -1, 2));
    assertThat(change(etl, "/open/more", link)).isEqualTo("QUOTA_EXCEEDED");
    assertThat(
            List.of(
                etl.open("/open/link"),
                etl.concat("/open/link", "/open/f"),
                etl.concat("/open/f", "/open/link")))
        .containsOnly("INVALID_ARGUMENT");
    assertThat(etl.put("/open/link/f", 0644, 1)).isEqualTo("NOT_A_DIRECTORY");
  }

  @Test
  void olderMastersDoNotRecognizeAnOperationWithAPathById() throws Exception {
    var call = new Operation.ClientCall(new RequestId(new ClientId(1, 1), 1, 1, 0), 1, 0);
    Operation delete =
        new Operation.ChangePath(
            call, path(byId("/open")), new PathChange.Delete(true, true, false), 0);
    byte[] logged = OperationCodec.encode(delete);
    assertThat(OperationProto.parseFrom(logged).hasDelete()).isFalse();
    assertThat(OperationCodec.decode(logged)).isEqualTo(delete);
  }

  @Test
  void removingAnUnfinishedPutKeepsTheTimesOfItsDirectory() {
    ok(
        etl.create("/open/" + FilePath.HIDDEN_PREFIX + "1", 0644, false),
        admin.run(call -> new Operation.ChangePath(call, path("/open"), SET_TAG, 5_000)));
    FileStatus before = admin.stat("/open");
    endSessions();
    assertThat(state.purgeable(9)).hasSize(1);
    assertThat(admin.stat("/open")).isEqualTo(before);
  }

  private void endSessions() {
    List<SessionId> clients =
        state.sessions().stream()
            .filter(entry -> entry.client().isPresent())
            .map(entry -> entry.session())
            .toList();
    ok(admin.run(_ -> new Operation.EndSessions(1, clients, 0)));
  }

  private String byId(String path) {
    return FilePath.ofId(admin.stat(path).id()).text();
  }

  private static Xattrs xattrs(StateClient client, String path) {
    return client.access().withXattrs(client.stat(path)).details().xattrs();
  }

  private static String publish(
      StateClient client, String from, String to, PublishOptions options) {
    return change(client, from, new PathChange.Publish(path(to), true, options));
  }

  private static String change(StateClient client, String path, PathChange change) {
    return client.run(call -> new Operation.ChangePath(call, path(path), change, 0));
  }
}
