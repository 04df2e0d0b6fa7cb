package io.leasefs.simulator.workload;

import static io.leasefs.simulator.workload.RangeLockRules.OFFSETS;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.lock.LockClient;
import io.leasefs.client.lock.RangeSession;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.LockRange.Mode;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Clients lock, convert and unlock ranges of one name, with several owners in each session. They
 * close their sessions, or disconnect permanently while they hold ranges. At the end every owner
 * must obtain the whole range, so the ranges of dead holders must have become free.
 */
public final class RangeLockWorkload extends LockContest {
  private static final String NAME = "ranges";
  private static final int OWNERS = 2;
  private static final List<Mode> MODES = List.of(Mode.values());

  private final RangeLockRules rules;

  public RangeLockWorkload(SimulatedWorld world, Random random) {
    super(world, random);
    this.rules = new RangeLockRules(loop);
  }

  @Override
  void compete(SimulatedProcess process) {
    new Contender(process).open();
  }

  @Override
  long heldCount(StateView view) {
    return view.locks().ranges().count();
  }

  /** A client with one session. When the session ends, a new contender takes its place. */
  private final class Contender extends LockingClient {
    private int finishedOwners;
    private boolean replaced;

    Contender(SimulatedProcess process) {
      super(process);
    }

    void open() {
      long ttlNanos = 1_000 * MILLI + upTo(2_000);
      var settings = new LockClient.Settings(process.host().name(), ttlNanos, false);
      await(
          random.nextBoolean() ? client.openResumableRanges(settings) : client.openRanges(settings),
          session -> {
            for (int id = 0; id < OWNERS; id++) {
              new Owner(session, id).pause();
            }
          });
    }

    private <T> void await(CompletableFuture<T> answer, Consumer<T> then) {
      Futures.onDone(answer, then, this::failed);
    }

    private void failed(LeaseFsException failure) {
      if (replaced) {
        return;
      }
      if (failure.code().reaction() == ErrorCode.Reaction.TELL) {
        loop.violated("I19", "a range lock request failed: " + failure);
      }
      replace();
      Futures.ignore(client.close());
    }

    private void replace() {
      replaced = true;
      process.after(upTo(300), () -> new Contender(process).open());
    }

    private final class Owner {
      private final RangeSession session;
      private final int id;
      private final String name;
      private final RangeLockRules.Belief belief;

      Owner(RangeSession session, int id) {
        this.session = session;
        this.id = id;
        name = "owner " + id + " on " + process.host();
        belief =
            rules.newOwner(
                name,
                () -> clocksInBound && clock.isReliable() && session.isValid(),
                session::isLost);
      }

      /** Some pauses are 0, so that the requests of a session overtake each other. */
      void pause() {
        process.after(random.nextInt(3) == 0 ? 0 : upTo(600), this::step);
      }

      private void step() {
        if (replaced) {
          return;
        }
        belief.check(); // The session may have resumed.
        if (finishing) {
          set(whole(Mode.UNLOCKED), _ -> takeWholeRange());
          return;
        }
        switch (random.nextInt(40)) {
          case 0 -> {
            replace();
            router.close();
          }
          case 1 -> {
            replace();
            session.close();
          }
          case 2, 3, 4, 5 -> set(whole(Mode.UNLOCKED), _ -> pause());
          default -> setRandomRange();
        }
      }

      private void setRandomRange() {
        int first = random.nextInt(OFFSETS);
        int last = Math.min(OFFSETS - 1, first + random.nextInt(4));
        Mode mode = MODES.get(random.nextInt(MODES.size()));
        LockRange range = new LockRange(id, 0, mode, first, last);
        set(
            range,
            granted -> {
              if (granted || random.nextBoolean()) {
                pause();
              } else {
                await(session.conflict(NAME, range, upTo(1_000)), _ -> set(range, _ -> pause()));
              }
            });
      }

      /** The owner holds nothing while it waits, so owners cannot deadlock. */
      private void takeWholeRange() {
        LockRange range = whole(Mode.EXCLUSIVE);
        set(
            range,
            granted -> {
              if (granted) {
                set(whole(Mode.UNLOCKED), _ -> leave());
              } else {
                await(session.conflict(NAME, range, Long.MAX_VALUE), _ -> takeWholeRange());
              }
            });
      }

      private void leave() {
        if (++finishedOwners == OWNERS) {
          active.remove(process);
          session.close();
        }
      }

      private void set(LockRange range, Consumer<Boolean> then) {
        belief.requested(range);
        await(
            session.set(NAME, range),
            conflict -> {
              loop.note(name + (conflict.isEmpty() ? " has set " : " was refused ") + range);
              belief.answered(range, conflict.isEmpty());
              then.accept(conflict.isEmpty());
            });
      }

      private LockRange whole(Mode mode) {
        return new LockRange(id, 0, mode, 0, OFFSETS - 1);
      }
    }
  }
}
