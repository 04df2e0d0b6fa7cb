package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.master.log.Operation.CopyTree.Kind;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Who may set file defaults, and what keeps them. */
class FileDefaultsStateTest {
  private static final FileDefaults DEFAULTS = new FileDefaults(2, 3 << 20, Durability.SYNCED);

  private final StateClient admin = StateClient.adminAt(4);
  private final StateClient alice = admin.user("alice");

  @BeforeEach
  void setDefaults() {
    ok(admin.mkdir("/d", 0777), admin.chown("/d", "alice", "staff"), admin.mkdir("/open", 0777));
    ok(set(alice, "/d", DEFAULTS), alice.mkdir("/d/sub", 0755));
  }

  @Test
  void onlyTheOwnerSetsValidDefaultsOnAWritableDirectory() {
    ok(alice.put("/d/f", 0644, 0), alice.snapshot("/d", "s"));
    assertThat(set(admin.user("bob"), "/d", FileDefaults.NONE)).isEqualTo("PERMISSION");
    assertThat(set(alice, "/d/f", DEFAULTS)).isEqualTo("NOT_A_DIRECTORY");
    assertThat(set(alice, "/d", DEFAULTS.withChunkBytes(5))).isEqualTo("INVALID_ARGUMENT");
    assertThat(set(alice, "/d", DEFAULTS.withReplication(17))).isEqualTo("INVALID_ARGUMENT");
    assertThat(set(admin, "/d/.snapshot/s", FileDefaults.NONE)).isNotEqualTo("OK");
    assertThat(admin.stat("/d").fileDefaults()).isEqualTo(DEFAULTS);
  }

  @Test
  void renamesTheTrashSnapshotsClonesAndCheckpointsKeepThem() throws Exception {
    ok(alice.snapshot("/d", "s"), alice.rename("/d/sub", "/open/moved"));
    ok(alice.delete("/open/moved"), alice.restore("/open/moved"));
    ok(alice.copy(Kind.RESTORE, "/d/.snapshot/s", "/d"), alice.mkdir("/open/plain", 0755));
    ok(
        alice.copy(Kind.CLONE, "/d/sub", "/open/clone"),
        alice.copy(Kind.CLONE, "/open/plain", "/d/in"));

    MetadataState loaded = admin.reloaded();
    for (String name :
        List.of("/d/sub", "/d/.snapshot/s/sub", "/open/moved", "/open/clone", "/d/in")) {
      assertThat(loaded.stat(path(name)).fileDefaults()).as(name).isEqualTo(DEFAULTS);
    }
  }

  private static String set(StateClient client, String path, FileDefaults defaults) {
    return client.batch(new PathChange.SetFileDefaults(defaults).at(path(path))).getFirst();
  }
}
