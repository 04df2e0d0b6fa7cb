package io.leasefs.common.api;

import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;

/**
 * A part of the namespace that a change may affect. Snapshots refuse all kinds alike. The kind
 * decides which cache leases must end first.
 */
public sealed interface Touch {
  /** Names what it touches by path. */
  sealed interface OfPath extends Touch {
    FilePath path();
  }

  /** Names what it touches by id. */
  sealed interface OfFile extends Touch {
    FileId file();
  }

  /** Adds an entry, unless the path exists. */
  record Creates(FilePath path) implements OfPath {}

  /** Adds, removes or replaces an entry, with everything below it. */
  record Replaces(FilePath path) implements OfPath {}

  /** Changes the content or attributes of one file or directory. */
  record Modifies(FilePath path) implements OfPath {}

  /** Changes who may access a file, or a directory and everything below it. */
  record ChangesAccess(FilePath path) implements OfPath {}

  /** Changes a directory's quota, which clients do not cache. */
  record Limits(FilePath path) implements OfPath {}

  /** Changes the content of a file. */
  record Writes(FileId file) implements OfFile {}

  /** Adds a chunk to an open file, which clients do not cache. */
  record Extends(FileId file) implements OfFile {}

  /** Takes a file out of its directory. */
  record Moves(FileId file) implements OfFile {}
}
