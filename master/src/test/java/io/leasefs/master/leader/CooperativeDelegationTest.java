package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Delegating.Allowance;
import io.leasefs.common.api.Delegating.Demand;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Flushes for readers, and allowances, against the whole control loop. */
class CooperativeDelegationTest {
  // /q has room for 8 more entries beside /q/a and /q/b.
  private static final FilePath Q = new FilePath("/q");
  private static final FilePath A = Q.child("a");

  private final World world = World.with("cs1", "cs2", "cs3");
  private final MasterApi master = world.client;
  private DelegationHolder holder;

  @BeforeEach
  void delegate() {
    world.get(mkdir("/q/a"));
    world.get(mkdir("/q/b"));
    world.get(master.setQuota(world.request(), Q, new Quota(4_000, 10)));
    holder = new DelegationHolder(world, 11, true).holding("/q/a");
  }

  @Test
  void readersShareAFlushOnlyUntilItHasBeenSent() {
    var first = master.stat(A.child("x"));
    var second = master.quota(Q);
    world.settle();
    assertThat(holder.demands()).containsExactly(Demand.FLUSH);
    var late = master.stat(A);
    holder.flush(holder.mkdir("/q/a/x"));

    var _ = master.renewCacheSession(holder.session.leases(), 1, Optional.empty());

    assertThat(world.get(first).folder()).isTrue();
    assertThat(world.get(second).usedFiles()).isEqualTo(3);
    assertThat(late).isNotDone();
    assertThat(holder.lookUp("/q/a").leased()).isTrue();
  }

  @Test
  void busyReadersTakeADelegationOnlyFromAnIdleHolder() {
    for (int i = 0; i < 250; i++) {
      if (i <= 150 && i % 50 == 0) {
        holder.flush(holder.mkdir("/q/a/" + i));
      }
      var _ = master.stat(A);
      world.pass(20 * World.MILLIS);
      assertThat(holder.demands()).containsExactly(Demand.FLUSH);
      holder.giveBack();
    }
    var _ = master.stat(A);
    assertThat(holder.demands()).containsExactly(Demand.RETURN);
  }

  @Test
  void onlyAnotherWriterMakesTheHolderYield() {
    var _ = master.mkdir(holder.request(), A.child("own"), false, 0755);
    assertThat(holder.demands()).containsExactly(Demand.RETURN);
    holder.giveBack();
    holder.holding("/q/a");
    var snapshot = master.createSnapshot(world.request(), A, "s");
    assertThat(holder.demands()).containsExactly(Demand.RETURN);
    holder.giveBack();
    world.get(snapshot);
    holder.holding("/q/a");
    var _ = mkdir("/q/a/foreign");
    assertThat(holder.demands()).containsExactly(Demand.YIELD);
  }

  @Test
  void allowanceFitsEveryQuotaAboveItBesideTheOthers() {
    world.get(master.setQuota(world.request(), Q.child("b"), new Quota(100_000, 1)));

    assertThat(holder.allowance("/q/a")).isEqualTo(new Allowance(1_000, 2));
    assertThat(new DelegationHolder(world, 12, true).holding("/q/b").allowance("/q/b"))
        .isEqualTo(new Allowance(750, 1));
  }

  @Test
  void writerThatNeedsTheAllowanceGetsExactlyWhatTheHolderLeaves() {
    fillAllButTheAllowance();
    var waiting = mkdir("/q/b/x");
    assertThat(holder.demands()).containsExactly(Demand.YIELD);
    assertThat(holder.flush(holder.mkdir("/q/a/x"))).containsExactly("OK");
    assertThat(waiting).isNotDone();
    holder.giveBack();

    assertThat(world.refusal(waiting)).isEqualTo(ErrorCode.BUSY);
    assertRoomForOne();
  }

  @Test
  void allowanceOutlastsAFailoverAndEndsWithASilentHolder() {
    fillAllButTheAllowance();
    world.log.lead();
    world.settle();
    assertThat(world.state.spendable(holder.id(), A).files()).isEqualTo(2);
    assertThat(holder.flush(holder.mkdir("/q/a/x"))).containsExactly("OK");

    world.pass(world.terms.grantorValidityNanos());

    assertRoomForOne();
  }

  @Test
  void allowanceEndsWhenItsHolderMovesTheQuota() {
    holder.allowance("/q/a");
    var rename = new PathChange.Rename(new FilePath("/moved"), false).at(Q);
    assertThat(holder.holding("/").flush(holder.step(rename))).containsExactly("OK");

    assertThat(holder.demands()).isEmpty();

    assertThat(world.state.allowances(holder.id())).isEmpty();
  }

  @Test
  void lowerQuotaWaitsForTheDelayedChanges() {
    holder.allowance("/q/a");
    var lowered = master.setQuota(world.request(), Q, new Quota(0, 0));
    world.settle();
    assertThat(holder.flush(holder.mkdir("/q/a/x"))).containsExactly("OK");
    holder.giveBack();
    world.get(lowered);

    assertThat(world.refusal(master.requestAllowance(holder.session.leases(), A)))
        .isEqualTo(ErrorCode.FENCED);
    assertThat(holder.holding("/q/a").allowance("/q/a")).isEqualTo(Allowance.NONE);
  }

  @Test
  void innerQuotaNeedsItsOwnDelegationAndRetainedLimitAllowsNone() {
    world.get(master.setQuota(world.request(), Q.child("b"), Quota.NONE.withMaxRetainedBytes(1)));

    assertThat(holder.obtains("/q/b")).isFalse();
    assertThat(holder.holding("/").lookUp("/q").leased()).isFalse();
  }

  private void fillAllButTheAllowance() {
    holder.allowance("/q/a");
    world.get(mkdir("/q/b/1/2/3/4/5/6"));
    assertThat(holder.demands()).isEmpty();
  }

  private void assertRoomForOne() {
    world.get(mkdir("/q/b/x"));
    assertThat(world.refusal(mkdir("/q/b/y"))).isEqualTo(ErrorCode.QUOTA_EXCEEDED);
  }

  private CompletableFuture<FileStatus> mkdir(String path) {
    return master.mkdir(world.request(), new FilePath(path), true, 0755);
  }
}
