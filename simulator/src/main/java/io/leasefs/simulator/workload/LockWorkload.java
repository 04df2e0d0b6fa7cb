package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.lock.LockClaim;
import io.leasefs.client.lock.LockClient;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;

/**
 * Clients compete for one lock. They release it, revoke it, stop waiting, or disconnect permanently
 * while they hold it. Each grant is checked against all earlier holders, dead ones included.
 */
public final class LockWorkload extends LockContest {
  static final String NAME = "lock";

  private record Holder(LockClaim claim, long token, Host host, HostClock clock) {}

  private final NavigableMap<Long, Holder> holders = new TreeMap<>();

  public LockWorkload(SimulatedWorld world, Random random) {
    super(world, random);
  }

  @Override
  void compete(SimulatedProcess process) {
    new Contender(process).next();
  }

  @Override
  long heldCount(StateView view) {
    return view.locks().heldCount();
  }

  private void check(Holder holder) {
    loop.note(holder.host() + " holds the lock with token " + holder.token());
    if (clocksInBound && holder.clock().isReliable()) {
      for (Holder earlier : holders.values()) {
        if (earlier.clock().isReliable() && earlier.claim().isHeld()) {
          loop.violated("I1", earlier.host() + " and " + holder.host() + " both hold the lock");
        }
        if (earlier.token() > holder.token()) {
          loop.violated("I3", "lock token " + holder.token() + " follows " + earlier.token());
        }
      }
    }
    if (holders.put(holder.token(), holder) != null) {
      loop.violated("I3", "lock token " + holder.token() + " was granted twice");
    }
  }

  private final class Contender extends LockingClient {
    private final LockClient.Settings settings;

    Contender(SimulatedProcess process) {
      super(process);
      settings = new LockClient.Settings(process.host().name(), 1_000 * MILLI + upTo(2_000), false);
    }

    void next() {
      process.after(upTo(300), this::claim);
    }

    private void claim() {
      if (finishing) {
        active.remove(process);
        Futures.ignore(client.close());
        return;
      }
      long waitNanos =
          switch (random.nextInt(6)) {
            case 0 -> 0;
            case 1 -> upTo(500);
            default -> Long.MAX_VALUE;
          };
      LockClaim claim = client.claim(NAME, "", settings, waitNanos);
      Futures.onDone(claim.granted(), token -> hold(claim, token), this::failed);
    }

    private void failed(LeaseFsException failure) {
      if (failure.code().reaction() == ErrorCode.Reaction.TELL) {
        loop.violated("I19", "a lock request failed: " + failure);
      }
      next();
    }

    private void hold(LockClaim claim, long token) {
      if (token == 0) {
        next();
        return;
      }
      check(new Holder(claim, token, process.host(), clock));
      switch (finishing ? -1 : random.nextInt(8)) {
        case 0 -> process.after(upTo(500), this::disconnect);
        case 1 -> {
          Futures.ignore(router.ask("revoke", master -> master.revokeLock(NAME, token)));
          releaseAfter(claim, upTo(1_000));
        }
        case 2 -> releaseAfter(claim, upTo(4_000));
        default -> releaseAfter(claim, upTo(200));
      }
    }

    private void disconnect() {
      router.close();
      new Contender(process).next();
    }

    private void releaseAfter(LockClaim claim, long nanos) {
      process.after(
          nanos,
          () -> {
            Futures.ignore(claim.release());
            next();
          });
    }
  }
}
