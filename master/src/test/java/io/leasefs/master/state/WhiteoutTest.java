package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.SpecialFile;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class WhiteoutTest {
  private final StateClient admin = StateClient.admin().withCurrentRules();
  private final StateClient ann = admin.user("ann");
  private FileId file;

  @BeforeEach
  void createAFile() {
    ok(admin.mkdir("/top/a", 0777), admin.mkdir("/top/b", 0777), admin.put("/top/a/f", 0644, 9));
    file = admin.stat("/top/a/f").id();
  }

  @AfterEach
  void checkInvariant() {
    admin.state.invariant();
  }

  @Test
  void belongsToTheCallerAndShowsItsTypeWithoutReadPermission() {
    ok(move(ann, "/top/a/f", "/top/b/g", false));
    FileStatus left = ann.access().withXattrs(ann.stat("/top/a/f"));
    assertThat(SpecialFile.of(left.details().xattrs())).contains(SpecialFile.WHITEOUT);
    assertThat(left).extracting(FileStatus::owner, FileStatus::mode).containsExactly("ann", 0);
    assertThat(admin.stat("/top/b/g").id()).isEqualTo(file);
  }

  @Test
  void aRefusalChangesNothing() {
    String hidden = "/top/a/" + FilePath.HIDDEN_PREFIX + "put";
    ok(admin.put("/top/b/g", 0644, 1), admin.create(hidden, 0644, false));
    ok(admin.snapshot("/top/b", "s"));
    var owner = Optional.of(new PathChange.SetOwner(Optional.of("bob"), Optional.empty()));
    var forBob = new PathChange.Whiteout(new PathChange.Rename(path("/top/a/x"), false), owner);

    assertThat(ann.change("/top/a/f", forBob)).isEqualTo("PERMISSION");
    assertThat(move(ann, "/top/a/f", "/top/x", false)).isEqualTo("PERMISSION");
    assertThat(move(admin, "/top/a/f", "/top/b/g", false)).isEqualTo("ALREADY_EXISTS");
    assertThat(move(admin, "/top/a/f", "/none/x", false)).isEqualTo("NOT_FOUND");
    assertThat(move(admin, "/top/a/none", "/top/a/x", false)).isEqualTo("NOT_FOUND");
    assertThat(move(admin, hidden, "/top/a/x", false)).isEqualTo("INVALID_PATH");
    assertThat(move(admin, "/top/b/.snapshot/s/g", "/top/a/x", false)).isEqualTo("PERMISSION");
    assertThat(move(admin, "/", "/top/a/x", false)).isEqualTo("INVALID_ARGUMENT");
    assertThat(admin.stat("/top/a/f").id()).isEqualTo(file);
    assertThat(admin.state.exists(path("/top/a/x"))).isFalse();
  }

  @Test
  void aMoveOntoTheSameFileLeavesNoWhiteout() {
    ok(admin.change("/top/a/g", new PathChange.CreateLink(path("/top/a/f"))));
    ok(move(admin, "/top/a/f", "/top/a/g", true), move(admin, "/top/a/f", "/top/a/f", true));
    assertThat(admin.stat("/top/a/f").id()).isEqualTo(file);
  }

  @Test
  void needsRoomOnlyWhereTheNumberOfFilesGrows() {
    ok(admin.put("/top/b/g", 0644, 1), fill("/top"), fill("/top/a"));
    assertThat(move(admin, "/top/a/f", "/top/a/x", false)).isEqualTo("QUOTA_EXCEEDED");
    assertThat(move(admin, "/top/a/f", "/top/b/x", false)).isEqualTo("QUOTA_EXCEEDED");
    ok(move(admin, "/top/a/f", "/top/b/g", true), move(admin, "/top/b/g", "/outside", false));
    assertThat(move(admin, "/outside", "/top/b/x", false)).isEqualTo("QUOTA_EXCEEDED");
    assertThat(admin.stat("/outside").id()).isEqualTo(file);
  }

  /** Sets a quota that has no room for another file. */
  private String fill(String directory) {
    return admin.setQuota(directory, Quota.UNLIMITED, 1);
  }

  private static String move(StateClient client, String from, String to, boolean replace) {
    var rename = new PathChange.Rename(path(to), replace);
    return client.change(from, new PathChange.Whiteout(rename, Optional.empty()));
  }
}
