package io.leasefs.client.delegation;

import io.leasefs.client.write.small.Draft;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The changes that programs have seen and the cluster does not have yet. They are sent in order,
 * one batch at a time. After one has failed, no later one is sent. Guarded by the {@link Monitor}.
 */
final class Journal {
  private static final int MAX_ENTRIES = 2_048;
  private static final int BATCH_BYTES = 4 << 20;

  /** How long a change waits for others to share its batch, unless a caller waits for it. */
  static final long DELAY_NANOS = 200_000_000L;

  /**
   * One change.
   *
   * @param affected the inodes whose sync must fail if it is lost
   * @param written the file whose creation or content it carries, if any
   */
  record Entry(Draft draft, Subject subject, List<FileId> affected, Optional<FileId> written) {}

  private final Monitor monitor;
  private final LongSupplier clockNanos;
  private final JournalLimit limit;
  private final Function<List<Draft>, CompletableFuture<Void>> sender;
  private final BiConsumer<List<Entry>, LeaseFsException> onFailure;

  /** Unacknowledged entries, the first of which follows {@link #acknowledged}. */
  private final ArrayDeque<Entry> entries = new ArrayDeque<>();

  private final NavigableMap<Long, CompletableFuture<Void>> waiters = new TreeMap<>();

  /** For each inode whose removal is unacknowledged, the number of that entry. */
  private final Map<FileId, Long> removals = new HashMap<>();

  private long acknowledged;
  private int inFlight;
  private long bytes;
  private boolean timerSet;
  private boolean overdue;
  private @Nullable LeaseFsException failure;

  /**
   * @param onFailure receives the lost entries, before anyone who waits for them
   */
  Journal(
      Monitor monitor,
      LongSupplier clockNanos,
      JournalLimit limit,
      Function<List<Draft>, CompletableFuture<Void>> sender,
      BiConsumer<List<Entry>, LeaseFsException> onFailure) {
    this.monitor = monitor;
    this.clockNanos = clockNanos;
    this.limit = limit;
    this.sender = sender;
    this.onFailure = onFailure;
  }

  /** The number of the newest entry. */
  long last() {
    return acknowledged + entries.size();
  }

  boolean isFull() {
    return entries.size() >= MAX_ENTRIES || freeBytes() <= 0;
  }

  /** Negative if the journal is over its limit. */
  long freeBytes() {
    return limit.bytes() - bytes;
  }

  /** Returns the entry's number. */
  long add(Entry entry) {
    entries.add(entry);
    bytes += entry.draft.bytes();
    if (!timerSet) {
      timerSet = true;
      monitor.after(DELAY_NANOS, this::delayEnded);
    }
    if (entries.size() - inFlight >= SmallFiles.MAX_BATCH || bytes >= limit.bytes() / 2) {
      send();
    }
    return last();
  }

  /** Notes that the newest entry takes this inode out of the trees. */
  void removed(FileId inode) {
    removals.put(inode, last());
  }

  /** Sends the entries up to the inode's removal, if that is among them. */
  CompletableFuture<Void> flushRemoval(FileId inode) {
    return flush(removals.getOrDefault(inode, 0L));
  }

  /** Takes back the newest entry if it is this one and has not been sent. Another must follow. */
  boolean withdraw(long sequence) {
    if (sequence != last() || entries.size() <= inFlight) {
      return false;
    }
    bytes -= entries.removeLast().draft.bytes();
    return true;
  }

  /** Sends the entries up to this one. Fails if one of them is lost. */
  CompletableFuture<Void> flush(long sequence) {
    if (sequence <= acknowledged) {
      return CompletableFuture.completedFuture(null);
    }
    if (failure != null) {
      return CompletableFuture.failedFuture(failure);
    }
    CompletableFuture<Void> sent =
        waiters.computeIfAbsent(sequence, key -> new CompletableFuture<>());
    send();
    return sent.copy(); // A caller may cancel its own.
  }

  private void delayEnded() {
    timerSet = false;
    overdue = entries.size() > inFlight;
    send();
  }

  private void send() {
    if (inFlight > 0 || entries.isEmpty() || failure != null) {
      return;
    }
    List<Draft> batch = new ArrayList<>();
    long chars = 0;
    long content = 0;
    for (Entry entry : entries) {
      chars += entry.draft.pathChars();
      if (batch.size() == SmallFiles.MAX_BATCH
          || chars > SmallFiles.MAX_BATCH_PATH_CHARS
          || content >= BATCH_BYTES) {
        break;
      }
      content += entry.draft.bytes();
      batch.add(entry.draft);
    }
    inFlight = batch.size();
    overdue = entries.size() > inFlight;
    long contentBytes = content;
    long startNanos = clockNanos.getAsLong();
    monitor.send(() -> sender.apply(batch), done -> sent(contentBytes, startNanos), this::failed);
  }

  private void sent(long contentBytes, long startNanos) {
    limit.batchApplied(contentBytes, clockNanos.getAsLong() - startNanos);
    acknowledgeApplied();
    if (overdue || !waiters.isEmpty()) {
      send();
    }
  }

  private void acknowledgeApplied() {
    for (; inFlight > 0 && entries.element().draft.isApplied(); inFlight--) {
      bytes -= entries.remove().draft.bytes();
      acknowledged++;
    }
    removals.values().removeIf(sequence -> sequence <= acknowledged);
    Map<Long, CompletableFuture<Void>> done = waiters.headMap(acknowledged, true);
    done.values().forEach(waiter -> monitor.later(() -> waiter.complete(null)));
    done.clear();
  }

  private void failed(LeaseFsException cause) {
    acknowledgeApplied();
    failure = cause;
    onFailure.accept(List.copyOf(entries), cause);
    entries.forEach(
        entry -> monitor.later(() -> entry.draft.applied().completeExceptionally(cause)));
    waiters.values().forEach(waiter -> monitor.later(() -> waiter.completeExceptionally(cause)));
    waiters.clear();
  }
}
