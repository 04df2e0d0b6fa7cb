package io.leasefs.client.nio;

import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_DELETE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_MODIFY;
import static java.nio.file.StandardWatchEventKinds.OVERFLOW;

import io.leasefs.client.ChangeFeed;
import io.leasefs.client.nio.ClusterWatchService.Watched;
import io.leasefs.common.api.FileChange;
import io.leasefs.common.error.Causes;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import java.nio.file.Path;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Turns the changes of one directory's own entries into events. Thread-safe, and never blocks. */
final class ClusterWatchKey implements WatchKey {
  private static final int MAX_EVENTS = 1_024;
  private static final Duration WAIT = Duration.ofSeconds(10);
  private static final Executor AFTER_A_PAUSE =
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Runnable::run);

  private record Event<T>(Kind<T> kind, @Nullable T context, int count) implements WatchEvent<T> {
    Event<T> repeated() {
      return new Event<>(kind, context, count + 1);
    }
  }

  private final ClusterWatchService service;
  private final ClusterPath watchable;
  private final Watched watched;
  private final ChangeFeed feed;
  private final List<Event<?>> events = new ArrayList<>();

  /** Empty until the key has begun to watch. */
  private Set<WatchEvent.Kind<?>> kinds = Set.of();

  private boolean signalled;
  private volatile boolean cancelled;

  ClusterWatchKey(
      ClusterWatchService service, ClusterPath watchable, Watched watched, ChangeFeed feed) {
    this.service = service;
    this.watchable = watchable;
    this.watched = watched;
    this.feed = feed;
  }

  /** Begins to watch for these kinds, in place of any former ones. */
  void watch(Set<WatchEvent.Kind<?>> wanted) {
    boolean first;
    synchronized (this) {
      first = kinds.isEmpty();
      kinds = wanted;
    }
    if (first) {
      ask();
    }
  }

  private void ask() {
    if (isValid()) {
      CompletableFuture<?> unused = feed.pollAsync(WAIT).whenComplete(this::answered);
    }
  }

  private void answered(List<FileChange> changes, @Nullable Throwable failure) {
    if (failure == null) {
      deliver(changes);
      ask();
    } else if (Causes.unwrap(failure) instanceof LeaseFsException known
        && known.code().isTransient()) {
      AFTER_A_PAUSE.execute(this::ask);
    } else {
      invalidate();
    }
  }

  private synchronized void deliver(List<FileChange> changes) {
    for (FileChange change : changes) {
      FilePath path = change.path();
      boolean own = path.equals(watched.path());
      switch (change.kind()) {
        case CREATED -> report(ENTRY_CREATE, path);
        case WRITTEN, ATTRIBUTES -> report(ENTRY_MODIFY, path);
        case MOVED -> {
          report(ENTRY_DELETE, change.from().orElseThrow());
          report(ENTRY_CREATE, path);
        }
        case DELETED -> {
          if (own) {
            invalidate();
          } else if (change.details().cause() != FileChange.Cause.REPLACED) {
            // A name that is replaced is never absent, and Linux does not report it either.
            report(ENTRY_DELETE, path);
          }
        }
        case RESCAN -> {
          if (own) {
            add(new Event<>(OVERFLOW, null, 1));
          }
        }
      }
    }
  }

  private void report(WatchEvent.Kind<Path> kind, FilePath path) {
    if (kinds.contains(kind) && !path.isRoot() && path.parent().equals(watched.path())) {
      add(new Event<>(kind, watchable.getFileSystem().getPath(path.name()), 1));
    }
  }

  private void add(Event<?> event) {
    if (!isValid()) {
      return;
    }
    Event<?> next = events.size() < MAX_EVENTS ? event : new Event<>(OVERFLOW, null, 1);
    Event<?> last = events.isEmpty() ? null : events.get(events.size() - 1);
    if (last != null && last.kind.equals(next.kind) && Objects.equals(last.context, next.context)) {
      events.set(events.size() - 1, last.repeated());
    } else {
      events.add(next);
    }
    signal();
  }

  /** Unlike {@link #cancel}, this queues the key, so that the application learns of it. */
  private synchronized void invalidate() {
    if (isValid()) {
      cancel();
      signal();
    }
  }

  private void signal() {
    if (!signalled) {
      signalled = true;
      service.enqueue(this);
    }
  }

  @Override
  public boolean isValid() {
    return !cancelled && service.isOpen();
  }

  @Override
  public synchronized List<WatchEvent<?>> pollEvents() {
    List<WatchEvent<?>> taken = new ArrayList<>(events);
    events.clear();
    return taken;
  }

  @Override
  public synchronized boolean reset() {
    if (signalled && isValid()) {
      signalled = false;
      if (!events.isEmpty()) {
        signal();
      }
    }
    return isValid();
  }

  @Override
  public void cancel() {
    service.remove(watched, this);
    cancelled = true;
  }

  @Override
  public Path watchable() {
    return watchable;
  }
}
