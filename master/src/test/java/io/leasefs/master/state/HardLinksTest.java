package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.replicated.Checkpoint;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HardLinksTest {
  private static final PathChange UNLINK = new PathChange.Delete(true, true, false);

  private final StateClient admin = StateClient.admin().withCurrentRules();
  private final MetadataState state = admin.state;
  private FileId file;
  private String byId;

  @BeforeEach
  void createFileWithTwoNames() {
    ok(admin.put("/a/f", 0644, 100), admin.mkdir("/b", 0777));
    file = admin.stat("/a/f").id();
    byId = FilePath.ofId(file).text();
    ok(link(admin, "/b/g", "/a/f"));
  }

  @Test
  void namesShareOneFileUntilOneIsLeft() {
    ok(admin.chmod("/b/g", 0600), admin.rename("/a/f", "/b/g"));
    assertThat(admin.stat("/a/f")).isEqualTo(admin.stat("/b/g").withPath(path("/a/f")));
    assertThat(links("/a/f")).isEqualTo(2);
    assertThat(state.isCacheable(path("/a/f"))).isFalse();
    ok(admin.change("/a/f", UNLINK));
    assertThat(admin.stat("/b/g").id()).isEqualTo(file);
    assertThat(state.isCacheable(path("/b/g"))).isTrue();
    assertThat(state.inodeCount()).isEqualTo(4);
  }

  @Test
  void refusesWhatCannotBeLinkedOrWouldHarmAnotherName() {
    ok(admin.put("/c", 0644, 1), admin.snapshot("/a", "s"));
    assertThat(link(admin, "/x", "/a")).isEqualTo("IS_A_DIRECTORY");
    assertThat(link(admin, "/c", "/a/f")).isEqualTo("ALREADY_EXISTS");
    assertThat(link(admin, "/x", "/a/.snapshot/s/f")).isEqualTo("PERMISSION");
    assertThat(admin.change(byId, UNLINK)).isEqualTo("INVALID_ARGUMENT");
    assertThat(admin.concat("/c", "/a/f")).isEqualTo("INVALID_ARGUMENT");
  }

  @Test
  void theNumberOfNamesIsLimited() {
    for (String prefix : List.of("/a/", "/b/")) {
      assertThat(
              admin.batch(
                  IntStream.range(1, PathChange.CreateLink.MAX_NAMES / 2)
                      .mapToObj(i -> new PathChange.CreateLink(path("/a/f")).at(path(prefix + i)))
                      .toArray(SmallFiles.Change[]::new)))
          .containsOnly("OK");
    }
    assertThat(link(admin, "/x", "/a/f")).isEqualTo("QUOTA_EXCEEDED");
  }

  @Test
  void lengthCountsUnderEachNameAndReplicasOnce() {
    ok(
        admin.setQuota("/b", 250, 9),
        link(admin, "/b/h", "/a/f"),
        admin.put("/large", 0644, 26),
        admin.put("/small", 0644, 25));
    assertThat(List.of(link(admin, "/b/i", "/a/f"), admin.concat("/a/f", "/large")))
        .containsOnly("QUOTA_EXCEEDED");
    ok(admin.concat("/a/f", "/small"));
    assertThat(state.usage(path("/b")).lengthBytes()).isEqualTo(250);
    assertThat(state.usage(path("/b")).storedBytes()).isZero();
    ok(admin.change("/a/f", UNLINK));
    assertThat(state.usage(path("/b")).storedBytes()).isEqualTo(125);
  }

  @Test
  void writesMustFitTheQuotaOfEveryName() {
    ok(admin.put("/empty", 0644, 0), link(admin, "/b/h", "/empty"), admin.setQuota("/b", 110, 9));
    FileId empty = admin.stat("/empty").id();
    assertThat(admin.closeLate(empty, 11)).isEqualTo("QUOTA_EXCEEDED");
    ok(admin.closeLate(empty, 10));
  }

  @Test
  void aNameInTheTrashKeepsTheFileButIsNotCounted() {
    ok(admin.delete("/a"));
    assertThat(links("/b/g")).isOne();
    ok(admin.change("/b/g", UNLINK));
    purge();
    ok(admin.restore("/a"));
    assertThat(admin.stat("/a/f").id()).isEqualTo(file);
    assertThat(admin.stat("/a/f").lengthBytes()).isEqualTo(100);
  }

  @Test
  void theLastNameAndTheLastHoldFreeTheChunks() {
    ok(
        admin.change(byId, new PathChange.Hold(true)),
        admin.change("/a", UNLINK),
        admin.change("/b/g", UNLINK));
    purge();
    assertThat(links(byId)).isZero();
    ok(admin.change(byId, new PathChange.Hold(false)));
    purge();
    assertThat(state.chunkCount()).isZero();
  }

  @Test
  void aDeletedFileCanBeHeldUntilItsPurgeAndLinkedByItsHolder() {
    ok(admin.change("/a/f", UNLINK), admin.change("/b/g", UNLINK));
    assertThat(
            List.of(
                link(admin, "/x", byId),
                admin.user("guest").change(byId, new PathChange.HoldOpen())))
        .containsOnly("NOT_FOUND");
    ok(admin.change(byId, new PathChange.HoldOpen()));
    purge();
    ok(link(admin, "/x", byId), admin.change(byId, new PathChange.Hold(false)));
    purge();
    assertThat(admin.stat("/x").lengthBytes()).isEqualTo(100);
  }

  @Test
  void copiesKeepTheLinksWithinThem() {
    ok(
        link(admin, "/b/h", "/a/f"),
        admin.copy(CopyTree.Kind.CLONE, "/b", "/clone"),
        admin.snapshot("/b", "s"),
        admin.chmod("/a/f", 0600),
        admin.copy(CopyTree.Kind.RESTORE, "/b/.snapshot/s", "/b"));
    for (String copy : List.of("/clone", "/b/.snapshot/s", "/b")) {
      assertThat(admin.stat(copy + "/g").id())
          .isEqualTo(admin.stat(copy + "/h").id())
          .isNotEqualTo(file);
      assertThat(admin.stat(copy + "/g").mode()).isEqualTo(0644);
      assertThat(links(copy + "/g")).isEqualTo(2);
    }
    assertThat(admin.chmod("/b/.snapshot/s/g", 0)).isEqualTo("PERMISSION");
    assertThat(links("/a/f")).isOne();
  }

  @Test
  void anyNameGivesAccessAndLinkingNeedsWritePermission() {
    StateClient guest = admin.user("guest");
    ok(admin.chmod("/a", 0700));
    assertThat(link(guest, "/b/h", "/b/g")).isEqualTo("PERMISSION");
    ok(admin.chmod("/a/f", 0666), link(guest, "/b/h", byId), guest.open(byId));
    assertThat(guest.open("/a/f")).isEqualTo("PERMISSION");
    ok(admin.chmod("/b", 0700));
    assertThat(guest.access().mayRead(file)).isFalse();
  }

  @Test
  void exchangeMovesBothEntriesOrNeither() {
    ok(admin.put("/c/d/e", 0644, 101), admin.setQuota("/b", 100, 9));
    PathChange exchange = new PathChange.Exchange(path("/c/d"));
    assertThat(admin.change("/b/g", exchange)).isEqualTo("QUOTA_EXCEEDED");
    assertThat(admin.change("/c", exchange)).isEqualTo("INVALID_ARGUMENT");
    assertThat(admin.user("guest").change("/b/g", exchange)).isEqualTo("PERMISSION");
    ok(admin.change("/a/f", exchange));
    assertThat(admin.stat("/c/d").id()).isEqualTo(file);
    assertThat(List.of(links("/a"), links("/c"), links("/a/f/e"))).containsExactly(3, 2, 1);
  }

  /** The client checks the state's invariants after each change. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  @Tag("slow")
  void randomChangesKeepCountsAndSurviveCheckpoints(int seed) throws IOException {
    Random random = new Random(seed);
    for (int step = 0; step < 1_000; step++) {
      String directory = random.nextBoolean() ? "/a" : "/b";
      String one = directory + "/" + random.nextInt(3);
      String other = (random.nextBoolean() ? "/a/" : "/b/") + random.nextInt(3);
      switch (random.nextInt(20)) {
        case 0, 1 -> admin.put(one, 0644, 1 + step);
        case 2 -> admin.create(one, 0644, true);
        case 3 -> admin.rename(one, other);
        case 4 -> admin.change(one, new PathChange.Exchange(path(other)));
        case 5, 6 ->
            admin.change(
                step % 4 == 0 ? directory : one,
                new PathChange.Delete(true, random.nextBoolean(), random.nextBoolean()));
        case 7 -> admin.restore(step % 2 == 0 ? directory : one);
        case 8 -> admin.concat(one, other);
        case 9 -> admin.change(one, new PathChange.Hold(random.nextBoolean()));
        case 10 -> admin.copy(CopyTree.Kind.CLONE_REPLACING, one, other);
        case 11 -> admin.snapshot("/a", "s");
        case 12 -> admin.copy(CopyTree.Kind.RESTORE, "/a/.snapshot/s", "/a");
        case 13 -> admin.run(call -> new Operation.DeleteSnapshot(call, path("/a/.snapshot/s"), 0));
        case 14 -> admin.run(_ -> new Operation.EmptyTrash(Optional.empty(), 1));
        case 15 -> purge();
        default -> link(admin, one, other);
      }
      List<FileStatus> all =
          state.list(FilePath.ROOT, "", 9).stream()
              .flatMap(top -> state.list(top.path(), "", 9).stream())
              .toList();
      for (FileStatus entry : all) {
        assertThat(all.stream().filter(name -> name.id().equals(entry.id())).count())
            .isEqualTo(entry.details().links());
      }
      if (step % 20 == 0) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Checkpoint.write(state, out);
        MetadataState read = Checkpoint.read(new ByteArrayInputStream(out.toByteArray()));
        read.invariant();
        all.forEach(entry -> assertThat(read.stat(entry.path())).isEqualTo(entry));
      }
    }
  }

  private static String link(StateClient client, String name, String existing) {
    return client.change(name, new PathChange.CreateLink(path(existing)));
  }

  private int links(String name) {
    return admin.stat(name).details().links();
  }

  private void purge() {
    while (!state.purgeable(9).isEmpty()) {
      ok(admin.run(_ -> new Operation.PurgeFiles(state.purgeable(9))));
    }
  }
}
