package io.leasefs.cluster.loopback;

import static io.leasefs.fuse.kernel.Operations.ROOT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.cluster.SigningClient;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.VersionId;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.s3.AccessKey;
import io.leasefs.s3.GatewayConfig;
import io.leasefs.s3.S3Gateway;
import io.leasefs.s3.lifecycle.ExpiryPass;
import io.leasefs.s3.settings.LifecycleRules;
import io.leasefs.s3.store.ObjectStore;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The commands versioning and retention, and history, restore, rm and a gateway in a versioned
 * bucket.
 */
class VersioningCommandsTest {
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
  void asksBeforeItTurnsVersioningOn() {
    put("/ask/d/f", "");
    run("versioning enable /ask").mustFail(2, "nobody can undo");
    run("versioning enable --yes /ask/d").mustFail(2, "not a bucket");
    run("versioning enable --yes --retain 1d /ask").mustFail(2, "needs --object-lock");
    run("versioning enable --yes --mode compliance /ask").mustFail(2, "needs --retain");
    run("versioning ls /ask").mustFail(2, "has no versioning");
    assertThat(run("versioning suspend /ask").mustBe(0).out()).contains("off");

    run("versioning enable --yes /ask").mustBe(0);
    run("versioning suspend /ask").mustBe(0);
    assertThat(run("stat -c {versioning} /ask").outLines()).containsExactly("suspended");
    assertThat(run("versioning enable /ask").mustBe(0).out()).contains("enabled");
  }

  @Test
  void locksADirectoryAndThenMovesNothingOutOfIt() {
    fs.mkdir("/folders");
    run("versioning enable --yes --object-lock /folders").mustBe(0);
    put("/folders/a/held/f", "one");
    run("retention hold /folders/a/held").mustFail(2, "would not protect its files");
    run("retention set --for 1h /folders/a/held").mustFail(2, "would not protect its files");
    var id = VersionId.of(fs.stat("/folders/a/held").id());
    run("retention hold --id " + id.text() + " /folders/a/held").mustBe(0);

    run("mv /folders/a/held /folders/moved").mustFail(5, "legal hold");
    run("mv /folders/a /folders/moved").mustFail(5, "a directory below it");
    assertThat(fs.exists("/folders/moved")).isFalse();

    run("retention release /folders/a/held").mustBe(0);
    run("mv /folders/a /folders/moved").mustBe(0);
    assertThat(fs.exists("/folders/moved/held/f")).isTrue();
  }

  @Test
  void restoresAFileByItsVersionIdAndKeepsEveryVersion() {
    put("/file/f", "before");
    bucket("/file");
    put("/file/f", "one");
    String one = run("stat -c {versionId} /file/f").out().strip();
    put("/file/f", "two");
    assertThat(run("rm -q --skip-trash /file/f").mustBe(0).err()).contains("old versions");
    assertThat(run("trash empty --yes").mustBe(0).err()).contains("old versions");
    assertThat(run("trash rm --yes /file/f").mustBe(3).err()).contains("versioning rm");

    assertThat(run("history /file/f").outLines().get(2)).contains("old-version").endsWith(one);
    run("restore /file/f").mustBe(0);
    assertThat(cat("/file/f")).isEqualTo("two");
    run("restore /file/f --id " + one).mustBe(0);
    assertThat(cat("/file/f")).isEqualTo("one");
    run("restore /file/f --id null").mustBe(0);
    assertThat(cat("/file/f")).isEqualTo("before");
    assertThat(kinds("/file/f"))
        .containsExactly("current", "old", "old", "marker", "old", "old", "old");
  }

  @ParameterizedTest
  @CsvSource({
    "rm, false, false", "rm, true, false", "rm, true, true",
    "mount, false, false", "mount, false, true", "mount, true, false",
    "gateway, false, false", "gateway, false, true"
  })
  void bringsARemovedTreeBack(String remover, boolean expired, boolean byTime) {
    String bucket = bucket("/tree-" + remover + expired + byTime);
    String top = bucket + "/parent/top";
    put(top + "/a", "replaced");
    put(top + "/a", "a");
    put(top + "/sub/deep/b", "b");
    List<String> before = describe(top);
    Instant then = tick();
    if (remover.equals("rm")) {
      run("rm -rf " + bucket + "/parent").mustBe(0);
    } else {
      removeOneByOne(bucket + "/parent", remover.equals("gateway"));
    }
    if (expired) {
      var _ = tick();
      fs.emptyTrash(0);
    }

    String err = run("restore " + top + (byTime ? " --at " + then : "")).mustBe(0).err();
    assertThat(describe(top)).isEqualTo(before);
    assertThat(err).doesNotContain("other removals");
    assertThat(err.contains("created 4 directories"))
        .isEqualTo(expired || remover.equals("gateway"));
    assertThat(kinds(top + "/a")).containsExactly("current", "marker", "old", "old");
  }

  @Test
  void movesOutOfABucketByCopyingUnlessASettingWouldBeLost() {
    put(bucket("/moves") + "/d/f", "content");
    FileDefaults defaults = FileDefaults.NONE.withChunkBytes(2 << 20);
    fs.setFileDefaults("/moves/d", defaults);
    fs.setQuota("/moves/d", new Quota(Quota.UNLIMITED, 10));

    run("mv /moves/d /moved").mustFail(4, "quota");
    assertThat(fs.exists("/moved")).isFalse();
    assertThat(fs.quota("/moves/d").quota().maxFiles()).isEqualTo(10);

    fs.setQuota("/moves/d", Quota.NONE);
    run("mv /moves/d /moved").mustBe(0);
    assertThat(cat("/moved/f")).isEqualTo("content");
    assertThat(fs.stat("/moved").fileDefaults()).isEqualTo(defaults);
    assertThat(kinds("/moves/d/f")).containsExactly("marker", "old");
  }

  @ParameterizedTest
  @CsvSource({"quota, d", "quota, d/sub", "schedule, d", "schedule, d/sub"})
  void neitherAMountNorMvBeginsACopyThatWouldLoseASetting(String setting, String directory) {
    String name = "settings-" + setting + directory.length();
    put(bucket("/" + name) + "/d/a", "content");
    fs.mkdirs("/" + name + "/d/sub");
    try (KernelStandIn mount = new KernelStandIn(cluster)) {
      long bucket = mount.fs.lookUp(ROOT, name).inode();
      Runnable rename = () -> mount.fs.rename(bucket, "d", ROOT, name + "-out", true);
      assertThat(mount.errno(rename)).isEqualTo(Errno.EXDEV);

      String path = "/" + name + "/" + directory;
      if (setting.equals("quota")) {
        fs.setQuota(path, new Quota(Quota.UNLIMITED, 10));
      } else {
        run("snapshot schedule --every 1d --keep 7d " + path).mustBe(0);
      }
      assertThat(mount.errno(rename)).isEqualTo(Errno.EBUSY);
    }
    run("mv /" + name + "/d /" + name + "-out").mustFail(4, setting);
    assertThat(fs.exists("/" + name + "-out")).isFalse();
  }

  @Test
  void bringsBackATreeThatWasRemovedInParts() {
    fillBeyondOneStep(bucket("/parts") + "/d");
    fs.mkdirs("/parts/d/without/files");
    run("rm -rf /parts/d").mustBe(0);

    run("restore /parts/d").mustBe(0);
    assertThat(fs.usage("/parts/d").files()).isEqualTo(1_100);
    assertThat(fs.exists("/parts/d/without/files")).isTrue();
  }

  @Test
  void restoresASnapshotOverALargeTreeAndEmptiesTheBucket() {
    bucket("/large");
    put("/large/f", "then");
    fs.snapshots().create("/large", "s");
    put("/large/f", "later");
    fillBeyondOneStep("/large/new");

    assertThat(run("snapshot restore --yes /large s").mustBe(2).err()).contains("leasefs restore");
    run("restore --yes /large --id s").mustBe(0);
    assertThat(describe("/large")).containsExactly("/large/f then");
    assertThat(kinds("/large")).containsExactly("current", "old", "old", "directory");
    assertThat(kinds("-r /large")).hasSize(3 + 2 * 1_100);

    run("versioning rm --old /large").mustFail(4, "is a directory");
    run("versioning rm -r /large").mustFail(2, "give one of");
    assertThat(run("versioning rm --old -r /large").mustBe(2).err()).contains("2202 versions");
    run("versioning rm --old -r --yes /large").mustBe(0);
    assertThat(kinds("-r /large")).containsExactly("current");
    fs.snapshots().delete("/large", "s");
    run("versioning rm --all -r --yes /large").mustBe(0);
    run("rm -rf /large").mustBe(0);
  }

  @Test
  void deletingOldVersionsBringsNoFileBackAndSparesCurrentOnes() {
    bucket("/spare");
    put("/spare/d/f", "one");
    put("/spare/d/f", "two");
    put("/spare/d/f", "three");
    fs.rename("/spare/d", "/spare/e", false);
    put("/spare/linked", "linked");
    fs.createLink("/spare/other", "/spare/linked");
    fs.delete("/spare/linked");
    fs.createLink("/spare/linked", "/spare/other");
    List<String> before = describe("/spare");

    run("versioning rm --old -r --yes /spare").mustBe(0);
    assertThat(describe("/spare")).isEqualTo(before);
    run("versioning ls /spare/d").mustFail(3, "has no versions");
  }

  @Test
  void listsPresentAndFormerDirectoriesOnceInTheOrderOfNames() {
    bucket("/order");
    for (String key : List.of("a/f", "a/f", "a.b/f", "a.b/f", "b/f", "c", "d/f", "e/f", "f")) {
      put("/order/" + key, "");
    }
    run("rm -rf /order/b /order/d").mustBe(0);
    put("/order/d", "a file where a directory was");

    assertThat(run("versioning ls -o name /order").mustBe(0).outLines())
        .map(path -> path.substring("/order/".length()))
        .containsExactly("a", "a.b", "b", "c", "d", "d", "e", "f");
    assertThat(run("versioning rm --all -r --yes /order").mustBe(0).out())
        .contains("removed 12 versions");
    assertThat(kinds("-r /order")).isEmpty();
  }

  @Test
  void doesNotWeakenALockByAnOmittedUnitOrMode() {
    fs.mkdirs("/strict");
    run("versioning enable --yes --object-lock --retain 30d --mode compliance /strict").mustBe(0);
    run("versioning enable --yes --retain 30 /strict").mustFail(2, "needs a unit");
    run("retention set --for 30 /strict/f").mustFail(2, "needs a unit");
    run("versioning enable --retain 60d /strict").mustFail(2, "nobody can undo");
    assertThat(run("versioning enable --yes --retain 60d /strict").mustBe(0).out())
        .contains("compliance", "60d");
    assertThat(run("versioning enable --retain 60d --mode governance /strict").mustBe(0).out())
        .contains("governance");
  }

  @Test
  void warnsThatANewDefaultRetentionLeavesExistingFilesAsTheyAre() {
    put("/had/d/f", "before");
    String enable = "versioning enable --yes --object-lock --retain 30d /had";
    assertThat(run(enable).mustBe(0).err().lines())
        .containsExactly(
            "leasefs: versioning enable: the default retention does not lock the files that /had"
                + " already has; lock each with"
                + " 'leasefs retention set --for 30d --mode governance PATH'");
    assertThat(run(enable).mustBe(0).err()).isEmpty();
    assertThat(run("versioning enable --retain none /had").mustBe(0).err()).isEmpty();
    assertThat(run("versioning enable -q --retain 1h /had").mustBe(0).err()).contains("--for 1h");
    assertThat(
            cluster
                .shell()
                .answer("n", "versioning", "enable", "--retain=2d", "--mode=compliance", "/had")
                .err())
        .containsSubsequence("--for 2d --mode compliance", "[y/N]");

    fs.mkdirs("/had-none/d");
    assertThat(run(enable + "-none").mustBe(0).err()).isEmpty();
  }

  @Test
  void reportsLockedVersionsAndDeletesTheRest() {
    fs.mkdirs("/locked");
    run("versioning enable --yes --object-lock --retain 1d /locked").mustBe(0);
    run("versioning enable --retain 1h --mode compliance /locked").mustFail(2, "nobody can undo");
    assertThat(run("versioning enable --object-lock /locked").out()).contains("governance");
    put("/locked/f", "locked");
    String id = fs.stat("/locked/f").versionId().text();
    assertThat(run("stat /locked/f").out()).contains(id, "governance", "retainUntil");
    run("versioning enable --retain none /locked").mustBe(0);
    put("/locked/f", "free");
    run("retention set --for 1h --mode compliance /locked/f").mustFail(2, "nobody can undo");
    run("retention set --for 99999999999d /locked/f").mustFail(2, "at most");
    run("retention set --for 0 /locked/f").mustFail(2, "at least 1");
    fs.delete("/locked/f");

    assertThat(run("versioning rm --all --yes /locked/f").mustBe(5).out())
        .contains("removed 1 version; 1 is locked");
    assertThat(kinds("/locked/f")).containsExactly("marker", "old");
    run("retention clear /locked/f --id " + id).mustBe(5);
    assertThat(run("retention hold /locked/f --id " + id).mustBe(0).out()).contains("legal hold");
    run("versioning rm --yes --bypass-governance /locked/f --id " + id).mustBe(5);
    run("retention release /locked/f --id " + id).mustBe(0);
    run("retention set --for 2d /locked/f --id " + id).mustBe(0);
    run("versioning rm --all --yes --bypass-governance /locked/f").mustBe(0);
    run("versioning ls /locked/f").mustFail(3, "has no versions");
  }

  @Test
  void thePartsOfAnUploadAreNotVersions() {
    put(bucket("/upload") + "/f", "content");
    fs.mkdirs("/upload/.leasefs-s3-0123");
    put("/upload/.leasefs-s3-0123/1", "part");

    assertThat(kinds("-r /upload")).containsExactly("current");
    run("versioning rm --all -r --yes /upload").mustBe(0);
    assertThat(cat("/upload/.leasefs-s3-0123/1")).isEqualTo("part");
  }

  @Test
  void aFileIdDoesNotGetAroundAPolicyOnTheNullVersion() throws Exception {
    put("/policy/f", "original");
    String fileId = VersionId.of(fs.stat("/policy/f").id()).text();
    put(bucket("/policy") + "/f", "later");
    AccessKey key = AccessKey.random();
    LeaseFsConfig config = LeaseFsConfig.of(List.of(cluster.masterAddress()));
    try (S3Gateway gateway = S3Gateway.start(GatewayConfig.onLoopback(config, key))) {
      SigningClient s3 = new SigningClient(gateway.endpoint(), key);
      String policy =
          """
          {"Statement": {"Effect": "Deny", "Principal": "*", "Action": "s3:*ObjectVersion",
           "Resource": "*", "Condition": {"StringEquals": {"s3:VersionId": "null"}}}}\
          """;
      s3.send("PUT", "/policy", Map.of("policy", ""), policy, 204);

      s3.send("DELETE", "/policy/f", Map.of("versionId", "null"), "", 403);
      s3.send("DELETE", "/policy/f", Map.of("versionId", fileId), "");
      assertThat(kinds("/policy/f")).containsExactly("current", "old");
      s3.send("GET", "/policy/f", Map.of("versionId", fileId), "", 404);
    }
  }

  @Test
  void aLifecyclePassKeepsTheNewestVersionsIfTheNullVersionIsReplacedBetweenItsSteps() {
    String path = bucket("/lifecycle") + "/f";
    putVersions(path, 1_005);
    run("versioning suspend /lifecycle").mustBe(0);
    put(path, "null");
    run("versioning enable /lifecycle").mustBe(0);
    put(path, "kept");
    put(path, "kept too");
    ExpiryPass pass = passThatKeepsTwo("/lifecycle");

    assertThat(pass.step(Long.MAX_VALUE).versions()).isEqualTo(997);
    run("versioning suspend /lifecycle").mustBe(0);
    put(path, "another null");
    assertThat(pass.step(Long.MAX_VALUE).versions()).isEqualTo(8);
    assertThat(kinds(path)).containsExactly("current", "old", "old");
  }

  @Test
  void aLifecyclePassKeepsAVersionThatHasBecomeOneOfTheNewestSinceItCounted() {
    String path = bucket("/recount") + "/f";
    putVersions(path, 1_005);
    ExpiryPass pass = passThatKeepsTwo("/recount");
    assertThat(pass.step(Long.MAX_VALUE).versions()).isEqualTo(997);

    var left = fs.versions().listOld("/recount", "", "", "", Optional.empty(), 3).versions();
    fs.versions().delete(path, left.get(1).id(), false);
    assertThat(pass.step(Long.MAX_VALUE).versions()).isEqualTo(4);
    assertThat(kinds(path)).containsExactly("current", "old", "old");
  }

  private ExpiryPass passThatKeepsTwo(String bucket) {
    String rules =
        """
        <LifecycleConfiguration><Rule><Status>Enabled</Status><NoncurrentVersionExpiration>
        <NewerNoncurrentVersions>2</NewerNoncurrentVersions>
        </NoncurrentVersionExpiration></Rule></LifecycleConfiguration>\
        """;
    return new ExpiryPass(
        new ObjectStore(fs, "", false).expirations(fs.stat(bucket)),
        LifecycleRules.parse(rules.getBytes(UTF_8)));
  }

  private void putVersions(String path, int count) {
    try (BulkWriter writer = fs.bulkWriter()) {
      for (int i = 0; i < count; i++) {
        var _ =
            writer.put(
                path,
                ByteBuffer.allocate(0),
                CreateOptions.DEFAULT,
                true,
                Optional.empty(),
                PublishOptions.NONE);
      }
    }
  }

  private void fillBeyondOneStep(String directory) {
    fs.mkdirs(directory);
    try (BulkWriter writer = fs.bulkWriter()) {
      for (int i = 0; i < 1_100; i++) {
        var _ = writer.put(directory + "/" + i, ByteBuffer.allocate(0), CreateOptions.DEFAULT);
      }
    }
  }

  private String bucket(String path) {
    fs.mkdirs(path);
    run("versioning enable --yes " + path).mustBe(0);
    return path;
  }

  /** The column KIND of {@code versioning ls}. */
  private static List<String> kinds(String arguments) {
    return run("versioning ls " + arguments).mustBe(0).outLines().stream()
        .skip(1)
        .map(line -> Splitter.onPattern("  +").splitToList(line).get(2))
        .toList();
  }

  private List<String> describe(String directory) {
    List<String> lines = new ArrayList<>();
    for (FileStatus child : fs.entries(directory)) {
      String path = child.path().text();
      lines.addAll(child.isDirectory() ? describe(path) : List.of(path + " " + cat(path)));
    }
    return lines;
  }

  /** A mount leaves a trash entry for each directory, and a gateway leaves none. */
  private void removeOneByOne(String path, boolean asAGateway) {
    boolean directory = fs.stat(path).isDirectory();
    if (directory) {
      fs.entries(path).forEach(child -> removeOneByOne(child.path().text(), asAGateway));
    }
    PathChange removal =
        asAGateway && !directory
            ? new PathChange.DeleteVersion(Optional.empty(), false)
            : new PathChange.Delete(false, true, !asAGateway);
    fs.apply(List.of(removal.at(new FilePath(path))));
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
