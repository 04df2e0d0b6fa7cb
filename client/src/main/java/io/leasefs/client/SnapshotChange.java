package io.leasefs.client;

import java.util.Optional;

/**
 * One change between two states of a directory; see {@link Snapshots#changes(String, String)}.
 *
 * @param path relative to the directory, and empty for the directory itself. A deleted entry has
 *     the path that it had in the first state.
 * @param formerPath present if it was renamed: its path in the first state
 */
public record SnapshotChange(
    Kind kind, String path, boolean directory, Optional<String> formerPath) {
  /** What has happened to the entry. One that was renamed and modified has two changes. */
  public enum Kind {
    CREATED,
    DELETED,
    /** A file's content or modification time, or the attributes of a file or directory. */
    MODIFIED,
    RENAMED
  }
}
