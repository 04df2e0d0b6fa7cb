package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.NameOrder;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Iterates over the keys that have a prefix in S3's order, depth first. */
final class KeyCursor {
  /** A file or directory. The key of a directory ends in a slash. */
  record Entry(String key, FileStatus status) {}

  private final LeaseFs fs;
  private final Bucket bucket;
  private final String prefix;
  private final String after;
  private final boolean recursive;
  private final Deque<DirectoryCursor> levels = new ArrayDeque<>();
  private int expected;
  private boolean skipsUnreadable;

  /** The key of a directory that has been passed but not opened. */
  private @Nullable String pending;

  /**
   * Starts after a key.
   *
   * @param after a key that has the prefix
   * @param recursive whether to return all objects, or else the entries of the prefix's directory
   * @param expected how many entries the caller is likely to take
   */
  KeyCursor(
      LeaseFs fs, Bucket bucket, String prefix, String after, boolean recursive, int expected) {
    this.fs = fs;
    this.bucket = bucket;
    this.after = after;
    this.recursive = recursive;
    this.expected = expected;
    this.prefix = prefix;
    this.pending = prefix.substring(0, prefix.lastIndexOf('/') + 1);
  }

  /** Makes the cursor pass over directories that the caller may not list. */
  KeyCursor skippingUnreadable(boolean skip) {
    skipsUnreadable = skip;
    return this;
  }

  Optional<Entry> next() {
    while (true) {
      String directory = pending;
      if (directory != null) {
        pending = null;
        ifReadable(() -> open(directory)).ifPresent(levels::push);
      }
      if (levels.isEmpty()) {
        return Optional.empty();
      }
      Optional<FileStatus> found = ifReadable(levels.getFirst()::next).orElse(Optional.empty());
      if (found.isEmpty()) {
        levels.pop();
        continue;
      }
      FileStatus status = found.get();
      String key = bucket.keyOf(status.path()) + (status.isDirectory() ? "/" : "");
      if (!key.startsWith(prefix)) {
        levels.clear();
        return Optional.empty();
      }
      if (recursive && status.isDirectory() && status.chunkCount() > 0) {
        pending = key;
      }
      if (NameOrder.compare(key, after) > 0
          && (StoredObject.isObject(status) || (!recursive && hasKeysBelow(key, status)))) {
        expected = Math.max(1, expected - 1);
        return Optional.of(new Entry(key, status));
      }
    }
  }

  private <T> Optional<T> ifReadable(Supplier<T> lookup) {
    return skipsUnreadable
        ? Tolerated.get(lookup, ErrorCode.PERMISSION)
        : Optional.of(lookup.get());
  }

  /** A directory is a common prefix only if an object is below it, or may be. */
  private boolean hasKeysBelow(String key, FileStatus status) {
    if (!status.isDirectory() || status.chunkCount() == 0) {
      return false;
    }
    return Tolerated.get(
            () -> new KeyCursor(fs, bucket, key, key, /* recursive= */ true, 1).next().isPresent(),
            ErrorCode.PERMISSION)
        .orElse(true);
  }

  private DirectoryCursor open(String directory) {
    String position = after.startsWith(directory) ? after.substring(directory.length()) : "";
    int slash = position.indexOf('/');
    String path = bucket.child(directory);
    return new DirectoryCursor(
        fs,
        path.substring(0, path.length() - 1),
        slash < 0 ? position : position.substring(0, slash + 1),
        expected);
  }
}
