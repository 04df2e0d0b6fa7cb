package io.leasefs.client.history;

import io.leasefs.common.api.Changes.Change;
import io.leasefs.common.api.Changes.Name;
import io.leasefs.common.api.Versions.Listing;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds the most recent removal of a path, and what the path held before it. */
final class LastRemoval {
  final Choice choice;

  private final VersionSource source;
  private final FilePath path;
  private final long wallMillis;
  private final FileId file;

  /** The removed file or directory wherever it is now, unless it is gone. */
  private final List<Version> removed;

  /**
   * Fails with NOT_FOUND if neither the trash nor an old version tells of a removal.
   *
   * @param marked the directory in which an earlier restore was interrupted, if any
   */
  LastRemoval(VersionSource source, FilePath path, @Nullable Version marked) {
    this.source = source;
    this.path = path;
    Optional<Version> own =
        source.versions(Listing.TRASH, path).stream().max(Comparator.comparingLong(Version::entry));
    Optional<Change> record = withoutEntry(own, marked);
    if (record.isPresent()) {
      wallMillis = record.get().millis();
      file = record.get().file();
      removed = source.namesOf(file);
      choice = RecursiveRemoval.before(source, record.get(), Choice.ofLostDirectory());
    } else {
      Version last = own.orElseThrow(this::notInTrash);
      wallMillis = last.untilMillis();
      file = last.status().id();
      removed = List.of(last);
      choice = RecursiveRemoval.before(source, last);
      lostAfter(wallMillis)
          .filter(lost -> lost.entry() != 0)
          .ifPresent(lost -> choice.doubting("is an earlier state; the last one " + loss(lost)));
    }
  }

  long wallMillis() {
    return wallMillis;
  }

  boolean hasOwnerOf(Version directory) {
    return choice.directory
        && removed.stream()
            .allMatch(one -> one.status().owner().equals(directory.status().owner()));
  }

  /** Whether this directory is the removed one itself, and not a copy of it. */
  boolean isBackAs(Version directory) {
    return directory.status().id().equals(file);
  }

  /** The number of trash entries below the path, and of files with old versions, not taken. */
  long countOthers() {
    Version top = choice.version;
    if (top != null && !RecursiveRemoval.mayEndWith(source, top)) {
      return 0;
    }
    Set<Long> taken = new HashSet<>();
    Set<FilePath> seen = new HashSet<>();
    collect(choice, taken, seen);
    return source.versions(Listing.TRASH_BELOW, path).stream()
        .filter(one -> one.store().kept() ? seen.add(one.path()) : !taken.contains(one.entry()))
        .count();
  }

  private static void collect(Choice choice, Set<Long> entries, Set<FilePath> paths) {
    if (choice.version != null) {
      entries.add(choice.version.entry());
      paths.add(choice.version.path());
    }
    choice.children.values().forEach(child -> collect(child, entries, paths));
  }

  /**
   * The last removal, if it was that of a directory which is not in the trash. An interrupted
   * restore has taken it out, or it was in a versioned bucket. There, old versions outlive the
   * directory's entry, and a gateway removes emptied directories without one.
   */
  private Optional<Change> withoutEntry(Optional<Version> own, @Nullable Version marked) {
    boolean mayBeGone =
        source.isVersioned(path) && (marked != null || source.current(path).isEmpty());
    if (marked == null && !mayBeGone) {
      return Optional.empty();
    }
    return recordAt(path, 0)
        .filter(
            last -> last.directory() && last.millis() >= own.map(Version::untilMillis).orElse(0L))
        .filter(last ->
            (marked != null && last.file().equals(marked.status().id()))
                || (mayBeGone && source.namesOf(last.file()).isEmpty()));
  }

  /** The last removal after a time, if the caller can find what it removed under no name. */
  private Optional<Change> lostAfter(long sinceMillis) {
    return recordAt(path, sinceMillis).filter(last -> source.namesOf(last.file()).isEmpty());
  }

  private static String loss(Change removal) {
    return "was removed at " + Instant.ofEpochMilli(removal.millis()) + ", and " + Choice.NOT_KEPT;
  }

  /** The last removal at a path, whose directory may have been removed too. */
  private Optional<Change> recordAt(FilePath at, long sinceMillis) {
    return source
        .current(at.parent())
        .map(directory -> directory.status().id())
        .flatMap(directory -> removalIn(directory, at, sinceMillis))
        .or(() ->
            at.parent().isRoot()
                ? Optional.empty()
                : recordAt(at.parent(), sinceMillis)
                    .flatMap(parent -> removalIn(parent.file(), at, sinceMillis)));
  }

  private Optional<Change> removalIn(FileId directory, FilePath at, long sinceMillis) {
    return at.isRoot()
        ? Optional.empty()
        : source.changesAt(new Name(directory, at.name()), sinceMillis).lastRemoval(any -> true);
  }

  private LeaseFsException notInTrash() {
    String reason = "not in the trash" + (source.isVersioned(path) ? ", nor an old version" : "");
    if (source.current(path).isEmpty()) {
      reason += lostAfter(0).map(lost -> ": it " + loss(lost)).orElse("");
    }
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
