package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Splitter;
import com.google.gson.JsonObject;
import io.leasefs.cli.Cli;
import io.leasefs.cli.command.Waiting;
import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.History;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands changes, history, restore and trash rm, and the owners that cp keeps. */
class HistoryCommandsTest {
  private static InProcessCluster cluster;

  @AutoClose private final LeaseFs fs = cluster.client();

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(1, "--replication", "1");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void changesContinueFromASavedCursor(@TempDir Path local) throws IOException {
    Path saved = local.resolve("cursor");
    run("mkdir /feed").mustBe(0);
    assertThat(changes("/feed --save-cursor " + saved)).containsExactly("rescan /feed/");
    run("mkdir /feed/x").mustBe(0);
    run("mv /feed/x /feed/y").mustBe(0);
    assertThat(changes("/feed --save-cursor " + saved + " --since " + Files.readString(saved)))
        .as("a move that the scan may have seen")
        .containsExactly("created /feed/x/", "deleted /feed/x/", "created /feed/y/");
    String since = "/feed --since " + Files.readString(saved).replace("\n", "\r\n");
    put("/feed/d/a\nb", "one");
    run("mv /feed/d/a\nb /feed/c").mustBe(0);
    run("chmod 600 /feed/c").mustBe(0);
    run("rm -r --yes /feed/d").mustBe(0);

    assertThat(changes(since + " --save-cursor " + saved))
        .containsExactly(
            "created /feed/d/",
            "created /feed/d/a\\nb",
            "written /feed/d/a\\nb",
            "moved /feed/d/a\\nb -> /feed/c",
            "attributes /feed/c",
            "deleted /feed/d/");
    assertThat(changes("/feed --since " + Files.readString(saved))).isEmpty();
    assertThat(run("changes -o name --kind moved,deleted " + since).mustBe(0).outLines())
        .containsExactly("/feed/d/a", "b", "/feed/c", "/feed/d");
    JsonObject written =
        run("changes --json --kind written " + since).json().getFirst().getAsJsonObject();
    assertThat(written.keySet())
        .containsExactly("kind", "path", "folder", "id", "lengthBytes", "time", "cursor");
    assertThat(written.get("path").getAsString()).isEqualTo("/feed/d/a\nb");
    assertThat(changes("/feed --since " + written.get("cursor").getAsString())).hasSize(3);
  }

  @Test
  void changesRefuseADamagedCursorAndKeepTheSavedOne(@TempDir Path local) throws IOException {
    Path saved = local.resolve("cursor");
    put("/refused/file", "");
    assertThat(changes("/refused --kind written --save-cursor " + saved))
        .containsExactly("rescan /refused/");
    String good = Files.readString(saved);
    put("/refused/file", "new");
    for (String bad : List.of("", "\r", "10m", good.substring(0, good.length() - 2))) {
      run("changes /refused --save-cursor " + saved + " --since " + bad).mustFail(2, "cursor");
    }
    OutputStream full = OutputStream.nullOutputStream();
    full.close();
    Cli failing =
        cluster.shell().cli(InputStream.nullInputStream(), full, OutputStream.nullOutputStream());
    assertThat(failing.run("changes", "/refused", "--since", good, "--save-cursor=" + saved))
        .isEqualTo(1);
    assertThat(saved).hasContent(good);

    run("changes /refused --follow --save-cursor " + saved).mustFail(2, "--follow");
    run("changes /refused --save-cursor " + local).mustFail(2, "not a regular file");
    run("changes /refused --save-cursor " + local.resolve("none/c"))
        .mustFail(3, local.resolve("none") + ": no such local directory");
    assertThat(run("changes /refused --since 10m").mustBe(2).err())
        .contains("\"$(cat FILE)\"", "'now'", "'scan'", "a time");
    run("changes /refused/file").mustFail(4, "/refused/file");
    run("changes /refused/none").mustFail(3, "/refused/none");
  }

  /** The lines of the command, without their times. */
  private static List<String> changes(String arguments) {
    return run("changes " + arguments).mustBe(0).outLines().stream()
        .map(line -> line.replaceFirst("\\S+ +(\\w+) +", "$1 "))
        .toList();
  }

  @Test
  void listsDistinctVersionsAndRestoresAnyOfThem() {
    put("/list/d/f", "one");
    fs.snapshots().create("/list", "first");
    fs.delete("/list/d/f", false, true);
    assertThat(run("restore /list/d/f").mustBe(3).err()).contains("/list/.snapshot/first");
    put("/list/d/f", "two");
    put("/list/d/f", "three");
    fs.snapshots().create("/list", "second");

    List<String> ids = run("history -o name /list/d/f").mustBe(0).outLines();
    assertThat(ids).hasSize(3).startsWith("current").endsWith("/list/.snapshot/first");
    run("restore /list/d/f").mustFail(4, "exists already");
    run("restore /list/d/f --to /list/two --id " + ids.get(1)).mustBe(0);
    assertThat(run("history -o name /list/d/f").outLines()).isEqualTo(ids);
    run("restore /list/d/f --id first").mustBe(0);
    assertThat(List.of(cat("/list/two"), cat("/list/d/f"))).containsExactly("two", "one");
    run("restore /list/d/f --to /list/three").mustBe(0);
    assertThat(cat("/list/three")).isEqualTo("three");

    run("history /list/none").mustFail(3, "/list/none");
    run("restore /list/d/f --id 99999").mustFail(3, "no state");
    run("restore /list/d/f --id first --to /list/d").mustFail(2, "contains");
    run("restore /list/d/f --at soon").mustFail(2, "not a time");
    run("restore /list/d/f --at 2999-01-01").mustFail(2, "future");
    cluster.shell().run("restore", "/list/d/f", "--at", "2 days ago").mustFail(3, "no state");
  }

  @Test
  void aRestoreNeitherNamesNorResetsTheCursorOfAGateway() {
    put("/hooked/f", "old");
    fs.setXattr("/hooked", "s3.cursor.hook", new byte[] {1});
    fs.snapshots().create("/hooked", "early");
    Instant then = tick();
    fs.setXattr("/hooked", "s3.cursor.hook", new byte[] {2});
    run("rm /hooked/f").mustBe(0);
    for (String source : List.of("--at " + then, "--id early")) {
      assertThat(run("restore /hooked " + source).mustBe(0).err()).doesNotContain("attributes");
      assertThat(fs.stat("/hooked").details().xattrs().get("s3.cursor.hook").orElseThrow())
          .containsExactly(2);
    }
  }

  /** A directory that has snapshots survives rm -r on a mount, and the trash has newer files. */
  @Test
  void pointsToTheTrashBeforeASnapshotOfAnEmptiedDirectory() {
    put("/emptied/old", "old");
    fs.snapshots().create("/emptied", "early");
    put("/emptied/new", "new");
    Instant then = tick();
    run("rm /emptied/old /emptied/new").mustBe(0);

    assertThat(run("restore /emptied").mustBe(3).err())
        .containsSubsequence("--at TIME", "/emptied/.snapshot/early");
    run("restore /emptied --at " + then).mustBe(0);
    assertThat(List.of(cat("/emptied/old"), cat("/emptied/new"))).containsExactly("old", "new");
  }

  @Test
  void undoesARemovalOnAMountWithLinksAndAttributes() {
    List<String> before = tree("/mount");
    Instant then = tick();
    removeAsAMount("/mount");

    assertThat(run("trash ls /mount").outLines()).hasSize(2).last().asString().endsWith("/mount");
    assertThat(run("trash ls -o name /mount").outLines()).hasSize(7);
    run("restore /mount --to /mount.copy --at " + then).mustBe(0);
    assertThat(describe("/mount.copy", false)).isEqualTo(before);
    run("restore /mount").mustBe(0);
    assertThat(describe("/mount", false)).isEqualTo(before);
    assertThat(fs.history().trash("/mount")).isEmpty();
    run("restore /mount").mustFail(3, "not in the trash");
  }

  @Test
  void restoresATreeAndItsPartsFromOneEntryOrASnapshot() {
    tree("/whole/d");
    List<String> before = describe("/whole/d", true);
    fs.snapshots().create("/whole", "s");
    Instant then = tick();
    fs.delete("/whole/d", true, false);

    run("restore /whole/d/sub/secret").mustBe(0);
    assertThat(fs.stat("/whole/d/sub").mode()).isEqualTo(0550);
    run("restore /whole/d --at " + then).mustBe(0);
    assertThat(describe("/whole/d", true)).isEqualTo(before);
    assertThat(run("restore /whole/d -o name --dry-run --at " + then).mustBe(0).out()).isEmpty();
    run("restore /whole/d --id s --to /whole/copy").mustBe(0);
    assertThat(describe("/whole/copy", true)).isEqualTo(before);
  }

  @Test
  void undoesRenamesAndFollowsThem() {
    put("/renamed/d/sub/f", "one");
    put("/renamed/d/sub/f", "two");
    put("/renamed/older", "older");
    List<String> before = describe("/renamed", false);
    Instant then = tick();
    run("mv /renamed/d/sub /renamed/d/junk").mustBe(0);
    run("mv /renamed/d/junk/f /renamed/older /renamed/d").mustBe(0);

    List<String> ids = run("history -o name /renamed/d/f").mustBe(0).outLines();
    run("restore /renamed/d/f --to /renamed.one --id " + ids.get(1)).mustBe(0);
    assertThat(cat("/renamed.one")).isEqualTo("one");
    assertThat(run("restore /renamed/d --dry-run --at " + then).mustBe(0).out())
        .containsPattern("move +1 +/renamed/d/sub");
    run("restore /renamed/d --at " + then).mustBe(0);
    assertThat(describe("/renamed", false)).isEqualTo(before);
  }

  @Test
  void copiesHardLinksOfWhichOnlyOneIsLeft() {
    put("/linked/file", "content");
    fs.createLink("/linked/link", "/linked/file");
    List<String> before = describe("/linked", false);
    Instant then = tick();
    run("rm --skip-trash /linked/file").mustBe(0);
    run("restore /linked --to /linked.then --at " + then).mustBe(0);
    assertThat(describe("/linked.then", false)).isEqualTo(before);
  }

  @Test
  void linksToTheNameThatASnapshotHasKeptExactly() {
    put("/half/a", "old");
    fs.createLink("/half/b", "/half/a");
    Instant then = tick();
    run("mv /half/a /half/c").mustBe(0);
    var _ = tick();
    fs.snapshots().create("/half", "s");
    var _ = tick();
    run("truncate -s 1 /half/c").mustBe(0);
    for (String target : List.of("/half.then", "/half")) {
      assertThat(run("restore /half --yes --to " + target + " --at " + then).mustBe(1).err())
          .doesNotContain("/b");
      assertThat(cat(target + "/b")).isEqualTo("old");
    }
  }

  @Test
  void keepsALinkBelowALostDirectoryOfAVersionedBucket() {
    run("mkdir /separate").mustBe(0);
    run("versioning enable --yes /separate").mustBe(0);
    put("/separate/d/a", "linked");
    put("/separate/d/single", "alone");
    fs.createLink("/separate/b", "/separate/d/a");
    Instant then = tick();
    run("rm -r --yes /separate/d").mustBe(0);
    run("trash rm --yes /separate/d").mustBe(0);
    run("restore /separate --to /separate.then --at " + then).mustBe(0);
    assertThat(fs.stat("/separate.then/d/a").id()).isEqualTo(fs.stat("/separate.then/b").id());
  }

  @Test
  void aLostDirectoryOfAVersionedBucketAdmitsNoMoreUsersThanBefore() {
    run("mkdir /lost").mustBe(0);
    run("versioning enable --yes /lost").mustBe(0);
    List<String> closed = List.of("/lost/private", "/lost/unlisted", "/lost/left");
    closed.forEach(directory -> put(directory + "/f", "secret"));
    put("/lost/open/f", "public");
    run("mkdir /lost/safe").mustBe(0);
    run("chmod 700 /lost/private /lost/left /lost/safe").mustBe(0);
    run("chmod 711 /lost/unlisted").mustBe(0);
    Instant then = tick();
    run("mv /lost/left/f /lost/safe/f").mustBe(0);
    String all = "/lost/open " + String.join(" ", closed);
    run("rm -r --yes " + all).mustBe(0);
    run("trash rm --yes " + all).mustBe(0);

    CommandLineRun restore = run("restore /lost --at " + then);
    assertThat(closed)
        .allSatisfy(directory -> {
          assertThat(fs.stat(directory).mode()).as(directory).isEqualTo(0700);
          assertThat(cat(directory + "/f")).isEqualTo("secret");
          assertThat(restore.err()).contains(directory + ": is created with mode 0700");
        });
    assertThat(restore.mustBe(1).err()).contains("with 3 problems");
    assertThat(fs.stat("/lost/open").mode()).isEqualTo(0755);
  }

  @Test
  void aLostDirectoryIsOpenOnlyBelowTheOneThatHasProtectedIt() {
    run("mkdir /team").mustBe(0);
    run("chmod 750 /team").mustBe(0);
    run("versioning enable --yes /team").mustBe(0);
    put("/team/d/f", "secret");
    Instant then = tick();
    run("rm -r --yes /team/d").mustBe(0);
    run("trash rm --yes /team/d").mustBe(0);

    run("restore /team/d --to /team.d --at " + then);
    assertThat(fs.stat("/team.d").mode()).isEqualTo(0700);
    run("restore /team --at " + then).mustBe(0);
    assertThat(fs.stat("/team/d").mode()).isEqualTo(0755);
  }

  @Test
  void aHardLinkDoesNotOpenAPrivateFile() {
    for (String first : List.of("stays", "removed", "lost")) {
      String top = "/second-" + first;
      put(top + "/a/f", "secret");
      run("mkdir " + top + "/b " + top + "/c").mustBe(0);
      fs.createLink(top + "/b/f", top + "/a/f");
      fs.createLink(top + "/c/f", top + "/a/f");
      List.of("/a", "/b", "/c").forEach(directory -> fs.setMode(top + directory, 0700));
      Instant then = tick();
      run("rm " + top + "/b/f " + top + "/c/f").mustBe(0);
      if (!first.equals("stays")) {
        fs.delete(top + "/a/f");
      }
      if (first.equals("lost")) {
        fs.delete(top + "/a", false, true);
      }
      fs.setMode(top + "/b", 0755);

      String err = run("restore " + top + " --at " + then).mustBe(1).err();
      assertThat(fs.stat(top + "/b/f").mode()).as(first).isEqualTo(0600);
      assertThat(err).contains(top + "/b/f: is a separate file");
      assertThat(fs.stat(top + "/a/f").mode()).isEqualTo(0644);
      assertThat(fs.stat(top + "/c/f").id()).isEqualTo(fs.stat(top + "/a/f").id());
    }
  }

  @Test
  void aPublicNameOfAFileInAPrivateDirectoryComesBackAsALink() {
    put("/public/a/f", "shared");
    fs.createLink("/public/b", "/public/a/f");
    fs.setMode("/public/a", 0700);
    fs.snapshots().create("/public", "s");
    Instant then = tick();
    run("rm /public/b").mustBe(0);
    run("restore /public --at " + then).mustBe(0);
    run("restore /public --to /public.then --id /public/.snapshot/s").mustBe(0);
    for (String top : List.of("/public", "/public.then")) {
      assertThat(fs.stat(top + "/b").id()).isEqualTo(fs.stat(top + "/a/f").id());
    }
  }

  @Test
  void takesWhatASnapshotRestoreBroughtForNewer() {
    put("/again/d/e/f", "old");
    put("/again/d/e/g", "old");
    fs.snapshots().create("/again", "s");
    put("/again/d/e/f", "new");
    List<String> before = describe("/again", false);
    Instant then = tick();
    fs.snapshots().restore("/again", "s");
    run("mv /again/d/e/g /again/moved").mustBe(0);
    run("restore /again/d/e/f --at " + then).mustBe(0);
    assertThat(cat("/again/d/e/f")).isEqualTo("new");
    run("restore /again --at " + then).mustBe(0);
    assertThat(describe("/again", false)).isEqualTo(before);
  }

  @Test
  void takesAFileOnlyFromASnapshotThatHasItsState() {
    put("/between/early", "old");
    put("/between/late", "old");
    fs.snapshots().create("/between", "before");
    Instant then = tick();
    run("rm --skip-trash /between/early").mustBe(0);
    var _ = tick();
    fs.snapshots().create("/between", "after");
    var _ = tick();
    run("chmod 600 /between/late").mustBe(0);

    assertThat(run("restore /between --at " + then).mustBe(1).err())
        .contains("/between/early: is no longer kept")
        .doesNotContain("/late");
    assertThat(fs.stat("/between/late").mode()).isEqualTo(0644);
  }

  @Test
  void aLimitedHistoryRefusesManyChangesButNotALargeTree() {
    for (int i = 0; i < 30; i++) {
      fs.mkdirs("/limited/" + i);
    }
    Instant then = tick();
    fs.delete("/limited/0");
    History limited = fs.history().limitedTo(10);
    assertThat(limited.planAt("/limited", then, "/limited").changes()).hasSize(1);
    removeAsAMount("/limited");
    assertThatThrownBy(() -> limited.planUndelete("/limited", "/limited"))
        .hasMessageContaining("too many entries");
  }

  @Test
  void saysThatEvictedEntriesAreMissing() throws Exception {
    put("/evicted/d/sub/first", "1234");
    put("/evicted/d/sub/second", "1234");
    put("/evicted/other/empty", "");
    Instant then = tick();
    removeAsAMount("/evicted/d");
    removeAsAMount("/evicted/other");
    run("quota set --retained 4 /evicted --yes").mustBe(0);
    new Waiting("the eviction", 30_000_000_000L)
        .until(() -> fs.history().trash("/evicted/d/sub/first").isEmpty());

    run("restore /evicted/other").mustBe(0);
    assertThat(run("restore /evicted/d --to /evicted.old --at " + then).mustBe(1).err())
        .contains("/evicted.old/sub/first: is no longer kept");
    assertThat(run("restore /evicted/d").mustBe(1).err())
        .contains("/evicted/d/sub/first: is no longer kept");
    assertThat(cat("/evicted/d/sub/second")).isEqualTo("1234");
    run("restore /evicted/d --at " + tick()).mustBe(0);
    assertThat(run("status --check").mustBe(0).out()).contains("evicted from the trash", "quota");
  }

  @Test
  void namesEachLinkOfACopyThatIsMadePrivate() {
    put("/closed/first", "secret");
    fs.createLink("/closed/second", "/closed/first");
    run("chmod 700 /closed").mustBe(0);
    Instant then = tick();
    run("rm /closed/first /closed/second").mustBe(0);
    run("chmod 755 /closed").mustBe(0);

    assertThat(run("restore /closed --at " + then).mustBe(1).err())
        .contains("/closed/first: is 0600", "/closed/second: is 0600");
  }

  @Test
  void anEntryStaysPrivateInADirectoryThatIsNowOpen() {
    put("/opened/f", "secret");
    put("/opened/d/f", "secret");
    run("chmod 555 /opened/d").mustBe(0);
    run("chmod 700 /opened").mustBe(0);
    removeAsAMount("/opened");
    run("mkdir /opened").mustBe(0);

    assertThat(run("restore /opened/f").mustBe(1).err()).contains("is 0600", "kept other users");
    assertThat(fs.stat("/opened/f").mode()).isEqualTo(0600);
    run("restore /opened/d").mustBe(1);
    assertThat(fs.stat("/opened/d").mode()).isEqualTo(0500);
    assertThat(fs.stat("/opened/d/f").mode()).isEqualTo(0644);
  }

  @Test
  void namesASymbolicLinkInTheTrashAndReportsItsRestore() {
    fs.createSymlink("/symlink", "target");
    run("rm /symlink").mustBe(0);
    assertThat(run("trash ls").out()).containsPattern("symlink +/symlink");
    assertThat(run("restore /symlink").mustBe(0).err()).contains("/symlink: restored 1 entry");
  }

  @Test
  void createsAncestorsOfWhichNothingIsKept() {
    for (String way : List.of("last", "id", "at")) {
      String top = "/pruned-" + way;
      String path = top + "/x/f";
      put(path, way);
      FileId id = fs.stat(path).id();
      Instant then = tick();
      fs.delete(path);
      fs.delete(top + "/x", false, true);
      fs.delete(top, false, true);
      String option =
          switch (way) {
            case "id" -> " --id " + run("history -o name " + path).outLines().getFirst();
            case "at" -> " --at " + then;
            default -> "";
          };
      assertThat(run("restore " + path + option).mustBe(0).err())
          .contains("created 2 directories with mode 0755");
      assertThat(cat(path)).isEqualTo(way);
      assertThat(fs.stat(path).id().equals(id)).as("moved back").isEqualTo(option.isEmpty());
    }
    Instant then = tick();
    fs.delete("/pruned-at/x/f");
    fs.delete("/pruned-at", true, true);
    assertThat(run("restore /pruned-at/x/f --at " + then).mustBe(1).err()).contains("incomplete");
    assertThat(cat("/pruned-at/x/f")).isEqualTo("at");

    put("/pruned-private/f", "secret");
    run("chmod 700 /pruned-private").mustBe(0);
    fs.delete("/pruned-private/f");
    fs.delete("/pruned-private", false, true);
    String err = run("restore /pruned-private/f").mustBe(1).err();
    assertThat(fs.stat("/pruned-private").mode()).isEqualTo(0700);
    assertThat(err).contains("/pruned-private: is created with mode 0700");
  }

  @Test
  void countsWhatAPartlyFailedRestoreHasDone() {
    List.of("a", "b", "c").forEach(name -> put("/partly/" + name, name));
    Instant then = tick();
    List.of("a", "b", "c").forEach(name -> fs.delete("/partly/" + name));
    put("/partly/later", "");
    fs.setQuota("/partly", new Quota(2, Quota.UNLIMITED));
    assertThat(run("restore /partly --at " + then).mustBe(1).err())
        .contains("/partly: restored 2 entries, and moved 1 to the trash, with 1 problem");
  }

  @Test
  void finishesARestoreThatAQuotaHasStopped() {
    List<String> before = tree("/quota/d");
    removeAsAMount("/quota/d");
    fs.setQuota("/quota", new Quota(Quota.UNLIMITED, 4));
    assertThat(run("restore /quota/d").mustBe(1).err()).contains("not restored");
    fs.setQuota("/quota", Quota.NONE);
    run("restore /quota/d").mustBe(0);
    assertThat(describe("/quota/d", false)).isEqualTo(before);
  }

  @Test
  void asksBeforeItRemovesMuchAndListsWhatIsNotExact() {
    put("/ask/edited", "old");
    Instant then = tick();
    try (FileWriter writer = fs.append("/ask/edited")) {
      writer.write(ByteBuffer.wrap("er".getBytes(UTF_8)));
    }
    for (int i = 0; i < 10; i++) {
      fs.mkdirs("/ask/later/" + i);
    }
    assertThat(run("restore /ask --dry-run --at " + then).mustBe(1).out())
        .containsPattern("remove +11 +/ask/later");
    run("restore /ask --at " + then).mustFail(2, "11 entries", "not confirmed");
    assertThat(run("restore /ask --yes --at " + then).mustBe(1).err())
        .contains("/ask/edited: was written in place");
    assertThat(cat("/ask/edited")).isEqualTo("older");
    run("restore /ask/later").mustBe(0);
    assertThat(fs.exists("/ask/later/9")).isTrue();
  }

  @Test
  void copiesAFileThatIsOpenForWriting() {
    try (FileWriter writer = fs.createWithChunk("/open", CreateOptions.DEFAULT)) {
      writer.write(ByteBuffer.wrap("flushed".getBytes(UTF_8)));
      writer.flush();
      run("restore /open --id current --to /open.copy").mustBe(0);
      writer.write(ByteBuffer.wrap(" later".getBytes(UTF_8)));
    }
    assertThat(List.of(cat("/open.copy"), cat("/open")))
        .containsExactly("flushed", "flushed later");
  }

  @Test
  void purgesSingleEntriesAfterAsking() {
    put("/purge/d/f", "12345");
    put("/purge/d/f", "123");
    put("/purge/other", "x");
    fs.delete("/purge/d", true, false);
    fs.delete("/purge/other");
    assertThat(run("trash ls").out()).containsPattern("3 +directory +/purge/d");
    assertThat(run("trash empty --dry-run").out()).containsPattern("entries with [1-9]");
    run("trash rm --yes /purge/d").mustFail(2, "add -r");
    assertThat(run("trash rm -r /purge/d").mustBe(2).err())
        .contains("/purge/d/f: 5 B", "2 entries with 8 B", "not confirmed");
    run("trash rm -r --yes /purge/d").mustBe(0);
    assertThat(run("trash rm -r --dry-run -o name /purge").outLines())
        .containsExactly("/purge/other");
    run("trash rm --yes /purge/d").mustFail(3, "no such entry");
  }

  @Test
  void archiveCopiesKeepOwners() {
    tree("/owners");
    for (String options : List.of("-a", "-a --reflink", "-r")) {
      String copy = "/owners" + options.replace(" ", "");
      run("cp " + options + " /owners " + copy).mustBe(0);
      for (String name : List.of("/sub", "/sub/secret", "/symlink")) {
        assertThat(fs.stat(copy + name).owner()).isEqualTo(options.equals("-r") ? "" : "alice");
      }
    }
  }

  @Test
  @Tag("slow")
  @Tag("nightly")
  void bringsBack100000FilesInBatches() throws Exception {
    List<Callable<String>> removals = new ArrayList<>();
    try (BulkWriter writer = fs.bulkWriter()) {
      for (int directory = 0; directory < 1000; directory++) {
        String path = fs.mkdirs("/many/" + directory).path().text();
        for (int file = 0; file < 100; file++) {
          var _ = writer.put(path + "/" + file, ByteBuffer.allocate(0), CreateOptions.DEFAULT);
        }
        removals.add(() -> removeAsAMount(path));
      }
    }
    try (ExecutorService threads = Executors.newFixedThreadPool(64)) {
      for (Future<String> removal : threads.invokeAll(removals)) {
        assertThat(fs.exists(removal.get())).isFalse();
      }
    }
    removeAsAMount("/many");
    long before = LeaseFs.join(fs.admin().status()).logIndex();
    run("restore /many").mustBe(0);
    assertThat(LeaseFs.join(fs.admin().status()).logIndex() - before)
        .as("log entries, fewer than there are directories")
        .isLessThan(1000);
    assertThat(fs.usage("/many").files()).isEqualTo(100_000);
  }

  /** Creates a tree with all kinds of entries, and describes it without times of directories. */
  private List<String> tree(String top) {
    put(top + "/file", "content");
    put(top + "/sub/secret", "secret");
    fs.mkdirs(top + "/empty");
    fs.createLink(top + "/sub/link", top + "/file");
    fs.createSymlink(top + "/symlink", "file");
    fs.setXattr(top + "/file", "user.a", new byte[] {1});
    fs.setXattr(top + "/sub", "user.b", new byte[] {2});
    fs.setTimes(
        top + "/file", new ExactTimes(Optional.empty(), Optional.of(Instant.ofEpochSecond(5, 7))));
    for (String name : List.of("/sub", "/sub/secret", "/symlink")) {
      fs.setOwner(top + name, "alice", "staff");
    }
    fs.setMode(top + "/sub/secret", 0640);
    fs.setMode(top + "/sub", 0550);
    return describe(top, false);
  }

  private List<String> describe(String path, boolean directoryTimes) {
    FileStatus status = fs.stat(path);
    List<String> lines = new ArrayList<>();
    lines.add(
        "%o %s:%s %s %d %s %s"
            .formatted(
                status.mode(),
                status.owner(),
                status.group(),
                status.isDirectory() && !directoryTimes ? "" : status.modifiedTime(),
                status.details().links(),
                status.details().xattrs().names(),
                status.details().linkTarget().orElseGet(() -> status.folder() ? "" : cat(path))));
    if (status.isDirectory()) {
      for (FileStatus child : fs.entries(path)) {
        lines.add(child.path().name());
        lines.addAll(describe(child.path().text(), directoryTimes));
      }
    }
    return lines;
  }

  private String removeAsAMount(String directory) {
    for (FileStatus child : fs.entries(directory)) {
      if (child.isDirectory()) {
        removeAsAMount(child.path().text());
      } else {
        unlink(child.path());
      }
    }
    unlink(new FilePath(directory));
    return directory;
  }

  private void unlink(FilePath path) {
    fs.apply(List.of(new PathChange.Delete(false, true, true).at(path)));
  }

  /** Returns a time that is after all earlier changes and before all later ones. */
  private static Instant tick() {
    long start = System.currentTimeMillis();
    while (System.currentTimeMillis() < start + 2) {
      Thread.onSpinWait();
    }
    return Instant.ofEpochMilli(start + 1);
  }

  private static void put(String path, String content) {
    cluster.shell().pipe(content.getBytes(UTF_8), "put", "-f", "-p", "-", path).mustBe(0);
  }

  private static String cat(String path) {
    return run("cat " + path).mustBe(0).out();
  }

  private static CommandLineRun run(String line) {
    return cluster.shell().run(Splitter.on(' ').splitToList(line).toArray(String[]::new));
  }
}
