package io.leasefs.cluster.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.History;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.RestorePlan;
import io.leasefs.cluster.loopback.Interfaces;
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
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Changes files through all {@link Interfaces}, and compares restores with a model of what was
 * kept, in secure mode and beside a second user.
 */
@Tag("slow")
@Timeout(180)
class RestoreModelTest {
  private static final List<String> DIRECTORIES = List.of("/a", "/a/b", "/c");

  /** The stay of one content at one path. */
  private static final class Stay {
    final String content;

    /** The content is kept for the times of all steps before this one. */
    int keptBeforeStep = Integer.MAX_VALUE;

    int lastSnapshotStep;

    Stay(String content) {
      this.content = content;
    }
  }

  private record Moment(Instant time, Map<String, Stay> files) {}

  private static MiniCluster cluster;
  private static Interfaces interfaces;

  @AutoClose private final LeaseFs admin = cluster.connect();
  @AutoClose private final LeaseFs alice = cluster.connect(new Identity("alice", Role.USER));
  @AutoClose private final LeaseFs bob = cluster.connect(new Identity("bob", Role.USER));

  private final Map<String, Stay> files = new TreeMap<>();
  private final List<Moment> moments = new ArrayList<>();
  private String root = "";
  private String tree = "";
  private int exactFiles;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster =
        MiniCluster.start(
            MiniConfig.in(
                    directory,
                    1,
                    List.of("--replication", "1", "--console-access", "write"),
                    List.of())
                .withSecure(true)
                .withJvmFlags("-XX:TieredStopAtLevel=1"));
    interfaces = new Interfaces(cluster, new Identity("alice", Role.USER), directory);
  }

  @AfterAll
  static void stop() throws IOException {
    try (MiniCluster _ = cluster) {
      if (interfaces != null) {
        interfaces.close();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  void everyKeptFileComesBackAndEveryOtherIsReported(int seed) throws Exception {
    Random random = new Random(seed);
    share("/random" + seed);
    tree = alice.mkdir(root + "/tree", false, 0755).path().text();
    bob.mkdir(root + "/bob", false, 0700);
    for (int step = 0; step < 150; step++) {
      change(random, step);
      if (step % 10 == 0) {
        put(bob, root + "/bob/secret" + random.nextInt(2), "secret", 0644);
      }
      moments.add(new Moment(tick(), new TreeMap<>(files)));
    }
    assertThat(exactFiles).isGreaterThan(15);

    bob.delete(root + "/bob", true, false);
    admin.mkdir(root + ".out", false, 0777);
    RestorePlan plan = alice.history().planAt(root, moments.get(100).time(), root + ".out/all");
    assertThat(List.of(plan.changes(), plan.apply(), alice.history().trash(root)).toString())
        .contains("/tree")
        .doesNotContain("secret");
    assertThat(alice.history().versions(root + "/bob/secret0")).isEmpty();
    assertThat(bob.history().versions(root + "/bob/secret0")).isNotEmpty();
  }

  private void change(Random random, int step) throws Exception {
    Interfaces.Editor editor = interfaces.all().get(step % interfaces.all().size());
    String directory = DIRECTORIES.get(random.nextInt(DIRECTORIES.size()));
    String name = directory + "/f" + random.nextInt(3);
    List<String> existing = List.copyOf(files.keySet());
    String old = existing.isEmpty() ? "" : existing.get(random.nextInt(existing.size()));
    String content = "v" + step;
    switch (old.isEmpty() ? -1 : random.nextInt(20)) {
      case 0 -> {
        editor.delete(tree + old);
        end(old, editor);
      }
      case 1 -> {
        alice.delete(tree + old, false, true);
        lose(old);
      }
      case 2, 3 -> {
        if (alice.exists(tree + directory)) {
          if (random.nextBoolean()) {
            alice.delete(tree + directory, true, false);
          } else {
            removeOnTheMount(tree + directory);
          }
          files.keySet().removeIf(path -> path.startsWith(directory + "/"));
        }
      }
      case 4, 5 -> {
        if (!name.equals(old)) {
          alice.mkdirs(tree + directory);
          editor.rename(tree + old, tree + name);
          end(name, editor);
          files.put(name, new Stay(lose(old).content));
        }
      }
      case 6, 7 -> {
        try (FileWriter writer = alice.append(tree + old)) {
          writer.write(ByteBuffer.wrap(content.getBytes(UTF_8)));
        }
        files.put(old, new Stay(lose(old).content + content));
      }
      case 8 -> {
        admin.snapshots().create(random.nextBoolean() ? root : tree, content);
        files.values().forEach(stay -> stay.lastSnapshotStep = step);
      }
      case 9, 10, 11 -> restore(random.nextInt(step), random.nextBoolean() ? tree : tree + step);
      default -> {
        alice.mkdirs(tree + directory);
        editor.put(tree + name, content);
        end(name, editor);
        files.put(name, new Stay(content));
      }
    }
  }

  /** Ends the stay, if there is one, at a path that the editor has deleted or replaced. */
  private void end(String name, Interfaces.Editor editor) {
    if (editor.usesTrash()) {
      files.remove(name);
    } else if (files.containsKey(name)) {
      lose(name);
    }
  }

  /** Ends a stay in a way that leaves nothing in the trash. */
  private Stay lose(String name) {
    Stay stay = files.remove(name);
    stay.keptBeforeStep = stay.lastSnapshotStep;
    return stay;
  }

  private void restore(int step, String target) throws IOException {
    Moment then = moments.get(step);
    RestorePlan plan = alice.history().planAt(tree, then.time(), target);
    List<String> reported = plan.apply().stream().map(RestorePlan.Problem::path).toList();
    Map<String, String> found = new TreeMap<>();
    read(target, "", found);
    then.files()
        .forEach((name, stay) -> {
          if (step < stay.keptBeforeStep) {
            assertThat(found).as("step %d", step).containsEntry(name, stay.content);
            assertThat(reported).doesNotContain(target + name);
            exactFiles++;
          }
        });
    found.forEach((name, content) -> {
      Stay stay = then.files().get(name);
      if (stay == null || !stay.content.equals(content)) {
        assertThat(reported).as("step %d", step).contains(target + name);
      }
    });
    if (target.equals(tree)) {
      List<String> changed = plan.changes().stream().map(RestorePlan.Change::path).toList();
      files.keySet().retainAll(found.keySet());
      found.forEach((name, content) -> {
        if (changed.contains(tree + name)) {
          files.put(name, new Stay(content));
        }
      });
    }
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
    assertThat(plan.apply()).isEmpty();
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

  private void read(String top, String below, Map<String, String> found) throws IOException {
    for (FileStatus child : alice.entries(top + below)) {
      String name = below + "/" + child.path().name();
      if (child.isDirectory()) {
        read(top, name, found);
      } else {
        try (InputStream in = alice.newInputStream(top + name)) {
          found.put(name, new String(in.readAllBytes(), UTF_8));
        }
      }
    }
  }

  private void removeOnTheMount(String path) throws Exception {
    if (alice.stat(path).isDirectory()) {
      for (FileStatus child : alice.entries(path)) {
        removeOnTheMount(child.path().text());
      }
    }
    interfaces.mount().delete(path);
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
