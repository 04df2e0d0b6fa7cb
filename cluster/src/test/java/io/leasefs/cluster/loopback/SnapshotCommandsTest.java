package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.leasefs.cli.command.Waiting;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code snapshot}, {@code cp --reflink} and what {@code du} says about them. */
class SnapshotCommandsTest {
  private static InProcessCluster cluster;

  @AutoClose private final LeaseFs client = cluster.client();

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(3);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static CommandLineRun run(String line) {
    return cluster.shell().run(line.split(" ", -1));
  }

  private static CommandLineRun ok(String line) {
    return run(line).mustBe(0);
  }

  private static JsonObject object(String line) {
    return ok(line + " -o jsonl").json().getFirst().getAsJsonObject();
  }

  private static void put(String path, String content) {
    cluster.shell().pipe(content.getBytes(UTF_8), "put", "-f", "-p", "-", path).mustBe(0);
  }

  private ChunkHandle chunk(String path) {
    return client.layout(path).chunks().getFirst().handle();
  }

  @Test
  void diffFollowsRenames() {
    List.of("dir/changed", "dir/gone", "dir/same", "old/kept", "old/lost", "replaced")
        .forEach(name -> put("/moves/" + name, name));
    ok("snapshot create /moves 1");
    ok("mv /moves/dir /moves/moved");
    ok("chmod 600 /moves/moved/changed");
    put("/moves/new/other", "");
    ok("mv /moves/old/kept /moves/new/kept");
    ok("rm -r --yes /moves/old /moves/moved/gone");
    put("/moves/replaced", "again");
    String withLive = ok("snapshot diff /moves 1 --renames").out();
    assertThat(withLive.lines())
        .containsExactly(
            "R  dir/ -> moved/",
            "M  moved/changed",
            "-  dir/gone",
            "+  new/",
            "R  old/kept -> new/kept",
            "-  old/",
            "-  replaced",
            "+  replaced");

    ok("snapshot create /moves 2");
    assertThat(ok("snapshot diff /moves 1 2 --renames").out()).isEqualTo(withLive);
    assertThat(object("snapshot diff /moves 2 1 --renames").get("from").getAsString())
        .isEqualTo("moved");
    assertThat(run("snapshot diff /moves 3 --renames").mustBe(3).err()).contains(".snapshot/3");
    ok("snapshot rm /moves 1");
    ok("snapshot rm /moves 2");
  }

  @Test
  void chunkLsShowsThePositionsInTheFileThatWasNamed() {
    put("/repeated/a", "ab");
    client.clone("/repeated/a", "/repeated/b");
    client.clone("/repeated/a", "/repeated/c");
    client.concat("/repeated/b", List.of("/repeated/c"));
    assertThat(ok("chunk ls /repeated/b -o jsonl").json())
        .map(line -> line.getAsJsonObject())
        .map(row ->
            row.get("path").getAsString() + " " + row.get("index") + " " + row.get("fileOffset"))
        .containsExactly("/repeated/b 0 0", "/repeated/b 1 2");
  }

  @Test
  void aLongLockNeedsConfirmationAndThenRefusesDeletion() {
    put("/locked/a", "a");
    ok("snapshot create /locked s");
    assertThat(run("snapshot lock /locked s --for 30d").mustBe(2).err()).contains("--yes");
    assertThat(run("snapshot lock /locked s --for 300d --yes").mustBe(2).err())
        .contains("at most 90d", "snapshot.max-lock");
    assertThat(object("snapshot ls /locked").get("lockedMillis").getAsLong()).isZero();

    assertThat(ok("snapshot lock /locked s --for 30d --yes").out()).contains("at least 30d");
    assertThat(ok("snapshot lock /locked s --for 10m").out())
        .contains("stays locked for another 30d, because a lock cannot be shortened");
    assertThat(ok("snapshot ls /locked").out()).contains("LOCKED", "30d");
    assertThat(run("snapshot rm /locked s").mustBe(ErrorCode.PERMISSION.exitCode()).err())
        .contains("is locked for another 30d", "hint: nobody can");
    assertThat(run("rm -r /locked --yes").mustBe(ErrorCode.NOT_EMPTY.exitCode()).err())
        .contains("the snapshot /locked/.snapshot/s is locked for another 30d");
  }

  @Test
  void snapshotIsTakenComparedRestoredAndRemoved() {
    put("/d/edited", "old");
    put("/d/gone/a", "a");
    assertThat(ok("snapshot create leasefs:///d/ z").out()).isEqualTo("/d/.snapshot/z\n");
    put("/d/edited", "newer");
    put("/d/new", "n");
    ok("rm -r -f /d/gone");
    assertThat(ok("snapshot diff /d z").outLines())
        .containsExactly("M  edited", "-  gone/", "+  new");
    assertThat(object("snapshot create /d a").keySet())
        .containsExactly("path", "directory", "name", "created");
    assertThat(ok("snapshot diff /d a").out()).isEmpty();
    assertThat(object("snapshot diff /d z a").toString())
        .isEqualTo("{\"change\":\"modified\",\"path\":\"edited\",\"folder\":false}");
    assertThat(ok("snapshot ls /d -o name").outLines())
        .containsExactly("/d/.snapshot/z", "/d/.snapshot/a");
    assertThat(object("snapshot ls /d").get("lengthBytes").getAsLong()).isEqualTo(4);

    ok("snapshot restore /d z");
    assertThat(ok("cat /d/edited /d/gone/a").out()).isEqualTo("olda");
    ok("restore /d/.before-restore");
    assertThat(ok("cat /d/.before-restore/new").out()).isEqualTo("n");
    ok("snapshot rename /d a b");
    ok("snapshot rm /d b");
    ok("snapshot rm /d z");
    assertThat(ok("snapshot ls /d --json").out()).isEqualTo("[]\n");
  }

  @Test
  void scheduleIsListedUntilItIsRemoved() {
    ok("mkdir /hourly");
    assertThat(ok("snapshot schedule /hourly --every 1h --keep 1d").out())
        .contains("every 1h, kept for 1d");
    assertThat(object("snapshot schedules").toString())
        .startsWith(
            "{\"directory\":\"/hourly\",\"intervalMillis\":3600000,\"expiryMillis\":86400000,");
    assertThat(ok("snapshot unschedule /hourly").out()).contains("/hourly has no schedule");
    assertThat(ok("snapshot schedules --json").out()).isEqualTo("[]\n");
    ok("snapshot ls /hourly -o name")
        .outLines()
        .forEach(path -> ok("snapshot rm /hourly " + FilePath.parse(path).name()));
  }

  @Test
  void aScheduleThatKeepsLessNeedsConfirmation() throws Exception {
    ok("mkdir /tiers");
    ok("snapshot schedule /tiers --every 1s --keep 1m");
    new Waiting("three snapshots", 30_000_000_000L)
        .until(() -> client.snapshots().list("/tiers").size() >= 3);
    assertThat(ok("snapshot schedule /tiers --every 1d --keep 30d --every 1s --keep 1m").err())
        .contains("the former schedule was every 1s, kept for 1m");
    assertThat(ok("snapshot schedules /tiers").out()).contains("1s,1d", ",30d");
    assertThat(run("snapshot schedule /tiers --every 1s --every 1d --keep 1m").mustBe(2).err())
        .contains("one --keep for each --every");
    assertThat(run("snapshot schedule /tiers --every 1d --keep 30d").mustBe(2).err())
        .containsPattern("does not shorten the life of its [1-9][0-9]* snapshots")
        .contains("--yes");
    assertThat(run("snapshot schedule /tiers --every 1s --keep 1s --shorten").mustBe(2).err())
        .containsPattern("deletes up to [1-9][0-9]* of its");

    var former = client.snapshots().list("/tiers").stream().map(one -> one.path()).toList();
    ok("snapshot schedule /tiers --every 1s --keep 1s --shorten --yes");
    new Waiting("the expiry", 30_000_000_000L)
        .until(() ->
            client.snapshots().list("/tiers").stream()
                .noneMatch(one -> former.contains(one.path())));
    ok("snapshot unschedule /tiers");
  }

  @Test
  void statusNamesBothPathsOfAMovedLockedSchedule() throws Exception {
    try (InProcessCluster own = InProcessCluster.start(1)) {
      Function<String, CommandLineRun> shell = line -> own.shell().run(line.split(" ", -1));
      List.of(
              "mkdir /books",
              "snapshot schedule /books --every 1h --keep 1d --lock 1h",
              "mv /books /old")
          .forEach(line -> shell.apply(line).mustBe(0));
      new Waiting("the warning", 30_000_000_000L)
          .until(() -> shell.apply("status").out().contains("schedule of /old (formerly /books)"));
      assertThat(shell.apply("snapshot schedules").err()).contains("snapshot acknowledge /old");

      shell.apply("snapshot acknowledge /old").mustBe(0);
      assertThat(shell.apply("status").out()).doesNotContain("unprotected");
    }
  }

  @Test
  void snapshotIsAlsoNamedByThePathThatLsPrints() {
    put("/pasted/file", "first");
    ok("snapshot create /pasted a");
    put("/pasted/file", "second");
    ok("snapshot create /pasted b");

    ok("snapshot restore /pasted/ /pasted/.snapshot/a");
    assertThat(ok("cat /pasted/file").out()).isEqualTo("first");
    assertThat(ok("snapshot diff /pasted /pasted/.snapshot/a /pasted/.snapshot/b").out())
        .contains("file");
    ok("snapshot rename /pasted /pasted/.snapshot/b c");
    ok("snapshot lock /pasted /pasted/.snapshot/c --for 1h --yes");
    run("snapshot rm /pasted /other/.snapshot/a").mustFail(2, "not a valid snapshot name");
    ok("snapshot rm /pasted /pasted/.snapshot/a");
    assertThat(ok("snapshot ls /pasted -o name").out().lines())
        .containsExactly("/pasted/.snapshot/c");
  }

  @Test
  void badInputGetsOneLineAndItsExitCode() {
    put("/bad/file", "f");
    ok("snapshot create /bad s");
    run("snapshot create /bad s").mustFail(4, "/bad/.snapshot/s");
    run("snapshot create /bad a/b").mustFail(2, "not a valid snapshot name");
    run("snapshot create /bad ..").mustBe(2);
    run("snapshot create /bad/file s").mustFail(4, "/bad/file");
    run("snapshot create /missing s").mustFail(3, "/missing");
    run("snapshot create /bad").mustFail(2, "NAME is missing");
    for (String line :
        new String[] {"rm /bad t", "restore /bad t", "diff /bad t", "diff /bad s t"}) {
      run("snapshot " + line).mustFail(3, "no such snapshot");
    }
    assertThat(run("rm /bad/.snapshot/s/file").mustFail(5, "read-only").err())
        .contains("snapshot rm");
    run("rm -r -f /bad").mustFail(4, "snapshot");
    assertThat(run("sync --remote /bad/.snapshot/s /bad").mustFail(2, "overlap").err())
        .contains("snapshot restore");
  }

  @Test
  @Tag("slow")
  void duSaysWhatOnlySnapshotsHold() {
    put("/usage/d/file", "12345");
    assertThat(ok("du -s /usage").err()).isEmpty();
    ok("snapshot create /usage/d s");
    assertThat(object("du -s /usage").get("snapshotStoredBytes").getAsLong()).isZero();
    ok("rm --skip-trash /usage/d/file");
    // The chunk counts for the snapshot once the deleted file has been purged.
    new Waiting("the purge", TimeUnit.SECONDS.toNanos(30))
        .until(() -> object("du /usage").get("snapshotStoredBytes").getAsLong() == 15);
    assertThat(ok("du -s /usage").err()).contains("/usage: 1 snapshot stores 15");
    assertThat(object("du -s /usage").get("storedBytes").getAsLong()).isZero();
  }

  @Test
  void agesAndRetentionsNeedAClearUnit() {
    ok("mkdir /bare");
    run("snapshot schedule /bare --every 1s --keep 30").mustFail(2, "'30' needs a unit");
    run("snapshot schedule /bare --every 10 --keep 30s").mustFail(2, "'10' needs a unit");
    run("snapshot schedule /bare --every 1m --keep 6M").mustFail(2, "not a duration: '6M'");
    run("find /bare --min-age 7").mustFail(2, "'7' needs a unit");
    run("trash empty --older 7 --dry-run").mustFail(2, "'7' needs a unit");
    run("restore /bare --at 6M").mustFail(2, "not a time: '6M'");
  }

  @Test
  void reflinkSharesChunksUntilACopyIsOverwritten() {
    put("/from/d/file", "shared");
    ok("cp --reflink /from/d/file /file");
    assertThat(object("cp -r --reflink /from /tree").get("files").getAsLong()).isEqualTo(1);
    ok("cp --reflink=never /from/d/file /plain");
    assertThat(chunk("/from/d/file"))
        .isEqualTo(chunk("/file"))
        .isEqualTo(chunk("/tree/d/file"))
        .isNotEqualTo(chunk("/plain"));
    run("cp --reflink /from/d/file /plain").mustFail(4, "/plain");
    ok("cp --reflink=auto -f /from/d/file /plain");
    assertThat(chunk("/plain")).isEqualTo(chunk("/file"));
    run("cp --reflink /from /other").mustFail(4, "is a directory");

    cluster.shell().pipe("S".getBytes(UTF_8), "write", "--offset", "0", "-", "/file").mustBe(0);
    assertThat(ok("cat /file /from/d/file").out()).isEqualTo("Sharedshared");
  }

  @Test
  void reflinkMergesFiltersAndKeepsTimes() {
    put("/source/a.txt", "a");
    put("/source/b.log", "b");
    put("/merged/own", "o");
    ok("cp -a -T --reflink --exclude *.log /source /merged");
    assertThat(ok("ls -1 /merged").outLines()).containsExactly("/merged/a.txt", "/merged/own");
    assertThat(chunk("/merged/a.txt")).isEqualTo(chunk("/source/a.txt"));
    assertThat(client.stat("/merged/a.txt").modifiedMillis())
        .isEqualTo(client.stat("/source/a.txt").modifiedMillis());
  }
}
