package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.lookup.TreeWalk;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Walks of trees share their requests, and give the results of one request for each entry. */
class TreeWalksTest {
  private static final int FILES = 40;
  private static InProcessCluster cluster;
  private static int trees;

  @AutoClose private final LeaseFs fs = cluster.client();

  private final String top = "/tree" + trees++;

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(2);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"chmod -R g+w", "chown -R etl", "setfacl -R -m u:bob:rwX"})
  void changesAreBatchedAndReportedInTheOrderOfTheWalk(String command) {
    fill();
    List<String> order = ok("find " + top).outLines();
    double before = calls("WriteFiles|Set.*");
    assertThat(ok(command + " --json " + top).json())
        .extracting(entry -> entry.getAsJsonObject().get("path").getAsString())
        .isEqualTo(order);
    assertThat(calls("WriteFiles|Set.*") - before).isBetween(1.0, 4.0);
    assertThat(ok("stat -c %a%U " + top + "/b/f0").out()).containsAnyOf("664", "etl");
  }

  @Test
  void aDirectoryThatShutsOutItsOwnerIsChangedAfterItsEntries() {
    ok("touch -p %1$s/a/f %1$s/b/f".formatted(top));
    assertThat(ok("chmod -R 600 --json " + top).json())
        .extracting(entry -> entry.getAsJsonObject().get("path").getAsString())
        .containsExactly(top + "/a/f", top + "/a", top + "/b/f", top + "/b", top);
  }

  @Test
  void eachNameOfAFileIsChangedAlthoughTheConditionOfTheSecondFails() {
    ok("touch -p " + top + "/one");
    fs.createLink(top + "/two", top + "/one");
    assertThat(ok("setfacl -R -m u:bob:r --json " + top).json()).hasSize(3);
    assertThat(ok("getfacl " + top + "/two").out()).contains("user:bob:r--");
  }

  @Test
  void findPrintsOnlyWhatItHasDeleted() {
    fill();
    ok("touch " + top + "/a/kept");
    double before = calls("WriteFiles|Delete");
    CommandLineRun find = run("find " + top + " -mindepth 1 ! -name kept -delete -print").mustBe(1);
    assertThat(calls("WriteFiles|Delete") - before).isBetween(1.0, 4.0);
    assertThat(find.outLines()).hasSize(2 * FILES + 1).endsWith(top + "/b");
    assertThat(find.err()).contains(top + "/a");
    assertThat(ok("find " + top).outLines()).containsExactly(top, top + "/a", top + "/a/kept");
  }

  @Test
  void findKeepsAFileThatIsWrittenAfterItsConditionsWereTested() {
    ok("touch -p %1$s/old %1$s/written".formatted(top));
    OutputStream writesWhenPrinted =
        new OutputStream() {
          private boolean written;

          @Override
          public void write(int value) {
            if (!written) {
              written = true;
              cluster.shell().pipe(new byte[3], "append", "-", top + "/written").mustBe(0);
            }
          }
        };
    var err = new ByteArrayOutputStream();
    var find = cluster.shell().cli(InputStream.nullInputStream(), writesWhenPrinted, err);
    assertThat(find.run("find", top, "-type", "f", "-size", "0", "-print0", "-delete")).isOne();
    assertThat(err.toString(UTF_8)).contains(top + "/written");
    assertThat(ok("find " + top).outLines()).containsExactly(top, top + "/written");
  }

  @Test
  void findSeesThatItsDeletionsHaveEmptiedADirectory() {
    ok("mkdir -p %1$s/a/b %1$s/a/c".formatted(top));
    ok("find " + top + " -empty -delete");
    assertThat(fs.exists(top)).isFalse();
  }

  @Test
  void duShowsEachDirectoryAfterItsEntries() {
    fill();
    List<String> paths = ok("du -a -o name " + top).outLines();
    assertThat(paths).hasSize(2 * FILES + 3).endsWith(top + "/b", top);
    assertThat(paths.subList(0, FILES)).isSorted().allMatch(path -> path.startsWith(top + "/a/"));
  }

  @Test
  void theWalkerStartsABoundedNumberOfListingsAhead() {
    fs.mkdirs(top);
    InternalAccess.masters(fs)
        .sendAll(
            "mkdir",
            IntStream.range(0, 100)
                .mapToObj(i -> new PathChange.Mkdir(false, 0755).at(FilePath.parse(top + "/" + i)))
                .toList(),
            outcome -> assertThat(outcome).isInstanceOf(SmallFiles.Succeeded.class));
    List<FileStatus> started = new ArrayList<>();
    TreeWalk walk =
        new TreeWalk(
            fs.list(top),
            1,
            directory -> {
              started.add(directory);
              return Collections.emptyIterator();
            });
    assertThat(walk.next().path().name()).isEqualTo("0");
    assertThat(started).hasSize(32);
    assertThat(walk).toIterable().hasSize(99);
  }

  @Test
  void onlyTheWalkerOfTheJdkGetsListedAttributes() throws IOException {
    fill();
    URI uri = URI.create("leasefs://" + cluster.masterAddress() + "/");
    try (FileSystem files = FileSystems.newFileSystem(uri, Map.of());
        Stream<Path> walk = Files.walk(files.getPath(top));
        Stream<Path> list = Files.list(files.getPath(top, "a"))) {
      double before = calls("Stat");
      List<Path> walked = walk.toList();
      assertThat(calls("Stat") - before).isLessThan(FILES / 4.0);
      assertThat(walked).hasSize(2 * FILES + 3);

      List<Path> earlier = List.of(walked.getLast(), list.toList().getFirst());
      fs.delete(top, true, true);
      for (Path path : earlier) {
        assertThatThrownBy(() -> Files.size(path)).isInstanceOf(NoSuchFileException.class);
      }
    }
  }

  @Test
  void aWalkSeesWhatItsVisitorHasWritten() throws IOException {
    ok("touch -p %1$s/a %1$s/b".formatted(top));
    URI uri = URI.create("leasefs://" + cluster.masterAddress() + "/");
    try (FileSystem files = FileSystems.newFileSystem(uri, Map.of());
        Stream<Path> empty =
            Files.find(files.getPath(top), 1, (_, it) -> it.isRegularFile() && it.size() == 0)) {
      Iterator<Path> found = empty.iterator();
      Files.writeString(found.next().resolveSibling("b"), "written");
      assertThat(found).isExhausted();
    }
  }

  private void fill() {
    StringBuilder command = new StringBuilder("touch -p");
    for (int i = 0; i < FILES; i++) {
      command.append(" %1$s/a/f%2$d %1$s/b/f%2$d".formatted(top, i));
    }
    ok(command.toString());
  }

  private static double calls(String methods) {
    return cluster.masterMetrics().get("leasefs.rpc.calls").meters().stream()
        .filter(meter -> String.valueOf(meter.getId().getTag("method")).matches(methods))
        .mapToDouble(meter -> meter.measure().iterator().next().getValue())
        .sum();
  }

  private static CommandLineRun run(String line) {
    return cluster.shell().run(line.split(" ", -1));
  }

  private static CommandLineRun ok(String line) {
    return run(line).mustBe(0);
  }
}
