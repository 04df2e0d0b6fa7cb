package io.leasefs.client.history;

import io.leasefs.common.api.Versions.Listing;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the most recent removal of a path, and the trash entries that belong to it. */
final class LastRemoval {
  private final VersionSource source;
  private final FilePath path;

  /** The path's own trash entry or, if the directory has left none, the newest one below it. */
  private final Version last;

  private final boolean lostDirectory;

  /** Fails with NOT_FOUND if neither the trash nor an old version tells of a removal. */
  LastRemoval(VersionSource source, FilePath path) {
    this.source = source;
    this.path = path;
    Optional<Version> own = newest(source.versions(Listing.TRASH, path).stream());
    Optional<Version> below = lastOfLostDirectory(own);
    this.last = below.or(() -> own).orElseThrow(this::notInTrash);
    this.lostDirectory = below.isPresent();
  }

  long wallMillis() {
    return last.untilMillis();
  }

  /** The entries that were removed below the path, newest first; see {@link RemovalPolicy}. */
  List<Version> series() {
    return lostDirectory
        ? RemovalPolicy.endingWith(source, path, last)
        : RemovalPolicy.removedWith(source, last);
  }

  /** What the path held before the removal. */
  Choice choice(List<Version> series) {
    return lostDirectory
        ? RemovalPolicy.with(Choice.ofLostDirectory(), path, series)
        : RemovalPolicy.choice(last, path, series);
  }

  RestoreMark mark(List<Version> series) {
    Version first = series.isEmpty() ? last : series.get(series.size() - 1);
    return new RestoreMark(first.entry(), last.entry());
  }

  /** The number of entries below the path that belong to other removals. */
  long countOthers(List<Version> series) {
    return lostDirectory || RemovalPolicy.endsSeries(source, last)
        ? RemovalPolicy.countOthers(source, path, series)
        : 0;
  }

  /**
   * The last old version below the path, if the path was last a directory that has left no trash
   * entry. Old versions outlive that entry, and a gateway removes emptied directories without one.
   */
  private Optional<Version> lastOfLostDirectory(Optional<Version> own) {
    boolean wasFile = own.isPresent() && !own.get().isDirectory();
    if (wasFile || !source.isVersioned(path) || source.current(path).isPresent()) {
      return Optional.empty();
    }
    long after = own.map(Version::entry).orElse(0L);
    return newest(
        source.versions(Listing.TRASH_BELOW, path).stream()
            .filter(entry -> entry.store().kept() && entry.entry() > after));
  }

  private static Optional<Version> newest(Stream<Version> entries) {
    return entries.max(Comparator.comparingLong(Version::entry));
  }

  private LeaseFsException notInTrash() {
    String reason = "not in the trash" + (source.isVersioned(path) ? ", nor an old version" : "");
    LeaseFsException failure = LeaseFsException.at(path.text(), ErrorCode.NOT_FOUND, reason);
    Optional<Version> inSnapshot =
        source.versions(Listing.SNAPSHOTS, path).stream().max(Version.OLDEST_FIRST);
    // The trash comes first, because it may have files that are newer than the snapshot.
    List<String> hints = new ArrayList<>();
    if (!source.versions(Listing.TRASH_BELOW, path).isEmpty()) {
      String kept = source.isVersioned(path) ? "there are old versions" : "the trash has entries";
      hints.add(kept + " below it: restore them with --at TIME");
    }
    inSnapshot.ifPresent(version ->
        hints.add(
            "the snapshot "
                + version.store().root()
                + " has it: restore it with --id and that path"));
    return hints.isEmpty() ? failure : failure.hinting(String.join("; ", hints));
  }
}
