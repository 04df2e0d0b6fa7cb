package io.leasefs.simulator.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tasks that are stopped in the middle, and what goes on meanwhile. */
class TaskThreadTest {
  private static final long MILLI = 1_000_000;

  private final EventLoop loop = new EventLoop(1, null);
  private final long begun = loop.now();
  private final Host host = new Host("cs1", Host.Role.CHUNKSERVER, loop, 0, 0);
  private final SimulatedProcess process = host.begin();
  private final Executor session = process.lane(SimulatedProcess.SESSION);
  private final Executor pool = process.pool(SimulatedProcess.CORE);
  private final List<String> told = new ArrayList<>();

  @AfterEach
  void close() {
    loop.close();
  }

  private void pass(long nanos) {
    long limit = loop.now() + nanos;
    while (loop.step(limit)) {
      // until nothing is due any more
    }
  }

  /** Reads its clock, and says after that how old what it has read is. */
  private void readAndAct(String name) {
    long before = loop.now();
    long read = process.nanos();
    assertThat(read).isEqualTo(before - begun);
    told.add(name + " acts after " + (loop.now() - before) / MILLI);
  }

  @Test
  void taskGoesOnWithTheTimeThatItHadRead() {
    host.setAim(new PauseTarget(PausePoint.CLOCK_READ, SimulatedProcess.SESSION, 0, 500 * MILLI));
    session.execute(() -> readAndAct("first"));
    pass(1_000 * MILLI);
    assertThat(told).containsExactly("first acts after 500");
    assertThat(loop.stops()).containsOnlyKeys(PausePoint.CLOCK_READ);
    assertThat(host.aim()).isNull();
  }

  @Test
  void processDiesAlthoughAFutureCatchesTheError() {
    loop.onDeath(dead -> told.add(dead + " has died"));
    var _ = CompletableFuture.runAsync(() -> loop.die(host), pool);
    pass(MILLI);
    assertThat(told).containsExactly("cs1 has died");
  }

  @Test
  void itsExecutorWaitsAndOthersDoNot() {
    host.setAim(new PauseTarget(PausePoint.CLOCK_READ, SimulatedProcess.SESSION, 0, 500 * MILLI));
    session.execute(() -> readAndAct("first"));
    session.execute(() -> told.add("second"));
    pass(100 * MILLI);
    pool.execute(() -> told.add("core"));
    var _ = process.after(0, () -> told.add("timer"));
    pass(1_000 * MILLI);
    assertThat(told).containsExactlyInAnyOrder("core", "timer", "first acts after 500", "second");
    assertThat(told.subList(2, 4)).containsExactly("first acts after 500", "second");
  }

  @Test
  void timersWaitForATimerThatIsStopped() {
    host.setAim(new PauseTarget(PausePoint.CLOCK_READ, SimulatedProcess.TIMER, 0, 500 * MILLI));
    var _ = process.after(MILLI, () -> readAndAct("first"));
    var _ = process.after(100 * MILLI, () -> told.add("second"));
    pass(1_000 * MILLI);
    assertThat(told).containsExactly("first acts after 500", "second");
  }

  @Test
  void pointsBeforeTheOneAimedAtArePassed() {
    host.setAim(new PauseTarget(PausePoint.CLOCK_READ, null, 2, 500 * MILLI));
    session.execute(() -> readAndAct("first"));
    session.execute(() -> readAndAct("second"));
    session.execute(() -> readAndAct("third"));
    pass(1_000 * MILLI);
    assertThat(told)
        .containsExactly("first acts after 0", "second acts after 0", "third acts after 500");
  }

  @Test
  void taskThatHoldsALockIsStoppedOnlyAfterwards() {
    host.setAim(new PauseTarget(PausePoint.CLOCK_READ, null, 0, 500 * MILLI));
    session.execute(() -> {
      synchronized (told) {
        readAndAct("locked");
      }
      readAndAct("free");
    });
    pass(1_000 * MILLI);
    assertThat(told).containsExactly("locked acts after 0", "free acts after 500");
  }

  /** What it does then may have been decided before things that have happened meanwhile. */
  @Test
  void taskThatGoesOnIsKnownToHaveBeenStopped() {
    host.setAim(new PauseTarget(PausePoint.CLOCK_READ, null, 0, 500 * MILLI));
    session.execute(() -> {
      told.add("before " + loop.hasBeenStopped());
      readAndAct("first");
      told.add("after " + loop.hasBeenStopped());
    });
    session.execute(() -> told.add("next " + loop.hasBeenStopped()));
    pass(1_000 * MILLI);
    assertThat(told)
        .containsExactly("before false", "first acts after 500", "after true", "next false");
  }

  @Test
  void processThatIsKilledMeanwhileDoesNothingMore() {
    host.setAim(new PauseTarget(PausePoint.CLOCK_READ, null, 0, 500 * MILLI));
    List<Throwable> ends = new ArrayList<>();
    session.execute(() -> {
      try {
        readAndAct("first");
      } catch (ProcessDied end) {
        ends.add(end);
        throw end;
      }
    });
    pass(100 * MILLI);
    assertThat(host.stopped()).hasSize(1);
    host.end();
    loop.abandon(host);
    assertThat(ends).hasSize(1);
    assertThat(host.stopped()).isEmpty();
    pass(1_000 * MILLI);
    assertThat(told).isEmpty();
    assertThat(loop.violation()).isNull();
  }

  @Test
  void futureThatFailsBecauseItsProcessIsKilledViolatesNothing() {
    pauseAStepWhoseEndViolatesAnInvariant();
    host.end();
    loop.abandon(host);

    assertThat(told).containsExactly("failed");
    assertThat(loop.violation()).isNull();
  }

  @Test
  void pausedTaskOfALiveProcessStillViolates() {
    pauseAStepWhoseEndViolatesAnInvariant();
    pass(1_000 * MILLI);

    assertThat(told).containsExactly("first acts after 500", "succeeded");
    assertThat(loop.violation()).isNotNull();
  }

  private void pauseAStepWhoseEndViolatesAnInvariant() {
    host.setAim(new PauseTarget(PausePoint.CLOCK_READ, null, 0, 500 * MILLI));
    var _ =
        CompletableFuture.runAsync(() -> readAndAct("first"), session)
            .whenComplete((_, failure) -> {
              told.add(failure == null ? "succeeded" : "failed");
              loop.violated("I22", "the step has ended");
            });
    pass(100 * MILLI);
  }

  @Test
  void whatIsStoppedOnAFrozenMachineWaitsForThat() {
    host.setAim(new PauseTarget(PausePoint.CLOCK_READ, null, 0, 500 * MILLI));
    session.execute(() -> readAndAct("first"));
    pass(100 * MILLI);
    host.freeze();
    pass(900 * MILLI);
    assertThat(told).isEmpty();
    host.thaw();
    pass(MILLI);
    assertThat(told).hasSize(1);
  }
}
