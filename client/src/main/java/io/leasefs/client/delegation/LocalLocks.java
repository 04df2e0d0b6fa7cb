package io.leasefs.client.delegation;

import io.leasefs.client.lock.RangeSession;
import io.leasefs.common.model.LockRange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * The range locks that a holder has granted itself. That is safe for a name on which the master has
 * no lock, because anyone's request for one recalls the delegation first. No I/O and no clock.
 */
final class LocalLocks {
  /** A recall sends each range to the master. */
  private static final int MAX_RANGES = 512;

  /** One range, and the lock session in which the master must record it. */
  record Held(RangeSession session, String name, LockRange range) {}

  private static final class OfFile {
    /** Whether the holder has created the file, so that no name of it has a lock at the master. */
    boolean created;

    final Set<String> freeNames = new HashSet<>();
    final List<Held> held = new ArrayList<>();
  }

  private final Map<Node, OfFile> files = new HashMap<>();
  private int ranges;

  void created(Node node) {
    files.computeIfAbsent(node, key -> new OfFile()).created = true;
  }

  /** The master has no lock of this name. */
  void foundFree(Node file, String name) {
    files.computeIfAbsent(file, key -> new OfFile()).freeNames.add(name);
  }

  boolean decides(Node file, String name) {
    OfFile locks = files.get(file);
    return locks != null && (locks.created || locks.freeNames.contains(name));
  }

  boolean isLocked(Node file) {
    OfFile locks = files.get(file);
    return locks != null && !locks.held.isEmpty();
  }

  /**
   * Another owner's range that excludes this one. The name must be {@link #decides decided} here.
   */
  Optional<LockRange> conflict(Node file, Held wanted) {
    List<Held> held = Objects.requireNonNull(files.get(file)).held;
    int before = held.size();
    held.removeIf(one -> one.session.isLost());
    ranges -= before - held.size();
    return held.stream()
        .filter(one -> one.name.equals(wanted.name) && !hasOwnerOf(one, wanted))
        .map(Held::range)
        .filter(wanted.range::excludes)
        .findFirst();
  }

  /** Sets a range, or returns the conflicting one. */
  Optional<LockRange> set(Node file, Held wanted) {
    Optional<LockRange> conflict = conflict(file, wanted);
    if (conflict.isPresent()) {
      return conflict;
    }
    List<Held> held = Objects.requireNonNull(files.get(file)).held;
    List<Held> own = held.stream().filter(one -> hasOwnerOf(one, wanted)).toList();
    List<LockRange> after = wanted.range.applyTo(own.stream().map(Held::range).toList());
    if (ranges + after.size() - own.size() > MAX_RANGES) {
      throw new Miss(Miss.Need.MASTER, file);
    }
    held.removeAll(own);
    after.forEach(range -> held.add(new Held(wanted.session, wanted.name, range)));
    ranges += after.size() - own.size();
    return Optional.empty();
  }

  /** Returns the ranges that were held on the file. */
  List<Held> forget(Node file) {
    OfFile locks = files.remove(file);
    List<Held> held = locks == null ? List.of() : locks.held;
    ranges -= held.size();
    return held;
  }

  private static boolean hasOwnerOf(Held one, Held other) {
    return one.session.equals(other.session)
        && one.name.equals(other.name)
        && one.range.owner() == other.range.owner();
  }
}
