package io.leasefs.fuse.fs;

import static io.leasefs.fuse.kernel.KernelCache.END;

import io.leasefs.fuse.kernel.KernelCache;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends invalidations of pages to the kernel, on threads of its own. An invalidation waits for the
 * file's reads and writes, so a thread that serves requests must never send one. Thread-safe.
 *
 * <p>Each file has at most one invalidation running and one waiting, into which later ones are
 * merged. The queue therefore has at most one entry for each file that the kernel knows.
 */
final class PageInvalidator implements AutoCloseable {
  static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  /** Several, so that a file with a slow read does not delay the other files. */
  private static final int THREADS = 16;

  private static final long IDLE_SECONDS = 5;

  /** It changes only while it waits. */
  private static final class Invalidation {
    final CompletableFuture<Void> done = new CompletableFuture<>();
    long from = END;
    long end;

    /** The lengths that requests wait for, greatest first, and whether each is still right. */
    final Map<Long, BooleanSupplier> lengths = new TreeMap<>(Comparator.reverseOrder());
  }

  private final KernelCache kernel;
  private final ExecutorService threads;

  // By inode number. Guarded by this.
  private final Map<Long, Invalidation> waiting = new HashMap<>();
  private final Map<Long, Invalidation> running = new HashMap<>();

  PageInvalidator(KernelCache kernel) {
    this(kernel, newThreads());
  }

  PageInvalidator(KernelCache kernel, ExecutorService threads) {
    this.kernel = kernel;
    this.threads = threads;
  }

  private static ExecutorService newThreads() {
    var pool =
        new ThreadPoolExecutor(
            THREADS,
            THREADS,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name("fuse-pages").factory());
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /** See {@link KernelCache#mapsDirectOpenings}. */
  boolean kernelMapsDirectOpenings() {
    return kernel.mapsDirectOpenings();
  }

  /** Completes when the kernel has dropped the range. It never fails. */
  CompletableFuture<Void> invalidate(long inode, long from, long end) {
    return merge(
        inode,
        next -> {
          next.from = Math.min(next.from, from);
          next.end = Math.max(next.end, end);
        });
  }

  /** Drops all pages, and then raises the file's length if that is still right. It never fails. */
  CompletableFuture<Void> raiseLength(long inode, long length, BooleanSupplier stillRight) {
    return merge(
        inode,
        next -> {
          next.from = 0;
          next.end = END;
          if (length > 0) {
            next.lengths.put(length, stillRight);
          }
        });
  }

  private synchronized CompletableFuture<Void> merge(long inode, Consumer<Invalidation> addition) {
    if (threads.isShutdown()) {
      return DONE;
    }
    boolean idle = !waiting.containsKey(inode) && !running.containsKey(inode);
    Invalidation next = waiting.computeIfAbsent(inode, _ -> new Invalidation());
    addition.accept(next);
    if (idle) {
      threads.execute(() -> sendAll(inode));
    }
    return next.done;
  }

  /** Completes when all earlier invalidations of the file have. */
  synchronized CompletableFuture<Void> pending(long inode) {
    Invalidation last = waiting.getOrDefault(inode, running.get(inode));
    return last == null ? DONE : last.done;
  }

  private void sendAll(long inode) {
    Invalidation next = advance(inode);
    while (next != null) {
      Invalidation current = next;
      try {
        send(inode, current);
      } finally {
        next = advance(inode);
        current.done.complete(null);
      }
    }
  }

  private void send(long inode, Invalidation invalidation) {
    if (invalidation.from != END) {
      kernel.invalidateContent(inode, invalidation.from, invalidation.end);
    }
    for (Map.Entry<Long, BooleanSupplier> length : invalidation.lengths.entrySet()) {
      if (length.getValue().getAsBoolean()) {
        kernel.raiseLength(inode, length.getKey());
        // That leaves an unfilled last page.
        kernel.invalidateContent(inode, length.getKey() - 1, END);
        return;
      }
    }
  }

  /** Ends the running invalidation, and returns the one that runs now. */
  private synchronized @Nullable Invalidation advance(long inode) {
    return running.compute(inode, (_, _) -> waiting.remove(inode));
  }

  @Override
  public synchronized void close() {
    threads.shutdown();
  }
}
