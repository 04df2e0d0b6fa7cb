package io.leasefs.master.cache.lease;

import io.leasefs.common.model.FilePath;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.SequencedCollection;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the delegations that a scope reaches, without visiting others. None is below another. One
 * thread writes, and any may read.
 */
final class DelegationIndex {
  private final NavigableMap<String, Delegation> byPath = new ConcurrentSkipListMap<>();

  /** The key is the parent, a NUL and the name, which keeps a directory's entries together. */
  private final NavigableMap<String, Delegation> byParent = new ConcurrentSkipListMap<>();

  /** Replaces any delegation of the same directory. */
  void add(Delegation delegation) {
    byPath.put(delegation.directory.text(), delegation);
    byParent.put(entryKey(delegation.directory), delegation);
  }

  void remove(Delegation delegation) {
    byPath.remove(delegation.directory.text(), delegation);
    byParent.remove(entryKey(delegation.directory), delegation);
  }

  boolean isEmpty() {
    return byPath.isEmpty();
  }

  /** The delegation of this path or of a directory above it. */
  @Nullable Delegation containing(FilePath path) {
    String text = path.text();
    for (int end = text.length(); end >= 0 && !isEmpty(); end = text.lastIndexOf('/', end - 1)) {
      Delegation found = byPath.get(text.substring(0, Math.max(1, end)));
      if (found != null) {
        return found;
      }
    }
    return null;
  }

  /** Those below the scope's path. The view may be iterated while the index changes. */
  SequencedCollection<Delegation> below(Scope scope) {
    String text = scope.path().text();
    return switch (scope.depth()) {
      case PATH -> List.of();
      case ENTRIES ->
          byParent
              .subMap(
                  text + '\0', /* fromInclusive= */ false, text + '\1', /* toInclusive= */ false)
              .sequencedValues();
      case SUBTREE -> CacheLeaseTable.below(byPath, scope.path()).sequencedValues();
    };
  }

  /** The one that contains the scope, or else those below its path. */
  SequencedCollection<Delegation> reachedBy(Scope scope) {
    Delegation above = containing(scope.path());
    return above != null ? List.of(above) : below(scope);
  }

  Collection<Delegation> after(String path) {
    return byPath.tailMap(path, /* inclusive= */ false).values();
  }

  private static String entryKey(FilePath directory) {
    return directory.parent().text() + '\0' + directory.name();
  }
}
