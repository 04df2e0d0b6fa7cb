package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.MILLIS;
import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.LockApi.ClaimId;
import io.leasefs.common.api.LockApi.LockRequest;
import io.leasefs.common.api.LockApi.LockStatus;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.replicated.Checkpoint;
import io.leasefs.master.state.LockTable;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Locks against the whole control loop, in stepped time. */
class LockScenariosTest {
  private final World world = World.with();
  private final MasterApi master = world.client;

  private ClaimId contender(int ttlSeconds) {
    return new ClaimId(
        world.get(master.openLockSession("test", ttlSeconds * SECOND, false, Optional.empty())), 1);
  }

  private CompletableFuture<Long> acquire(ClaimId claim) {
    CompletableFuture<Long> token =
        master.acquireLock(new LockRequest(claim, "x", "", true), 60 * SECOND);
    world.settle();
    return token;
  }

  private void release(ClaimId claim) {
    world.get(master.releaseLock("x", claim));
  }

  private Optional<LockStatus> status() {
    return world.get(master.getLock("x", 0, 0));
  }

  @Test
  @Tag("F02")
  void remainingTimeSurvivesRepeatedLeaderChanges() throws IOException {
    world.get(acquire(contender(600)));
    long trueEnd = world.now + world.terms.grantorValidityNanos(600 * SECOND);
    world.pass(310 * SECOND);
    for (int change = 0; change < 4; change++) {
      long before = status().orElseThrow().remainingNanos();
      world.log.lead();
      assertThat(status().orElseThrow().remainingNanos()).isBetween(before, before + 30 * SECOND);
      world.pass(change % 2 == 0 ? 5 * SECOND : 35 * SECOND);
    }
    ByteArrayOutputStream checkpoint = new ByteArrayOutputStream();
    Checkpoint.write(world.state, checkpoint);
    LockTable restarted =
        Checkpoint.read(new ByteArrayInputStream(checkpoint.toByteArray())).locks();
    assertThat(restarted.sessions()).isEqualTo(world.state.locks().sessions());
    assertThat(restarted.holder("x")).isEqualTo(world.state.locks().holder("x"));

    world.pass(trueEnd - world.now - MILLIS);
    assertThat(status()).isPresent();
    world.pass(30 * SECOND);
    assertThat(status()).isEmpty();
  }

  @Test
  void renewalResetsTheLoggedElapsedTimeBeforeItIsAnswered() {
    ClaimId holder = contender(10);
    world.get(acquire(holder));
    world.pass(8 * SECOND);
    world.get(master.renewLockSession(holder.session(), Optional.empty()));
    world.log.lead();
    world.pass(world.terms.grantorValidityNanos() - MILLIS);
    assertThat(status()).isPresent();
    world.pass(2 * MILLIS);
    assertThat(status()).isEmpty();
    assertThat(world.refusal(master.renewLockSession(holder.session(), Optional.empty())))
        .isEqualTo(ErrorCode.UNKNOWN_SESSION);
  }

  @Test
  void leaderWithoutAQuorumRenewsNothing() {
    ClaimId holder = contender(10);
    world.log.loseQuorum();
    var renewal = master.renewLockSession(holder.session(), Optional.empty());
    world.pass(SECOND);
    assertThat(renewal).isNotDone();
    world.log.regainQuorum();
    assertThat(world.get(renewal)).isEmpty();
  }

  @Test
  @Tag("F22")
  void releaseSkipsAWaiterThatHasJustExpired() {
    ClaimId holder = contender(30);
    world.get(acquire(holder));
    var paused = acquire(contender(2));
    var alive = acquire(contender(30));
    world.pass(2 * SECOND);
    world.stall(200 * MILLIS); // The release arrives before the expiry timer fires.
    release(holder);
    assertThat(world.refusal(paused)).isEqualTo(ErrorCode.UNKNOWN_SESSION);
    assertThat(alive).isCompletedWithValue(status().orElseThrow().token());
    assertThat(world.state.locks().grantCount()).isEqualTo(2);
  }

  @Test
  @Tag("F33")
  void contendersThatRetryAfterALeaderChangeKeepTheirOrder() {
    List<ClaimId> claims = List.of(contender(10), contender(10), contender(10));
    var before = claims.stream().map(this::acquire).toList();
    world.pass(100 * MILLIS);
    world.log.lead();
    var after = claims.reversed().stream().map(this::acquire).toList().reversed();
    world.pass(SECOND);
    assertThat(before.get(1)).isCompletedExceptionally();
    assertThat(after.get(0)).isCompletedWithValue(before.get(0).join());
    assertThat(after.get(1)).isNotDone();
    release(claims.get(0));
    assertThat(world.get(after.get(1))).isGreaterThan(after.get(0).join());
    assertThat(after.get(2)).isNotDone();
  }

  @Test
  @Tag("F16")
  void lockHolderGetsAFileOnlyThroughANewVersionOfItsChunkLease() {
    List.of("cs1", "cs2", "cs3").forEach(name -> world.server(name).start());
    world.pass(2 * SECOND);
    ChunkHandle chunk = world.create("/f", 3).last().orElseThrow().handle();
    long token = world.get(acquire(contender(10)));
    world.get(master.openForWrite(world.request(), FilePath.parse("/f"), token));
    assertThat(world.servers.values())
        .allMatch(server -> server.copy(chunk).promised == 2)
        .filteredOn(server -> server.isValid(chunk))
        .singleElement()
        .satisfies(primary -> assertThat(primary.held.get(chunk).version()).isEqualTo(2));
    assertThat(world.refusal(master.openForWrite(world.request(), FilePath.parse("/f"), 0)))
        .isEqualTo(ErrorCode.FENCED);
  }

  @Test
  void contendedHandOverTakesOneLogWrite() {
    ClaimId holder = contender(10);
    ClaimId waiter = contender(10);
    world.get(acquire(holder));
    world.log.appended.clear();
    var token = acquire(waiter);
    release(holder);
    assertThat(token).isCompletedWithValue(status().orElseThrow().token());
    assertThat(world.log.appended).hasSize(1);
  }

  @Test
  void requestThatArrivesAfterItsReleaseLeavesNoOrphan() {
    ClaimId claim = contender(10);
    release(claim);
    assertThat(world.refusal(acquire(claim))).isEqualTo(ErrorCode.STALE_VERSION);
    assertThat(status()).isEmpty();
  }

  @Test
  void releasingADetachedLockFreesItsSession() {
    ClaimId holder =
        new ClaimId(
            world.get(master.openLockSession("test", 10 * SECOND, true, Optional.empty())), 1);
    world.get(master.revokeLock("x", world.get(acquire(holder))));
    assertThat(world.state.locks().sessionCount()).isZero();
    world.log.appended.clear();
    world.pass(11 * SECOND);
    assertThat(world.log.appended).isEmpty();
  }

  @Test
  void revokedLockStaysWithItsHolderUntilItIsReleased() {
    ClaimId holder = contender(10);
    long token = world.get(acquire(holder));
    world.get(master.revokeLock("x", token - 1));
    assertThat(world.get(master.renewLockSession(holder.session(), Optional.empty()))).isEmpty();
    world.get(master.revokeLock("x", token));
    world.log.lead();
    assertThat(world.get(master.renewLockSession(holder.session(), Optional.empty())))
        .containsExactly(1L);
    assertThat(status().orElseThrow().token()).isEqualTo(token);
  }

  @Test
  void endOfASessionWakesTheWaiterBehindAClaimThatWasStillInFlight() {
    ClaimId holder = contender(10);
    ClaimId waiter = contender(10);
    world.log.loseQuorum();
    var _ = acquire(holder);
    var token = acquire(waiter);
    var _ = master.closeLockSession(holder.session());
    world.settle();
    for (int entry = 0; entry < 3; entry++) {
      assertThat(token).isNotDone();
      world.log.commitNext();
      world.settle();
    }
    assertThat(token).isCompleted();
  }
}
