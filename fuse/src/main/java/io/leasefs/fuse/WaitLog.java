package io.leasefs.fuse;

import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.meta.Patience;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.fuse.kernel.WaitingCall;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the start and the end of each period in which a mount reaches no master, and of each in
 * which programs wait for long. The number of lines does not depend on the number of calls.
 * Thread-safe.
 */
final class WaitLog implements Patience {
  private static final Logger log = LoggerFactory.getLogger(WaitLog.class);
  private static final long SECOND = 1_000_000_000L;
  private static final long SILENCE_NANOS = 3 * SECOND;
  private static final long SLOW_CALL_NANOS = 10 * SECOND;
  private static final long REPEAT_NANOS = 60 * SECOND;
  private static final Set<ErrorCode> NO_LEADER =
      Set.of(ErrorCode.UNREACHABLE, ErrorCode.TIMED_OUT, ErrorCode.NOT_LEADER);

  private final Path mountPoint;
  private final Patience atStart;
  private final Consumer<String> lines;
  private final LongSupplier nanos;

  // Guarded by this.
  private boolean started;
  private boolean lost;
  private boolean evicted;
  private long lostNanos;
  private long answeredNanos;

  /** What the leader last said that a request waits for, and when. */
  private String leaderWaitsFor = "";

  private long leaderWaitedNanos;

  /** Whether a slow call has been logged, but not yet the end of the wait. */
  private boolean callsWait;

  private long callsWaitNanos;
  private long reportedNanos;

  /**
   * @param atStart decides until the first answer. Later, even an unknown host name is retried.
   */
  WaitLog(Path mountPoint, Patience atStart) {
    this(mountPoint, atStart, log::warn, System::nanoTime);
  }

  WaitLog(Path mountPoint, Patience atStart, Consumer<String> lines, LongSupplier nanos) {
    this.nanos = nanos;
    this.mountPoint = mountPoint;
    this.atStart = atStart;
    this.lines = lines;
    this.leaderWaitedNanos = nanos.getAsLong() - SLOW_CALL_NANOS;
    this.reportedNanos = nanos.getAsLong() - REPEAT_NANOS;
  }

  @Override
  public synchronized Optional<LeaseFsException> after(
      ServerAddress asked, LeaseFsException failure, long waitedNanos, long leftNanos) {
    if (!started) {
      return atStart.after(asked, failure, waitedNanos, leftNanos);
    }
    long now = nanos.getAsLong();
    if (MasterRouter.isWaitingAtLeader(failure)) {
      heardFrom(asked);
      leaderWaitsFor = String.valueOf(failure.getMessage());
      leaderWaitedNanos = now;
      return Optional.empty();
    }
    boolean silent = NO_LEADER.contains(failure.code()) || MasterRouter.isNoQuorum(failure);
    long silentNanos = Math.min(waitedNanos, now - answeredNanos);
    if (silent && silentNanos >= SILENCE_NANOS && !lost) {
      lost = true;
      lostNanos = now - silentNanos;
      write("waiting for a master", ": " + failure.getMessage());
    }
    return Optional.empty();
  }

  @Override
  public synchronized void answered(ServerAddress master) {
    started = true;
    heardFrom(master);
  }

  @Override
  public synchronized void evicted(LeaseFsException refusal) {
    if (!evicted) {
      evicted = true;
      write(
          "evicted",
          ": "
              + refusal.getMessage()
              + ". Until then, changes and locks fail. Writes that were not synced may be lost, so"
              + " check the files that were open");
    }
  }

  /** Called at most once. An eviction has its own line. */
  void unusable(LeaseFsException reason) {
    if (reason.code() == ErrorCode.WRONG_CLUSTER) {
      write("wrong cluster", ": " + reason.getMessage() + ". Calls fail until you mount again");
    }
  }

  private void heardFrom(ServerAddress master) {
    answeredNanos = nanos.getAsLong();
    if (lost) {
      lost = false;
      write("reconnected", " master=" + master + waitedSince(lostNanos));
    }
  }

  /**
   * Called about once a second.
   *
   * @param paths finds the path of an inode
   */
  synchronized void check(Optional<WaitingCall> oldest, LongFunction<Optional<FilePath>> paths) {
    long now = nanos.getAsLong();
    WaitingCall call = oldest.filter(one -> now - one.sinceNanos() >= SLOW_CALL_NANOS).orElse(null);
    if (call == null && callsWait) {
      callsWait = false;
      write("calls no longer wait", waitedSince(callsWaitNanos));
    } else if (call != null && now - reportedNanos >= REPEAT_NANOS) {
      reportedNanos = now;
      callsWaitNanos = callsWait ? callsWaitNanos : call.sinceNanos();
      callsWait = true;
      write(
          "calls are waiting",
          " oldest=%s path=%s pid=%s%s: %s"
              .formatted(
                  call.kind(),
                  paths.apply(call.inode()).map(FilePath::text).orElse("?"),
                  call.thread(),
                  waitedSince(call.sinceNanos()),
                  cause(now)));
    }
  }

  private String cause(long now) {
    if (lost) {
      return "no master answers";
    }
    return now - leaderWaitedNanos < SLOW_CALL_NANOS
        ? leaderWaitsFor
        : "it needs chunkservers or another client; run 'leasefs why' with this path";
  }

  private String waitedSince(long startNanos) {
    return " waited=" + (nanos.getAsLong() - startNanos) / SECOND + "s";
  }

  private void write(String event, String details) {
    lines.accept(event + " mount=" + mountPoint + details);
  }
}
