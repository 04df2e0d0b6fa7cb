package io.leasefs.client.write.small;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.ClientSession;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SmallFiles.Batch;
import io.leasefs.common.api.SmallFiles.BatchResult;
import io.leasefs.common.api.SmallFiles.WriterMark;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FileId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells the master which files a program still has open for writing. A mount ends its openings at
 * the master many times before that, and followers must not take those for the end of the file.
 * Thread-safe; never blocks.
 *
 * <p>A mark travels in the batch that closes its file, and its end in any later batch, so an import
 * needs no further requests.
 */
public final class WriterMarks {
  /** How long the end of a mark waits for another batch. */
  private static final long LINGER_NANOS = 10_000_000;

  private static final class Entry {
    final FileId file;
    final long number;

    /** Completes when every batch with this mark has ended; null before the first. */
    @Nullable CompletableFuture<Void> sent;

    Entry(FileId file, long number) {
      this.file = file;
      this.number = number;
    }
  }

  private final MasterRouter router;
  private final ClientSession session;
  private final Scheduler scheduler;

  // Guarded by this.
  private final Map<FileId, Entry> open = new HashMap<>();
  private final Queue<WriterMark> ended = new ArrayDeque<>();
  private CompletableFuture<Void> lastEnds = Futures.done();
  private long lastNumber;
  private long lingerNanos = LINGER_NANOS;
  private boolean lingering;

  /** Completes when the ends that wait for their files' delayed changes have been queued. */
  private volatile CompletableFuture<Void> ending = Futures.done();

  WriterMarks(MasterRouter router, ClientSession session, Scheduler scheduler) {
    this.router = router;
    this.session = session;
    this.scheduler = scheduler;
  }

  /** For a client that delays its batches by this much: the ends of marks wait for those. */
  public synchronized void lingerLongerBy(long nanos) {
    lingerNanos = LINGER_NANOS + nanos;
  }

  /** A program may write the file from now on. This sends nothing. */
  public synchronized void begin(FileId file) {
    open.computeIfAbsent(file, id -> new Entry(id, ++lastNumber));
  }

  /** Must complete before an opening is closed other than in a batch. Never fails. */
  public CompletableFuture<Void> send(FileId file) {
    synchronized (this) {
      Entry entry = open.get(file);
      if (entry == null || entry.sent != null) {
        return entry == null || entry.sent == null ? Futures.done() : entry.sent;
      }
    }
    return sendAlone(List.of(file));
  }

  /**
   * No program can write the file any more. The caller runs the result once it holds no lock.
   *
   * @param settled completes when the master has the file's delayed changes
   */
  public synchronized Runnable end(FileId file, Supplier<CompletableFuture<?>> settled) {
    Entry entry = open.remove(file);
    CompletableFuture<Void> sent = entry == null ? null : entry.sent;
    if (entry == null || sent == null) {
      return () -> {};
    }
    WriterMark end = new WriterMark(file, entry.number, /* ended= */ true);
    CompletableFuture<Void> queued = new CompletableFuture<>();
    ending = CompletableFuture.allOf(ending, queued);
    return () ->
        Futures.pass(
            Futures.whenOver(CompletableFuture.allOf(sent, settled.get()))
                .thenRun(() -> queue(end)),
            queued);
  }

  /** Sends the ends of marks now, for a reader or before the client stops. Never fails. */
  public CompletableFuture<Void> flush() {
    return ending.thenCompose(queued -> sendEnds());
  }

  private CompletableFuture<Void> sendEnds() {
    synchronized (this) {
      if (ended.isEmpty()) {
        return lastEnds;
      }
    }
    return sendAlone(List.of());
  }

  /** Sends a batch together with the marks of the files that it closes or puts. */
  CompletableFuture<BatchResult> carry(
      Batch batch, Function<Batch, CompletableFuture<BatchResult>> sender) {
    List<FileId> files = new ArrayList<>();
    for (SmallFiles.Change change : batch.members()) {
      if (change instanceof SmallFiles.Close close) {
        files.add(close.file());
      } else if (change instanceof Delegating.Rewrite rewrite) {
        files.add(rewrite.file());
      }
    }
    if (batch.changes().size() == 1 && batch.changes().get(0) instanceof Delegating.Changes held) {
      held.steps().forEach(step -> step.created().ifPresent(made -> files.add(made.id())));
    }
    return carry(batch, files, sender);
  }

  private CompletableFuture<BatchResult> carry(
      Batch batch, List<FileId> files, Function<Batch, CompletableFuture<BatchResult>> sender) {
    CompletableFuture<Void> over = new CompletableFuture<>();
    List<WriterMark> marks = take(files, over);
    if (marks.isEmpty()) {
      return sender.apply(batch);
    }
    return sender
        .apply(new Batch(batch.changes(), batch.released(), batch.endSession(), marks))
        .whenComplete((result, failure) -> {
          if (failure == null) {
            session.seen(result.session());
          } else if (!batch.changes().isEmpty()
              || Futures.failureOf(failure).code().reaction() == ErrorCode.Reaction.RETRY) {
            marks.stream().filter(WriterMark::ended).forEach(this::queue);
          }
          over.complete(null);
        });
  }

  private synchronized List<WriterMark> take(List<FileId> files, CompletableFuture<Void> over) {
    List<WriterMark> marks = new ArrayList<>();
    while (!ended.isEmpty() && marks.size() < SmallFiles.MAX_BATCH) {
      marks.add(ended.remove());
      lastEnds = over;
    }
    for (FileId file : files) {
      Entry entry = open.get(file);
      if (entry != null) {
        entry.sent = entry.sent == null ? over : CompletableFuture.allOf(entry.sent, over);
        marks.add(new WriterMark(entry.file, entry.number, /* ended= */ false));
      }
    }
    return marks;
  }

  /**
   * Not urgent, like the close that follows: many marks would use up the ids of delayed changes.
   */
  private CompletableFuture<Void> sendAlone(List<FileId> files) {
    return Futures.whenOver(
        carry(
            Batch.of(List.of()),
            files,
            batch -> router.change("mark writers", (to, id) -> to.writeFiles(id, batch))));
  }

  private synchronized void queue(WriterMark end) {
    ended.add(end);
    linger();
  }

  private synchronized void linger() {
    if (!lingering && !ended.isEmpty()) {
      lingering = true;
      WriterMark oldest = ended.element();
      scheduler.after(
          lingerNanos,
          () ->
              Futures.ignore(
                  (isOldest(oldest) ? sendEnds() : Futures.done()).thenRun(this::lingered)));
    }
  }

  /** If not, a batch has taken it along, and the later ends can wait for the next one. */
  private synchronized boolean isOldest(WriterMark end) {
    return end.equals(ended.peek());
  }

  private synchronized void lingered() {
    lingering = false;
    linger();
  }
}
