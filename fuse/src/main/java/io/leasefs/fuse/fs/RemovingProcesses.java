package io.leasefs.fuse.fs;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import java.time.Duration;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Tells the master which removals belong together, so that a restore can undo one {@code rm -r} and
 * nothing else. Those are the removals of one process, apart from its temporary files. Thread-safe.
 */
final class RemovingProcesses {
  /** No thread id is used again this soon. */
  private static final Duration VALID = Duration.ofSeconds(1);

  private static final int MAX_THREADS = 1_024;

  /** The thread that has created a file, and the last listing of its directory before that. */
  record Creation(int thread, long directory, long listedNanos) {
    Creation(int thread, Inode directory) {
      this(thread, directory.number, directory.listedNanos);
    }
  }

  private final LoadingCache<Integer, Long> byThread;

  /**
   * @param processOf gives the threads of one process a number that is not negative
   */
  RemovingProcesses(IntToLongFunction processOf) {
    this.byThread =
        CacheBuilder.newBuilder()
            .expireAfterWrite(VALID)
            .maximumSize(MAX_THREADS)
            .build(CacheLoader.from(processOf::applyAsLong));
  }

  /**
   * A program lists a directory before it removes all of it. One that removes its own file without
   * a listing, as a database does with its journal, is therefore not removing a tree.
   *
   * @param file null if the kernel no longer knows it
   */
  long of(int thread, Inode directory, @Nullable Inode file) {
    return file != null && new Creation(thread, directory).equals(file.creation)
        ? ~file.id.value()
        : byThread.getUnchecked(thread);
  }
}
