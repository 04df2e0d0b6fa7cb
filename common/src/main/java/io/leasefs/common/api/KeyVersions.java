package io.leasefs.common.api;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Xattrs;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The messages with which a client reads the keys of a bucket and their versions. */
@Internal
public final class KeyVersions {
  /** The most versions and prefixes in a page. The master may return fewer. */
  public static final int MAX_PAGE = 1_000;

  /** The extended attribute with an object's metadata, as lines of {@code name=value}. */
  public static final String OBJECT_XATTR = "s3.object";

  private KeyVersions() {}

  /**
   * A directory is an object if a client has put it, or if it is empty and not implicit. A symbolic
   * link is not.
   */
  public static boolean isObject(FileStatus status) {
    if (!status.isDirectory()) {
      return !status.isSymlink();
    }
    Xattrs xattrs = status.details().xattrs();
    return (status.chunkCount() == 0 && xattrs.get(Changes.IMPLICIT_MARK).isEmpty())
        || xattrs.get(OBJECT_XATTR).stream()
            .flatMap(value -> new String(value, ISO_8859_1).lines())
            .anyMatch("content=directory"::equals);
  }

  /** Returns the common prefix under which a key that begins with {@code prefix} is listed. */
  public static Optional<String> commonPrefix(String key, String prefix, String delimiter) {
    int at = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
    return at < 0 ? Optional.empty() : Optional.of(key.substring(0, at + delimiter.length()));
  }

  /** The id "null" does not tell which versions are older. */
  public static LeaseFsException nullVersionIsGone() {
    return LeaseFsException.invalid(
        "the version 'null', after which the listing should continue, has been deleted",
        "list the versions of that key again");
  }

  /** What a query asks for. */
  @Internal
  public enum Kind {
    /** One version of a key. The page is empty if there is none. */
    FIND,
    /** The versions of the keys that have old versions or markers. */
    OLD_VERSIONS,
    /** The current {@linkplain #isObject objects} of a bucket, which need not be versioned. */
    OBJECTS,
    /** The same, but a directory that the caller may not list is left out and is no error. */
    READABLE_OBJECTS
  }

  /**
   * A request for one version of a key, or for one page of a bucket's keys. A key is a path below
   * the bucket without the leading '/'. The key of a directory ends in '/'.
   *
   * @param path the key's path for a find, and otherwise the bucket's
   * @param delimiter empty for none
   * @param afterKey empty to begin with the first key
   * @param version for a find, the wanted version, or empty for the latest. For a listing, the
   *     version of {@code afterKey} to continue after, or empty to continue after the whole key.
   * @param cursor empty, or a {@link Page#next}, which overrides {@code afterKey} and {@code
   *     version}. It stays valid if the last listed version is deleted.
   * @param limit the most versions, objects and prefixes together
   * @param names if a find has any, it asks for these instead
   */
  @Internal
  public record Query(
      Kind kind,
      FilePath path,
      String keyPrefix,
      String delimiter,
      String afterKey,
      Optional<VersionId> version,
      String cursor,
      int limit,
      List<Name> names) {
    public static Query find(FilePath key, Optional<VersionId> version) {
      return new Query(Kind.FIND, key, "", "", "", version, "", 1, List.of());
    }

    /** Its path is above or below every name, and tells the master whose changes to wait for. */
    public static Query findAll(List<Name> names) {
      FilePath top =
          Collections.max(names, Comparator.comparingInt(it -> it.path.text().length())).path;
      for (Name name : names) {
        while (!name.path.isWithin(top) && !top.isWithin(name.path)) {
          top = top.parent();
        }
      }
      return new Query(Kind.FIND, top, "", "", "", Optional.empty(), "", 1, List.copyOf(names));
    }

    public static Query list(
        FilePath bucket,
        String keyPrefix,
        String delimiter,
        String afterKey,
        Optional<VersionId> afterVersion,
        int limit) {
      return new Query(
          Kind.OLD_VERSIONS,
          bucket,
          keyPrefix,
          delimiter,
          afterKey,
          afterVersion,
          "",
          limit,
          List.of());
    }

    public static Query objects(
        Kind kind,
        FilePath bucket,
        String keyPrefix,
        String delimiter,
        String afterKey,
        int limit) {
      return new Query(
          kind, bucket, keyPrefix, delimiter, afterKey, Optional.empty(), "", limit, List.of());
    }

    public boolean find() {
      return kind == Kind.FIND;
    }

    public boolean listsObjects() {
      return kind == Kind.OBJECTS || kind == Kind.READABLE_OBJECTS;
    }

    /** The deepest directory that has all keys with the prefix. Throws if that is not a path. */
    public FilePath directory() {
      int slash = keyPrefix.lastIndexOf('/');
      return slash < 0 ? path : path.child(keyPrefix.substring(0, slash));
    }

    /** The query for the page after one with this {@link Page#next}. */
    public Query continued(String next, int newLimit) {
      return new Query(kind, path, keyPrefix, delimiter, afterKey, version, next, newLimit, names);
    }
  }

  /** A version of a key in any bucket. Without a version, whatever has the path, or the marker. */
  @Internal
  public record Name(FilePath path, Optional<VersionId> version) {}

  /**
   * The answer for a {@link Name}.
   *
   * @param denial why the caller may not look it up, or empty
   */
  @Internal
  public record Found(Optional<ObjectVersion> version, String denial) {}

  /**
   * A part of a listing. Even an empty one may have a successor.
   *
   * @param versions in the byte order of their keys, and newest first for each key
   * @param prefixes the common prefixes of keys, each of which ends with the delimiter
   * @param objects in the byte order of their keys. It is absent unless they were asked for, and in
   *     the reply of a master of release 0.7, which takes such a query for one of old versions.
   * @param found the answers for the first names of the query; none from a master of release 0.7
   */
  @Internal
  public record Page(
      List<ObjectVersion> versions,
      List<String> prefixes,
      Optional<String> next,
      Optional<List<FileStatus>> objects,
      List<Found> found) {
    public Page {
      versions = List.copyOf(versions);
      prefixes = List.copyOf(prefixes);
      found = List.copyOf(found);
    }

    /** The reply to a find. */
    public static Page of(Optional<ObjectVersion> found) {
      return new Page(
          found.stream().toList(), List.of(), Optional.empty(), Optional.empty(), List.of());
    }
  }
}
