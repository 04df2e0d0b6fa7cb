package io.leasefs.client.meta;

import io.leasefs.common.api.FileChange;
import io.leasefs.common.api.Following;
import io.leasefs.common.api.Following.Mode;
import io.leasefs.common.model.FilePath;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Asks the leading master for the changes below a directory, and keeps the cursor. One request may
 * be under way at a time. Never blocks.
 */
public final class ChangeReader {
  private final MasterRouter router;
  private final FilePath directory;
  private final Mode mode;
  private volatile String cursor;
  private volatile boolean caughtUp;
  private volatile boolean toldToScan;

  /** The cursor may be {@link Following#NOW} or {@link Following#SCAN_FIRST}. */
  public ChangeReader(MasterRouter router, FilePath directory, String cursor, Mode mode) {
    this.router = router;
    this.directory = directory;
    this.cursor = cursor;
    this.mode = mode;
  }

  /** Has the master check the directory and the cursor. Returns no changes. */
  public CompletableFuture<List<FileChange>> open() {
    return ask(Mode.OPEN, 0).thenApply(this::accept);
  }

  /** Makes one request. It may return nothing before the time is over. */
  public CompletableFuture<List<FileChange>> poll(long waitNanos) {
    return ask(waitNanos).thenApply(this::accept);
  }

  /** Like {@link #poll}, for a caller that may give up: the cursor stays until {@link #accept}. */
  public CompletableFuture<Following.Page> ask(long waitNanos) {
    return ask(mode, Math.max(0, Math.min(waitNanos, Following.MAX_WAIT_NANOS)));
  }

  private CompletableFuture<Following.Page> ask(Mode wanted, long waitNanos) {
    var query = new Following.Query(directory, cursor, wanted, waitNanos);
    return router.poll("changes of " + directory, waitNanos, to -> to.followChanges(query));
  }

  /** Moves the cursor past a page. */
  public List<FileChange> accept(Following.Page page) {
    cursor = page.cursor();
    caughtUp = page.caughtUp();
    if (page.changes().stream().anyMatch(change -> change.kind() == FileChange.Kind.RESCAN)) {
      toldToScan = true;
    }
    return page.changes();
  }

  public String cursor() {
    return cursor;
  }

  /** The cursor for a reader that will make its scans only after its last request. */
  public String cursorBeforeScans() {
    return toldToScan ? Following.Cursor.parse(cursor).scanning().text() : cursor;
  }

  /** Whether the last reply reached the end of the master's records. */
  public boolean caughtUp() {
    return caughtUp;
  }
}
