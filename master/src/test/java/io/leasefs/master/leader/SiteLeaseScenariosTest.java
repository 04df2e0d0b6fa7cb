package io.leasefs.master.leader;

import static io.leasefs.master.leader.ScriptedMirror.DATA;
import static io.leasefs.master.leader.ScriptedMirror.LEASED;
import static io.leasefs.master.leader.ScriptedMirror.MAX_LAG;
import static io.leasefs.master.leader.ScriptedMirror.ROUND;
import static io.leasefs.master.leader.ScriptedMirror.UNLEASED;
import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Settings;
import io.leasefs.common.api.MirrorApi.Ticket;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Both sides of a site lease of 60 s, with chunk leases of 10 s. */
class SiteLeaseScenariosTest {
  private static final MirrorStep PROMOTE = new MirrorStep.Promote(ROUND, Progress.NONE);

  private final World world = World.with("a", "b", "c");
  private final ScriptedMirror mirror = new ScriptedMirror(world, 1);
  private final ScriptedMirror user = new ScriptedMirror(world, 2);

  @Test
  void aSourceTurnsReadOnlyOneTtlBeforeItsLeaseEndsAcrossAChangeOfTerm() {
    beginSource();
    world.pass(20 * SECOND);
    world.log.lead();
    world.pass(29 * SECOND);
    world.get(user.mkdir("/data/early"));

    world.pass(2 * SECOND);
    assertThat(user.reasonOf(user.mkdir("/data/late"))).isEqualTo(ErrorReason.READ_ONLY_MIRROR);
    world.get(user.mkdir("/elsewhere"));

    mirror.grant(mirror.tickets(), 0);
    world.get(user.mkdir("/data/late"));
  }

  @Test
  void aPausedMasterAdmitsNoChangeAfterItsLease() {
    beginSource();
    world.stall(MAX_LAG);
    var change = user.mkdir("/data/late");

    assertThat(world.refusal(change)).isIn(ErrorCode.TIMED_OUT, ErrorCode.PERMISSION);
    assertThat(world.state.exists(DATA.child("late"))).isFalse();
  }

  @Test
  void aChangeThatCommitsAfterTheLeaseIsNotAcknowledgedUntilTheNextGrant() {
    beginSource();
    world.pass(45 * SECOND);
    RequestId inside = user.request();
    RequestId outside = mirror.request();
    FilePath late = DATA.child("late");
    FilePath elsewhere = new FilePath("/elsewhere");
    world.log.loseQuorum();
    world.log.alone = true;
    var single = world.client.mkdir(inside, late, false, 0755);
    var batch = new ScriptedMirror(world, 3).mkdir("/data/batched");
    var unrelated = world.client.mkdir(outside, elsewhere, false, 0755);
    world.pass(16 * SECOND);
    world.log.regainQuorum();

    assertThat(world.refusal(single)).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
    assertThat(world.refusal(batch)).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
    world.get(unrelated);
    world.log.lead();
    world.pass(SECOND);
    assertThat(world.refusal(world.client.mkdir(inside, late, false, 0755)))
        .isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
    world.get(world.client.mkdir(outside, elsewhere, false, 0755));
    world.get(mirror.mkdir("/data"));

    mirror.grant(mirror.tickets(), 0);
    world.get(world.client.mkdir(inside, late, false, 0755));
  }

  @Test
  void aFormerSourceAcknowledgesRetriesOnlyToItsMirror() {
    beginSource();
    RequestId lost = user.request();
    world.get(world.client.mkdir(lost, DATA.child("lost"), false, 0755));
    world.pass(MAX_LAG);
    mirror.take(new MirrorStep.Demote(2, Optional.of(ROUND), Progress.NONE));

    assertThat(world.refusal(world.client.mkdir(lost, DATA.child("lost"), false, 0755)))
        .isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
    world.get(user.mkdir("/data"));
    RequestId own = mirror.request();
    world.get(world.client.mkdir(own, DATA.child("copied"), false, 0755));
    world.get(world.client.mkdir(own, DATA.child("copied"), false, 0755));
  }

  @Test
  void aDeletionThatWaitsForASealUntilAfterTheLeaseIsNotAcknowledged() {
    beginSource();
    world.create("/data/f", 3);
    world.log.loseQuorum();
    world.log.alone = true;
    var deletion = user.change("/data/f", new PathChange.Delete(true, true, false));
    world.settle();
    world.log.commitNext();
    world.settle();
    assertThat(world.state.exists(DATA.child("f"))).isFalse();
    assertThat(deletion).isNotDone();

    world.stall(MAX_LAG);
    assertThat(world.refusal(deletion)).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
  }

  @Test
  void onlyTheChunkLeasesInTheSourceEnd() {
    beginSource();
    world.pass(45 * SECOND);
    ChunkHandle inside = world.create("/data/f", 3).last().orElseThrow().handle();
    ChunkHandle outside = world.create("/g", 3).last().orElseThrow().handle();
    world.pass(15 * SECOND);

    assertThat(world.servers.values()).noneMatch(server -> server.isValid(inside));
    assertThat(world.servers.values()).anyMatch(server -> server.isValid(outside));
    assertThat(world.chunk(inside).isSealed()).isTrue();
  }

  @Test
  void chunkLeasesEndInTimeEvenIfTheLogStalls() {
    beginSource();
    world.pass(45 * SECOND);
    ChunkHandle chunk = world.create("/data/f", 3).last().orElseThrow().handle();
    world.log.loseQuorum();
    world.log.alone = true;

    world.pass(15 * SECOND);

    assertThat(world.servers.values()).anyMatch(server -> server.holds(chunk));
    assertThat(world.servers.values()).noneMatch(server -> server.isValid(chunk));
  }

  @Test
  void theFirstRenewalAfterAPauseRecallsDelegations() {
    beginSource();
    world.pass(48 * SECOND);
    Caching.Session session =
        world.get(world.client.openDelegationSession(world.clientId, "mount")).leases();
    assertThat(world.get(world.client.delegate(session, FilePath.ROOT)).leased()).isFalse();
    assertThat(world.get(world.client.delegate(session, DATA)).leased()).isTrue();

    world.stall(3 * SECOND);
    assertThat(world.get(world.client.renewCacheSession(session, 0, Optional.empty())).revoked())
        .containsExactly(DATA);
    world.get(world.client.closeCacheSession(session));
    world.pass(SECOND);
    assertThat(world.refusal(user.mkdir("/data/d"))).isEqualTo(ErrorCode.PERMISSION);
  }

  @Test
  void writersWaitWhileANewLeaderLacksATicket() {
    mirror.pair(Role.SOURCE, LEASED);
    world.log.lead();
    mirror.grant(List.of(new Ticket(99, world.now)), 0);
    world.pass(5 * SECOND);
    assertThat(world.refusal(user.mkdir("/data/d"))).isEqualTo(ErrorCode.TIMED_OUT);

    mirror.grant(mirror.tickets(), 5 * SECOND);

    world.get(user.mkdir("/data/d"));
    assertThat(mirror.status().remainingNanos()).isBetween(44 * SECOND, 45 * SECOND - 1);
  }

  @Test
  void aNewLeaderDoesNotWaitForARoundThatDelayedChangesBlock() {
    beginSource();
    DelegationHolder holder = failOverJustBeforeTheLeaseEnds();
    var unrelated = user.mkdir("/elsewhere");
    assertThat(world.refusal(holder.send(holder.mkdir("/data/d")))).isEqualTo(ErrorCode.TIMED_OUT);
    world.pass(SECOND / 10);
    assertThat(unrelated).isNotDone();

    assertThat(holder.flush(holder.mkdir("/data/d"))).containsExactly("PERMISSION");
    holder.close();
    world.settle();
    assertThat(unrelated).isCompleted();
  }

  @Test
  void aNewLeaderWaitsForARoundIfHoldersHaveDelayedNothing() {
    beginSource();
    DelegationHolder holder = failOverJustBeforeTheLeaseEnds();
    holder.close();

    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(world.refusal(user.mkdir("/data/d"))).isEqualTo(ErrorCode.TIMED_OUT);
      world.pass(SECOND);
    }
  }

  @Test
  void delayedChangesWaitWhileANewLeaderLacksATicket() {
    mirror.pair(Role.SOURCE, LEASED);
    DelegationHolder holder = new DelegationHolder(world, 3, true).holding("/data");
    world.log.lead();
    mirror.grant(List.of(new Ticket(99, world.now)), 0);
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(world.refusal(holder.send(holder.mkdir("/data/d"))))
          .isEqualTo(ErrorCode.TIMED_OUT);
      world.pass(SECOND);
    }

    mirror.grant(mirror.tickets(), 2 * SECOND);

    assertThat(holder.flush(holder.mkdir("/data/d"))).containsExactly("OK");
  }

  /** Returns a holder that the new leader has inherited, a second after the end of the lease. */
  private DelegationHolder failOverJustBeforeTheLeaseEnds() {
    world.pass(49 * SECOND);
    DelegationHolder holder = new DelegationHolder(world, 3, true).holding("/data");
    world.pass(9 * SECOND);
    world.log.lead();
    world.pass(3 * SECOND);
    return holder;
  }

  @Test
  void restrictingNeverExtendsALease() {
    beginSource();
    world.pass(10 * SECOND);
    mirror.take(new MirrorStep.Restrict(2 * MAX_LAG, mirror.tickets()));
    assertThat(mirror.status().remainingNanos()).isEqualTo(40 * SECOND);

    mirror.take(new MirrorStep.Restrict(30 * SECOND, mirror.tickets()));
    assertThat(mirror.status().remainingNanos()).isEqualTo(10 * SECOND);
  }

  @Test
  void aLateRoundThatStartsALeaseWaitsForEarlierChunkLeases() {
    mirror.pair(Role.SOURCE, LEASED);
    assertLateRoundWaits(MAX_LAG);
  }

  @Test
  void aLateRoundThatShortensALeaseWaitsForEarlierChunkLeases() {
    beginSource();
    assertLateRoundWaits(30 * SECOND);
  }

  @Test
  void aLateRoundThatRenewsALeaseDoesNotWait() {
    beginSource();
    List<Ticket> tickets = mirror.tickets();
    world.pass(MAX_LAG);
    mirror.grant(tickets, 0);

    assertThat(world.get(mirror.attempt(new MirrorStep.Restrict(MAX_LAG, tickets)))).isNotNull();
  }

  private void assertLateRoundWaits(long leaseNanos) {
    var late = new MirrorStep.Restrict(leaseNanos, mirror.tickets());
    world.pass(leaseNanos - SECOND);
    ChunkHandle chunk = world.create("/data/f", 3).last().orElseThrow().handle();
    assertThat(world.refusal(mirror.attempt(late))).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);

    world.log.lead();
    world.pass(9 * SECOND);
    mirror.admit(LEASED);
    var resumed = new MirrorStep.Restrict(leaseNanos, List.of());
    assertThat(world.refusal(mirror.attempt(resumed))).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);

    world.pass(3 * SECOND);
    mirror.take(resumed);
    assertThat(world.servers.values()).noneMatch(server -> server.isValid(chunk));
  }

  @Test
  void aLeaseIsTurnedOffOnlyWithTheSettings() {
    beginSource();
    world.pass(MAX_LAG);
    var off = new MirrorStep.Grant(ROUND, Progress.NONE, 0, List.of(), 0);
    assertThat(world.refusal(mirror.attempt(off))).isEqualTo(ErrorCode.INVALID_ARGUMENT);

    mirror.admit(UNLEASED);
    assertThat(mirror.status().writable()).isFalse();
    mirror.take(off);
    assertThat(mirror.status().writable()).isTrue();
  }

  @Test
  void aLeaseIsWithdrawnOnlyWithTheSettingsAndBeforeARound() {
    mirror.pair(Role.SOURCE, LEASED);
    mirror.take(new MirrorStep.Restrict(MAX_LAG, mirror.tickets()));
    world.pass(MAX_LAG);
    var withdraw = new MirrorStep.Restrict(0, List.of());
    assertThat(world.refusal(mirror.attempt(withdraw))).isEqualTo(ErrorCode.INVALID_ARGUMENT);

    mirror.admit(UNLEASED);
    assertThat(mirror.status().writable()).isFalse();
    mirror.take(withdraw);
    world.get(user.mkdir("/data/d"));

    mirror.admit(LEASED);
    mirror.grant(mirror.tickets(), 0);
    mirror.admit(UNLEASED);
    assertThat(world.refusal(mirror.attempt(withdraw))).isEqualTo(ErrorCode.INVALID_ARGUMENT);
  }

  @Test
  void aPromotionWaitsForTheLastRoundsLeaseAndItsMargin() {
    mirror.pair(Role.STANDBY, LEASED);
    mirror.complete(MAX_LAG);
    world.pass(30 * SECOND);
    mirror.complete(MAX_LAG);
    mirror.take(new MirrorStep.BeginPromotion(true));
    assertThat(world.refusal(mirror.attempt(new MirrorStep.Complete(ROUND, Progress.NONE, 0))))
        .isEqualTo(ErrorCode.FENCED);

    world.pass(MAX_LAG);
    world.log.lead();
    world.pass(SECOND);
    assertThat(world.refusal(mirror.attempt(PROMOTE))).isEqualTo(ErrorCode.BUSY);

    world.pass(SECOND);
    mirror.take(PROMOTE);
    world.get(user.mkdir("/data/d"));
  }

  @Test
  void aPromotionBeforeTheLeaseIsInForceMustBeForced() {
    mirror.pair(Role.STANDBY, LEASED);
    mirror.complete(0);

    assertThat(world.refusal(mirror.attempt(new MirrorStep.BeginPromotion(false))))
        .isEqualTo(ErrorCode.INVALID_ARGUMENT);
  }

  @Test
  void theMaximumLagIsBetweenThreeTtlsAndThirtyDays() {
    long longest = MirrorApi.MAX_LEASE_NANOS;
    for (long lag : List.of(-1L, 29 * SECOND, longest + 1)) {
      assertThat(world.refusal(mirror.tryPair(FilePath.ROOT, Role.SOURCE, new Settings(1, lag))))
          .isEqualTo(ErrorCode.INVALID_ARGUMENT);
    }
    mirror.pair(Role.STANDBY, new Settings(SECOND, longest));
    mirror.complete(longest);
    assertThat(mirror.status().remainingNanos() / (double) longest).isBetween(1.0202, 1.0203);
  }

  private void beginSource() {
    mirror.pair(Role.SOURCE, LEASED);
    mirror.grant(mirror.tickets(), 0);
  }
}
