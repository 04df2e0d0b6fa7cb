package io.leasefs.cli.transfer;

import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/** Copies single files and links from one tree to another. Thread-safe. */
record FileCopy<S, T>(FileTree<S> from, FileTree<T> to, Throttle throttle, LongConsumer progress) {
  /** Reads the source. The future completes with the length once the target is in place. */
  CompletableFuture<Long> start(TreeEntry<S> source, T target) throws IOException {
    if (source.isLink()) {
      to.link(target, source);
      return CompletableFuture.completedFuture(0L);
    }
    Optional<Long> shared = to.share(target, source);
    if (shared.isPresent()) {
      progress.accept(shared.get());
      return CompletableFuture.completedFuture(shared.get());
    }
    AtomicLong counted = new AtomicLong();
    LongConsumer counter = progress.andThen(counted::addAndGet);
    try (InputStream in =
        source.special() == null
            ? throttle.limit(from.open(source))
            : InputStream.nullInputStream()) {
      return to.write(target, source, in, counter);
    } catch (IOException | RuntimeException e) {
      progress.accept(-counted.get());
      throw e;
    }
  }
}
