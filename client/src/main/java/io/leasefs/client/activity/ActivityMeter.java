package io.leasefs.client.activity;

import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.ClientWaits;
import io.leasefs.common.api.Load;
import io.leasefs.common.api.Wait;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.peer.WaitTimer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Counts one client's operations, bytes and waits, and turns them into reports.
 *
 * <p>Work is counted where programs ask for it. That is the library's API, unless a mount or a
 * gateway {@linkplain #leaveCountingToFrontEnd counts its own requests} instead.
 *
 * <p>Thread-safe. Counting takes no lock and allocates nothing, except for a new name and for the
 * first work after an idle time.
 */
public final class ActivityMeter {
  /** Renewals come at uneven times, so one that is a little early may take the report. */
  private static final long MIN_SPAN_NANOS = ActivityReport.INTERVAL_NANOS * 3 / 4;

  /** Longer than the time between two renewals of a cache or delegation session. */
  private static final long RENEWAL_GAP_NANOS = 2 * ActivityReport.INTERVAL_NANOS;

  /** A command that has done less than this is not worth a request when it ends. */
  private static final int MIN_CLOSING_WEIGHT = 256;

  /** Shorter waits without any operation are an idle client's upkeep, such as a health probe. */
  private static final long MIN_WAIT_NANOS = 200_000_000L;

  private static final int MAX_NAMES = 4_096;

  private final Clock clock;
  private final WaitTimer master;
  private final WaitTimer locks;
  private final Map<ServerAddress, WaitTimer> chunkServers = new ConcurrentHashMap<>();
  private final Map<String, LoadCounter> accessKeys = new ConcurrentHashMap<>();
  private volatile DirectoryCounters directories = new DirectoryCounters();
  private volatile boolean countsCalls = true;
  private volatile Runnable onActive = () -> {};

  /** Whether a report is owed. Written under this object's lock. */
  private volatile boolean active;

  // Guarded by this.
  private long spanStartNanos;
  private long renewalNanos;
  private long reports;
  private boolean shownAsBusy;
  private Load total = Load.NONE;

  public ActivityMeter(Clock clock) {
    this.clock = clock;
    this.master = new WaitTimer(clock);
    this.locks = new WaitTimer(clock);
    this.renewalNanos = clock.nanos() - RENEWAL_GAP_NANOS;
  }

  // The requests of a mount or a gateway.

  /** Stops counting the library's calls, which would count the front end's work twice. */
  public void leaveCountingToFrontEnd() {
    countsCalls = false;
  }

  /** Counts a finished operation on a file or in a directory. */
  public void count(String path, boolean isDirectory, long read, long written, long nanos) {
    LoadCounter counter = directories.of(path, isDirectory, read + written > 0);
    counter.addBytes(read, written);
    counter.addOperation(nanos);
    markActive();
  }

  /** Counts a finished S3 request, whose bytes have been counted as they passed. */
  public void countS3Request(String accessKey, String path, long nanos) {
    accessKey(accessKey).addOperation(nanos);
    count(path, false, 0, 0, nanos);
  }

  public void countS3Bytes(String accessKey, String path, long read, long written) {
    accessKey(accessKey).addBytes(read, written);
    directories.of(path, false, true).addBytes(read, written);
    markActive();
  }

  private LoadCounter accessKey(String name) {
    return named(accessKeys, name, LoadCounter::new);
  }

  // The calls of the library.

  /** Returns the start time for {@link #endCall}. */
  public long beginCall() {
    return countsCalls ? clock.nanos() : 0;
  }

  /** Counts a call on a file that began at this time. */
  public void endCall(long startNanos, String file, long read, long written) {
    if (countsCalls) {
      count(file, false, read, written, clock.nanos() - startNanos);
    }
  }

  /** Runs and counts a call that moves no data, even if it fails. */
  public <T> T call(String path, Supplier<T> work) {
    return call(path, /* isDirectory= */ false, work);
  }

  /** Like {@link #call(String, Supplier)}, but counts it in this directory, not in its parent. */
  public <T> T callInDirectory(String directory, Supplier<T> work) {
    return call(directory, /* isDirectory= */ true, work);
  }

  private <T> T call(String path, boolean isDirectory, Supplier<T> work) {
    long startNanos = beginCall();
    try {
      return work.get();
    } finally {
      if (countsCalls) {
        count(path, isDirectory, 0, 0, clock.nanos() - startNanos);
      }
    }
  }

  /** Starts a read that does not block, and counts it if it succeeds. */
  public <T> CompletableFuture<T> read(
      String file, Supplier<CompletableFuture<T>> start, ToLongFunction<T> bytes) {
    long startNanos = beginCall();
    CompletableFuture<T> result = start.get();
    var unused = result.thenAccept(done -> endCall(startNanos, file, bytes.applyAsLong(done), 0));
    return result;
  }

  /** Like {@link #read}, for a write. */
  public <T> CompletableFuture<T> write(
      String file, Supplier<CompletableFuture<T>> start, ToLongFunction<T> bytes) {
    long startNanos = beginCall();
    CompletableFuture<T> result = start.get();
    var unused = result.thenAccept(done -> endCall(startNanos, file, 0, bytes.applyAsLong(done)));
    return result;
  }

  long now() {
    return clock.nanos();
  }

  /** Counts a part of a stream; see {@link StreamCounter}. */
  void countStream(String file, long read, long written, long nanos) {
    if (countsCalls) {
      count(file, false, read, written, nanos);
    }
  }

  // Waits. Ask for the timer anew whenever a wait begins.

  public WaitTimer master() {
    markActive();
    return master;
  }

  public WaitTimer locks() {
    markActive();
    return locks;
  }

  public WaitTimer chunkServer(ServerAddress address) {
    markActive();
    WaitTimer known = chunkServers.get(address);
    return known != null ? known : named(chunkServers, address, unused -> new WaitTimer(clock));
  }

  /** Beyond the limit, returns a counter that no report includes. */
  private static <K, V> V named(Map<K, V> counters, K name, Function<K, V> create) {
    V known = counters.get(name);
    if (known != null) {
      return known;
    }
    return counters.size() < MAX_NAMES
        ? counters.computeIfAbsent(name, create)
        : create.apply(name);
  }

  private void markActive() {
    if (!active) {
      synchronized (this) {
        if (!active) {
          spanStartNanos = clock.nanos();
          active = true;
        }
      }
      onActive.run();
    }
  }

  // Reports.

  /** Sets what runs when an idle client begins to work. It must not block. */
  public void whenActive(Runnable listener) {
    onActive = listener;
  }

  /** Whether there will be another report even if the client does nothing more. */
  public boolean isActive() {
    return active;
  }

  /** Returns the report for a renewal that is about to be sent, if one is due. */
  public synchronized Optional<ActivityReport> takeForRenewal() {
    renewalNanos = clock.nanos();
    return takeIfDue();
  }

  /** Returns a report that is due, unless a renewal is expected to take it. */
  public synchronized Optional<ActivityReport> takeUnlessRenewing() {
    return clock.nanos() - renewalNanos < RENEWAL_GAP_NANOS ? Optional.empty() : takeIfDue();
  }

  /** Returns the report of a client that is closing, if it needs one. */
  public synchronized Optional<ActivityReport> takeLast() {
    if (!active) {
      return Optional.empty();
    }
    ActivityReport last = take(true);
    return shownAsBusy || last.load().weight() >= MIN_CLOSING_WEIGHT
        ? Optional.of(last)
        : Optional.empty();
  }

  private Optional<ActivityReport> takeIfDue() {
    if (!active || clock.nanos() - spanStartNanos < MIN_SPAN_NANOS) {
      return Optional.empty();
    }
    ActivityReport report = take(false);
    boolean wasBusy = shownAsBusy;
    shownAsBusy = !report.isEmpty();
    active = shownAsBusy;
    return shownAsBusy || wasBusy ? Optional.of(report) : Optional.empty();
  }

  private ActivityReport take(boolean closing) {
    active = false; // First, so that work which this report misses sets it again.
    DirectoryCounters counted = directories;
    if (counted.isCrowded()) {
      directories = new DirectoryCounters();
    }
    Map<FilePath, Load> loads = counted.take();
    total = loads.values().stream().reduce(total, Load::plus);
    long now = clock.nanos();
    long spanNanos = now - spanStartNanos;
    spanStartNanos = now;
    var waits =
        new ClientWaits(
            master.take(), locks.take(), takeAll(chunkServers, WaitTimer::take, Wait::isEmpty));
    return new ActivityReport(
        ++reports,
        spanNanos,
        closing,
        total,
        loads,
        takeAll(accessKeys, LoadCounter::take, Load::isEmpty),
        loads.isEmpty() && waits.nanos() < MIN_WAIT_NANOS ? ClientWaits.NONE : waits);
  }

  /** Also removes the counters that have not been used since the previous report. */
  private static <K, C, V> Map<K, V> takeAll(
      Map<K, C> counters, Function<C, V> take, Predicate<V> isEmpty) {
    Map<K, V> taken = new LinkedHashMap<>();
    counters.forEach((name, counter) -> {
      V value = take.apply(counter);
      if (isEmpty.test(value)) {
        counters.remove(name);
      } else {
        taken.put(name, value);
      }
    });
    return taken;
  }
}
