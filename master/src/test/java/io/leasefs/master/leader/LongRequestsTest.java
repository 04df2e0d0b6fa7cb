package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.MILLIS;
import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Throwables;
import io.leasefs.common.api.AdminApi.Finding;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.api.SnapshotApi.Difference;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Requests on trees that are so wide or deep that one attempt of a client is not enough. */
class LongRequestsTest {
  private static final int FILES = 2_400;
  private static final FilePath TOP = FilePath.parse("/d");

  private final World world = World.with("a", "b", "c", "d");
  private int attempts;

  LongRequestsTest() {
    world.checksInvariant = false;
    world.servers.values().forEach(server -> server.reportsSeldom = true);
  }

  @Test
  void fsckContinuesAcrossAttempts() {
    write(FILES);
    world.server("a").kill();
    world.pass(15 * SECOND);
    Supplier<CompletableFuture<List<Finding>>> fsck = () -> world.operator.check(TOP, "", 10_000);
    long before = world.stateReads;
    List<Finding> findings = world.get(fsck.get());

    assertThat(slowly(1500 * MILLIS / (world.stateReads - before), fsck))
        .extracting(Finding::path)
        .containsAll(findings.stream().map(Finding::path).toList());
  }

  @Test
  void fsckStopsWhenNobodyAsksAgain() {
    write(FILES);
    world.server("a").kill();
    world.pass(15 * SECOND);
    long before = world.stateReads;
    world.beforeRead = () -> world.now += 100 * MILLIS;

    var _ = world.operator.check(TOP, "", 10_000);
    world.settle();
    assertThat(world.stateReads - before).isLessThan(FILES / 10);
  }

  @Test
  void fsckDoesNotWalkTheSnapshotsOfADirectoryThatIsNowEmpty() {
    write(300);
    for (int i = 0; i < 10; i++) {
      world.get(world.client.createSnapshot(world.request(), TOP, "s" + i));
    }
    world.get(world.client.delete(world.request(), TOP.child("t"), true, true));
    world.pass(10 * SECOND);
    long before = world.stateReads;

    assertThat(world.get(world.operator.check(FilePath.ROOT, "", 10))).isEmpty();
    assertThat(world.stateReads - before).isLessThan(100);

    world.get(world.operator.drain(new ServerId("a"), false));
    world.server("b").kill();
    world.server("c").kill();
    world.pass(15 * SECOND);
    assertThat(world.get(world.operator.check(FilePath.ROOT, "", 10_000)))
        .extracting(finding -> finding.path().text())
        .contains("/d/.snapshot/s0/t/0", "/d/.snapshot/s9/t/299");
  }

  @Test
  void findingsOfOneFileFitInAMessage() {
    List<FilePath> paths = write(FILES);
    world.get(world.client.concat(world.request(), paths.getFirst(), paths.subList(1, FILES)));
    FilePath directory = FilePath.parse(("/" + "x".repeat(250)).repeat(16));
    world.get(world.client.mkdir(world.request(), directory, true, 0755));
    world.get(world.client.rename(world.request(), paths.getFirst(), directory.child("f"), false));
    world.server("a").kill();
    world.server("b").kill();
    world.pass(15 * SECOND);

    List<Finding> page = world.get(world.operator.check(FilePath.ROOT, "", 10));
    assertThat((long) page.size() * directory.text().length()).isLessThan(8 << 20);
    assertThat(page.getLast().what()).contains("further findings");
  }

  @Test
  void okToStopContinuesAcrossAttempts() {
    write(FILES);
    var one = new MasterApi.Attributes(Optional.of(1), Optional.empty(), Optional.empty());
    world.get(world.client.setAttributes(world.request(), FilePath.parse("/d/t/0"), one));
    world.pass(5 * SECOND);
    var spare =
        world.servers.entrySet().stream()
            .map(entry -> List.of(new ServerId(entry.getKey())))
            .filter(server -> world.get(world.operator.checkStop(server)).isEmpty())
            .findFirst()
            .orElseThrow();
    long before = world.stateReads;
    world.get(world.operator.checkStop(spare));

    long nanosPerRead = 1700 * MILLIS / (world.stateReads - before);
    assertThat(slowly(nanosPerRead, () -> world.operator.checkStop(spare))).isEmpty();
  }

  @Test
  void largeTrashIsCountedOnceAcrossAttempts() {
    write(FILES)
        .forEach(path -> world.get(world.client.delete(world.request(), path, false, false)));
    RequestId id = world.request();
    assertThat(slowly(SECOND, () -> world.client.emptyTrash(id, 0))).isEqualTo(FILES);
  }

  @Test
  void largeCloneReportsItsProgress() {
    write(100);
    RequestId id = world.request();
    FilePath copy = FilePath.parse("/copy");
    world.log.loseQuorum();
    var clone = untilAnswered(() -> world.client.cloneTree(id, TOP, copy, CloneMode.CREATE));
    for (int slices = 0; slices < 3; slices++) {
      world.pass(600 * MILLIS);
      world.log.commitNext();
    }
    world.log.regainQuorum();

    assertThat(world.get(clone).path()).isEqualTo(copy);
    assertThat(attempts).isEqualTo(2);
    assertThat(world.state.usage(copy).files()).isEqualTo(100);
  }

  @Test
  void diffOfTheDeepestTreeNeedsLittleStack() throws Exception {
    FilePath deepest = FilePath.parse("/d" + "/a".repeat(2000));
    world.get(world.client.mkdir(world.request(), deepest, true, 0755));
    world.get(world.client.createSnapshot(world.request(), TOP, "s"));
    world.get(world.client.mkdir(world.request(), deepest.child("new"), false, 0755));
    var diff =
        new FutureTask<>(() ->
            world.get(world.client.diffSnapshots(TOP, "s", Optional.empty(), Optional.empty())));

    Thread.ofPlatform().stackSize(160 << 10).start(diff);
    assertThat(diff.get().entries())
        .extracting(Difference::path)
        .containsExactly("a/".repeat(2000) + "new");
  }

  private List<FilePath> write(int files) {
    List<String> paths = IntStream.range(0, files).mapToObj(i -> "/d/t/" + i).toList();
    world.writeSmallFiles(paths);
    world.pass(2 * SECOND);
    return paths.stream().map(FilePath::parse).toList();
  }

  /** Slows the first attempt down, and expects the master to report progress to it. */
  private <T> T slowly(long nanosPerRead, Supplier<CompletableFuture<T>> request) {
    world.beforeRead = () -> world.now += attempts == 1 ? nanosPerRead : 0;
    T result = world.get(untilAnswered(request));
    assertThat(attempts).isGreaterThan(1);
    return result;
  }

  private <T> CompletableFuture<T> untilAnswered(Supplier<CompletableFuture<T>> request) {
    assertThat(++attempts).isLessThan(10);
    return request
        .get()
        .exceptionallyCompose(failure ->
            Throwables.getRootCause(failure) instanceof LeaseFsException answer
                    && answer.reason() == ErrorReason.WAITING_FOR_COPY
                ? untilAnswered(request)
                : CompletableFuture.failedFuture(failure));
  }
}
