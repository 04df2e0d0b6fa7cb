package io.leasefs.simulator.runtime;

import io.leasefs.server.clock.LeaseClocks;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A simulated machine with its own clocks and at most one process.
 *
 * <p>The monotonic and boot clocks drift at the same rate and never go back. While the machine is
 * suspended, only the boot clock advances. A frozen machine or process runs nothing, but both
 * clocks advance. The wall clock can be set to any value.
 */
public final class Host {
  /** Determines how a process combines the two clocks, as in production. */
  public enum Role {
    MASTER,
    CHUNKSERVER,
    CLIENT
  }

  private final String name;
  private final Role role;
  private final EventLoop loop;
  private final long offsetNanos;
  private final long driftPpm;
  private final List<EventLoop.Event> deferred = new ArrayList<>();

  /** Paused tasks. */
  private final List<TaskThread> stopped = new ArrayList<>();

  private @Nullable PauseTarget aim;
  private @Nullable SimulatedProcess process;
  private @Nullable Rates rates;
  private boolean frozen;
  private boolean powered = true;
  private long wallStepMillis;

  /** The boot clock at the start of the suspension, or negative if not suspended. */
  private long suspendedAtNanos = -1;

  /** The total time spent suspended, on this host's clock. */
  private long asleepNanos;

  public Host(String name, Role role, EventLoop loop, long offsetNanos, long driftPpm) {
    this.name = name;
    this.role = role;
    this.loop = loop;
    this.offsetNanos = offsetNanos;
    this.driftPpm = driftPpm;
  }

  public String name() {
    return name;
  }

  public Role role() {
    return role;
  }

  public EventLoop loop() {
    return loop;
  }

  /** Returns null if the link and the disk are unlimited. */
  @Nullable Rates rates() {
    return rates;
  }

  public void setRates(Rates newRates) {
    rates = newRates;
  }

  // ---- clocks -------------------------------------------------------------------------------

  /** CLOCK_BOOTTIME, which always advances. */
  public long bootNanos() {
    long now = loop.now();
    return offsetNanos + now + now * driftPpm / 1_000_000;
  }

  /** CLOCK_MONOTONIC, which stops while the machine is suspended. */
  public long monotonicNanos() {
    return (suspendedAtNanos < 0 ? bootNanos() : suspendedAtNanos) - asleepNanos;
  }

  /** Returns the total time spent suspended, on this host's clock. */
  long asleepNanos() {
    return asleepNanos;
  }

  /** Creates the clock for a new process. */
  LongSupplier clock() {
    return switch (role) {
      case MASTER -> LeaseClocks.grantor(this::monotonicNanos, this::bootNanos);
      case CHUNKSERVER -> LeaseClocks.holder(this::monotonicNanos, this::bootNanos);
      case CLIENT -> this::monotonicNanos;
    };
  }

  /** Returns the running process's time, or the boot clock if no process runs. */
  public long nanos() {
    SimulatedProcess running = process;
    return running == null ? bootNanos() : running.nanos();
  }

  /** Sets the wall clock's offset from the true time. */
  public void setWallStep(long millis) {
    wallStepMillis = millis;
  }

  public long wallMillis() {
    return 1_764_000_000_000L + loop.now() / 1_000_000 + wallStepMillis;
  }

  public long wallStepMillis() {
    return wallStepMillis;
  }

  /** Converts a duration on this host's clocks to true time, rounding up. */
  public long trueNanos(long localNanos) {
    return (long) Math.ceil(localNanos / (1 + driftPpm / 1e6)) + 1;
  }

  // ---- process ------------------------------------------------------------------------------

  /** Returns the running process, or null. */
  public @Nullable SimulatedProcess process() {
    return process;
  }

  public SimulatedProcess begin() {
    if (process != null) {
      throw new IllegalStateException(name + " runs already");
    }
    SimulatedProcess begun = new SimulatedProcess(this);
    process = begun;
    powered = true;
    return begun;
  }

  /** Kills the running process and returns it, or null if there is none. */
  public @Nullable SimulatedProcess end() {
    SimulatedProcess ended = process;
    if (ended != null) {
      ended.end();
      process = null;
    }
    return ended;
  }

  public void setPowered(boolean on) {
    powered = on;
  }

  /** False from a power failure until a process starts. Such a host does not reset connections. */
  boolean isPowered() {
    return powered;
  }

  // ---- freezing and suspension --------------------------------------------------------------

  public boolean isFrozen() {
    return frozen;
  }

  public void freeze() {
    frozen = true;
  }

  /** Freezes the machine and stops its monotonic clock. */
  public void suspend() {
    if (suspendedAtNanos < 0) {
      suspendedAtNanos = bootNanos();
    }
    frozen = true;
  }

  /** Resumes a frozen or suspended machine. */
  public void thaw() {
    if (suspendedAtNanos >= 0) {
      asleepNanos += bootNanos() - suspendedAtNanos;
      suspendedAtNanos = -1;
    }
    if (frozen) {
      frozen = false;
      loop.resume(deferred);
    }
  }

  void defer(EventLoop.Event event) {
    deferred.add(event);
  }

  // ---- paused tasks -------------------------------------------------------------------------

  /** Returns where to pause one of the next tasks, or null for no pause. */
  @Nullable PauseTarget aim() {
    return aim;
  }

  public void setAim(@Nullable PauseTarget newAim) {
    aim = newAim;
  }

  /** Returns the paused tasks, in the order in which they paused. */
  public List<TaskThread> stopped() {
    return stopped;
  }

  @Override
  public String toString() {
    return name;
  }
}
