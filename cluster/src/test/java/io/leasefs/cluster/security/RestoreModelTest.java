package io.leasefs.cluster.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.History;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.RestorePlan;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.Xattrs;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What users of a secure cluster may restore, and what they get. */
@Tag("slow")
@Timeout(180)
class RestoreModelTest {
  private static MiniCluster cluster;

  @AutoClose private final LeaseFs admin = cluster.connect();
  @AutoClose private final LeaseFs alice = cluster.connect(new Identity("alice", Role.USER));
  @AutoClose private final LeaseFs bob = cluster.connect(new Identity("bob", Role.USER));

  private String root = "";

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster =
        MiniCluster.start(
            MiniConfig.in(directory, 1, List.of("--replication", "1"), List.of())
                .withSecure(true)
                .withJvmFlags("-XX:TieredStopAtLevel=1"));
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void userLearnsNoNameInAPrivateDirectory() {
    share("/private");
    put(alice, root + "/mine", "mine", 0644);
    bob.mkdir(root + "/bob", false, 0700);
    put(bob, root + "/bob/secret0", "secret", 0644);
    put(bob, root + "/bob/secret1", "secret", 0644);
    Instant time = tick();
    put(bob, root + "/bob/secret0", "other", 0644);
    bob.rename(root + "/bob/secret1", root + "/bob/secret2", false);
    bob.delete(root + "/bob", true, false);
    alice.delete(root + "/mine");

    admin.mkdir(root + ".out", false, 0777);
    RestorePlan plan = alice.history().planAt(root, time, root + ".out/all");
    assertThat(List.of(plan.changes(), plan.apply(), alice.history().trash(root)).toString())
        .doesNotContain("secret");
    assertThat(alice.exists(root + ".out/all/mine")).isTrue();
    assertThat(alice.history().versions(root + "/bob/secret0")).isEmpty();
    assertThat(bob.history().versions(root + "/bob/secret0")).isNotEmpty();
  }

  @Test
  void userGetsBackOnlyOwnFilesThatAnAdministratorRemoved() {
    share("/removed");
    alice.mkdir(root + "/d", false, 0777);
    put(alice, root + "/d/mine", "mine", 0600);
    put(bob, root + "/d/secret", "secret", 0600);
    removeAsAMount(admin, root + "/d");

    History.TrashEntry secret = admin.history().trash(root + "/d/secret").get(0);
    assertThat(alice.history().purge(List.of(secret))).isZero();
    long entry = Long.parseLong(secret.id());
    FilePath path = new FilePath(secret.path());
    assertFails(
        ErrorCode.NOT_FOUND,
        new PathChange.CopyVersion(entry, path, false, false).at(new FilePath(root + "/x")));
    RestorePlan plan = alice.history().planUndelete(root + "/d", root + "/d");
    assertThat(plan.leftInTrash()).isZero();
    assertThat(plan.apply()).extracting(RestorePlan.Problem::path).contains(root + "/d/secret");
    assertThat(alice.entries(root + "/d")).extracting(FileStatus::owner).containsExactly("alice");
    assertFails(ErrorCode.NOT_FOUND, new PathChange.RestoreEntry(entry, false).at(path));
    assertThatThrownBy(() -> bob.history().purge(List.of(secret)))
        .hasMessageContaining("may not purge");
    assertThat(bob.history().planUndelete(secret.path(), secret.path()).apply()).isEmpty();
  }

  @Test
  void copyOpensNothingAndBelongsToItsUser() {
    share("/copies");
    bob.mkdir(root + "/private", false, 0700);
    put(bob, root + "/private/f", "secret", 0644);
    put(bob, root + "/public", "public", 04755);
    put(bob, root + "/unreadable", "secret", 0600);
    admin.snapshots().create(root, "s");
    bob.delete(root + "/private/f");

    assertThat(admin.history().planUndelete(root + "/private/f", root + "/out").apply()).hasSize(1);
    assertThat(admin.stat(root + "/out"))
        .extracting(FileStatus::owner, FileStatus::mode)
        .containsExactly("bob", 0600);
    assertThat(alice.history().planVersion(root + "/public", "s", root + "/p").apply()).hasSize(1);
    assertThat(admin.stat(root + "/p"))
        .extracting(FileStatus::owner, FileStatus::mode)
        .containsExactly("alice", 0755);
    for (String name : List.of("/private/f", "/unreadable")) {
      FilePath source = new FilePath(root + "/.snapshot/s" + name);
      assertFails(
          ErrorCode.PERMISSION,
          new PathChange.CopyVersion(0, source, false, false).at(new FilePath(root + "/x")));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"/d", "/copy"})
  void restoreContinuesAfterAQuotaHasStoppedIt(String target) {
    share("/stopped" + target.length());
    String path = bob.mkdir(root + "/d", false, 0700).path().text();
    List.of("/a", "/b", "/c").forEach(name -> put(bob, path + name, name, 0644));
    removeAsAMount(bob, path);
    setQuota(new Quota(Quota.UNLIMITED, 2, Quota.UNLIMITED));
    assertThat(bob.history().planUndelete(path, root + target).apply()).isNotEmpty();

    setQuota(Quota.NONE);
    assertThat(bob.history().planUndelete(path, root + target).apply()).isEmpty();
    assertThat(bob.entries(root + target)).hasSize(3);
  }

  private void setQuota(Quota quota) {
    admin.apply(List.of(new PathChange.SetQuota(quota).at(new FilePath(root))));
  }

  @Test
  void restoreDoesNotContinueInADirectoryThatAnotherUserHasMarked() {
    share("/marked");
    String path = bob.mkdir(root + "/private", false, 0700).path().text();
    put(bob, path + "/f", "secret", 0644);
    removeAsAMount(bob, path);
    alice.mkdir(path, false, 0777);
    Xattrs mark =
        Xattrs.NONE.with("system.leasefs.restoring", "0 7fffffffffffffff".getBytes(UTF_8));
    alice.apply(List.of(new PathChange.SetXattr(mark, true, true).at(new FilePath(path))));

    for (LeaseFs user : List.of(bob, admin)) {
      assertThatThrownBy(() -> user.history().planUndelete(path, path).apply())
          .hasMessageContaining("exists already");
    }
    assertThat(alice.entries(path)).isEmpty();
  }

  private void assertFails(ErrorCode code, PathChange.At change) {
    assertThatThrownBy(() -> alice.apply(List.of(change)))
        .isInstanceOfSatisfying(LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  private void share(String directory) {
    root = admin.mkdir(directory, false, 0777).path().text();
  }

  private static void removeAsAMount(LeaseFs fs, String path) {
    if (fs.stat(path).isDirectory()) {
      fs.entries(path).forEach(child -> removeAsAMount(fs, child.path().text()));
    }
    fs.apply(List.of(new PathChange.Delete(false, true, true).at(new FilePath(path))));
  }

  private static void put(LeaseFs fs, String path, String content, int mode) {
    try (AtomicPut put = fs.put(path, CreateOptions.DEFAULT.withMode(mode), true)) {
      put.writer().write(ByteBuffer.wrap(content.getBytes(UTF_8)));
      var _ = put.commit(Optional.empty());
    }
  }

  /** Returns a time that is after all earlier changes and before all later ones. */
  private static Instant tick() {
    long start = System.currentTimeMillis();
    while (System.currentTimeMillis() < start + 2) {
      Thread.onSpinWait();
    }
    return Instant.ofEpochMilli(start + 1);
  }
}
