package io.leasefs.s3.store;

import io.leasefs.common.api.KeyVersions;
import java.util.List;
import java.util.Optional;

/**
 * One page of a bucket's keys and common prefixes. It is not a snapshot.
 *
 * @param next the last key or prefix if the page is truncated; otherwise empty
 */
public record ObjectListing(List<StoredObject> objects, List<String> commonPrefixes, String next) {
  public static final int MAX_KEYS = 1000;

  /** Selects the keys and common prefixes that begin with a prefix and sort after a marker. */
  public record Query(String prefix, String delimiter, String marker, int maxKeys) {
    /** Returns the common prefix under which a key is listed, if any. */
    Optional<String> commonPrefix(String key) {
      return KeyVersions.commonPrefix(key, prefix, delimiter);
    }
  }

  public boolean isTruncated() {
    return !next.isEmpty();
  }
}
