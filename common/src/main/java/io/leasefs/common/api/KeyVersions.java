package io.leasefs.common.api;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.VersionId;
import java.util.List;
import java.util.Optional;

/** The messages with which a client reads the versions of the keys in a versioned bucket. */
@Internal
public final class KeyVersions {
  /** The most versions and prefixes in a page. The master may return fewer. */
  public static final int MAX_PAGE = 1_000;

  private KeyVersions() {}

  /** The id "null" does not tell which versions are older. */
  public static LeaseFsException nullVersionIsGone() {
    return LeaseFsException.invalid(
        "the version 'null', after which the listing should continue, has been deleted",
        "list the versions of that key again");
  }

  /**
   * A request for one version of a key, or for one page of a bucket's keys that have old versions
   * or markers. A key is a path below the bucket without the leading '/'.
   *
   * @param find whether it asks for one version. The page is empty if there is none.
   * @param path the key's path for a find, and otherwise the bucket's
   * @param delimiter empty for none
   * @param afterKey empty to begin with the first key
   * @param version for a find, the wanted version, or empty for the latest. For a listing, the
   *     version of {@code afterKey} to continue after, or empty to continue after the whole key.
   * @param cursor empty, or a {@link Page#next}, which overrides {@code afterKey} and {@code
   *     version}. It holds an ordinal, so it stays valid if the last listed version is deleted.
   * @param limit the most versions and prefixes together
   */
  @Internal
  public record Query(
      boolean find,
      FilePath path,
      String keyPrefix,
      String delimiter,
      String afterKey,
      Optional<VersionId> version,
      String cursor,
      int limit) {
    public static Query find(FilePath key, Optional<VersionId> version) {
      return new Query(true, key, "", "", "", version, "", 1);
    }

    public static Query list(
        FilePath bucket,
        String keyPrefix,
        String delimiter,
        String afterKey,
        Optional<VersionId> afterVersion,
        int limit) {
      return new Query(false, bucket, keyPrefix, delimiter, afterKey, afterVersion, "", limit);
    }

    /** The query for the page after one with this {@link Page#next}. */
    public Query continued(String next, int newLimit) {
      return new Query(find, path, keyPrefix, delimiter, afterKey, version, next, newLimit);
    }
  }

  /**
   * A part of a listing. Even an empty one may have a successor.
   *
   * @param versions in the byte order of their keys, and newest first for each key
   * @param prefixes the common prefixes of keys, each of which ends with the delimiter
   */
  @Internal
  public record Page(List<ObjectVersion> versions, List<String> prefixes, Optional<String> next) {
    public Page {
      versions = List.copyOf(versions);
      prefixes = List.copyOf(prefixes);
    }

    /** The reply to a find. */
    public static Page of(Optional<ObjectVersion> found) {
      return new Page(found.stream().toList(), List.of(), Optional.empty());
    }
  }
}
