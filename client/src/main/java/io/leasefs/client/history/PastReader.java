package io.leasefs.client.history;

import io.leasefs.common.api.Changes.Change;
import io.leasefs.common.api.Changes.Name;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Finds what was at a path at a time, and reads the records that have concerned it since. */
final class PastReader {
  /**
   * What was at the path.
   *
   * @param file null if nothing was there, as far as the records tell
   * @param departure the record by which it left its name, or null if it still has that name
   * @param stored the name that it still has, or null
   * @param untilMillis when it or a directory above it first left its name
   * @param certain false if records of a name on the path may be missing
   */
  record Top(
      @Nullable FileId file,
      @Nullable Change departure,
      @Nullable Version stored,
      long untilMillis,
      boolean certain) {
    /** Whether a missing record may hide that something else was at the path. */
    boolean mayBeAnother(long atMillis) {
      return !certain
          && (file == null
              || (stored != null && stored.status().details().arrivedMillis() > atMillis));
    }
  }

  private final VersionSource source;
  private final long atMillis;

  PastReader(VersionSource source, long atMillis) {
    this.source = source;
    this.atMillis = atMillis;
  }

  /** Follows the names of the path from the root, each as it was at the time. */
  Top find(FilePath path) {
    Version root = source.current(FilePath.ROOT).orElseThrow();
    Top at = new Top(root.status().id(), null, root, Long.MAX_VALUE, /* certain= */ true);
    for (String name : path.names()) {
      if (at.file != null) {
        at = child(at, new Name(at.file, name));
      }
    }
    return at;
  }

  private Top child(Top directory, Name name) {
    Records records = source.changesAt(name, atMillis);
    boolean certain = directory.certain && records.incomplete.isEmpty() && records.hidden.isEmpty();
    Past past = new Past(records);
    if (past.hasChanged(name)) {
      Change departure =
          past.namesIn(name.directory()).getOrDefault(name.name(), Optional.empty()).orElse(null);
      return departure == null
          ? new Top(null, null, null, 0, certain)
          : new Top(
              departure.file(),
              departure,
              null,
              Math.min(directory.untilMillis, departure.millis()),
              certain);
    }
    Optional<Version> parent =
        Optional.ofNullable(directory.stored)
            .or(() -> source.namesOf(name.directory()).stream().findFirst());
    Version stored =
        parent
            .flatMap(kept -> source.child(kept, name.name()))
            .filter(child -> certain || child.createdMillis() <= atMillis)
            .orElse(null);
    FileId file = stored == null ? null : stored.status().id();
    // The entries of a directory that is gone have gone with it, without records of their own.
    return new Top(file, null, stored, directory.untilMillis, certain && parent.isPresent());
  }

  /**
   * Reads the records of these files and below these directories. What left them may have changed
   * elsewhere, and what arrived may have had another name, so the records of those are read too.
   */
  Past read(List<FileId> tops) {
    Records records = new Records();
    Set<FileId> asked = new HashSet<>();
    Set<FileId> next = new TreeSet<>(tops);
    while (true) {
      asked.addAll(next);
      records.add(source.changes(next, atMillis));
      Past past = new Past(records);
      source.locate(past.arrived());
      next = new TreeSet<>(past.departed());
      past.arrived().stream().filter(this::isOlder).forEach(next::add);
      next.removeAll(asked);
      if (next.isEmpty()) {
        return past;
      }
    }
  }

  private boolean isOlder(FileId file) {
    return source.namesOf(file).stream().anyMatch(name -> name.createdMillis() <= atMillis);
  }
}
