package io.leasefs.client.history;

import io.leasefs.common.api.Changes.Change;
import io.leasefs.common.api.Changes.Kind;
import io.leasefs.common.model.FileId;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** The answers to one or more queries for change records, with each record once. */
final class Records {
  /** The files and directories at or below which the caller may not see all records. */
  final Set<FileId> hidden = new HashSet<>();

  /** Those at or below which records have been evicted, or were never made. */
  final Set<FileId> incomplete = new HashSet<>();

  private final Set<Change> changes = new LinkedHashSet<>();

  void add(Collection<Change> more, Collection<FileId> hiddenIds, Collection<FileId> lacking) {
    changes.addAll(more);
    hidden.addAll(hiddenIds);
    incomplete.addAll(lacking);
  }

  void add(Records other) {
    add(other.changes, other.hidden, other.incomplete);
  }

  List<Change> oldestFirst() {
    return changes.stream().sorted(Comparator.comparingLong(Change::position)).toList();
  }

  Optional<Change> lastRemoval(Predicate<Change> condition) {
    return changes.stream()
        .filter(change -> change.kind() == Kind.REMOVED && condition.test(change))
        .max(Comparator.comparingLong(Change::position));
  }
}
