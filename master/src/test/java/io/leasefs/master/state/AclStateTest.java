package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.master.log.Operation.CopyTree.Kind;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How the master stores, inherits and enforces ACLs. */
class AclStateTest {
  private static final String FOR_BOB = "u::rw,u:bob:rw,g::-,o::-";
  private static final String NOT_EVE = "u::rwx,u:eve:-,g::rwx,o::rwx";
  private static final String DEFAULTS = "d:u::rwx,d:u:bob:rwx,d:g::rx,d:o::-";

  private final StateClient admin = StateClient.adminAt(4);
  private final StateClient alice = admin.user("alice", "staff");
  private final StateClient bob = admin.user("bob");
  private final StateClient eve = admin.user("eve", "staff");

  @BeforeEach
  void makeDirectories() {
    ok(admin.mkdir("/d", 0777), admin.chown("/d", "alice", "staff"), admin.mkdir("/open", 0777));
  }

  @AfterEach
  void checkpointKeepsEverything() throws Exception {
    MetadataState loaded = admin.reloaded();
    assertThat(loaded.list(path("/d"), "", 100)).isEqualTo(admin.state.list(path("/d"), "", 100));
  }

  @Test
  void anAclAdmitsAUserAndNotTheGroupThatTheMaskSuggests() {
    ok(alice.put("/d/f", 0600, 5), setAcl(alice, "/d/f", FOR_BOB));
    assertThat(admin.stat("/d/f").mode()).isEqualTo(0660);
    assertThat(List.of(bob.open("/d/f"), eve.open("/d/f"))).containsExactly("OK", "PERMISSION");
    assertThat(setAcl(bob, "/d/f", NOT_EVE)).isEqualTo("PERMISSION");

    ok(alice.chmod("/d/f", 0640));
    assertThat(bob.open("/d/f")).isEqualTo("PERMISSION");
    assertThat(List.of(mayRead(bob, "/d/f"), mayRead(eve, "/d/f"))).containsExactly(true, false);

    ok(setAcl(alice, "/d/f", ""));
    assertThat(admin.stat("/d/f").mode()).isEqualTo(0600);
    assertThat(admin.stat("/d/f").acl()).isEqualTo(Acl.NONE);
  }

  @Test
  void changingADirectoryNeedsBothBitsFromOneEntry() {
    ok(setAcl(alice, "/d", "u::rwx,g::-,g:a:w,g:b:x,o::-"));
    assertThat(admin.user("carol", "a", "b").mkdir("/d/x", 0755)).isEqualTo("PERMISSION");
  }

  @Test
  void everyNewEntryInherits() {
    int file = FileMode.withUmask(0666, 077);
    ok(alice.put("/open/source", 0660, 5), setAcl(alice, "/d", DEFAULTS));
    ok(alice.put("/d/put", file, 5), eve.create("/d/parent/created", file, false));
    ok(alice.copy(Kind.CLONE, "/open/source", "/d/clone"));
    for (String name : List.of("/d/put", "/d/parent/created", "/d/clone")) {
      assertThat(admin.stat(name).acl()).isEqualTo(Acl.parse("u::rw,u:bob:rwx,g::rx,m::rw,o::-"));
      assertThat(admin.stat(name).mode()).isEqualTo(0660);
    }
    assertThat(admin.stat("/d/parent").acl())
        .isEqualTo(Acl.parse("u::rwx,u:bob:rwx,g::rx,o::-," + DEFAULTS));
    assertThat(admin.stat("/d/put").acl()).isSameAs(admin.stat("/d/parent/created").acl());

    ok(alice.change("/d/link", new PathChange.CreateSymlink("put")), alice.put("/open/f", file, 0));
    ok(alice.rename("/open/f", "/d/moved"));
    assertThat(admin.stat("/d/link").acl()).isEqualTo(Acl.NONE);
    assertThat(admin.stat("/d/moved").acl()).isEqualTo(Acl.NONE);
    assertThat(admin.stat("/d/moved").mode()).isEqualTo(0600);
    assertThat(setAcl(alice, "/d/link", FOR_BOB)).isEqualTo("INVALID_ARGUMENT");
    assertThat(setAcl(alice, "/d/put", DEFAULTS)).isEqualTo("NOT_A_DIRECTORY");
  }

  @Test
  void aFailedGroupUndoesItsAcl() {
    var absent = new PathChange.Require(new FileId(999), Optional.empty(), Optional.empty());
    var set = new PathChange.SetAcl(Acl.parse(NOT_EVE));
    assertThat(alice.batch(new ChangeGroup(List.of(set.at(path("/d")), absent.at(path("/d"))))))
        .containsOnly("ALREADY_EXISTS");
    assertThat(admin.stat("/d").acl()).isEqualTo(Acl.NONE);
  }

  @Test
  void snapshotsClonesAndLinksKeepIt() {
    ok(alice.put("/d/f", 0600, 5), setAcl(alice, "/d/f", FOR_BOB), alice.snapshot("/d", "s"));
    ok(alice.change("/d/g", new PathChange.CreateLink(path("/d/f"))));
    ok(alice.copy(Kind.CLONE, "/d/g", "/open/clone"), setAcl(alice, "/d/g", NOT_EVE));
    assertThat(admin.stat("/d/f").acl()).isEqualTo(Acl.parse(NOT_EVE));
    ok(alice.copy(Kind.RESTORE, "/d/.snapshot/s", "/d"), setAcl(admin, "/open", DEFAULTS));
    ok(admin.copy(Kind.CLONE_PRESERVING, "/d/f", "/open/kept"));
    for (String name : List.of("/d/f", "/d/.snapshot/s/f", "/open/clone", "/open/kept")) {
      assertThat(admin.stat(name).acl()).as(name).isEqualTo(Acl.parse(FOR_BOB));
    }
  }

  @Test
  void aDeletedFileStaysProtectedByTheAclOfItsFormerDirectory() throws Exception {
    ok(eve.put("/d/f", 0644, 5), setAcl(alice, "/d", NOT_EVE));
    FileId file = admin.stat("/d/f").id();
    ok(alice.delete("/d/f"), setAcl(alice, "/d", ""));
    assertThat(eve.access().mayRead(file)).isFalse();
    assertThat(admin.reloaded().access(eve.identity).mayRead(file)).isFalse();
  }

  @Test
  void aRestoredFileBecomesPrivateOnlyIfItsDirectoryAdmitsMoreUsers() {
    ok(alice.put("/d/f", 0600, 5), setAcl(alice, "/d/f", FOR_BOB));
    ok(setAcl(alice, "/d", "u::rwx,u:bob:x,u:carol:x,g::-,o::-"), alice.delete("/d/f"));
    ok(setAcl(alice, "/d", "u::rwx,u:bob:x,g::-,o::-"), alice.restore("/d/f"));
    assertThat(mayRead(bob, "/d/f")).isTrue();

    ok(alice.delete("/d/f"), setAcl(alice, "/d", "u::rwx,u:bob:x,u:eve:x,g::-,o::-"));
    ok(alice.restore("/d/f"));
    assertThat(admin.stat("/d/f").acl()).isEqualTo(Acl.parse(FOR_BOB + ",m::-"));
  }

  @Test
  void aUsersCopyOfAVersionGivesItsNewGroupNoRights() {
    ok(alice.put("/d/f", 0600, 5), setAcl(alice, "/d/f", "u::rw,u:bob:r,u:eve:-,g::rw,o::r"));
    ok(admin.chown("/open", "admin", "guests"));
    assertThat(
            bob.batch(
                new PathChange.CopyVersion(0, path("/d/f"), false, false).at(path("/open/f"))))
        .containsExactly("OK");
    assertThat(admin.stat("/open/f").acl())
        .isEqualTo(Acl.parse("u::rw,u:bob:r,u:eve:-,g::-,m::rw,o::-"));
  }

  private static String setAcl(StateClient client, String path, String text) {
    return client.batch(new PathChange.SetAcl(Acl.parse(text)).at(path(path))).getFirst();
  }

  private boolean mayRead(StateClient client, String path) {
    return client.access().mayRead(admin.stat(path).id());
  }
}
