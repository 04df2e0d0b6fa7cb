package io.leasefs.master.state;

import static io.leasefs.common.model.Xattrs.CAPABILITY;
import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.CopyTree.Kind;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What users can and cannot do with {@code security.*} and {@code trusted.*} attributes. */
class PrivilegedXattrsTest {
  private static final String TRUSTED = "trusted.a";

  private final StateClient admin = StateClient.adminAt(3);
  private final StateClient alice = admin.user("alice");

  @BeforeEach
  void makeFile() {
    ok(admin.mkdir("/d", 0777), admin.chown("/d", "alice", "staff"), alice.put("/d/f", 0755, 0));
  }

  @Test
  void whatAUserStoredAtAnEarlierLevelIsKeptButNeverApproved() throws Exception {
    ok(set(alice, "/d/f", CAPABILITY));
    admin.raiseLevel(4);
    ok(set(admin, "/d/f", TRUSTED));
    Xattrs stored = seen(admin, "/d/f");
    assertThat(stored.names()).containsExactly(CAPABILITY, TRUSTED);
    assertThat(stored.names()).filteredOn(stored::isApproved).containsExactly(TRUSTED);
    FileStatus loaded = admin.reloaded().access(admin.identity).withXattrs(admin.stat("/d/f"));
    assertThat(loaded.details().xattrs()).isEqualTo(stored);
  }

  @Test
  void aUserCanNeitherChangeThemNorReadTrustedOnes() {
    admin.raiseLevel(4);
    ok(set(admin, "/d/f", CAPABILITY), set(admin, "/d/f", TRUSTED));
    assertThat(seen(alice, "/d/f").names()).containsExactly(CAPABILITY);
    for (String name : List.of(CAPABILITY, TRUSTED)) {
      PublishOptions options = PublishOptions.NONE.withXattrs(attribute(name));
      var create = new SmallFiles.Create(path("/d/g"), false, 1, 1 << 20, Durability.REPLICATED, 0);
      assertThat(
              List.of(
                  set(alice, "/d/f", name),
                  alice.change("/d/f", new PathChange.RemoveXattr(name)),
                  alice.change("/d/f", new PathChange.Publish(path("/d/g"), false, options)),
                  alice
                      .batch(
                          new SmallFiles.Put(
                              create, Optional.empty(), false, Optional.empty(), options))
                      .getFirst()))
          .containsOnly("PERMISSION");
    }
    assertThat(require(seen(alice, "/d/f").withoutApprovals())).isEqualTo("OK");
    assertThat(require(seen(admin, "/d/f"))).isEqualTo("ALREADY_EXISTS");
  }

  @Test
  void aUsersCopiesLackThem() {
    admin.raiseLevel(4);
    ok(set(admin, "/d/f", CAPABILITY), set(admin, "/d/f", TRUSTED), set(alice, "/d/f", "user.a"));
    ok(alice.snapshot("/d", "s"), admin.copy(Kind.CLONE_PRESERVING, "/d/f", "/kept"));
    ok(alice.copy(Kind.RESTORE, "/d/.snapshot/s", "/d"), alice.copy(Kind.CLONE, "/kept", "/d/c"));
    ok(
        alice
            .batch(new PathChange.CopyVersion(0, path("/kept"), false, false).at(path("/d/v")))
            .getFirst());
    for (String name : List.of("/d/f", "/d/c", "/d/v")) {
      assertThat(seen(admin, name).names()).as(name).containsExactly("user.a");
    }
    assertThat(seen(admin, "/kept").isApproved(CAPABILITY)).isTrue();
    assertThat(seen(admin, "/d/.snapshot/s/f")).isEqualTo(seen(admin, "/kept"));
  }

  @Test
  void everyWayInWhichAUserWritesRemovesTheCapability() {
    admin.raiseLevel(4);
    ok(alice.put("/d/source", 0644, 5));
    List<Supplier<String>> writes =
        List.of(
            () -> alice.closeLate(admin.stat("/d/f").id(), 5),
            () -> alice.copy(Kind.CLONE_INTO_EMPTY, "/d/source", "/d/f"),
            () -> alice.concat("/d/f", "/d/source"),
            () -> alice.open("/d/f"),
            () -> alice.run(call -> new Operation.OpenExclusive(call, path("/d/f"), 0)));
    for (Supplier<String> write : writes) {
      ok(alice.put("/d/f", 0755, 0), set(admin, "/d/f", CAPABILITY), set(admin, "/d/f", TRUSTED));
      ok(write.get());
      assertThat(seen(admin, "/d/f").names()).containsExactly(TRUSTED);
    }
  }

  @Test
  void aCapabilityIsRefusedWhileAnotherUserCanWrite() {
    admin.raiseLevel(4);
    ok(admin.open("/d/f"), set(admin, "/d/f", CAPABILITY), admin.open("/d/f"));
    assertThat(seen(admin, "/d/f").isApproved(CAPABILITY)).isTrue();
    ok(alice.open("/d/f"));
    assertThat(set(admin, "/d/f", CAPABILITY)).isEqualTo("FILE_IN_USE");
  }

  private String require(Xattrs all) {
    var condition =
        new PathChange.Require(admin.stat("/d/f").id(), Optional.empty(), Optional.of(all));
    return alice.batch(condition.at(path("/d/f"))).getFirst();
  }

  private static Xattrs attribute(String name) {
    return Xattrs.NONE.withApproved(name, new byte[] {1});
  }

  private static String set(StateClient client, String path, String name) {
    return client.change(path, new PathChange.SetXattr(attribute(name), true, true));
  }

  private static Xattrs seen(StateClient client, String path) {
    return client.access().withXattrs(client.stat(path)).details().xattrs();
  }
}
