package io.leasefs.s3.store;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.KeyVersions.Found;
import io.leasefs.common.api.KeyVersions.Name;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectVersion;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Paths and versions that have been looked up together. Not thread-safe. */
final class FoundEntries {
  private static final int NAMES_PER_CALL = 2_048;

  private final LeaseFs fs;
  private final Map<Name, Found> found = new HashMap<>();

  FoundEntries(LeaseFs fs, Stream<Name> wanted) {
    this.fs = fs;
    List<Name> names = wanted.distinct().toList();
    while (found.size() < names.size()) {
      var query =
          KeyVersions.Query.findAll(
              names.subList(found.size(), Math.min(names.size(), found.size() + NAMES_PER_CALL)));
      List<Found> page =
          InternalAccess.masters(fs)
              .ask("look up " + query.path(), master -> master.listKeyVersions(query))
              .found();
      if (page.isEmpty()) {
        return; // A master of release 0.7 is asked for each name when it is needed.
      }
      page.forEach(one -> found.put(names.get(found.size()), one));
    }
  }

  static Name nameOf(FilePath path) {
    return new Name(path, Optional.empty());
  }

  /** The file, directory or symbolic link at a path. */
  Optional<FileStatus> entry(FilePath path) {
    return version(nameOf(path)).filter(it -> !it.marker()).map(ObjectVersion::status);
  }

  Optional<ObjectVersion> version(Name name) {
    Found answer = found.computeIfAbsent(name, _ -> new Found(findAlone(name), ""));
    if (!answer.denial().isEmpty()) {
      throw new LeaseFsException(ErrorCode.PERMISSION, answer.denial());
    }
    return answer.version();
  }

  private Optional<ObjectVersion> findAlone(Name name) {
    String path = name.path().text();
    return (name.version().isEmpty() ? Lookups.find(fs, path) : Optional.<FileStatus>empty())
        .map(
            it -> new ObjectVersion(it, it.versionId(), /* marker= */ false, /* latest= */ true, 0))
        .or(() -> fs.versions().find(path, name.version()));
  }
}
