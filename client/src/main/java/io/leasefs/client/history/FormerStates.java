package io.leasefs.client.history;

import io.leasefs.common.api.Changes.Change;
import io.leasefs.common.api.Changes.Kind;
import io.leasefs.common.api.Changes.Name;
import io.leasefs.common.api.Versions.Listing;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Collects the states of a path. Besides those that are stored under the path, these are the
 * removed files that once had its name, and the states under the earlier names of its file.
 */
public final class FormerStates {
  /** An id of a state names its trash entry or snapshot, so each of those gives one state. */
  private record StoreKey(long entry, FilePath root) {}

  private final VersionSource source;
  private final Map<StoreKey, Version> states = new LinkedHashMap<>();

  private FormerStates(VersionSource source) {
    this.source = source;
  }

  /** The states in a list that the caller may change, in no particular order. */
  public static List<Version> of(VersionSource source, FilePath path) {
    FormerStates found = new FormerStates(source);
    List<Version> own = source.all(path);
    own.forEach(found::add);
    if (!path.isRoot()) {
      source
          .current(path.parent())
          .ifPresent(parent ->
              found.addRemoved(new Name(parent.status().id(), path.name()), Long.MAX_VALUE));
    }
    own.stream()
        .filter(state -> !state.store().isSnapshot())
        .max(Version.OLDEST_FIRST)
        .ifPresent(found::addEarlierNames);
    return new ArrayList<>(found.states.values());
  }

  private void addEarlierNames(Version latest) {
    FileId file = latest.status().id();
    Map<Name, Change> lastDepartures = new LinkedHashMap<>();
    for (Change change : source.changesOf(file, 0).oldestFirst()) {
      if (change.kind() == Kind.MOVED) {
        change.from().ifPresent(name -> lastDepartures.put(name, change));
      }
    }
    lastDepartures.forEach((name, move) -> {
      addRemoved(name, move.position());
      source.livePath(name).stream()
          .flatMap(path -> source.versions(Listing.SNAPSHOTS, path).stream())
          .filter(state -> state.untilMillis() <= move.millis())
          .forEach(this::add);
    });
  }

  /** Adds the files that left a name before a position, and its former contents, if removed. */
  private void addRemoved(Name name, long beforePosition) {
    Set<FileId> files = new TreeSet<>();
    for (Change change : source.changesAt(name, 0).oldestFirst()) {
      if (change.position() < beforePosition) {
        change.former().ifPresent(files::add);
        change.from().filter(name::equals).ifPresent(from -> files.add(change.file()));
      }
    }
    source.locate(files);
    files.stream()
        .flatMap(file -> source.namesOf(file).stream())
        .filter(state -> state.store().isTrash())
        .forEach(this::add);
  }

  private void add(Version state) {
    states.putIfAbsent(new StoreKey(state.entry(), state.store().root()), state);
  }
}
