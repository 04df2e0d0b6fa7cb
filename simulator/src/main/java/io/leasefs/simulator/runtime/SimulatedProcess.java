package io.leasefs.simulator.runtime;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.edge.Scheduler;
import java.util.ArrayDeque;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** One run of a simulated process: its clock, timers and executors, and the service it offers. */
public final class SimulatedProcess implements Clock, Scheduler, RandomSource {
  /** The event name of a chunkserver's session tasks. */
  public static final String SESSION = "session";

  /** The event name of a chunkserver's replica tasks. */
  public static final String CORE = "core";

  /** The event name of a master's control loop tasks. */
  public static final String CONTROL = "control";

  /** The event name of timer tasks. */
  public static final String TIMER = "timer";

  /** The event name of disk tasks. */
  public static final String DISK = "disk";

  private static final long MICRO = 1_000;

  private final Host host;
  private final EventLoop loop;
  private final LongSupplier clock;
  private final DiskQueue diskQueue = new DiskQueue(this);
  private boolean alive = true;
  private @Nullable Object service;

  /** The true time until which the disk is stalled. */
  private long stalledUntil;

  private boolean diskHangs;

  SimulatedProcess(Host host) {
    this.host = host;
    this.loop = host.loop();
    this.clock = host.clock();
  }

  public Host host() {
    return host;
  }

  public boolean isAlive() {
    return alive;
  }

  void end() {
    alive = false;
  }

  public void offer(Object offered) {
    service = offered;
  }

  /** Returns the process's service of this type, or null if it has none or is still starting. */
  public <T> @Nullable T service(Class<T> type) {
    return type.isInstance(service) ? type.cast(service) : null;
  }

  @Override
  public long nanos() {
    long nanos = clock.getAsLong();
    loop.pass(host, PausePoint.CLOCK_READ, "", "");
    return nanos;
  }

  /** A master holds the site lease, for which it counts the time in which it was suspended. */
  @Override
  public long holderNanos() {
    return host.role() == Host.Role.MASTER ? host.bootNanos() : nanos();
  }

  @Override
  public long wallMillis() {
    return host.wallMillis();
  }

  @Override
  public long nextLong() {
    return loop.random().nextLong();
  }

  @Override
  public Cancellable after(long delayNanos, Runnable task) {
    Random random = loop.random();
    long late = random.nextInt(50) == 0 ? random.nextInt(4_000) * MICRO : random.nextInt(10_000);
    return new Timer(Math.max(0, delayNanos), late, task);
  }

  /** Completes when this time has passed on the process's clock. */
  public CompletableFuture<Boolean> sleep(long nanos) {
    CompletableFuture<Boolean> over = new CompletableFuture<>();
    var _ = after(nanos, () -> over.complete(true));
    return over;
  }

  /** A timer on the monotonic clock, so it is delayed while the machine is suspended. */
  private final class Timer implements Cancellable, Runnable {
    private final long dueNanos;
    private final Runnable task;
    private long asleepNanos;
    private Cancellable pending;

    Timer(long delayNanos, long lateNanos, Runnable task) {
      this.task = task;
      this.dueNanos = host.monotonicNanos() + delayNanos;
      this.asleepNanos = host.asleepNanos();
      this.pending =
          loop.post(SimulatedProcess.this, host.trueNanos(delayNanos) + lateNanos, TIMER, this);
    }

    @Override
    public void run() {
      long left = dueNanos - host.monotonicNanos();
      if (asleepNanos == host.asleepNanos() || left <= 0) {
        task.run();
      } else {
        asleepNanos = host.asleepNanos();
        pending = loop.post(SimulatedProcess.this, host.trueNanos(left), TIMER, this);
      }
    }

    @Override
    public void cancel() {
      pending.cancel();
    }
  }

  /** Returns a simulated thread pool. Tasks run in any order, each as one event. */
  public Executor pool(String what) {
    return task -> {
      loop.pass(host, PausePoint.BEFORE_HAND_ON, "to", what);
      Random random = loop.random();
      long late = random.nextInt(100) == 0 ? random.nextInt(2_000) * MICRO : random.nextInt(20_000);
      var _ = loop.post(this, late, what, task);
    };
  }

  /** Returns a simulated thread pool with disk latency. */
  public Executor diskPool() {
    return task -> {
      loop.pass(host, PausePoint.BEFORE_HAND_ON, "to", DISK);
      if (diskHangs) {
        return;
      }
      Random random = loop.random();
      long late =
          random.nextInt(30) == 0
              ? random.nextInt(10_000) * MICRO
              : 20 * MICRO + random.nextInt(300) * MICRO;
      long stalled = Math.max(0, stalledUntil - loop.now());
      var _ = loop.post(this, stalled + late, DISK, () -> diskQueue.run(task));
    };
  }

  public DiskQueue diskQueue() {
    return diskQueue;
  }

  /** From now on, no new disk task of this process runs. */
  public void hangDisk() {
    diskHangs = true;
  }

  public boolean diskHangs() {
    return diskHangs;
  }

  /** Stalls the disk for the given time. */
  public void stallDisk(long nanos) {
    stalledUntil = loop.now() + nanos;
  }

  /** Returns a simulated single thread. Tasks run in order, each as one event. */
  public Executor lane(String what) {
    return new Lane(what);
  }

  private final class Lane implements Executor {
    private final String what;
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private boolean running;

    Lane(String what) {
      this.what = what;
    }

    @Override
    public void execute(Runnable task) {
      loop.pass(host, PausePoint.BEFORE_HAND_ON, "to", what);
      tasks.addLast(task);
      if (!running) {
        running = true;
        next();
      }
    }

    private void next() {
      var _ = loop.post(SimulatedProcess.this, loop.random().nextInt(20_000), what, this::turn);
    }

    private void turn() {
      Runnable task = tasks.removeFirst();
      try {
        task.run();
      } finally {
        running = !tasks.isEmpty();
        if (running) {
          next();
        }
      }
    }
  }
}
