package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the same arguments through a GNU tool and the command of its name, on equal trees. In the
 * arguments, {@code @} stands for the top of the tree.
 */
@Tag("slow")
@Timeout(120)
class GnuComparisonTest {
  private static final String TREE =
      """
      mkdir -p d/sub void; seq 20 >n; printf 'a\\nb\\nc' >cut; : >zero; seq 2000 >d/big.log
      echo x >d/sub/x.log; echo y >d/y.txt; echo h >d/.hidden.log; chmod 750 d/y.txt; chmod 600 cut
      touch -d '9 days ago' n; touch -d '36 hours ago' cut; touch -d '90 minutes ago' zero
      """;

  @TempDir static Path local;
  private static InProcessCluster cluster;
  private static int trees;

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(3);
    createTree("fixed");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "head @/n",
        "head -3 @/n",
        "head -n 3 @/n",
        "head -n3 @/n",
        "head --lines=0 @/n",
        "head -n -3 @/n",
        "head -n -1 @/cut",
        "head -n -0 @/cut",
        "head -n -99 @/n",
        "head -n +3 @/n",
        "head -c 5 @/n",
        "head -c -5 @/n",
        "head -c 1K @/d/big.log",
        "head -n 1 @/n @/zero @/cut",
        "head -q -n 1 @/n @/cut",
        "head -v @/cut",
        "head -n 1 @/missing @/n",
        "tail @/n",
        "tail -3 @/n",
        "tail -n 2 @/cut",
        "tail -n -3 @/n",
        "tail -n +2 @/n",
        "tail -n +0 @/n",
        "tail -n+3 @/cut",
        "tail -n +99 @/n",
        "tail -n 0 @/n",
        "tail -c 5 @/n",
        "tail -c +5 @/n",
        "tail -c -5 @/n",
        "tail -c +999 @/n",
        "tail -n 1 @/n @/cut",
        "tail -q -n +2 @/n @/cut",
        "tail @/zero",
        "tail @/d",
        "stat -c %n:%s:%a:%A:%F:%Y:%% @/n @/zero @/cut",
        "stat --format=%F:%a @/d",
        "ls -1 -t @/zero @/n @/cut",
        "ls -1Sr @/n @/zero @/cut",
        "ls -1d @/d @/void",
        "ls -1 @/missing @/n",
        "ls -1 --glob @/d/*.log",
        "ls -1d --glob @/*/ ",
        "ls -1 --glob @/*/*/[w-z].l?g",
        "ls -1 --glob @/d/.h*",
        "ls -1 --glob @/*.none",
        "tail -n 1 --glob @/d/*.{log,txt}"
      })
  void printsTheSame(String line) throws Exception {
    Result expected = gnu("fixed", line);
    CommandLineRun actual = leasefs("fixed", line);
    assertThat(actual.out()).isEqualTo(expected.out().replace("/\n", "\n"));
    assertThat(actual.exit() == 0).as(actual.err()).isEqualTo(expected.succeeded());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "find @",
        "find @ -name *.log",
        "find @ -name [^n]* -type f",
        "find @ -iname Y.TXT",
        "find @ -path */d/*.log",
        "find @ -name n -o -name cut",
        "find @ ! -type d",
        "find @ -not -name *.log -a -type f",
        "find @ ( -name n -o -name d ) -type f",
        "find @ -name n -o -name cut -print",
        "find @ -name d -prune -o -type f -print",
        "find @ -mindepth 2 -maxdepth 2",
        "find @ -empty",
        "find @ -type f -size +1k",
        "find @ -type f -size -1k",
        "find @ -type f -size 1",
        "find @ -type f -size -6c",
        "find @ -type f -size +1c -size -60c",
        "find @ -type f -size 9k",
        "find @ -mtime -1",
        "find @ -mtime 1",
        "find @ -mtime +1",
        "find @ -mtime +0",
        "find @ -mmin +60",
        "find @ -mmin -100",
        "find @ -newer @/cut",
        "find @/missing @/void"
      })
  void findsTheSame(String line) throws Exception {
    Result expected = gnu("fixed", line);
    CommandLineRun actual = leasefs("fixed", line);
    assertThat(actual.out().lines())
        .containsExactlyInAnyOrderElementsOf(expected.out().lines().toList());
    assertThat(actual.exit() == 0).as(actual.err()).isEqualTo(expected.succeeded());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"du -s @", "du -d 1 @", "du --max-depth=2 @", "du -a @/d", "du -sc @/n @/d"})
  void duNamesTheSamePaths(String line) throws Exception {
    assertThat(leasefs("fixed", line + " -o name").mustBe(0).out().lines())
        .containsExactlyInAnyOrderElementsOf(
            gnu("fixed", line).out().replaceAll("(?m)^\\d+\t", "").lines().toList());
  }

  @Test
  void duTotalCountsEachFileOnce() throws Exception {
    String bytes =
        gnu("fixed", "cat @/n @/d/big.log @/d/sub/x.log @/d/y.txt @/d/.hidden.log").out();
    assertThat(leasefs("fixed", "du -sc @/n @/d/sub @/d").out().lines().toList().getLast().strip())
        .startsWith(bytes.length() + " ");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "rm @/n @/missing @/d @/cut",
        "rm -f @/missing @/n/below @/cut",
        "rm -f",
        "rm -rf @/d @/n",
        "rm -Rf @/void",
        "rm -d @/void @/d",
        "rm --glob @/d/*.log",
        "rm -f @/d/*.log",
        "cp @/n @/cut @/void",
        "cp -R @/d @/new",
        "cp -r @/d @/void",
        "cp -r @/d/. @/void",
        "cp -aT @/d @/void",
        "cp -f @/n @/zero",
        "cp -t @/void @/n @/zero",
        "cp @/d @/new",
        "cp --glob @/d/* @/n @/void",
        "mv @/n @/cut @/void",
        "mv -f @/n @/zero",
        "mv @/d @/void/",
        "mv -t @/void @/n",
        "mv -T @/d @/new",
        "mv @/d @/d/sub",
        "mv @/n @/new/",
        "mv --glob @/d/*.* @/void",
        "truncate -s 4 @/n @/cut",
        "truncate -s -7 @/n @/cut",
        "truncate -s 100 @/n @/zero",
        "truncate -s +3 @/n",
        "truncate -s >20 @/n @/cut",
        "truncate -s /8 @/n",
        "truncate -s %8 @/n @/zero",
        "truncate -s <7 @/n @/cut",
        "truncate -c -s 0 @/missing @/n",
        "chmod 640 @/n @/d/y.txt",
        "chmod +x @/n",
        "chmod -x @/d/y.txt",
        "chmod +w @/cut",
        "chmod =rw @/d/y.txt",
        "chmod u+x-w,g=u @/n",
        "chmod -R go=,a+X @/d",
        "chmod +t @/void",
        "find @ -name *.log -delete",
        "find @/d -type f -o -empty -o -name sub -delete",
        "find @ -mindepth 1 ! -name y.txt -delete"
      })
  void changesTheTreeInTheSameWay(String line) throws Exception {
    String tree = "tree" + trees++;
    createTree(tree);
    Result expected = gnu(tree, line);
    CommandLineRun actual = leasefs(tree, line);
    assertThat(actual.exit() == 0).as(actual.err()).isEqualTo(expected.succeeded());
    assertThat(describe(tree)).containsExactlyInAnyOrderElementsOf(describeLocal(tree));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "head -n 1 -c 1 @/n",
        "tail -n 1x @/n",
        "stat -c %b @/n",
        "stat -c %10s @/n",
        "stat --format {size} @/n",
        "ls -t -S @",
        "truncate -s /0 @/n",
        "find @ -perm 644",
        "find @ -mount",
        "find @ -delete -name n",
        "find -delete",
        "find @ -name [[:alpha:]]",
        "find @ ( -name n",
        "find @ -name n -or",
        "rm -r --skip-trash -f @/d"
      })
  void refusesWhatItCannotDo(String line) {
    assertThat(leasefs("fixed", line).mustBe(2).out()).isEmpty();
  }

  @Test
  void existingTargetsSurviveNoClobber() throws Exception {
    createTree("clobber");
    leasefs("clobber", "cp -n -f @/n @/cut").mustBe(0);
    leasefs("clobber", "mv -n @/n @/cut").mustBe(0);
    leasefs("clobber", "cp -rnT @/d @/d").mustBe(2);
    assertThat(describe("clobber")).containsExactlyInAnyOrderElementsOf(describeLocal("clobber"));
  }

  @Test
  void missingNameThatLooksLikeAPatternGetsAHint() {
    assertThat(leasefs("fixed", "rm -f @/d/*.log").mustBe(0).err()).contains("--glob");
    assertThat(leasefs("fixed", "cat @/d/*.log").mustBe(3).err()).contains("--glob");
  }

  @Test
  void urisNameThePathAndTheMaster() {
    Shell shell = cluster.shell().in(local);
    assertThat(shell.run("head", "-1", "leasefs:///fixed/n").mustBe(0).out()).isEqualTo("1\n");
    shell.run("put", "fixed/n", "leasefs:///by%20uri").mustBe(0);
    assertThat(shell.run("get", "leasefs:///by%20uri", "-").mustBe(0).out()).endsWith("20\n");
    shell.run("put", "leasefs:///fixed/n", "/x").mustFail(2, "a local path is expected");
    shell
        .run("cp", "leasefs://127.0.0.1:1/a", "leasefs://127.0.0.1:2/b")
        .mustFail(2, "another master than 127.0.0.1:1");
  }

  @Test
  void walkGoesOnWhenADirectoryVanishes() throws Exception {
    createTree("changing");
    var out =
        new ByteArrayOutputStream() {
          @Override
          public synchronized void write(byte[] bytes, int offset, int length) {
            super.write(bytes, offset, length);
            if (toString(UTF_8).endsWith("/changing/cut\0")) {
              leasefs("changing", "rm -rf @/d").mustBe(0);
            }
          }
        };
    var err = new ByteArrayOutputStream();
    int exit =
        cluster
            .shell()
            .cli(InputStream.nullInputStream(), out, err)
            .run("find", "/changing", "-print0");
    assertThat(out.toString(UTF_8)).contains("/changing/zero").doesNotContain("big.log");
    assertThat(err.toString(UTF_8)).contains("/changing/d: no such file");
    assertThat(exit).isEqualTo(1);
  }

  private record Result(boolean succeeded, String out) {}

  private static void createTree(String name) throws Exception {
    assertThat(bash("set -e; mkdir " + name + "; cd " + name + "\n" + TREE).succeeded()).isTrue();
    cluster.shell().in(local).run("put", "-r", name, "/" + name).mustBe(0);
  }

  private static CommandLineRun leasefs(String tree, String line) {
    return cluster.shell().run(line.replace("@", "/" + tree).strip().split(" ", -1));
  }

  /** With --glob, the shell expands the patterns. */
  private static Result gnu(String tree, String line) throws Exception {
    String quote = line.contains("--glob") ? "" : "'";
    Result result =
        bash(
            Arrays.stream(
                    line.replace(" --glob", "").replace("@", "./" + tree).strip().split(" ", -1))
                .map(word -> quote + word + quote)
                .collect(Collectors.joining(" ")));
    return new Result(result.succeeded(), result.out().replace("./" + tree, "/" + tree));
  }

  private static List<String> describe(String tree) {
    String paths = leasefs(tree, "find @").out().replace('\n', ' ');
    return leasefs(tree, "stat -c %n:%a:%F:%s " + paths).mustBe(0).out().lines().toList();
  }

  private static List<String> describeLocal(String tree) throws Exception {
    String all = bash("find " + tree + " -exec stat -c /%n:%a:%F:%s {} +").out();
    return all.replaceAll("directory:\\d+", "directory:0").lines().toList();
  }

  private static Result bash(String script) throws Exception {
    Process bash =
        new ProcessBuilder("bash", "-c", "umask 022; " + script)
            .directory(local.toFile())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    String out = new String(bash.getInputStream().readAllBytes(), UTF_8);
    return new Result(bash.waitFor() == 0, out);
  }
}
