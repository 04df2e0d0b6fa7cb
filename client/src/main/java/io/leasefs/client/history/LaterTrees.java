package io.leasefs.client.history;

import io.leasefs.common.api.Changes.Name;
import io.leasefs.common.model.FileId;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Recognizes the entries of a tree that has arrived as a whole after a time, from a snapshot or the
 * trash. They have older creation times, and only the top of the tree has a record.
 */
final class LaterTrees {
  private final VersionSource source;
  private final long atMillis;
  private final Map<FileId, Boolean> directories = new HashMap<>();

  LaterTrees(VersionSource source, long atMillis) {
    this.source = source;
    this.atMillis = atMillis;
  }

  /** Whether the file's first name was in such a tree. {@code past} must have all its records. */
  boolean hasBrought(FileId file, Past past) {
    return past.knowsAllOf(file)
        && past.formerName(file)
            .or(() -> presentName(file))
            .filter(name -> isLater(name.directory()))
            .isPresent();
  }

  private boolean isLater(FileId directory) {
    // The first value also ends a cycle in records that contradict each other.
    if (directories.putIfAbsent(directory, false) == null) {
      directories.put(directory, decide(directory));
    }
    return directories.getOrDefault(directory, false);
  }

  /** Asking for a directory's records reads all those below it, so its name is checked first. */
  private boolean decide(FileId directory) {
    if (source.namesOf(directory).stream().anyMatch(one -> one.path().isRoot())) {
      return false;
    }
    Optional<Name> name = presentName(directory);
    if (name.isPresent()) {
      Past atName = new Past(source.changesAt(name.get(), atMillis));
      if (!atName.hasChanged(name.get())) {
        return atName.knowsAllOf(name.get().directory()) && isLater(name.get().directory());
      }
    }
    Past own = new Past(source.changesOf(directory, atMillis));
    return own.onlyArrived(directory) || hasBrought(directory, own);
  }

  private Optional<Name> presentName(FileId file) {
    return source.namesOf(file).stream().flatMap(one -> one.place().stream()).findFirst();
  }
}
