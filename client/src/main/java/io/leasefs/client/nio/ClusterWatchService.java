package io.leasefs.client.nio;

import static com.google.common.base.Preconditions.checkArgument;
import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_DELETE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_MODIFY;
import static java.nio.file.StandardWatchEventKinds.OVERFLOW;

import io.leasefs.client.ChangeFeed;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.io.IOException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.NotDirectoryException;
import java.nio.file.ProviderMismatchException;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Holds the keys of watched directories, and queues those that have events. It has no threads,
 * because the client's own threads deliver the changes. A key may call the service while it holds
 * its own lock, so the service never calls a key under the service's lock.
 */
final class ClusterWatchService implements WatchService {
  /** Each key keeps a request waiting at the master. */
  private static final int MAX_KEYS = 1_000;

  private static final Set<WatchEvent.Kind<?>> KINDS =
      Set.of(ENTRY_CREATE, ENTRY_MODIFY, ENTRY_DELETE, OVERFLOW);

  /** A directory at one place. Moving or replacing it makes it another. */
  record Watched(FileId id, FilePath path) {}

  private final ClusterFileSystem fileSystem;
  private final Map<Watched, ClusterWatchKey> keys = new HashMap<>();
  private final Queue<WatchKey> signalled = new ArrayDeque<>();
  private volatile boolean closed;

  ClusterWatchService(ClusterFileSystem fileSystem) {
    this.fileSystem = fileSystem;
  }

  static WatchKey register(
      ClusterPath path,
      WatchService watcher,
      WatchEvent.Kind<?>[] events,
      WatchEvent.Modifier... modifiers)
      throws IOException {
    if (!(Objects.requireNonNull(watcher) instanceof ClusterWatchService service)
        || service.fileSystem != path.getFileSystem()) {
      throw new ProviderMismatchException(path + ": the watch service is another file system's");
    }
    Set<WatchEvent.Kind<?>> kinds = Set.copyOf(List.of(events));
    if (!KINDS.containsAll(kinds) || !List.of(modifiers).isEmpty()) {
      throw new UnsupportedOperationException(
          path + ": only the standard kinds of event can be watched, and without modifiers");
    }
    checkArgument(!Set.of(OVERFLOW).containsAll(kinds), "%s: no kind of event to watch", path);
    return service.watch(path, kinds);
  }

  private WatchKey watch(ClusterPath path, Set<WatchEvent.Kind<?>> kinds) throws IOException {
    checkOpen();
    FileStatus status = Lookup.followingLink(path);
    if (!status.isDirectory()) {
      throw new NotDirectoryException(path.toString());
    }
    Watched watched = new Watched(status.id(), status.path());
    ChangeFeed feed = Failures.call(path, () -> path.client().changes(watched.path().text()));
    ClusterWatchKey fresh = new ClusterWatchKey(this, path, watched, feed);
    ClusterWatchKey key = add(watched, fresh);
    key.watch(kinds);
    return key;
  }

  /** Returns the key that the directory already has, or else the given one. */
  private synchronized ClusterWatchKey add(Watched watched, ClusterWatchKey key)
      throws IOException {
    checkOpen();
    if (keys.size() >= MAX_KEYS && !keys.containsKey(watched)) {
      throw Failures.of(
          key.watchable(),
          "a watch service can have " + MAX_KEYS + " keys; follow a tree with LeaseFs.changes");
    }
    return keys.computeIfAbsent(watched, absent -> key);
  }

  synchronized void remove(Watched watched, ClusterWatchKey key) {
    keys.remove(watched, key);
  }

  synchronized void enqueue(WatchKey key) {
    signalled.add(key);
    notifyAll();
  }

  @Override
  public synchronized @Nullable WatchKey poll() {
    checkOpen();
    return signalled.poll();
  }

  @Override
  public synchronized @Nullable WatchKey poll(long timeout, TimeUnit unit)
      throws InterruptedException {
    long left = unit.toNanos(timeout);
    long deadline = System.nanoTime() + left;
    while (!closed && signalled.isEmpty() && left > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
      left = deadline - System.nanoTime();
    }
    return poll();
  }

  @Override
  public WatchKey take() throws InterruptedException {
    return Objects.requireNonNull(poll(Long.MAX_VALUE, TimeUnit.NANOSECONDS));
  }

  boolean isOpen() {
    return !closed;
  }

  private void checkOpen() {
    if (closed) {
      throw new ClosedWatchServiceException();
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    keys.clear();
    signalled.clear();
    notifyAll();
    fileSystem.unregister(this);
  }
}
