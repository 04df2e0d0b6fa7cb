package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.AdminApi.Finding;
import io.leasefs.common.api.AdminApi.Severity;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.api.Heartbeat.SettledCommand;
import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.master.leader.World.Copy;
import io.leasefs.master.leader.World.FakeServer;
import io.leasefs.master.log.Operation;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** A restored master and replicas that have moved on. The log is the backup in each test. */
class RestoreScenariosTest {
  private static final FilePath FILE = FilePath.parse("/f");
  private static final long AFTER_CONCAT = 1_000_000_001;

  private final World world = World.with("cs1", "cs2", "cs3");

  @Test
  void restoredMasterIsReadOnlyInEveryTermWithoutAWitness() {
    world.closed("/f");
    world.servers.values().forEach(FakeServer::freeze);
    restore(world);
    for (int term = 0; term < 2; term++) {
      long end = world.state.lastApplied();
      assertThat(
              world.refusal(
                  world.client.openLockSession("job", 10 * SECOND, false, Optional.empty())))
          .isEqualTo(ErrorCode.LOG_SHORT);
      assertThat(world.refusal(world.client.delete(world.request(), FILE, false, true)))
          .isEqualTo(ErrorCode.LOG_SHORT);
      world.pass(100 * SECOND);
      assertThat(world.state.lastApplied()).isEqualTo(end);
      world.log.lead();
    }
    raise(world);
    world.log.lead();
    world.get(world.client.delete(world.request(), FILE, false, true));
  }

  @Test
  void secondRestoreIssuesLargerOrdinalsWithoutAWitness() {
    World first = World.with();
    restore(first);
    raise(first);
    for (int i = 0; i < 10; i++) {
      newOrdinal(first);
    }
    World second = World.with();
    second.pass(first.now - second.now);
    restore(second);
    raise(second);

    assertThat(newOrdinal(second)).isGreaterThan(newOrdinal(first));

    second.server("cs1").highestOrdinal = first.state.lastApplied();
    second.server("cs1").start();
    second.pass(SECOND);
    assertThat(second.loop.rollback().orElseThrow()).contains("an earlier restore");
    assertThat(raise(second)).isEqualTo(2);
  }

  @Test
  void truncatedInnerChunkEndsTheFile() {
    ChunkHandle first = twoChunks();
    change(first, replica -> reseal(replica, 2, 40));
    resume();

    assertThat(world.get(world.client.stat(FILE)).lengthBytes()).isEqualTo(40);
    assertThat(chunks()).containsExactly(first);
    assertThat(unavailable()).isEmpty();
  }

  @Test
  void abandonedVersionLeavesClonesIntactAndTheChunkWritable() {
    ChunkHandle chunk = closed("/f");
    FilePath clone = FilePath.parse("/clone");
    world.get(world.client.cloneTree(world.request(), FILE, clone, SnapshotApi.CloneMode.CREATE));
    change(
        chunk,
        replica -> {
          replica.promised = 2;
          replica.accepted = 2;
          replica.lastSerial++;
        });
    resume();
    assertThat(unavailable()).isEmpty();
    assertThat(world.state.file(world.state.lookUp(clone)).orElseThrow().chunks())
        .containsExactly(chunk);

    world.get(world.client.delete(world.request(), clone, false, true));
    world.pass(5 * SECOND);
    OpenFile open = world.get(openForWrite());
    var layout = world.get(world.client.locateWrite(open.status().id(), open.openNumber(), 0));
    assertThat(layout.chunks().getFirst().primary()).isPresent();
  }

  @Test
  void overwrittenInnerChunkKeepsItsSuccessors() {
    ChunkHandle first = twoChunks();
    change(first, replica -> reopen(replica, 2));
    resume();

    assertThat(world.get(world.client.stat(FILE)).lengthBytes()).isEqualTo(200);
    assertThat(world.chunk(first).seal()).isEqualTo(world.server("cs1").copy(first).seal);
  }

  @Test
  void fileWithAnOldAndANewChunkIsReportedUntilItIsAccepted() {
    mix();
    assertThat(mixed()).containsExactly(FILE);
    world.log.lead();
    world.pass(5 * SECOND);
    FilePath moved = FilePath.parse("/moved");
    world.get(world.client.rename(world.request(), FILE, moved, false));
    world.get(world.operator.acceptMixedFiles(FILE));
    assertThat(mixed()).containsExactly(moved);
    assertThat(world.get(world.operator.check(moved, "", 10))).hasSize(1);

    world.get(world.operator.acceptMixedFiles(FilePath.ROOT));
    assertThat(mixed()).isEmpty();
  }

  @Test
  void mixedFileIsReportedInTheTrashAndForgottenWithIt() {
    mix();
    world.get(world.client.delete(world.request(), FILE, false, false));
    assertThat(mixed()).containsExactly(FILE);
    world.get(world.client.emptyTrash(world.request(), 0));
    assertThat(mixed()).isEmpty();
    world.pass(5 * SECOND);
    assertThat(world.state.restores().mixedAfter(new FileId(0), 1)).isEmpty();
  }

  @Test
  void mixedFileIsReportedUntilAllOfItIsRemoved() {
    mix();
    FileId file = world.get(openForWrite()).status().id();
    world.get(world.client.truncate(world.request(), file, 100, false));
    assertThat(mixed()).containsExactly(FILE);
    world.get(world.client.truncate(world.request(), file, 0, false));
    assertThat(mixed()).isEmpty();
  }

  @Test
  void concatPassesTheReportOnToItsTarget() {
    mix();
    FilePath target = FilePath.parse("/target");
    closed(target.text());
    world.get(world.client.concat(world.request(), target, List.of(FILE)));
    assertThat(mixed()).containsExactly(target);
  }

  /** No replica shows that the first chunk was copied on write before the last one grew. */
  @Test
  void fileWithSeveralChunksThatWasOpenAtTheBackupIsReported() {
    twoChunks();
    FileId file = world.get(openForWrite()).status().id();
    world.get(
        world.client.addChunk(world.request(), file, 1, Optional.empty(), 0, Locality.UNKNOWN));
    resume();
    assertThat(mixed()).containsExactly(FILE);
  }

  @Test
  void unchangedFileAndFileOfOneChunkAreNotReported() {
    twoChunks();
    change(closed("/single"), replica -> reseal(replica, 2, 100));
    resume();
    assertThat(mixed()).isEmpty();
  }

  private void mix() {
    twoChunks();
    change(chunks().getLast(), replica -> reseal(replica, 2, 100));
    resume();
  }

  private List<FilePath> mixed() {
    return world.get(world.operator.check(FilePath.ROOT, "", 10)).stream()
        .filter(finding -> finding.severity() == Severity.DAMAGED && finding.chunk().isEmpty())
        .map(Finding::path)
        .toList();
  }

  @Test
  void truncationThatWasPendingAtTheReplicasEndsTheFile() {
    ChunkHandle first = twoChunks();
    change(first, replica -> reopen(replica, 2));
    world.servers.values().forEach(server -> server.answersSeals = false);
    resume();
    change(first, replica -> replica.length = 40);
    world.servers.values().forEach(server -> server.answersSeals = true);
    world.pass(10 * SECOND);

    assertThat(chunks()).containsExactly(first);
    assertThat(world.chunk(first).seal().orElseThrow().lengthBytes()).isEqualTo(40);
  }

  /** Simulation, seed 30002491. */
  @Test
  void adoptedVersionStartIsCommittedAtAMemberThatLearnsOfTheSealLater() {
    ChunkHandle chunk = adoptUncommittedVersionStart(0);
    commit(world.server("cs1").copy(chunk), 2);
    world.pass(SECOND);
    commit(world.server("cs2").copy(chunk), 1);
    world.pass(SECOND);

    assertThat(world.chunk(chunk).active().version()).isEqualTo(2);
    assertThat(world.server("cs2").commands).contains(new SettledCommand(chunk, 2, 2));
  }

  @Test
  void adoptedVersionStartIsCommittedAtAMemberThatHasAlreadyReportedTheSeal() {
    ChunkHandle chunk = adoptUncommittedVersionStart(1);
    world.server("cs2").reportsSeldom = true;
    assertThat(world.server("cs2").commands).doesNotContain(new SettledCommand(chunk, 2, 2));
    commit(world.server("cs1").copy(chunk), 2);
    world.pass(5 * SECOND);

    assertThat(world.chunk(chunk).active().version()).isEqualTo(2);
    assertThat(world.server("cs2").commands).contains(new SettledCommand(chunk, 2, 2));
  }

  @Test
  void replicasWrittenAsPartOfAnotherFileAreQuarantined() {
    ChunkHandle chunk = closed("/f");
    Optional<ChunkSeal> logged = world.chunk(chunk).seal();
    change(chunk, replica -> reseal(replica, AFTER_CONCAT, 100));
    resume();

    assertThat(world.chunk(chunk).seal()).isEqualTo(logged);
    assertThat(unavailable()).containsExactly(FILE);
    assertThat(world.get(world.operator.status()).quarantined()).isEqualTo(3);
    assertPurged(chunk);
  }

  @Test
  void openChunkThatWasMovedToAnotherFileHasNoLocations() {
    ChunkHandle chunk = open("/f").last().orElseThrow().handle();
    change(chunk, replica -> reopen(replica, AFTER_CONCAT));
    restore(world);
    assertThat(world.get(world.client.layout(FILE, 0, 1)).chunks().getFirst().locations())
        .isEmpty();
    raise(world);
    world.pass(20 * SECOND);

    assertThat(world.chunk(chunk).isLost()).isTrue();
    assertThat(unavailable()).containsExactly(FILE);
  }

  @Test
  void chunkMovedByAConcatIsNotReopenedForAppending() {
    closed("/f");
    ChunkHandle moved = closed("/source");
    world.get(world.client.concat(world.request(), FILE, List.of(FilePath.parse("/source"))));
    world.get(openForWrite());

    assertThat(world.chunk(moved).isSealed()).isTrue();
    assertThat(world.chunk(moved).lastVersion() + 1).isEqualTo(AFTER_CONCAT);
  }

  @Test
  void openChunkWithoutReplicasIsReportedAndCanBePurged() {
    ChunkHandle chunk = open("/f").last().orElseThrow().handle();
    world.servers.values().forEach(server -> server.copies.clear());
    resume();

    assertThat(unavailable()).containsExactly(FILE);
    assertPurged(chunk);
  }

  @Test
  void replicasThatWereAllMovedAreAdoptedEvenIfTheyReportLate() {
    ChunkHandle chunk = closed("/f");
    for (int i = 1; i <= 3; i++) {
      Copy moved = world.server("cs" + i).copy(chunk);
      world.server("cs" + i).copies.clear();
      moved.replica = new ReplicaId(1000 + i);
      world.server("new" + i).copies.put(chunk, moved);
    }
    resume();
    assertThat(unavailable()).containsExactly(FILE);
    List.of("new1", "new2", "new3").forEach(name -> world.server(name).start());
    world.pass(10 * SECOND);

    assertThat(unavailable()).isEmpty();
    assertThat(world.get(world.operator.status()).underReplicated()).isZero();
  }

  @Test
  void writerWaitsUntilTheReplicasHaveBeenChecked() {
    ChunkHandle chunk = closed("/f");
    change(chunk, replica -> reseal(replica, 2, 150));
    world.servers.values().forEach(FakeServer::kill);
    resume();
    assertThat(world.refusal(openForWrite())).isEqualTo(ErrorCode.STARTING);
    world.servers.values().forEach(FakeServer::start);
    world.pass(10 * SECOND);

    assertThat(world.get(openForWrite()).status().lengthBytes()).isEqualTo(150);
  }

  @Test
  void lateReplicaDoesNotUndoWritesMadeAfterTheRestore() {
    ChunkHandle first = twoChunks();
    FakeServer late = world.server("cs3");
    Member diverged = world.chunk(first).active().memberAt(late.id).orElseThrow();
    reseal(late.copy(first), 2, 40);
    late.kill();
    resume();
    OpenFile open = world.get(openForWrite());
    late.start();
    world.get(world.client.locateWrite(open.status().id(), open.openNumber(), 0));
    world.pass(20 * SECOND);

    assertThat(chunks()).hasSize(2);
    assertThat(world.chunk(first).seal().orElseThrow().lengthBytes()).isEqualTo(100);
    assertThat(world.chunk(first).active().members()).doesNotContain(diverged);
  }

  @Test
  void rejectedProposalIsRetriedWithBackoff() {
    ChunkHandle first = twoChunks();
    OpenFile open = world.get(openForWrite());
    world.get(world.client.locateWrite(open.status().id(), open.openNumber(), 0));
    change(first, replica -> replica.length = 40); // below the fixed length
    world.pass(ReopenedChunks.KEEP_NANOS - 3 * SECOND);
    world.log.appended.clear();
    world.pass(40 * SECOND);

    assertThat(world.log.appended.stream().filter(Operation.SealChunk.class::isInstance).count())
        .isBetween(5L, 25L);
  }

  private OpenFile open(String path) {
    OpenFile open = world.create(path, 3);
    world.pass(SECOND);
    change(open.last().orElseThrow().handle(), replica -> replica.length = 100);
    return open;
  }

  /** A file with one sealed chunk of 100 bytes. */
  private ChunkHandle closed(String path) {
    OpenFile open = open(path);
    world.get(
        world.client.close(
            world.request(),
            open.status().id(),
            open.openNumber(),
            Optional.empty(),
            Optional.empty(),
            false));
    world.pass(3 * SECOND);
    return open.last().orElseThrow().handle();
  }

  /** Returns the first chunk of a file that has two. */
  private ChunkHandle twoChunks() {
    ChunkHandle first = closed("/f");
    closed("/tail");
    world.get(world.client.concat(world.request(), FILE, List.of(FilePath.parse("/tail"))));
    return first;
  }

  /** Restores an open chunk whose replicas have a seal at serial 1 and start version 2 at 2. */
  private ChunkHandle adoptUncommittedVersionStart(long committedSerial) {
    ChunkHandle chunk = open("/f").last().orElseThrow().handle();
    world.servers.values().forEach(server -> server.answersSeals = false);
    change(
        chunk,
        replica -> {
          replica.promised = 2;
          replica.accepted = 2;
          replica.lastSerial = 2;
          replica.sealed = true;
          commit(replica, committedSerial);
        });
    resume();
    assertThat(world.chunk(chunk).isSealed()).isFalse();
    return chunk;
  }

  private static void commit(Copy replica, long serial) {
    replica.committedSerial = serial;
    if (serial >= 1) {
      replica.seal = Optional.of(new ChunkSeal(1, replica.length, 9));
      replica.state = ReplicaState.SEALED;
    }
  }

  private void change(ChunkHandle chunk, Consumer<Copy> change) {
    world.servers.values().forEach(server -> change.accept(server.copy(chunk)));
  }

  private static void reopen(Copy replica, long version) {
    replica.promised = version;
    replica.accepted = version;
    replica.lastSerial += 5;
    replica.committedSerial = replica.lastSerial;
    replica.sealed = false;
    replica.seal = Optional.empty();
    replica.state = ReplicaState.OPEN;
  }

  private static void reseal(Copy replica, long version, long length) {
    reopen(replica, version);
    replica.length = length;
    replica.sealed = true;
    replica.seal = Optional.of(new ChunkSeal(replica.lastSerial, length, 9));
    replica.state = ReplicaState.SEALED;
  }

  private static void restore(World world) {
    world.log.follow(new Operation.MarkRestored());
    world.log.lead();
    world.settle();
  }

  private static int raise(World world) {
    world.pass(world.terms.grantorValidityNanos());
    return world.get(world.operator.raiseGeneration());
  }

  private void resume() {
    restore(world);
    raise(world);
    world.pass(20 * SECOND);
  }

  private static long newOrdinal(World world) {
    return world
        .get(world.client.openLockSession("job", 10 * SECOND, false, Optional.empty()))
        .value();
  }

  private CompletableFuture<OpenFile> openForWrite() {
    return world.client.openForWrite(world.request(), FILE, 0);
  }

  private List<ChunkHandle> chunks() {
    return world.state.file(world.state.lookUp(FILE)).orElseThrow().chunks();
  }

  private List<FilePath> unavailable() {
    return world.get(world.operator.check(FilePath.ROOT, "", 10)).stream()
        .filter(finding -> finding.severity() == Severity.UNAVAILABLE)
        .map(Finding::path)
        .toList();
  }

  private void assertPurged(ChunkHandle chunk) {
    world.get(world.client.delete(world.request(), FILE, false, true));
    world.pass(5 * SECOND);
    assertThat(world.state.chunk(chunk)).isEmpty();
    assertThat(world.get(world.operator.status()).unavailable()).isZero();
  }
}
