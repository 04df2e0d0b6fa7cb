package io.leasefs.client.history;

import static java.util.stream.Collectors.toCollection;
import static java.util.stream.Collectors.toSet;

import io.leasefs.common.api.Versions.Listing;
import io.leasefs.common.model.FilePath;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds the trash entries that went with a directory. A recursive removal on a mount is a series of
 * expendable entries that ends with that of the directory, and nothing marks its beginning. So the
 * series is followed backwards until it pauses, or until files were still being created. In a
 * versioned bucket every recursive removal is such a series, whose files are old versions.
 */
final class RemovalPolicy {
  static final long PAUSE_MILLIS = 10_000;

  private RemovalPolicy() {}

  /** The entries that were removed with this version, newest first. */
  static List<Version> removedWith(VersionSource source, Version top) {
    return endsSeries(source, top) ? endingWith(source, top.path(), top) : List.of();
  }

  static boolean endsSeries(VersionSource source, Version top) {
    return top.isDirectory()
        && top.isWholeEntry()
        && (top.store().expendable() || source.isVersioned(top.path()));
  }

  /**
   * The series below a directory, newest first.
   *
   * @param last the directory's own entry or, if that is gone, the last entry below it
   */
  static List<Version> endingWith(VersionSource source, FilePath directory, Version last) {
    long previous =
        source.items(Listing.TRASH, directory).stream()
            .mapToLong(item -> item.store().entry())
            .filter(entry -> entry < last.entry())
            .max()
            .orElse(0);
    List<Version> series = new ArrayList<>();
    long earliestMillis = last.untilMillis() - PAUSE_MILLIS;
    long createdMillis = last.createdMillis();
    for (Version entry : between(source, directory, previous + 1, last.entry())) {
      if (entry.untilMillis() < Math.max(earliestMillis, createdMillis - PAUSE_MILLIS)) {
        break;
      }
      series.add(entry);
      earliestMillis = entry.untilMillis() - PAUSE_MILLIS;
      createdMillis = Math.max(createdMillis, entry.createdMillis());
    }
    return series;
  }

  /** Whether an entry that may have belonged to the series has been evicted from the trash. */
  static boolean lacksEvicted(Version top, List<Version> series) {
    Version first = series.isEmpty() ? top : series.get(series.size() - 1);
    return top.isWholeEntry()
        && top.store().expendable()
        && top.lacksEvictedSince(first.untilMillis() - PAUSE_MILLIS);
  }

  /**
   * The last entry of a series for each path below a directory, in a range of ordinals and newest
   * first. Leaves out the entries of an earlier directory with the same path.
   */
  static List<Version> between(VersionSource source, FilePath top, long first, long last) {
    List<Version> entries = new ArrayList<>(source.versions(Listing.TRASH_BELOW, top));
    entries.removeIf(entry -> entry.entry() < first || entry.entry() > last);
    entries.sort(Comparator.comparingLong(Version::entry).reversed());
    boolean versioned = source.isVersioned(top);
    Set<FilePath> seen = new HashSet<>();
    Set<FilePath> closed = new HashSet<>();
    List<Version> kept = new ArrayList<>();
    for (Version entry : entries) {
      boolean wanted = seen.add(entry.path()) && (versioned || entry.store().expendable());
      for (FilePath at = entry.path().parent(); wanted && !at.equals(top); at = at.parent()) {
        wanted = !closed.contains(at);
      }
      if (wanted) {
        kept.add(entry);
      }
      if (!wanted || !entry.isDirectory()) {
        closed.add(entry.path());
      }
    }
    return kept;
  }

  /** The number of trash entries below a directory, and of files with old versions, not taken. */
  static long countOthers(VersionSource source, FilePath directory, List<Version> series) {
    Set<Long> taken = series.stream().map(Version::entry).collect(toSet());
    Set<FilePath> seen = series.stream().map(Version::path).collect(toCollection(HashSet::new));
    long others = 0;
    for (Version entry : source.versions(Listing.TRASH_BELOW, directory)) {
      if (entry.store().kept() ? seen.add(entry.path()) : !taken.contains(entry.entry())) {
        others++;
      }
    }
    return others;
  }

  /** What a path held before this version and its series were removed. */
  static Choice choice(Version top, FilePath path, List<Version> series) {
    Choice choice = with(Choice.withEntries(top), path, series);
    return lacksEvicted(top, series) ? choice.doubting(Choice.EVICTED) : choice;
  }

  /** Adds entries that were removed below {@code top} to its choice. */
  static Choice with(Choice choice, FilePath top, List<Version> entries) {
    int depth = top.names().size();
    for (Version entry : entries) {
      List<String> names = entry.path().names();
      Choice at = choice;
      for (String name : names.subList(depth, names.size())) {
        at = at.children.computeIfAbsent(name, absent -> Choice.ofLostDirectory());
      }
      if (entry.isDirectory() || at.children.isEmpty()) {
        at.version = entry;
        at.withEntries = true;
      }
    }
    return choice;
  }
}
