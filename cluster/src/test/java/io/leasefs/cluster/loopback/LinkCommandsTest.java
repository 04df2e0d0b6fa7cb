package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands show and copy links, and never follow the symbolic links of the cluster. */
class LinkCommandsTest {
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

  private void createTree(String top) {
    cluster.shell().pipe("a".getBytes(UTF_8), "put", "-p", "-", top + "/file").mustBe(0);
    ok("ln -s file " + top + "/link");
    ok("ln -s ../gone/ " + top);
  }

  private String target(String link) throws IOException {
    return Files.readSymbolicLink(local.resolve(link)).toString();
  }

  @Test
  void linksAreShownAsLinks() {
    createTree("/shown");
    assertThat(ok("ls /shown/link").out()).startsWith("l").endsWith("/shown/link -> file\n");
    assertThat(ok("tree /shown").out()).contains("gone -> ../gone/");
    assertThat(ok("stat -c %F /shown/link").out()).isEqualTo("symbolic link\n");
    assertThat(ok("stat -c {linkTarget} /shown/link").out()).isEqualTo("file\n");
    assertThat(ok("find /shown -type l").outLines()).containsExactly("/shown/gone", "/shown/link");
    assertThat(ok("find /shown -type f -o -empty").outLines()).containsExactly("/shown/file");
    ok("test -L /shown/link");
    run("test -f /shown/link").mustBe(10);
  }

  @Test
  void commandsThatWouldFollowALinkRefuseIt() {
    createTree("/named");
    for (String line :
        new String[] {"cat @", "cp @ /named/copy", "get @", "chmod 600 @", "truncate -s 5 @"}) {
      run(line.replace("@", "/named/link")).mustFail(2, "is a symbolic link");
    }
    run("cp -r -f /named/link /named/link").mustFail(2, "onto itself");
    ok("chmod -R go-r /named");
    ok("setrep -R 2 /named");
    assertThat(ok("stat -c %a /named/file /named/link").outLines()).containsExactly("600", "777");
  }

  @Test
  void copiesKeepLinks() throws IOException {
    createTree("/source");
    ok("cp -r /source /copy");
    ok("cp -r -f /copy/gone /copy/link");
    ok("get -r /copy");
    assertThat(target("copy/link")).isEqualTo("../gone");
    ok("get -r /source/link single");
    assertThat(target("single")).isEqualTo("file");
    ok("put -r copy /back");
    assertThat(ok("stat -c {linkTarget} /back/gone").out()).isEqualTo("../gone\n");
  }

  @Test
  void copiesKeepHardLinks() throws IOException {
    createTree("/hard");
    ok("mkdir /hard/d");
    ok("ln /hard/file /hard/d");
    ok("ln /hard/link /hard/d");
    assertThat(run("ln /hard/d /hard/e").err()).contains("/hard/d: is a directory");
    ok("cp -a /hard /hard-copy");
    ok("get -r /hard-copy t");
    assertThat(Files.isSameFile(local.resolve("t/file"), local.resolve("t/d/file"))).isTrue();
    ok("put -r t /hard-back");
    assertThat(
            ok("stat -c %h /hard/file /hard-copy/file /hard-back/file /hard-back/link").outLines())
        .containsOnly("2");
    assertThat(ok("sync t /hard-back").err()).contains("0 copied");
    Files.writeString(local.resolve("t/file"), "longer");
    Files.createLink(local.resolve("t/third"), local.resolve("t/file"));
    ok("sync t /hard-back");
    assertThat(ok("stat -c %h,%s /hard-back/file /hard-back/third").outLines()).containsOnly("3,6");
  }

  @Test
  void syncCopiesALinkOnlyWhenItsTargetChanges() throws IOException {
    createTree("/synced");
    ok("sync --get /synced t");
    assertThat(ok("sync --get /synced t").err()).contains("0 copied", "3 unchanged");
    assertThat(ok("sync t /synced").err()).contains("0 copied", "3 unchanged");
    Files.delete(local.resolve("t/link"));
    Files.createSymbolicLink(local.resolve("t/link"), Path.of("other"));
    assertThat(ok("sync t /synced").err()).contains("1 copied");
    assertThat(ok("ls /synced/link").out()).endsWith("-> other\n");
  }

  @Test
  void downloadedLinkIsNotWrittenThroughLater() throws IOException {
    Path outside = Files.createDirectory(local.resolve("outside"));
    ok("mkdir /swapped");
    ok("ln -s " + outside + " /swapped/d");
    ok("sync --get /swapped t");
    ok("rm /swapped/d");
    ok("touch -p /swapped/d/file");
    assertThat(run("sync --get /swapped t").mustBe(1).err()).contains("d: is a symbolic link");
    ok("sync --get --delete --yes /swapped t");
    assertThat(local.resolve("t/d/file")).exists();
    assertThat(outside).isEmptyDirectory();
  }
}
