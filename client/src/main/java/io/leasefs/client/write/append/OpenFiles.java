package io.leasefs.client.write.append;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.ClientSession;
import io.leasefs.client.meta.FileErrors;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.write.frame.ChunkWrites;
import io.leasefs.client.write.frame.Reopening;
import io.leasefs.client.write.frame.SendRate;
import io.leasefs.client.write.frame.WriteLimits;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.MasterApi.CreateFile;
import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.SealedChunk;
import io.leasefs.common.model.SessionId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The files that this client has open for writing. Sequences count per session and file, so all
 * openings of a file share one {@link WriteCore}. Thread-safe; never blocks.
 */
public final class OpenFiles {
  final SendRate rate;
  final ClientEdges edges;
  final MasterRouter router;
  final ChunkWrites streams;
  private final ClientSession session;
  private final WriteLimits limits;

  private final Map<FileId, AppendDriver> files = new LinkedHashMap<>();

  /** Greater than every sequence used for a file that has since been closed. */
  private long firstSequence = 1;

  public OpenFiles(
      ClientEdges edges,
      MasterRouter router,
      ClientSession session,
      WriteLimits limits,
      SendRate rate) {
    this.rate = rate;
    this.edges = edges;
    this.router = router;
    this.session = session;
    this.streams = new ChunkWrites(edges.network(), edges.clock());
    this.limits = limits;
    session.whenEnded(this::sessionEnded);
  }

  /** Creates a file and opens it. */
  public CompletableFuture<AsyncAppender> create(CreateFile request) {
    return FileErrors.withPath(
            request.path(),
            router.change(
                "create " + request.path(),
                (master, id) -> master.create(id, request, edges.locality())))
        .thenCompose(open -> opened(open, 0, false));
  }

  /**
   * Opens a file for appending.
   *
   * @param token the fencing token; 0 for none
   */
  public CompletableFuture<AsyncAppender> openForWrite(FilePath path, long token) {
    return FileErrors.withPath(
            path,
            router.change("open " + path, (master, id) -> master.openForWrite(id, path, token)))
        .thenCompose(open -> opened(open, token, false));
  }

  /** Opens a file to append to it as its only writer. */
  public CompletableFuture<AsyncAppender> openExclusive(FilePath path) {
    return FileErrors.withPath(
            path, router.change("open " + path, (master, id) -> master.openExclusive(id, path)))
        .thenCompose(open -> opened(open, 0, true));
  }

  /** Returns the number of open files. */
  public synchronized int count() {
    return files.size();
  }

  /** Closes all streams and abandons writes in flight. */
  public void end() {
    for (AppendDriver writes : all()) {
      synchronized (this) {
        writes.openings.clear();
      }
      writes.end();
    }
    streams.close();
  }

  /** Registers an opening that the master has granted. */
  public CompletableFuture<AsyncAppender> opened(OpenFile open, long token, boolean exclusive) {
    session.seen(open.session());
    AppendDriver writes;
    boolean existed;
    boolean conflicts;
    synchronized (this) {
      existed = files.containsKey(open.status().id());
      writes = files.computeIfAbsent(open.status().id(), id -> newWrites(open, token, exclusive));
      conflicts =
          existed
              && (exclusive || writes.isExclusive() || Reopening.spansRestore(writes.opened, open));
      // The master granted both openings, so the older one has ended.
      if (!conflicts) {
        writes.openings.add(open.openNumber());
      } else if (writes.openings.higher(open.openNumber()) != null) {
        return CompletableFuture.failedFuture(writes.fencedFailure());
      } else {
        writes.openings.clear();
      }
    }
    if (conflicts) {
      return writes.fence().thenCompose(ended -> opened(open, token, exclusive));
    }
    if (existed) {
      writes.openedAgain(token);
    }
    return CompletableFuture.completedFuture(
        new AsyncAppender(this, writes, open.status(), open.openNumber(), token));
  }

  private AppendDriver newWrites(OpenFile open, long token, boolean exclusive) {
    WriteCore<CompletableFuture<Written>> core =
        new WriteCore<>(
            open.status().id(),
            open.status().durability(),
            open.session(),
            firstSequence,
            token,
            limits,
            open.last(),
            open.birth(),
            edges.clock().nanos());
    return new AppendDriver(open, token, exclusive ? open.openNumber() : 0, this, core);
  }

  CompletableFuture<FileStatus> close(
      FileStatus status,
      long openNumber,
      Optional<SealedChunk> seal,
      Optional<Publication> publication,
      boolean endSession) {
    boolean last = endSession && count() == 0;
    return FileErrors.withPath(
        status.path(),
        router.change(
            "close " + status.path(),
            (master, id) -> master.close(id, status.id(), openNumber, seal, publication, last)));
  }

  CompletableFuture<FileStatus> closeWritten(
      FileStatus status, long openNumber, Optional<SealedChunk> seal, long writtenMillis) {
    return router.change(
        "close " + status.path(),
        (master, id) ->
            master.closeWritten(id, status.id(), openNumber, seal, writtenMillis, false));
  }

  /** Removes an opening and returns the number under which the master must close it. */
  synchronized long leave(AppendDriver writes, long openNumber) {
    writes.openings.remove(openNumber);
    boolean olderLeft = !writes.openings.isEmpty() && writes.openings.first() < writes.reopenedAs;
    return openNumber < writes.reopenedAs && !olderLeft ? writes.reopenedAs : openNumber;
  }

  /** Records the opening in a new session, or closes it if the file has no writer left. */
  void reopened(AppendDriver writes, FileStatus status, OpenFile again) {
    session.seen(again.session());
    synchronized (this) {
      writes.reopenedAs = again.openNumber();
      if (!writes.openings.isEmpty()) {
        return;
      }
    }
    Futures.ignore(close(status, again.openNumber(), Optional.empty(), Optional.empty(), false));
  }

  /** Forgets the file and returns true if its last opening has ended. */
  synchronized boolean forgotten(AppendDriver writes, long nextSequence) {
    if (!writes.openings.isEmpty() || files.get(writes.file()) != writes) {
      return false;
    }
    files.remove(writes.file());
    firstSequence = Math.max(firstSequence, nextSequence);
    return true;
  }

  private void sessionEnded(SessionId ended) {
    for (AppendDriver writes : all()) {
      writes.sessionEnded(ended);
    }
  }

  private synchronized List<AppendDriver> all() {
    return List.copyOf(files.values());
  }

  /** Adds a frame to the client's rate, unless it is so small that its time shows only latency. */
  CompletableFuture<Written> measured(int bytes, CompletableFuture<Written> frame) {
    if (bytes >= Frame.PIECE) {
      rate.sent(edges.clock().nanos());
      Futures.ignore(
          frame.whenComplete((done, failure) ->
              rate.answered(failure == null ? bytes : 0, edges.clock().nanos())));
    }
    return frame;
  }
}
