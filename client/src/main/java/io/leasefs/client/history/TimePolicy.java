package io.leasefs.client.history;

import io.leasefs.common.api.Versions.Item;
import io.leasefs.common.api.Versions.Listing;
import io.leasefs.common.api.Versions.Store;
import io.leasefs.common.model.FilePath;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Chooses for each path of a tree the version that was current at one time.
 *
 * <p>A version is a <em>candidate</em> if it was created by then and still existed afterwards. The
 * choice is the first of these that exists:
 *
 * <ol>
 *   <li>a candidate that has not been changed or renamed since, which is exact;
 *   <li>the version in the last snapshot before the time, unless the path was removed in between or
 *       a candidate was last written in between;
 *   <li>a candidate that has been changed or renamed since.
 * </ol>
 *
 * <p>Among candidates, the one that was removed first wins, because the others came to the path
 * after it. A directory changes with its entries, so every candidate counts as unchanged.
 */
final class TimePolicy {
  /** The trash entries at one path and below it. */
  private static final class Removed {
    final List<Version> entries = new ArrayList<>();
    final Map<String, Removed> children = new HashMap<>();

    Removed child(String name) {
      return children.computeIfAbsent(name, absent -> new Removed());
    }
  }

  /**
   * The period that says something about a path.
   *
   * @param fromMillis older snapshots are outdated by a removal or by a newer snapshot
   * @param toMillis when the directory above was removed; later removals were from another one
   */
  private record Period(long fromMillis, long toMillis) {
    Period from(long millis) {
      return new Period(Math.max(fromMillis, millis), toMillis);
    }
  }

  private final VersionSource source;
  private final long atMillis;
  private final FilePath skipped;

  /** Leaves out the path {@code skipped} if it lies below the top. */
  TimePolicy(VersionSource source, long atMillis, FilePath skipped) {
    this.source = source;
    this.atMillis = atMillis;
    this.skipped = skipped;
  }

  /** Empty if nothing is known to have been at the path. */
  Optional<Choice> choose(FilePath top) {
    List<Item> items = new ArrayList<>(source.items(Listing.CURRENT, top));
    items.addAll(source.items(Listing.TRASH, top));
    items.addAll(nearest(source.items(Listing.SNAPSHOTS, top)));
    Removed removed = new Removed();
    int depth = top.names().size();
    for (Version entry : source.versions(Listing.TRASH_BELOW, top)) {
      List<String> names = entry.path().names();
      Removed at = removed;
      for (String name : names.subList(depth, names.size())) {
        at = at.child(name);
      }
      at.entries.add(entry);
    }
    Period period = new Period(lastPast(items), Long.MAX_VALUE);
    return choose(top, VersionSource.present(items), removed, period);
  }

  private Optional<Choice> choose(
      FilePath path, List<Version> found, Removed removed, Period inherited) {
    List<Version> all = new ArrayList<>(found);
    Period period = inherited;
    for (Version entry : removed.entries) {
      if (isPast(entry.store())) {
        period = period.from(entry.untilMillis());
      } else if (entry.untilMillis() <= period.toMillis) {
        all.add(entry);
      }
    }
    all.sort(Version.OLDEST_FIRST);
    long from = period.fromMillis;
    Optional<Version> earlier =
        first(all, v -> v.store().isSnapshot() && isPast(v.store()) && v.untilMillis() >= from);
    all.removeIf(version -> isPast(version.store()));
    List<Version> candidates = all.stream().filter(this::existed).toList();

    Optional<Version> exact = first(candidates, v -> v.isDirectory() || isUnchanged(v));
    if (exact.isPresent() && !exact.get().isDirectory()) {
      // Only the present tree and the trash tell which of their names belong to one file.
      return first(candidates, v -> !v.store().isSnapshot() && v.isSameFile(exact.get()))
          .or(() -> exact)
          .map(Choice::new);
    }
    if (exact.isEmpty()) {
      Optional<Version> changed = candidates.stream().findFirst();
      if (changed.isPresent() && earlier.map(v -> isWrittenAfter(changed.get(), v)).orElse(true)) {
        return Optional.of(
            new Choice(changed.get())
                .doubting("was changed or renamed later, and its earlier state was not kept"));
      }
      if (earlier.isPresent() && !earlier.get().isDirectory()) {
        return earlier.map(TimePolicy::fromEarlierSnapshot);
      }
    }
    all.removeIf(version -> !version.isDirectory());
    return directory(path, all, earlier.filter(Version::isDirectory), removed, period);
  }

  private Optional<Choice> directory(
      FilePath path,
      List<Version> later,
      Optional<Version> earlier,
      Removed removed,
      Period above) {
    Optional<Version> original = first(later, v -> existed(v) && !v.store().isSnapshot());
    long end = original.map(Version::untilMillis).orElse(Long.MAX_VALUE);
    // These were somewhere else while the original had the path.
    later.removeIf(other -> other.untilMillis() > end && other.createdMillis() <= end);
    Optional<Version> unchanged = first(later, v -> existed(v) && isUnchanged(v));
    Optional<Version> chosen = unchanged.or(() -> original).or(() -> first(later, this::existed));
    Choice choice =
        chosen
            .map(Choice::new)
            .or(() -> earlier.map(TimePolicy::fromEarlierSnapshot))
            .orElseGet(() -> new Choice(null).doubting(Choice.UNKNOWN));
    if (unchanged.isEmpty()
        && chosen.isPresent()
        && earlier.filter(then -> !hasSameAccess(then, chosen.get())).isPresent()) {
      choice.doubting("had another owner or mode in " + earlier.orElseThrow().store().root());
    }

    earlier.ifPresent(later::add);
    SortedMap<String, List<Version>> entries = entries(later, choice);
    removed.children.keySet().forEach(name -> entries.putIfAbsent(name, List.of()));
    unchanged
        .flatMap(source::children)
        .map(TimePolicy::names)
        .ifPresent(entries.keySet()::retainAll);
    Period period = new Period(above.fromMillis, Math.min(above.toMillis, end));
    for (Map.Entry<String, List<Version>> entry : entries.entrySet()) {
      FilePath child = path.child(entry.getKey());
      if (!child.equals(skipped)) {
        List<Item> own = ownSnapshots(child, entry.getValue());
        List<Version> found = new ArrayList<>(entry.getValue());
        found.addAll(VersionSource.present(own));
        choose(child, found, removed.child(entry.getKey()), period.from(lastPast(own)))
            .ifPresent(below -> choice.children.put(entry.getKey(), below));
      }
    }
    return choice.version == null && choice.children.isEmpty()
        ? Optional.empty()
        : Optional.of(choice);
  }

  private SortedMap<String, List<Version>> entries(List<Version> directories, Choice choice) {
    SortedMap<String, List<Version>> entries = new TreeMap<>();
    for (Version directory : directories) {
      Optional<List<Version>> children = source.children(directory);
      if (children.isEmpty() && !choice.doubts.contains(Choice.UNLISTED)) {
        choice.doubting(Choice.UNLISTED);
      }
      for (Version child : children.orElse(List.of())) {
        entries.computeIfAbsent(child.path().name(), name -> new ArrayList<>()).add(child);
      }
    }
    return entries;
  }

  private List<Item> ownSnapshots(FilePath path, List<Version> versions) {
    if (first(versions, v -> v.store().isLive() && v.node().hasSnapshots()).isEmpty()) {
      return List.of();
    }
    return nearest(
        source.items(Listing.SNAPSHOTS, path).stream()
            .filter(item -> item.store().root().parent().parent().equals(path))
            .toList());
  }

  /** The last snapshot before the time, and the first one from it on. The others add nothing. */
  private List<Item> nearest(List<Item> snapshots) {
    TreeMap<Long, Item> byTime = new TreeMap<>();
    snapshots.forEach(item -> byTime.put(item.store().untilMillis(), item));
    List<Item> nearest = new ArrayList<>();
    Optional.ofNullable(byTime.lowerEntry(atMillis)).ifPresent(e -> nearest.add(e.getValue()));
    Optional.ofNullable(byTime.ceilingEntry(atMillis)).ifPresent(e -> nearest.add(e.getValue()));
    return nearest;
  }

  private long lastPast(List<Item> items) {
    return items.stream()
        .mapToLong(item -> item.store().untilMillis())
        .filter(millis -> millis <= atMillis)
        .max()
        .orElse(Long.MIN_VALUE);
  }

  /** A change in the very millisecond counts as made, and a snapshot from it as exact. */
  private boolean isPast(Store store) {
    return store.isSnapshot() ? store.untilMillis() < atMillis : store.untilMillis() <= atMillis;
  }

  private boolean existed(Version version) {
    return version.createdMillis() <= atMillis;
  }

  private boolean isUnchanged(Version version) {
    return version.node().sinceMillis() <= atMillis;
  }

  private boolean isWrittenAfter(Version file, Version inSnapshot) {
    long written = file.status().modifiedMillis();
    return written > inSnapshot.untilMillis() && written <= atMillis;
  }

  private static boolean hasSameAccess(Version one, Version other) {
    return one.status().mode() == other.status().mode()
        && one.status().acl().equals(other.status().acl())
        && one.status().owner().equals(other.status().owner())
        && one.status().group().equals(other.status().group());
  }

  private static Choice fromEarlierSnapshot(Version version) {
    return new Choice(version)
        .doubting(
            "is from the snapshot %s of %s, and may have changed between that and the time"
                .formatted(version.store().root(), Instant.ofEpochMilli(version.untilMillis())));
  }

  private static Set<String> names(List<Version> versions) {
    Set<String> names = new HashSet<>();
    versions.forEach(version -> names.add(version.path().name()));
    return names;
  }

  private static Optional<Version> first(List<Version> versions, Predicate<Version> condition) {
    return versions.stream().filter(condition).findFirst();
  }
}
