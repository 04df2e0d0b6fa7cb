package io.leasefs.cli.transfer;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Remembers where a {@link TreeCopy} has put each file that has hard links. Not thread-safe. */
final class FirstNames<T> {
  /** The names of further files are copied separately. */
  private static final int MAX_FILES = 250_000;

  /**
   * The first name of a file in the target.
   *
   * @param placed completes when the file is there
   * @param fileKey that of the target's file, if it was there already with several names
   */
  record First<T>(T path, CompletableFuture<?> placed, @Nullable Object fileKey) {
    boolean isSameFile(@Nullable TreeEntry<T> other) {
      return fileKey != null && other != null && fileKey.equals(other.fileKey());
    }
  }

  private final Map<Object, First<T>> bySourceKey = new HashMap<>();

  /** The name to which this target should be a link; null if it needs a copy. */
  @Nullable First<T> before(TreeEntry<?> source, T target) {
    First<T> first = source.fileKey() == null ? null : bySourceKey.get(source.fileKey());
    return first == null || first.path().equals(target) ? null : first;
  }

  /** Records a name, or a new attempt to copy it, unless the file has an earlier name. */
  void add(TreeEntry<?> source, First<T> name) {
    Object key = source.fileKey();
    if (key != null
        && before(source, name.path()) == null
        && (bySourceKey.size() < MAX_FILES || bySourceKey.containsKey(key))) {
      bySourceKey.put(key, name);
    }
  }
}
