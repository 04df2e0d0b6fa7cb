package io.leasefs.client.meta;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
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
    if (change instanceof PathChange.At at) {
      add(at.path(), at.change());
    } else if (change instanceof SmallFiles.Create create) {
      removes(create.path());
    } else if (change instanceof SmallFiles.Put put) {
      creates(put.file().path());
    } else if (change instanceof SmallFiles.Close close) {
      close.publication().ifPresent(publication -> creates(publication.target()));
    }
  }

  private void add(FilePath path, PathChange change) {
    if (change instanceof PathChange.Mkdir || change instanceof PathChange.CreateSymlink) {
      creates(path);
    } else if (change instanceof PathChange.CreateLink link) {
      removes(path);
      resolve(link.existing()).ifPresent(replaced::add);
    } else if (change instanceof PathChange.Exchange exchange) {
      creates(path);
      creates(exchange.other());
    } else if (change instanceof PathChange.Delete) {
      removes(path);
    } else if (change instanceof PathChange.Rename rename) {
      removes(path);
      creates(rename.target());
    } else if (change instanceof PathChange.Publish publish) {
      removes(path);
      creates(publish.target());
    } else if (change instanceof PathChange.SetAttributes
        || change instanceof PathChange.SetTimes
        || change instanceof PathChange.SetOwner
        || change instanceof PathChange.SetXattr
        || change instanceof PathChange.RemoveXattr) {
      resolve(path).ifPresent(modified::add);
    }
  }

  private void creates(FilePath named) {
    removes(named);
    resolve(named).ifPresent(modified::add);
  }

  private void removes(FilePath named) {
    resolve(named)
        .ifPresent(
            path -> {
              replaced.add(path);
              modified.add(path.parent());
            });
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
