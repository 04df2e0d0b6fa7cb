package io.leasefs.client.history;

import io.leasefs.common.api.Changes.Change;
import io.leasefs.common.api.Changes.Kind;
import io.leasefs.common.api.Changes.Name;
import io.leasefs.common.model.FileId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What the records after a time say about that time. If a file leaves a name at which it has not
 * arrived since, it had that name then. A name without a record has not changed.
 */
final class Past {
  private record Arrival(FileId file, Name name) {}

  final Records records;

  /** By directory and changed name, the record by which the file of that time left, if any. */
  private final Map<FileId, Map<String, Optional<Change>>> names = new LinkedHashMap<>();

  /** The first record of each kind that changed a file's content or attributes. */
  private final Map<FileId, List<Change>> edits = new LinkedHashMap<>();

  private final Map<FileId, Name> formerNames = new HashMap<>();
  private final Set<Arrival> arrivals = new HashSet<>();
  private final Set<FileId> arrived = new LinkedHashSet<>();
  private final Set<FileId> fromHiddenPlace = new HashSet<>();
  private long firstMillis = Long.MAX_VALUE;

  Past(Records records) {
    this.records = records;
    for (Change change : records.oldestFirst()) {
      firstMillis = Math.min(firstMillis, change.millis());
      switch (change.kind()) {
        case CREATED, REMOVED, MOVED -> rename(change);
        case REPLACED, WRITTEN, ATTRIBUTES, OPEN -> edit(change);
      }
    }
  }

  /** The changed names of a directory, each with the record by which its former file left. */
  Map<String, Optional<Change>> namesIn(FileId directory) {
    return names.getOrDefault(directory, Map.of());
  }

  boolean hasChanged(Name name) {
    return namesIn(name.directory()).containsKey(name.name());
  }

  /** A name that the file had at the time, and has left since. */
  Optional<Name> formerName(FileId file) {
    return Optional.ofNullable(formerNames.get(file));
  }

  /** Whether all records of the file are known, and show that it has left no name of that time. */
  boolean onlyArrived(FileId file) {
    return arrived.contains(file) && !formerNames.containsKey(file) && knowsAllOf(file);
  }

  /** Whether no record of the file is missing or hidden. */
  boolean knowsAllOf(FileId file) {
    return !fromHiddenPlace.contains(file)
        && !records.hidden.contains(file)
        && !records.incomplete.contains(file);
  }

  List<Change> editsOf(FileId file) {
    return edits.getOrDefault(file, List.of());
  }

  /** The time of the earliest record. */
  long firstMillis() {
    return firstMillis;
  }

  Set<FileId> directories() {
    return names.keySet();
  }

  Set<FileId> departed() {
    return formerNames.keySet();
  }

  Set<FileId> arrived() {
    return arrived;
  }

  Set<FileId> edited() {
    return edits.keySet();
  }

  private void rename(Change change) {
    FileId file = change.file();
    change.from().ifPresent(from -> leave(from, change));
    change.to().ifPresent(to -> arrive(file, to));
    if (change.kind() == Kind.MOVED && change.from().isEmpty()) {
      fromHiddenPlace.add(file);
    }
  }

  /** In an exchange, one file arrives at a name before the other one leaves it. */
  private void leave(Name name, Change change) {
    Map<String, Optional<Change>> directory = changedIn(name);
    if (!arrivals.contains(new Arrival(change.file(), name))
        && directory.getOrDefault(name.name(), Optional.empty()).isEmpty()) {
      directory.put(name.name(), Optional.of(change));
      formerNames.putIfAbsent(change.file(), name);
    }
  }

  private void arrive(FileId file, Name name) {
    changedIn(name).putIfAbsent(name.name(), Optional.empty());
    arrivals.add(new Arrival(file, name));
    arrived.add(file);
  }

  private Map<String, Optional<Change>> changedIn(Name name) {
    return names.computeIfAbsent(name.directory(), id -> new HashMap<>());
  }

  private void edit(Change change) {
    List<Change> known = edits.computeIfAbsent(change.file(), id -> new ArrayList<>(2));
    if (known.stream().noneMatch(earlier -> earlier.kind() == change.kind())) {
      known.add(change);
    }
  }
}
