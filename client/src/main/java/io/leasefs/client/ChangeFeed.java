package io.leasefs.client;

import io.leasefs.client.blocking.MasterCalls;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.meta.ChangeReader;
import io.leasefs.common.api.FileChange;
import io.leasefs.common.api.Following;
import io.leasefs.common.api.Internal;
import io.leasefs.common.model.FilePath;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The changes at and below one path, in order, whichever interface has made them. The master keeps
 * nothing for a feed, so it need not be closed. Only one thread may poll at a time.
 */
public final class ChangeFeed {
  /** In the place of a cursor: the feed begins with a RESCAN of the whole directory. */
  public static final String SCAN_FIRST = Following.SCAN_FIRST;

  private final MasterCalls masters;
  private final ChangeReader reader;

  ChangeFeed(MasterCalls masters, FilePath directory, String cursor, Following.Mode mode) {
    this.masters = masters;
    this.reader = new ChangeReader(masters.router(), directory, cursor, mode);
    masters.beforeRequest();
    List<FileChange> unused = Waits.join(reader.open());
  }

  /**
   * Returns the next changes, up to about a thousand. The result is empty only if there was none
   * within this time. Make the scans that it asks for before you poll again.
   *
   * <p>After a failure or an interrupt, the feed is still at the same place.
   */
  public List<FileChange> poll(Duration maxWait) {
    long begun = masters.nanos();
    long waitNanos = Math.max(0, TimeUnit.NANOSECONDS.convert(maxWait));
    long leftNanos = waitNanos;
    masters.beforeRequest();
    while (true) {
      List<FileChange> changes = reader.accept(Waits.join(reader.ask(leftNanos)));
      leftNanos = waitNanos - (masters.nanos() - begun);
      if (!changes.isEmpty() || (reader.caughtUp() && leftNanos <= 0)) {
        return changes;
      }
    }
  }

  /** Like {@link #poll}, but may return nothing early. It completes on a network thread. */
  @Internal
  public CompletableFuture<List<FileChange>> pollAsync(Duration maxWait) {
    return reader.poll(TimeUnit.NANOSECONDS.convert(maxWait));
  }

  /**
   * Returns a short text from which another feed continues after all that this one has returned.
   */
  public String cursor() {
    return reader.cursor();
  }

  /** Like {@link #cursor}, for a reader that makes its scans only after its last poll. */
  public String cursorBeforeScans() {
    return reader.cursorBeforeScans();
  }

  /** Whether the last poll has returned all the changes that the master had at that moment. */
  public boolean caughtUp() {
    return reader.caughtUp();
  }
}
