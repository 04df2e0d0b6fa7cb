package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Commands treat local files, trees and names as cp, rsync, find and tail do. */
@Timeout(120)
class LocalFilesTest {
  private static InProcessCluster cluster;

  @TempDir Path local;

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(3);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private CommandLineRun run(String line) {
    return cluster.shell().in(local).run(line.split(" ", -1));
  }

  private CommandLineRun ok(String line) {
    return run(line).mustBe(0);
  }

  private String bash(String script) throws Exception {
    Process bash =
        new ProcessBuilder("bash", "-ec", script)
            .directory(local.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(bash.getInputStream().readAllBytes(), UTF_8);
    assertThat(bash.waitFor()).as(output).isZero();
    return output;
  }

  private void assertSameTrees(String a, String b) throws Exception {
    bash("diff -r --no-dereference " + a + " " + b);
    String attributes = " -printf '%P %y %m %Ts\\n' | sort";
    assertThat(bash("find " + b + attributes)).isEqualTo(bash("find " + a + attributes));
  }

  @Test
  void treeWithLinksAndReadOnlyDirectoriesComesBackIdentical() throws Exception {
    bash("mkdir -p t/ro t/none; cd t; echo a >ro/a; : >empty; seq 99999 >large; chmod 751 large");
    bash("cd t; ln -s ro dir; ln -s ro/a dir.b; ln -s ../gone broken; chmod 555 ro");
    bash("cd t; touch -h -d 2001-02-03 * .; touch -d @0 empty");
    ok("put -r t /tree");
    ok("get -r --verify /tree");
    assertSameTrees("t", "tree");
    assertThat(ok("sync -n --delete t /tree").out()).isEmpty();
    assertThat(ok("sync -n --get --delete /tree tree").out()).isEmpty();

    bash("cd t; echo more >>ro/a; rm dir dir.b empty; mkdir dir; echo f >dir.b; ln -s ro empty");
    ok("sync --delete t /tree");
    ok("sync --get --delete --yes /tree tree");
    assertSameTrees("t", "tree");
  }

  @Test
  void linksThatWereStoredAsFilesComeBackAsLinks() throws Exception {
    bash("mkdir stored; printf ../first >stored/link.leasefs-link");
    ok("put -r stored /translated");
    ok("get -r --links /translated");
    assertThat(bash("readlink translated/link")).isEqualTo("../first\n");

    bash("printf ../second >stored/link.leasefs-link");
    ok("sync stored /translated");
    ok("sync --get --links /translated translated");
    assertThat(bash("readlink translated/link")).isEqualTo("../second\n");
    assertThat(run("sync --links translated /translated").mustBe(2).err()).contains("needs --get");
  }

  @Test
  void syncCopiesOnlyDifferencesAndDeletesOnlyWhenAsked() throws Exception {
    // The last two names sort differently in UTF-8 and UTF-16.
    bash("mkdir -p s/kind; cd s; for f in edit gone mode kind/x ！ 😀; do echo 1 >$f; done");
    assertThat(ok("sync s/ /sync/s").err()).contains("6 copied");
    bash(
        "cd s; echo 2 >edit; touch -d 2001-01-01 edit; chmod 700 mode; rm -r gone kind ！; : >kind");
    String before = ok("ls -R --json /sync").out();
    assertThat(ok("sync --delete --dry-run s /sync/s").out().replace("/sync/s/", "").lines())
        .containsExactly(
            "delete gone", "delete kind", "delete ！", "copy edit", "copy kind", "chmod mode");
    assertThat(ok("ls -R --json /sync").out()).isEqualTo(before);

    assertThat(run("sync s /sync/s").mustBe(1).err())
        .contains("kind: is a directory", "1 copied", "2 unchanged, 0 deleted");
    assertThat(ok("sync --delete --json s /sync/s").out())
        .contains("\"files\":1,", "\"deleted\":3");
    ok("sync --get /sync/s back");
    assertSameTrees("s", "back");
    ok("restore /sync/s/gone");
    run("sync --delete missing /sync/s").mustFail(3, "missing");
    run("sync --get --delete /sync/s back").mustFail(2, "not confirmed");
    run("sync --get --delete --yes /sync/s ").mustFail(2, "not a valid local path");
  }

  @Test
  void filesFitAQuotaThatIsSmallerThanAChunk() throws Exception {
    bash(
        "mkdir t; for i in $(seq 8); do head -c 1M /dev/urandom >t/$i; done; head -c 3M /dev/zero >over");
    ok("mkdir /tight");
    ok("quota set --bytes 10MiB /tight");
    ok("put -r t /tight/t");
    ok("get -r /tight/t back");
    assertSameTrees("t", "back");
    ok("cp /tight/t/1 /tight/ninth");
    run("put over /tight/").mustFail(9, "quota");
  }

  @Test
  void secondDownloadCopiesNothingIfTheFileSystemRoundsTimes() throws Exception {
    bash(
        "mkdir t; cd t; for f in exfat ext3 fat edited; do echo 1 >$f; done; touch -d @1000001.234 *");
    ok("put -r t /rounded");
    ok("sync --get /rounded back");
    bash(
        "cd back; touch -d @1000001.23 exfat; touch -d @1000001 ext3; touch -d @1000002 fat; touch -d @1000001.5 edited");
    assertThat(
            ok("sync --get -v /rounded back").out().lines().filter(line -> line.startsWith("copy")))
        .singleElement()
        .asString()
        .endsWith("edited");
  }

  @Test
  void downloadReplacesAnotherContentWhoseTimeLooksRounded() throws Exception {
    bash("mkdir t back; echo new >t/f; echo old >back/f");
    bash("touch -d @1000003.5 t/f; touch -d @1000002 back/f");
    ok("put -r t /nearly");
    ok("sync --get /nearly back");
    assertThat(local.resolve("back/f")).hasContent("new");
  }

  @Test
  void summaryOfAnExactCopyCountsEntriesWithOtherAttributes() throws Exception {
    bash("mkdir t; echo 1 >t/f; chmod 644 t/f");
    ok("sync -a t /exact");
    bash("chmod 600 t/f");
    assertThat(run("sync -a --checksum --dry-run t /exact").mustBe(1).err())
        .contains("0 deleted, 1 with new attributes");
  }

  @Test
  void checksumFindsAChangeThatKeepsSizeAndTime() throws Exception {
    bash("mkdir t; cd t; echo 1 >changed; seq 99999 >touched; touch -d @5 *");
    ok("sync t /summed");
    bash("cd t; echo 2 >changed; touch -d @5 changed; touch touched");
    assertThat(ok("sync -v --checksum t /summed").out().lines())
        .containsExactlyInAnyOrder("copy /summed/changed", "chmod /summed/touched");
    assertThat(ok("cat /summed/changed").out()).isEqualTo("2\n");
  }

  @Test
  void filtersSelectWhatIsCopiedAndProtectTheRestFromDeletion() throws Exception {
    bash(
        "mkdir -p t/{src/build,build,doc}; cd t; touch a.c a.o src/{b.c,b.o} src/build/c.c build/d.c doc/e.txt");
    ok("put -r --exclude *.o --exclude /build --transfers 1 --bwlimit 1MiB t /some");
    assertThat(ok("find /some -type f").out().lines())
        .containsExactly("/some/a.c", "/some/doc/e.txt", "/some/src/b.c", "/some/src/build/c.c");
    ok("get -r --include doc/ --include src/*.c /some few");
    assertThat(bash("cd few; find . -type f | sort").lines())
        .containsExactly("./doc/e.txt", "./src/b.c");

    ok("touch -p /some/kept.o /some/old/kept.o /some/old/gone.c /some/gone/gone.c");
    ok("sync --delete --exclude *.o --exclude build/ t /some");
    assertThat(ok("find /some -name kept* -o -name gone* -o -name c.c").out().lines())
        .containsExactly("/some/kept.o", "/some/old/kept.o", "/some/src/build/c.c");
    run("sync --transfers 0 t /some").mustFail(2, "--transfers");
  }

  @Test
  void emptySourceClearsTheDestinationOnlyWhenConfirmed() throws Exception {
    bash("mkdir none");
    ok("touch -p /cleared/file");
    run("sync --delete none /cleared").mustFail(2, "not confirmed");
    ok("sync --delete --yes none /cleared");
    assertThat(ok("ls /cleared").out()).isEmpty();
  }

  @Test
  void entriesThatCannotBeCopiedAreNamedAndTheirOldCopiesKept() throws Exception {
    bash("mkdir t; cd t; echo 1 >good; mkfifo pipe; ln -s . loop; ln -s no broken; : >$'bad\\xff'");
    ok("touch -p /odd/broken");
    assertThat(run("sync --delete --follow-links t /odd").mustBe(1).err())
        .contains(
            "pipe: is a pipe",
            "loop: symbolic link loop",
            "broken: is a broken",
            "not UTF-8",
            "4 of 5");
    assertThat(ok("ls -1 /odd").outLines()).containsExactly("/odd/broken", "/odd/good");
  }

  @Test
  void nameWithTheReplacementCharacterIsCopied() throws Exception {
    bash("mkdir r; : >r/$'a\\xef\\xbf\\xbd'");
    ok("sync r /replacement");
    assertThat(ok("ls -1 /replacement").outLines()).containsExactly("/replacement/a\uFFFD");
  }

  @Test
  void downloadNeverWritesThroughALinkInsideTheTree() throws Exception {
    ok("touch -p /inside/d/file /inside/f /inside/p");
    bash(
        "mkdir inside other; echo keep >kept; cd inside; ln -s ../other d; ln -s ../kept f; mkfifo p");
    assertThat(run("get -r -f /inside").mustBe(1).err()).contains("3 of 3");
    assertThat(run("get -r -f --links /inside").mustBe(1).err())
        .contains("inside/d: the local file exists", "inside/p: is a pipe");
    assertThat(local.resolve("other")).isEmptyDirectory();
    assertThat(bash("test -p inside/p; cat kept")).isEqualTo("keep\n");
  }

  @Test
  void namedLinksAndPipesAreReadAndWrittenThrough() throws Exception {
    bash("echo new >new; echo old >old; ln -s old link; ln -s no broken; mkfifo pipe");
    ok("put new /named");
    ok("get -f /named link");
    assertThat(bash("test -L link; cat old")).isEqualTo("new\n");
    run("get -f /named broken").mustFail(2, "broken symbolic link");
    run("get /named pipe").mustFail(4, "is a pipe");
    var reader = CompletableFuture.supplyAsync(() -> run("put pipe /piped"));
    ok("get -f /named pipe");
    reader.get().mustBe(0);
    assertThat(ok("cat /piped").out()).isEqualTo("new\n");
    bash("test -p pipe");
  }

  @Test
  void namesAreNeverTakenForSyntax() throws Exception {
    bash("echo other >notes; for f in @notes --json help 'a#7' '{id}'; do echo $f >./$f; done");
    ok("put -p -- @notes --json help a#7 {id} /names/");
    assertThat(ok("cat /names/--json /names/@notes").out()).isEqualTo("--json\n@notes\n");
    assertThat(ok("--context ls stat --format {path} /names/{id}").out())
        .isEqualTo("/names/{id}\n");
    assertThat(ok("chunk get /names/a#7").out()).contains("/names/a#7");
    ok("chunk get /names/a#7#0");
    assertThat(run("put -- --json /names").mustFail(4, "exists already").err()).contains("with -f");
    ok("touch /names/\u001b[2J");
    assertThat(ok("tree /names").out() + ok("stat /names/\u001b[2J").out())
        .doesNotContain("\u001b");
    String list = "@" + local.resolve("notes");
    run("put " + list + " /names/x").mustFail(3, list);
  }

  @Test
  void ambiguousDestinationsAreRefused() {
    ok("touch -p /dst/a/f /dst/b/f");
    for (String line : List.of("get /dst/a/f new/", "cp /dst/a/f /new/", "mv /dst/a/f /new/")) {
      run(line).mustFail(4, "new/: not a directory");
    }
    run("get -f /dst/a/f /dst/b/f .").mustFail(1, "two sources have this name");
  }

  @Test
  void findChmodAndDigestsWorkLikeTheLocalTools() throws Exception {
    bash("mkdir -p t/d t/e; seq 999 >t/d/B.txt; touch -d 2001-01-01 t/a.txt; chmod 666 t/a.txt");
    ok("put -r t /f");
    assertThat(ok("find /f -name *.txt").outLines()).containsExactly("/f/a.txt", "/f/d/B.txt");
    assertThat(ok("find /f -iname b* -print0").out()).isEqualTo("/f/d/B.txt\0");
    assertThat(ok("find /f --min-size 1k").outLines()).containsExactly("/f/d/B.txt");
    assertThat(ok("find /f --min-age 7d").outLines()).containsExactly("/f/a.txt");
    assertThat(ok("find /f -type f -maxdepth 1").outLines()).containsExactly("/f/a.txt");
    run("find --name [").mustFail(2, "not a valid pattern");
    ok("chmod -R go=X,u-w /f");
    assertThat(ok("stat --format {mode} /f/d /f/a.txt").outLines()).containsExactly("0511", "0400");
    run("chmod 999 /f").mustFail(2, "not a mode");
    for (String tool : List.of("md5sum", "sha256sum")) {
      assertThat(ok(tool + " /f/d/B.txt").out())
          .isEqualTo(bash(tool + " t/d/B.txt").replace("t/d", "/f/d"));
    }
    assertThat(ok("tree --json /f").json().getFirst().getAsJsonObject().getAsJsonArray("children"))
        .hasSize(3);
  }

  @Test
  void tailFollowsAReplacedFileFromItsBeginning() throws Exception {
    bash("echo old >old; seq 3 >new");
    ok("put old /log");
    ByteArrayOutputStream seen = new ByteArrayOutputStream();
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    Thread tail =
        Thread.ofPlatform()
            .start(() ->
                cluster
                    .shell()
                    .cli(InputStream.nullInputStream(), seen, errors)
                    .run("tail", "-f", "/log"));
    try {
      await(seen, "old");
      ok("put -f new /log");
      await(seen, "3");
      ok("rm /log");
      await(errors, "was removed");
      ok("put old /log");
      await(seen, "3\nold");
      assertThat(seen.toString(UTF_8)).isEqualTo("old\n1\n2\n3\nold\n");
    } finally {
      tail.interrupt();
      tail.join();
    }
  }

  private static void await(ByteArrayOutputStream stream, String text) throws InterruptedException {
    while (!stream.toString(UTF_8).contains(text)) {
      Thread.sleep(10);
    }
  }

  @Test
  void lastRecordWithoutANewlineIsWarnedAbout() throws Exception {
    bash("printf 'a\\nb' >lines");
    assertThat(ok("record --create --per-line lines /lines").err()).contains("no newline");
    assertThat(ok("lease timeline /lines --since 1d").err())
        .as("the history is complete")
        .isEmpty();
  }

  @Test
  void leaseOfAnUploadIsFoundByItsFinalName() {
    try (LeaseFs client = cluster.client();
        AtomicPut put = client.put("/upload", CreateOptions.DEFAULT, false)) {
      put.writer().write(ByteBuffer.allocate(500_000));
      put.writer().flush();
      assertThat(ok("lease get /upload").out()).contains("primary cs");
      assertThat(ok("chunk ls /upload").out()).contains("open");
    }
  }

  @Test
  @Tag("slow")
  @Tag("nightly")
  void deepTreesAndLongNonAsciiPathsWork() throws Exception {
    String deep = "d/".repeat(1200) + ("名".repeat(85) + "/").repeat(4);
    bash("mkdir -p t/" + deep + "; echo x >t/" + deep + "f");
    try {
      ok("put -r t /deep");
      ok("get -r /deep");
      assertThat(local.resolve("deep/" + deep + "f")).hasContent("x");
      assertThat(ok("ls -R -1 /deep").outLines()).hasSize(1205);
      assertThat(ok("tree --json /deep").out())
          .contains(deep + "f")
          .endsWith("]}".repeat(1205) + "\n");
    } finally {
      bash("rm -rf t deep");
    }
  }

  @Test
  @Tag("slow")
  @Tag("nightly")
  void treeCopyStopsWhenTheMasterIsGoneAndSyncResumesIt() throws Exception {
    bash("mkdir t; cd t; seq 12000 | split -l 1 -a 4");
    var put = CompletableFuture.supplyAsync(() -> run("put -r --timeout 5s t /outage"));
    while (!put.isDone() && run("stat /outage/xaaaa").exit() != 0) {
      Thread.sleep(10);
    }
    cluster.stopMaster();
    try {
      assertThat(put.get().mustBe(6).err().lines().toList())
          .hasSizeLessThan(20)
          .last()
          .asString()
          .contains("leasefs sync");
    } finally {
      cluster.startMaster();
      cluster.awaitNodes(3);
    }
    assertThat(ok("sync t /outage").err()).doesNotContain(" 0 unchanged");
    assertThat(ok("sync --delete t /outage").err()).contains("12000 unchanged, 0 deleted");
    assertThat(ok("ls --json /outage").json().getFirst().getAsJsonArray()).hasSize(12_000);
    assertThat(ok("ls /outage").outLines()).hasSize(12_000);
  }
}
