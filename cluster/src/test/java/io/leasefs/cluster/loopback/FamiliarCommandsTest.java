package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What users of other systems type first either works or gets a hint that they can act on. */
class FamiliarCommandsTest {
  private static InProcessCluster cluster;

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

  private static void put(String path, String content) {
    cluster.shell().pipe(content.getBytes(UTF_8), "put", "-f", "-p", "-", path).mustBe(0);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "dfs -ls / | is 'leasefs ls /'",
        "getmerge /a b | leasefs cat --glob",
        "count /a | leasefs du -s",
        "mini status | leasefs status",
        "lock list | Did you mean: leasefs lock ls?",
        "list / | Did you mean: leasefs ls?",
        "sync /no/such/source back | add --get"
      })
  void unknownFormNamesItsEquivalent(String line, String hint) {
    CommandLineRun run = run(line);
    assertThat(run.exit()).isNotZero();
    assertThat(run.err()).contains(hint);
  }

  @Test
  void longOptionsDoWhatTheShortOnesDo(@TempDir Path local) throws Exception {
    Files.write(local.resolve("f"), new byte[2048]);
    run("mkdir --parents /long/a").mustBe(0);
    run("put --recursive " + local + " /long/tree").mustBe(0);
    run("put --force " + local.resolve("f") + " /long/tree/f").mustBe(0);
    run("get --force /long/tree/f " + local.resolve("f")).mustBe(0);
    assertThat(run("trash ls -h").mustBe(0).out()).containsPattern("2.0 KiB +file +/long/tree/f");
    assertThat(run("df --human-readable").mustBe(0).out()).contains("iB");
  }

  @Test
  void plainOutputHasTheTermsOfTheManualAndJsonKeepsItsKeys() {
    put("/terms/f", "a");
    assertThat(run("stat /terms").out())
        .containsPattern("directory +true")
        .doesNotContain("folder");
    assertThat(run("stat --json /terms").out()).contains("\"folder\"");
    assertThat(run("chunk get /terms/f#0").out())
        .containsPattern("replication +3")
        .doesNotContain("goal");
    assertThat(run("chunk get --json /terms/f#0").out()).contains("\"goal\"");
  }

  @ParameterizedTest
  @CsvSource({
    "cat, /none",
    "cat, /",
    "mkdir, /codes",
    "rmdir, /codes",
    "mv, /none /b",
    "restore, /none",
    "test, -d /codes/f",
    "node get, cs9",
    "lock get, none",
    "quota get, /none",
    "chunk ls, /none",
    "snapshot create, /codes/f a",
    "trash restore, /none",
    "why, /none",
    "context use, none"
  })
  void helpListsTheCodeWithWhichACommandFails(String command, String arguments) {
    put("/codes/f", "a");
    String code = Integer.toString(run(command + " " + arguments).exit());
    assertThat(CommandTreeTest.exitCodes(command)).contains(code);
  }

  @Test
  void chgrpChangesOnlyTheGroup() {
    put("/group/a", "a");
    run("chown -R etl:old /group").mustBe(0);
    run("chgrp -R new /group").mustBe(0);
    assertThat(run("stat -c %U:%G /group /group/a").outLines())
        .containsExactly("etl:new", "etl:new");
  }

  @Test
  void trashRestoreBringsBackADirectoryOrOneOfItsFiles() {
    put("/removed/e/f", "f");
    run("rm -r -f /removed").mustBe(0);
    assertThat(run("trash ls").out()).containsPattern("1 +directory +/removed");
    run("trash restore /removed/e/f --to /removed-f").mustBe(0);
    assertThat(run("cat /removed-f").out()).isEqualTo("f");
    run("trash restore /removed").mustBe(0);
    assertThat(run("cat /removed/e/f").out()).isEqualTo("f");

    run("rm /removed/e/f").mustBe(0);
    run("rm -r --yes --skip-trash /removed/e").mustBe(0);
    assertThat(run("restore /removed/e/f --to /removed/e/g").mustBe(3).err())
        .contains("mkdir -p /removed/e");
    run("restore /removed/e/f").mustBe(0);
  }

  @Test
  void quotaLsFindsOnlyDirectoriesWithALimit() {
    run("mkdir -p /quotas/a/b /quotas/c").mustBe(0);
    run("quota set --files 10 /quotas/a/b /quotas/c").mustBe(0);
    assertThat(run("quota ls -o name /quotas").mustBe(0).outLines())
        .containsExactly("/quotas/a/b", "/quotas/c");
  }

  @Test
  void syncCopiesWithinTheClusterOnce() {
    put("/from/d/a", "a");
    put("/to/extra", "x");
    assertThat(run("sync --remote --delete /from /to").mustBe(0).err())
        .contains("1 copied", "1 deleted");
    assertThat(run("cat /to/d/a").out()).isEqualTo("a");
    assertThat(run("sync --remote /from /to").mustBe(0).err()).contains("0 copied", "1 unchanged");
    run("sync --remote --delete /from/d /from").mustFail(2, "overlap");
    run("sync --remote /from /from/d").mustFail(2, "overlap");
  }

  @Test
  void syncFromAnEmptySourceAsksBeforeItDeletes() {
    run("mkdir /empty").mustBe(0);
    put("/full/a", "a");
    run("sync --remote --delete /empty /full").mustFail(2, "not confirmed");
    run("test -f /full/a").mustBe(0);
  }

  @Test
  void writerWithoutATokenIsToldWhatZeroMeans() {
    put("/fenced", "a");
    cluster.shell().pipe(new byte[1], "append", "--token", "5", "-", "/fenced").mustBe(0);
    assertThat(cluster.shell().pipe(new byte[1], "append", "-", "/fenced").mustBe(8).err())
        .contains("0 means that none was given");
  }

  @Test
  void nonBreakingSpaceInTheConfigurationIsNamed(@TempDir Path home) throws Exception {
    Path file = home.resolve("config.yaml");
    Shell shell = new Shell(Map.of("HOME", home.toString(), "LEASEFS_CONFIG", file.toString()));
    for (String second : new String[] {"\u00A0 a:", "  a: {masters: \u00A0b}", "  \u00A0a: {}"}) {
      Files.writeString(file, "contexts:\n" + second + "\n");
      shell.run("context", "ls").mustFail(2, "config.yaml:2", "non-breaking space");
    }
    Files.writeString(file, "contexts:\n  a:\u00A0{}\n");
    assertThat(shell.run("context", "ls").mustBe(2).err())
        .contains("config.yaml:2", "ordinary space");
  }
}
