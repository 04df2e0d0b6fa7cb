package io.leasefs.common.api;

import io.leasefs.common.model.Acl;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import java.util.List;
import java.util.Optional;

/** The messages with which a client reads the master's records of changes to the namespace. */
@Internal
public final class Changes {
  /** The most ids in one query. */
  public static final int MAX_IDS = 4096;

  /** The extended attribute of a directory that is being restored. Its changes have no records. */
  public static final String RESTORE_MARK = "system.leasefs.restoring";

  /**
   * The extended attribute by which S3 gateways hide an empty directory. On a directory with
   * entries it hides nothing, so its changes there have no records.
   */
  public static final String IMPLICIT_MARK = "s3.implicit";

  /**
   * Begins the names of a directory's extended attributes in which S3 gateways save their cursors.
   * Their changes have no records, and a restore to a time leaves them as they are.
   */
  public static final String CURSOR_PREFIX = "s3.cursor.";

  private Changes() {}

  /** Whether a directory has no extended attribute that a restore has to bring back. */
  public static boolean areOnlyMarks(Xattrs xattrs) {
    return List.of(RESTORE_MARK, IMPLICIT_MARK).containsAll(xattrs.names());
  }

  /** Such as {@code 0640 alice:staff}. */
  public static String access(int mode, String owner, String group, Acl acl) {
    return "%04o %s:%s%s"
        .formatted(
            mode,
            FileStatus.displayName(owner),
            FileStatus.displayName(group),
            acl.isEmpty() ? "" : " with the ACL " + acl);
  }

  /** What has happened. */
  @Internal
  public enum Kind {
    /** A new or an older file got a name, in any way but a rename. */
    CREATED,
    /** A name was removed, with everything below it. */
    REMOVED,
    /** A rename. In an exchange, the second one leaves the name that the first one has taken. */
    MOVED,
    /** The file's content was replaced, and another file keeps the former content. */
    REPLACED,
    /** The content was changed in place, at this time or earlier. */
    WRITTEN,
    /** Permissions, extended attributes, file defaults or the times of a file were set. */
    ATTRIBUTES,
    /** The file may have writes that are not recorded yet. These follow all records. */
    OPEN
  }

  /** An entry of a directory. */
  @Internal
  public record Name(FileId directory, String name) {}

  /**
   * One record. A change of content or attributes has one for each name of the file.
   *
   * @param position orders the records
   * @param millis by the clock of the leader, or of a delegation's holder, so it can go back
   * @param file the same for all hard links
   * @param from the name that was removed or renamed, if the caller may see it
   * @param to the name that the file has afterwards, if it has one that the caller may see
   * @param entry the ordinal of the trash entry that a removal has made, or 0
   * @param former for {@link Kind#REPLACED}, the file with the former content and attributes
   * @param command equal for the changes of one client, and of one of its {@linkplain
   *     PathChange.Delete#process processes}; never 0
   * @param partial whether this is a removal, and the records of earlier removals by the same
   *     command have been evicted
   * @param access for the removal of a directory without extended attributes or settings of its
   *     own, its {@link Changes#access}; otherwise empty
   */
  @Internal
  public record Change(
      long position,
      long millis,
      Kind kind,
      FileId file,
      boolean directory,
      Optional<Name> from,
      Optional<Name> to,
      long entry,
      Optional<FileId> former,
      long command,
      boolean partial,
      String access) {}

  /**
   * A request for one page.
   *
   * @param path the holders of delegations at and below it send their changes first
   * @param ids selects the records of these files and directories, and of what was below them at
   *     the time of the record. They need not exist any more.
   * @param name if not empty, selects only the records of this name in those directories, which the
   *     caller then need not be able to list
   * @param sinceMillis selects the records that are dated after it
   * @param command if not 0, selects the records of that command
   * @param cursor empty for the first page
   */
  @Internal
  public record Query(
      FilePath path, List<FileId> ids, String name, long sinceMillis, long command, String cursor) {
    public Query {
      ids = List.copyOf(ids);
    }

    /** The query for the page with this cursor. */
    public Query at(String next) {
      return new Query(path, ids, name, sinceMillis, command, next);
    }
  }

  /**
   * A part of the selected records, oldest first. Even an empty one may have a successor.
   *
   * @param hidden the files and directories with selected records that the caller may not see
   * @param incomplete those of the query's ids for which records from after its time may have been
   *     evicted, or were never made
   */
  @Internal
  public record Page(
      List<Change> changes, List<FileId> hidden, List<FileId> incomplete, Optional<String> next) {
    public Page {
      changes = List.copyOf(changes);
      hidden = List.copyOf(hidden);
      incomplete = List.copyOf(incomplete);
    }
  }
}
