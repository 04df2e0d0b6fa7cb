package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclSpec;
import io.leasefs.common.model.FileStatus;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands show, change and copy ACLs, and the NIO provider respects them. */
class AclCommandsTest {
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

  @Test
  void entriesAreAddedShownAndRemoved() {
    put("/edit/file");
    ok("setfacl -R -m u:maX:rwX,d:g:staff:rX /edit");
    assertThat(acl("/edit/file"))
        .isEqualTo("user::rw-,user:maX:rw-,group::r--,mask::rw-,other::r--");
    assertThat(acl("/edit")).contains("user:maX:rwx", "default:group:staff:r-x");
    assertThat(ok("ls -l /edit").out()).startsWith("-rw-rw-r--+ ");
    assertThat(ok("stat /edit/file").out()).contains("user:maX:rw-");
    assertThat(ok("getfacl --json -R /edit").out()).startsWith("[").contains("\"group:staff:r-x\"");

    ok("chmod g-w /edit/file");
    assertThat(ok("getfacl /edit/file").outLines())
        .contains("# file: /edit/file", "user:maX:rw-\t#effective:r--");
    ok("setfacl -k -x u:maX /edit");
    assertThat(acl("/edit")).isEqualTo("user::rwx,group::r-x,mask::r-x,other::r-x");
    ok("setfacl -R -b /edit");
    assertThat(ok("getfacl -R -s /edit").out()).isEmpty();
    assertThat(ok("stat -c %a /edit /edit/file").outLines()).containsExactly("755", "644");
  }

  @Test
  void setTakesTheOutputOfGetfacl() {
    ok("mkdir /original /twin");
    ok("setfacl -m u:alice:rwx,m::r,d:u:bob:r /original");
    cluster.shell().run("setfacl", "--set", ok("getfacl /original").out(), "/twin").mustBe(0);
    assertThat(acl("/twin")).isEqualTo(acl("/original"));
  }

  @Test
  void aMaskThatLimitsNamedEntriesCannotBeRemoved() {
    ok("mkdir /masked");
    ok("setfacl -m u:bob:rwx,m::r,d:u:bob:rwx,d:m::r /masked");

    run("setfacl -x m:: /masked").mustFail(2, "needs the entry mask::");
    run("setfacl -x d:m:: /masked").mustFail(2, "needs the entry mask::");

    assertThat(acl("/masked")).contains(",mask::r--", "default:mask::r--");
    ok("setfacl -x u:bob,m:: /masked");
  }

  @Test
  void anAclThatWasComputedBeforeARemovalDoesNotUndoIt() {
    ok("mkdir /raced");
    ok("setfacl -m u:eve:rwx /raced");
    try (LeaseFs files = cluster.client()) {
      FileStatus seen = files.stat("/raced");
      Function<FileStatus, Acl> addBob =
          entry -> AclSpec.parse("u:bob:r").addTo(entry.acl(), entry.mode());
      ok("setfacl -x u:eve /raced");

      assertThatThrownBy(() -> files.changeAcl(seen, addBob.apply(seen)))
          .isInstanceOfSatisfying(
              LeaseFsException.class,
              e -> assertThat(e.reason()).isEqualTo(ErrorReason.CONDITION_FAILED));
      files.editAcl(seen, addBob);
    }

    assertThat(acl("/raced")).contains("user:bob:r--").doesNotContain("eve");
  }

  @Test
  void modesHaveSetuidSetgidAndStickyBits() {
    ok("mkdir --mode 2770 /special");
    ok("touch /special/f");
    ok("chmod 4755 /special/f");
    assertThat(ok("stat -c %a /special /special/f").outLines()).containsExactly("2770", "4755");
    assertThat(ok("ls -d /special").out()).startsWith("drwxrws--- ");

    ok("chmod u-s,g+s /special/f");
    ok("chmod g=rx,+t /special");
    assertThat(ok("stat -c %a /special /special/f").outLines()).containsExactly("3750", "2755");
  }

  @Test
  void badInputChangesNothing() {
    put("/bad/file");
    ok("ln -s file /bad/link");
    run("setfacl /bad/file").mustFail(2, "give one of");
    run("setfacl -m alice:rw /bad/file").mustFail(2, "not an ACL entry");
    run("setfacl --set  /bad/file").mustFail(2, "is empty");
    run("setfacl --set u:alice:r /bad/file").mustFail(2, "/bad/file: an ACL needs");
    run("setfacl -d -m u:alice:r /bad/file").mustFail(2, "only a directory");
    run("setfacl -m u:alice:r /bad/link").mustFail(2, "is a symbolic link");
    assertThat(ok("getfacl -R -s /bad").out()).isEmpty();
  }

  @Test
  void newEntriesGetTheDefaultAclWithoutAUmask() {
    ok("mkdir /team");
    ok("setfacl -d -m u:alice:rwx,o::- /team");
    ok("mkdir /team/d");
    ok("touch /team/touched");
    put("/team/piped");
    assertThat(ok("stat -c %a /team/d /team/touched /team/piped").outLines())
        .containsExactly("770", "660", "660");
  }

  @Test
  void copiesInTheClusterKeepAcls() {
    put("/from/shared");
    put("/from/sub/plain");
    ok("setfacl -m u:alice:rw,g::- /from/shared");
    ok("setfacl -m u:bob:-,d:u:alice:rwx /from/sub");
    ok("mkdir /open");
    ok("setfacl -m " + cluster.masterAddress() + " -dm u:eve:rwx /open");
    int number = 0;
    for (String copy :
        List.of(
            "cp -r /from /to",
            "cp -a /from /open/to",
            "cp -a --reflink /from /open/to",
            "sync -a --remote /from /open/to")) {
      String line = copy + ++number;
      ok(line);
      assertThat(acl("-R " + line.substring(line.lastIndexOf(' ') + 1)))
          .as(line)
          .isEqualTo(acl("-R /from"));
    }

    ok("cp /from/sub/plain /open");
    assertThat(acl("/open/plain")).contains("user:eve:rwx");
    ok("setfacl -b /from/shared");
    ok("setfacl -x u:bob -m u:carol:- /from/sub");
    ok("sync -a --remote /from /open/to4");
    assertThat(acl("-R /open/to4")).isEqualTo(acl("-R /from"));
  }

  @Test
  void aDownloadNarrowsTheModeAndSaysSo() throws Exception {
    put("/down/file");
    ok("setfacl -m u:alice:rw,g::-,o::- /down/file");
    assertThat(ok("get /down/file").err()).contains("/down/file: warning: its ACL is not copied");
    ok("sync --get /down tree");
    for (String copy : List.of("file", "tree/file")) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(local.resolve(copy))))
          .isEqualTo("rw-------");
    }
    assertThat(ok("sync --get --dry-run /down tree").out()).isEmpty();
  }

  @Test
  void anUploadNarrowsTheModeAndSaysSo() throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/setfacl")), "needs setfacl");
    Path file = Files.writeString(Files.createDirectory(local.resolve("up")).resolve("file"), "a");
    Process setfacl =
        new ProcessBuilder(
                "/usr/bin/setfacl", "--set", "u::rw,u:7:rw,u:8:r,g::rw,o::-", file.toString())
            .start();
    assumeTrue(setfacl.waitFor() == 0, "needs a file system with ACLs");
    assertThat(ok("put up/file /single").err()).contains("file: warning: its ACL is not copied");
    ok("put -r up /up");
    assertThat(ok("stat -c %a /single /up/file").outLines()).containsExactly("640", "640");
  }

  @Test
  void anUploadNeverOpensWhatADefaultAclWithholds() throws Exception {
    Path sub = Files.createDirectories(local.resolve("site/sub"));
    Files.setPosixFilePermissions(sub, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.setPosixFilePermissions(
        Files.writeString(sub.resolve("file"), "a"), PosixFilePermissions.fromString("rw-r--r--"));
    ok("mkdir /closed");
    ok("setfacl -d -m o::- /closed");
    ok("sync site /closed/site");
    assertThat(ok("sync -v site /closed/site").out()).isEmpty();
    assertThat(ok("stat -c %a /closed/site/sub /closed/site/sub/file").outLines())
        .containsExactly("750", "640");
  }

  @Test
  void theNioProviderInheritsAndCopiesAcls() throws Exception {
    put("/nio/source");
    ok("mkdir /nio/team");
    ok("setfacl -m u:alice:rw,g::-,o::- /nio/source");
    ok("setfacl -d -m u:bob:rwx,o::- /nio/team");
    URI uri = URI.create("leasefs://" + cluster.masterAddress() + "/");
    try (FileSystem files = FileSystems.newFileSystem(uri, Map.of())) {
      Path team = files.getPath("/nio/team");
      Files.createFile(Files.createDirectory(team.resolve("d")).resolve("f"));
      Files.copy(files.getPath("/nio/source"), team.resolve("cloned"));
      ok("setrep 1 /nio/source");
      Files.copy(files.getPath("/nio/source"), team.resolve("copied"));
    }
    assertThat(ok("stat -c %a /nio/team/d /nio/team/d/f").outLines()).containsExactly("770", "660");
    assertThat(List.of(acl("/nio/team/cloned"), acl("/nio/team/copied")))
        .containsOnly(acl("/nio/source"));
  }

  private String acl(String arguments) {
    return String.join(",", ok("getfacl -c " + arguments).out().strip().lines().toList());
  }

  private void put(String path) {
    cluster.shell().pipe("a".getBytes(UTF_8), "put", "-p", "-", path).mustBe(0);
  }

  private CommandLineRun run(String line) {
    return cluster.shell().in(local).run(line.split(" ", -1));
  }

  private CommandLineRun ok(String line) {
    return run(line).mustBe(0);
  }
}
