package io.leasefs.client.nio;

import io.leasefs.common.model.FileStatus;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** The entries of a directory in name order, fetched one page at a time. */
final class ClusterDirectoryStream implements DirectoryStream<Path> {
  private final ClusterPath directory;
  private final Iterator<FileStatus> listing;
  private final Filter<? super Path> filter;
  private final AtomicBoolean iterated = new AtomicBoolean();
  private volatile boolean closed;

  private ClusterDirectoryStream(
      ClusterPath directory, Iterator<FileStatus> listing, Filter<? super Path> filter) {
    this.directory = directory;
    this.listing = listing;
    this.filter = filter;
  }

  static DirectoryStream<Path> open(ClusterPath directory, Filter<? super Path> filter)
      throws IOException {
    Objects.requireNonNull(filter);
    FileStatus status = Lookup.followingLink(directory);
    if (!status.isDirectory()) {
      throw new NotDirectoryException(directory.toString());
    }
    Iterator<FileStatus> listing =
        Failures.call(directory, () -> directory.client().list(status.path().text()));
    return new ClusterDirectoryStream(directory, listing, filter);
  }

  @Override
  public Iterator<Path> iterator() {
    if (isClosed() || iterated.getAndSet(true)) {
      throw new IllegalStateException(
          directory + ": the stream is closed or already has an iterator");
    }
    return new Iterator<>() {
      private @Nullable Path next;

      @Override
      public synchronized boolean hasNext() {
        try {
          while (next == null && !isClosed() && Failures.call(directory, listing::hasNext)) {
            Path entry = directory.resolve(listing.next().path().name());
            next = filter.accept(entry) ? entry : null;
          }
          return next != null;
        } catch (IOException failure) {
          throw new DirectoryIteratorException(failure);
        }
      }

      @Override
      public synchronized Path next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        Path entry = Objects.requireNonNull(next);
        next = null;
        return entry;
      }
    };
  }

  private boolean isClosed() {
    return closed || !directory.getFileSystem().isOpen();
  }

  @Override
  public void close() {
    closed = true;
  }
}
