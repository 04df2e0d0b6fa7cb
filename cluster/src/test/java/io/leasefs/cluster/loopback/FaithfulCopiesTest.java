package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.common.model.SpecialFile;
import io.leasefs.common.model.Xattrs;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A copy has its source's content and no wider permissions, or the command says what it lacks. */
@Timeout(120)
class FaithfulCopiesTest {
  private static InProcessCluster cluster;

  @TempDir Path local;
  @AutoClose private final LeaseFs files = cluster.client();

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(3);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void newCopiesGetTheUmaskAndKeepTheStickyBit() throws Exception {
    String expected = bash("mkdir u; : >u/f; mkdir u/d; chmod +t u/d; stat -c %a u/d u/f");
    bash("chmod 1777 u/d; chmod 666 u/f");

    ok("put -r u /put");
    ok("chmod 1777 /put/d");
    ok("chmod 666 /put/f");
    ok("sync u /synced");
    ok("cp -r /put /copied");
    ok("cp --reflink /put/f /cloned");
    ok("get -r /put got");

    assertThat(ok("stat -c %a /synced/d /synced/f").out()).isEqualTo(expected);
    assertThat(ok("stat -c %a /copied/d /copied/f").out()).isEqualTo(expected);
    assertThat(ok("stat -c %a /copied/d /cloned").out()).isEqualTo(expected);
    assertThat(bash("stat -c %a got/d got/f")).isEqualTo(expected);
    assertThat(ok("sync -v u /synced").out()).isEmpty();
  }

  @Test
  void aReplacementIsNeverMoreOpenThanWhatItReplaces() throws Exception {
    bash("mkdir t; echo new >t/f; chmod 644 t/f; chmod 755 t");
    ok("put -r t /public");
    ok("touch -p /private/f");
    ok("chmod 700 /private");
    ok("chown alice:staff /private/f");
    ok("setfacl --set u::rw,u:eve:-,g::r,o::- /private/f");
    String before = ok("getfacl -R /private").out();

    for (String copy :
        new String[] {
          "put -f - /private/f",
          "sync t /private",
          "put -f t/f /private/f",
          "cp -f /public/f /private/f",
          "cp -f --reflink /public/f /private/f",
          "cp -r -f /public/. /private"
        }) {
      ok(copy);
      assertThat(ok("getfacl -R /private").out()).as(copy).isEqualTo(before);
    }

    bash("mkdir -m 700 mine; : >mine/f; chmod 600 mine/f");
    assertThat(ok("sync --get /public mine").err()).contains("narrower permissions");
    ok("get -f /public/f mine/f");
    assertThat(bash("stat -c %a mine mine/f; cat mine/f")).isEqualTo("700\n600\nnew\n");
  }

  @Test
  void whatACopyLacksIsNamed() throws Exception {
    ok("touch -p /rich/f");
    ok("chown alice /rich/f");
    ok("chmod 4755 /rich/f");
    files.setXattr("/rich/f", "user.tag", new byte[1]);

    for (String copy : new String[] {"get -r /rich poor", "cp -r /rich /poor"}) {
      assertThat(ok(copy).err()).contains("owner", "setuid", "extended attributes");
    }

    assertThat(ok("stat -c %a /poor/f").out() + bash("stat -c %a poor/f")).matches("(7..\n){2}");
  }

  @Test
  void aClonedProgramDoesNotGetTheRightsOfItsNewOwner() {
    ok("touch -p /programs/foreign /programs/own");
    ok("chown alice:staff /programs/foreign");
    ok("chmod 6755 /programs/foreign /programs/own");

    ok("cp -r --reflink /programs /programs2");

    assertThat(ok("stat -c %a /programs2/foreign /programs2/own").out()).isEqualTo("755\n6755\n");
  }

  @Test
  void archiveKeepsEverythingInAllDirections() throws Exception {
    assumeTrue(bash("id -u").equals("0\n"), "needs root");
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/setfacl")), "needs setfacl");
    bash(
        """
        mkdir -p t/d; cd t; echo a >d/f; seq 99999 >large; ln d/f hard; ln -s d link; mkfifo pipe
        chown -h nobody:12345 d d/f link pipe; chmod 6755 d/f; chmod 3777 d; chmod 666 pipe
        setfacl -m u:nobody:rw,g:23456:r large; setfacl -m d:u:nobody:rx d
        """);
    for (String name : new String[] {"t/d", "t/d/f", "t/large"}) {
      Files.setAttribute(local.resolve(name), "user:tag", name.getBytes(UTF_8));
    }

    assertThat(ok("put -a t /all").err()).doesNotContain("warning");
    ok("cp -a /all /all2");
    ok("sync -a --remote /all2 /all3");
    ok("get -a /all3 back");

    assertThat(describe("back")).isEqualTo(describe("t"));
    assertThat(Files.getAttribute(local.resolve("back/d/f"), "user:tag"))
        .isEqualTo("t/d/f".getBytes(UTF_8));
    ok("sync -a -c -n t /all3");
    ok("sync -a -c -n --get /all back");

    bash("cd t; chown -h 777 link large; setfacl -b d large; chmod 644 d/f");
    Files.setAttribute(local.resolve("t/large"), "user:tag", new byte[1]);
    run("sync -a -c -n t /all").mustBe(1);
    ok("sync -a t /all");
    ok("sync -a --get /all back");

    assertThat(describe("back")).isEqualTo(describe("t"));
    assertThat(Files.getAttribute(local.resolve("back/large"), "user:tag")).isEqualTo(new byte[1]);
  }

  @Test
  void archiveFailsIfItCannotKeepAnAcl() throws Exception {
    ok("touch /foreign");
    ok("setfacl -m u:no-such-account:- /foreign");

    assertThat(run("get -a /foreign").mustBe(1).err()).contains("its ACL is not copied");
    assertThat(bash("stat -c %a foreign")).isEqualTo("600\n");
  }

  @Test
  void aSpecialFileNeverBecomesARegularOneNorALocalDevice() throws Exception {
    createSpecial("/nodes/pipe", new SpecialFile(0010000, 0));
    createSpecial("/nodes/device", new SpecialFile(0020000, 259));

    ok("cp -r /nodes /nodes2");
    assertThat(run("get -r /nodes2 plain").mustBe(1).err()).contains("pipe: is a pipe");
    assertThat(run("get -a /nodes2 all").mustBe(1).err()).contains("device: is a device");

    assertThat(bash("find plain all ! -type d -printf '%p %y'")).isEqualTo("all/pipe p");
  }

  @Test
  void verificationFailsIfAnythingDiffers() throws Exception {
    bash("mkdir t; echo 1 >t/f");
    ok("sync t /verified");
    ok("sync -c -n t /verified");

    bash("echo 2 >t/f");
    assertThat(run("sync -c -n t /verified").mustBe(1).out()).isEqualTo("copy /verified/f\n");
    ok("sync -n t /verified");

    bash("echo 1 >t/f; mkdir t/d");
    run("sync -c -n t /verified").mustBe(1);
  }

  @Test
  void syncNeverSkipsAFileThatIsOpenForWriting() throws Exception {
    pipe("old".getBytes(UTF_8), "/open/f");
    try (LeaseFsChannel writer = files.newByteChannel("/open/f")) {
      for (String content : new String[] {"one", "two"}) {
        writer.position(0).write(ByteBuffer.wrap(content.getBytes(UTF_8)));
        ok("sync --get /open open");
        assertThat(local.resolve("open/f")).hasContent(content);
      }
    }
  }

  @Test
  void aDownloadFailsIfBytesThatItHasReadAreOverwritten() {
    pipe(new byte[3 << 20], "/overwritten");
    var errors = new ByteArrayOutputStream();

    int exit =
        download(
            "/overwritten",
            errors,
            () -> {
              try (LeaseFsChannel writer = files.newByteChannel("/overwritten")) {
                writer.write(ByteBuffer.wrap(new byte[] {1}));
              }
            });

    assertThat(errors.toString(UTF_8)).contains("/overwritten: changed while it was being read");
    assertThat(exit).isNotZero();
  }

  @Test
  void aDownloadOfAGrowingFileSucceeds() {
    pipe(new byte[3 << 20], "/growing");
    try (FileWriter log = files.append("/growing")) {
      Step append =
          () -> {
            log.write(ByteBuffer.allocate(10));
            log.flush();
          };

      assertThat(download("/growing", OutputStream.nullOutputStream(), append)).isZero();
    }
  }

  @Test
  void theChecksNeedNoLookupForEachFile() throws Exception {
    int count = 40;
    bash("mkdir t; for i in $(seq %d); do echo $i >t/$i; done".formatted(count));
    double before = stats();

    ok("sync t /many");
    ok("sync t /many");
    ok("sync --remote /many /many2");
    ok("get -r /many back");

    assertThat(stats() - before).isBetween(1.0, count - 1.0);
  }

  private static double stats() {
    return cluster.masterMetrics().get("leasefs.rpc.calls").tag("method", "Stat").meters().stream()
        .mapToDouble(meter -> meter.measure().iterator().next().getValue())
        .sum();
  }

  @Test
  @Tag("slow")
  void syncReplacesAFileThatTheClusterHasLost() throws Exception {
    bash("mkdir t; seq 99999 >t/f");
    try (InProcessCluster small = InProcessCluster.start(1, "--replication", "1")) {
      Shell shell = small.shell().in(local);
      shell.run("sync", "t", "/t").mustBe(0);
      small.stopChunkServer("cs1");
      small.startChunkServer("cs2");
      try (LeaseFs client = small.client()) {
        while (LeaseFs.join(client.admin().status()).unavailable() == 0) {
          Thread.sleep(50);
        }
      }

      assertThat(shell.run("sync", "-c", "-n", "t", "/t").mustBe(1).out()).contains("copy /t/f");
      assertThat(shell.run("sync", "t", "/t").mustBe(0).err()).contains("1 copied");
      shell.run("sync", "-c", "-n", "t", "/t").mustBe(0);
    }
  }

  private interface Step {
    void run() throws IOException;
  }

  /** Downloads to standard output, and takes the step when the first bytes arrive. */
  private int download(String path, OutputStream errors, Step meanwhile) {
    OutputStream out =
        new OutputStream() {
          private boolean begun;

          @Override
          public void write(int b) throws IOException {
            if (!begun) {
              begun = true;
              meanwhile.run();
            }
          }
        };
    return cluster.shell().cli(InputStream.nullInputStream(), out, errors).run("get", path, "-");
  }

  private void createSpecial(String path, SpecialFile kind) {
    ok("touch -p " + path);
    Xattrs node = kind.toXattrs();
    node.names().forEach(name -> files.setXattr(path, name, node.get(name).orElseThrow()));
  }

  private String describe(String tree) throws Exception {
    return bash(
        "cd " + tree + "; find . -printf '%P %y %m %u %g %n %Ts %l\\n' | sort; getfacl d large");
  }

  private void pipe(byte[] content, String path) {
    cluster.shell().pipe(content, "put", "-p", "-", path).mustBe(0);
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
}
