package io.leasefs.client.meta;

import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.Touch;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Predicts which leases the master will find in the way of some changes. */
final class AffectedPaths {
  /** The paths that will have new attributes. */
  final Set<FilePath> modified = new LinkedHashSet<>();

  /** The paths that will be gone or open for writing, or lead to other files below them. */
  final Set<FilePath> replaced = new LinkedHashSet<>();

  private final Map<FileId, FilePath> cachedPaths;

  AffectedPaths(List<SmallFiles.Change> changes, Map<FileId, FilePath> cachedPaths) {
    this.cachedPaths = cachedPaths;
    changes.forEach(this::add);
  }

  private void add(SmallFiles.Change change) {
    for (Touch touch : Touch.of(change)) {
      if (touch instanceof Touch.OfPath named && !(touch instanceof Touch.Limits)) {
        resolve(named.path())
            .ifPresent(path -> add(touch, path, change instanceof SmallFiles.Create));
      }
    }
  }

  private void add(Touch touch, FilePath path, boolean staysOpen) {
    if (!(touch instanceof Touch.Modifies || touch instanceof Touch.ChangesAccess)) {
      replaced.add(path);
      modified.add(path.parent());
    }
    if (!(touch instanceof Touch.Removes || staysOpen)) {
      modified.add(path);
    }
  }

  /** Empty for a path by id whose start is not cached, or that the master will reject. */
  private Optional<FilePath> resolve(FilePath named) {
    return named.anchor().isEmpty()
        ? Optional.of(named)
        : named
            .anchor()
            .map(cachedPaths::get)
            .flatMap(
                start -> Tolerated.get(() -> named.withAnchorAt(start), ErrorCode.INVALID_PATH));
  }
}
