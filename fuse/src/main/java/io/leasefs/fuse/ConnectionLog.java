package io.leasefs.fuse;

import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.meta.Patience;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the start and the end of each period in which a mount reaches no master. Thread-safe. */
final class ConnectionLog implements Patience {
  private static final Logger log = LoggerFactory.getLogger(ConnectionLog.class);
  private static final long SILENCE_NANOS = 3_000_000_000L;
  private static final Set<ErrorCode> NO_LEADER =
      Set.of(ErrorCode.UNREACHABLE, ErrorCode.TIMED_OUT, ErrorCode.NOT_LEADER);

  private final Path mountPoint;
  private final Patience atStart;
  private final Consumer<String> lines;
  private final LongSupplier nanos;

  // Guarded by this.
  private boolean started;
  private boolean lost;
  private long answeredNanos;

  /**
   * @param atStart decides until the first answer. Later, even an unknown host name is retried.
   */
  ConnectionLog(Path mountPoint, Patience atStart) {
    this(mountPoint, atStart, log::warn, System::nanoTime);
  }

  ConnectionLog(Path mountPoint, Patience atStart, Consumer<String> lines, LongSupplier nanos) {
    this.nanos = nanos;
    this.mountPoint = mountPoint;
    this.atStart = atStart;
    this.lines = lines;
  }

  @Override
  public synchronized Optional<LeaseFsException> after(
      ServerAddress asked, LeaseFsException failure, long waitedNanos, long leftNanos) {
    if (!started || failure.reason() == ErrorReason.WAITING_FOR_DELEGATION) {
      return atStart.after(asked, failure, waitedNanos, leftNanos);
    }
    boolean silent = NO_LEADER.contains(failure.code()) || MasterRouter.isNoQuorum(failure);
    long silentNanos = Math.min(waitedNanos, nanos.getAsLong() - answeredNanos);
    if (silent && silentNanos >= SILENCE_NANOS && !lost) {
      lost = true;
      lines.accept("waiting for a master mount=" + mountPoint + ": " + failure.getMessage());
    }
    return Optional.empty();
  }

  @Override
  public synchronized void answered(ServerAddress master) {
    started = true;
    answeredNanos = nanos.getAsLong();
    if (lost) {
      lost = false;
      lines.accept("reconnected mount=" + mountPoint + " master=" + master);
    }
  }
}
