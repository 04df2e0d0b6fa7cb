package io.leasefs.fuse.fs;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.hash.Hashing;
import java.util.Optional;

/**
 * Translates between a name and the offset at which a listing continues after it.
 *
 * <p>An NFS server opens the directory again for each part of a listing, and its clients keep
 * offsets across its restarts. So an offset is a hash of the name, as in ext4, and does not depend
 * on the opening or on the other entries. The cluster lists by name, so recently listed names are
 * remembered. Thread-safe.
 */
final class DirectoryOffsets {
  static final long AFTER_DOT = 1;
  static final long AFTER_DOTS = 2;

  private static final int ENTRY_OVERHEAD_BYTES = 128;

  private final Cache<Long, String> names;

  DirectoryOffsets(long maxBytes) {
    this.names =
        CacheBuilder.newBuilder()
            .maximumWeight(maxBytes)
            .<Long, String>weigher((_, name) -> ENTRY_OVERHEAD_BYTES + 2 * name.length())
            .build();
  }

  /** Returns a positive number that is the same in every mount. */
  static long after(String name) {
    return AFTER_DOTS + 1 + (Hashing.sipHash24().hashUnencodedChars(name).asLong() >>> 2);
  }

  void remember(long offset, String name) {
    names.put(offset, name);
  }

  Optional<String> nameBefore(long offset) {
    return Optional.ofNullable(names.getIfPresent(offset));
  }
}
