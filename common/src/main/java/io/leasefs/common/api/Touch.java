package io.leasefs.common.api;

import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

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

  /** Removes an entry, with everything below it. */
  record Removes(FilePath path) implements OfPath {}

  /** Adds or replaces an entry, with everything below it. */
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

  /** What one change touches. A group is not one change. */
  static List<Touch> of(SmallFiles.Change change) {
    if (change instanceof PathChange.At at) {
      return of(at.path(), at.change());
    } else if (change instanceof SmallFiles.Create c) {
      return List.of(c.overwrite() ? new Replaces(c.path()) : new Creates(c.path()));
    } else if (change instanceof SmallFiles.Put c) {
      return List.of(new Replaces(c.file().path()));
    } else if (change instanceof SmallFiles.Close c) {
      return ofClose(c.file(), c.content().isPresent(), c.publication());
    } else if (change instanceof Delegating.Rewrite c) {
      return List.of(new Writes(c.file()));
    }
    throw new IllegalArgumentException("not one change: " + change);
  }

  static List<Touch> of(FilePath path, PathChange change) {
    if (change instanceof PathChange.Mkdir
        || change instanceof PathChange.CreateSymlink
        || change instanceof PathChange.Restore
        || change instanceof PathChange.RestoreEntry) {
      return List.of(new Creates(path));
    } else if (change instanceof PathChange.CopyVersion c) {
      return List.of(c.replace() ? new Replaces(path) : new Creates(path));
    } else if (change instanceof PathChange.CreateLink c) {
      return List.of(new Creates(path), new Modifies(c.existing()));
    } else if (change instanceof PathChange.Exchange c) {
      return List.of(new Replaces(path), new Replaces(c.other()));
    } else if (change instanceof PathChange.Whiteout c) {
      return List.of(new Replaces(path), new Replaces(c.target()));
    } else if (change instanceof PathChange.Rename c) {
      return List.of(new Removes(path), new Replaces(c.target()));
    } else if (change instanceof PathChange.Publish c) {
      return List.of(new Removes(path), new Replaces(c.target()));
    } else if (change instanceof PathChange.Delete) {
      return List.of(new Removes(path));
    } else if (change instanceof PathChange.DeleteVersion) {
      // An old version may take the place of the live file.
      return List.of(new Replaces(path));
    } else if (change instanceof PathChange.SetAttributes c) {
      return List.of(c.mode().isPresent() ? new ChangesAccess(path) : new Modifies(path));
    } else if (change instanceof PathChange.SetOwner
        || change instanceof PathChange.SetAcl
        || change instanceof PathChange.SetVersioning) {
      return List.of(new ChangesAccess(path));
    } else if (change instanceof PathChange.SetTimes
        || change instanceof PathChange.SetFileDefaults
        || change instanceof PathChange.SetRetention
        || change instanceof PathChange.SetLegalHold
        || change instanceof PathChange.SetXattr
        || change instanceof PathChange.RemoveXattr) {
      return List.of(new Modifies(path));
    } else if (change instanceof PathChange.SetQuota) {
      return List.of(new Limits(path));
    } else if (change instanceof PathChange.Require
        || change instanceof PathChange.RequireUnused
        || change instanceof PathChange.RequirePermissions
        || change instanceof PathChange.PurgeEntry
        || change instanceof PathChange.HoldOpen
        || change instanceof PathChange.Hold) {
      return List.of();
    }
    throw new IllegalArgumentException("unknown change: " + change);
  }

  static List<Touch> ofClose(FileId file, boolean addsContent, Optional<Publication> publication) {
    List<Touch> touches = new ArrayList<>();
    if (addsContent) {
      // The file may be cached, because the content is accepted after its opening has expired.
      touches.add(new Writes(file));
    }
    if (publication.isPresent()) {
      touches.add(new Moves(file));
      touches.add(new Replaces(publication.get().target()));
    }
    return touches;
  }
}
