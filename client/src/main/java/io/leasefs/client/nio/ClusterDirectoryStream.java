package io.leasefs.client.nio;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.lookup.Lookups;
import io.leasefs.common.model.FileStatus;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a directory in name order, fetched one page at a time.
 *
 * <p>The JDK's tree walker reads the attributes of each entry once, before a program sees its path.
 * If it has opened the stream, each path carries its listed status for that one call, as long as
 * the listing is fresh.
 */
final class ClusterDirectoryStream implements DirectoryStream<Path> {
  private static final String PACKAGE = ClusterDirectoryStream.class.getPackageName();

  private final ClusterPath directory;
  private final Lookups.Listing listing;
  private final Filter<? super Path> filter;
  private final AtomicBoolean iterated = new AtomicBoolean();
  private final boolean forWalker = isOpenedByWalker();
  private volatile boolean closed;

  private ClusterDirectoryStream(
      ClusterPath directory, Lookups.Listing listing, Filter<? super Path> filter) {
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
    Lookups.Listing listing =
        Failures.call(
            directory, () -> InternalAccess.lookups(directory.client()).list(status.path().text()));
    return new ClusterDirectoryStream(directory, listing, filter);
  }

  /** Should the JDK rename the class, a walk only becomes slower. */
  private static boolean isOpenedByWalker() {
    return StackWalker.getInstance()
        .walk(frames ->
            frames
                .map(StackWalker.StackFrame::getClassName)
                .dropWhile(name -> name.startsWith(PACKAGE) || name.equals("java.nio.file.Files"))
                .findFirst())
        .equals(Optional.of("java.nio.file.FileTreeWalker"));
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
            FileStatus status = listing.next();
            Path entry = directory.resolve(status.path().name());
            if (forWalker && listing.isFresh()) {
              ClusterPath.of(entry).listedAs(status);
            }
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
