package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.LockApi.ClaimId;
import io.leasefs.common.api.LockApi.LockRequest;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** A leader that has been replaced without knowing it answers only with NOT_LEADER. */
class DeposedLeaderTest {
  private static final FilePath PATH = FilePath.parse("/d");
  private static final ChunkHandle UNKNOWN_CHUNK = new ChunkHandle(999_999);

  private final World world = World.with("cs1", "cs2", "cs3");
  private final MasterApi master = world.client;

  @Test
  void repeatedAcquireGetsNoToken() {
    ClaimId claim =
        new ClaimId(
            world.get(master.openLockSession("test", 60 * SECOND, false, Optional.empty())), 1);
    LockRequest request = new LockRequest(claim, "x", "", true);
    long token = world.get(master.acquireLock(request, 0));
    assertThat(confirmed(() -> master.acquireLock(request, 0))).isCompletedWithValue(token);
    assertRedirected(() -> master.acquireLock(request, 0));
  }

  @Test
  void repeatedChangeGetsNoReplyFromTheRequestHistory() {
    RequestId id = world.request();
    world.get(master.mkdir(id, PATH, false, 0755));
    assertThat(confirmed(() -> master.mkdir(id, PATH, false, 0755))).isCompleted();
    assertRedirected(() -> master.mkdir(id, PATH, false, 0755));
  }

  @Test
  void changeIsNotRefusedBeforeItIsLogged() {
    world.heapNearlyFull = true;
    assertThat(world.refusal(confirmed(() -> master.mkdir(world.request(), PATH, false, 0755))))
        .isEqualTo(ErrorCode.NO_SPACE);
    assertRedirected(() -> master.mkdir(world.request(), PATH, false, 0755));
  }

  @Test
  void unknownCacheSessionIsNotReportedAsEnded() {
    Caching.Session session =
        new Caching.Session(
            new SessionId(999_999),
            world.clientId,
            SECOND,
            0,
            /* cooperative= */ false,
            /* knowsAcls= */ false);
    assertThat(confirmed(() -> master.renewCacheSession(session, 0, Optional.empty())))
        .isCompletedWithValue(Caching.Renewal.ENDED);
    assertRedirected(() -> master.renewCacheSession(session, 0, Optional.empty()));
  }

  @Test
  void objectsOfItsSuccessorAreNotReportedAsMissing() {
    ServerId server = new ServerId("cs4");
    List<Supplier<CompletableFuture<?>>> requests =
        List.of(
            () -> master.reportSilent(UNKNOWN_CHUNK, 1, false),
            () -> master.reportDamaged(UNKNOWN_CHUNK, server, 0),
            () -> world.operator.drain(server, false),
            () -> world.operator.removeNode(server),
            () -> world.operator.moveLease(UNKNOWN_CHUNK, 1, Optional.empty()),
            () -> world.operator.check(PATH, "", 10));
    for (Supplier<CompletableFuture<?>> request : requests) {
      assertThat(world.refusal(confirmed(request::get))).isEqualTo(ErrorCode.NOT_FOUND);
      assertRedirected(request);
    }
  }

  @Test
  void fileSystemCheckReportsNothing() {
    assertRedirected(() -> world.operator.check(FilePath.parse("/"), "", 10));
  }

  @Test
  void leaseTransferIsNotAcknowledged() {
    ChunkHandle chunk = world.create("/f", 3).last().orElseThrow().handle();
    assertRedirected(() -> world.operator.moveLease(chunk, 2, Optional.empty()));
  }

  /** Sends the request to a leader that the other masters confirm. */
  private <T> CompletableFuture<T> confirmed(Supplier<CompletableFuture<T>> request) {
    world.log.alone = false;
    CompletableFuture<T> reply = request.get();
    world.settle();
    world.log.regainQuorum();
    world.settle();
    return reply;
  }

  private void assertRedirected(Supplier<CompletableFuture<?>> request) {
    world.log.loseQuorum();
    CompletableFuture<?> reply = request.get();
    world.settle();
    assertThat(reply).isNotDone();
    for (CompletableFuture<?> barrier : world.log.heldBarriers) {
      barrier.completeExceptionally(new LeaseFsException(ErrorCode.NOT_LEADER, "deposed"));
    }
    assertThat(world.refusal(reply)).isEqualTo(ErrorCode.NOT_LEADER);
  }
}
