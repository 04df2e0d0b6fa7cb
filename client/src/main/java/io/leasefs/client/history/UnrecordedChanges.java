package io.leasefs.client.history;

import io.leasefs.common.api.Changes.Change;
import io.leasefs.common.api.Versions.Listing;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Completes a tree whose records do not reach back to the time. A trash entry or an old version
 * tells its own path, creation and removal, so it can still come back. This visits the whole tree.
 */
final class UnrecordedChanges {
  static final String INCOMPLETE = "may be incomplete, because not all its changes are on record";
  private static final String CHANGED = "was changed or renamed later, and that is not on record";
  private static final String NEWER = "is newer, but stays, because it may have replaced a file";

  /** The first entry without a record that was removed from a path, and those below the path. */
  private static final class Removed {
    @Nullable Version first;
    final Map<String, Removed> children = new HashMap<>();
  }

  private final VersionSource source;
  private final long atMillis;
  private final boolean dropsNewer;
  private final Set<Long> recordedEntries = new HashSet<>();
  private final Set<FileId> recordedContents = new HashSet<>();

  /** Unless it {@code dropsNewer}, a file that was created later stays if it has no record. */
  UnrecordedChanges(VersionSource source, Past past, long atMillis, boolean dropsNewer) {
    this.source = source;
    this.atMillis = atMillis;
    this.dropsNewer = dropsNewer;
    for (Change change : past.records.oldestFirst()) {
      recordedEntries.add(change.entry());
      change.former().ifPresent(recordedContents::add);
    }
  }

  /** Empty if nothing is known to have been at the path. */
  Optional<Choice> complete(FilePath top, Optional<Choice> recorded) {
    Removed removed = new Removed();
    for (Listing listing : List.of(Listing.TRASH, Listing.TRASH_BELOW)) {
      for (Version entry : source.versions(listing, top)) {
        if (existed(entry)
            && entry.untilMillis() > atMillis
            && !(recordedEntries.contains(entry.entry()) && entry.isWholeEntry())
            && !recordedContents.contains(entry.status().id())) {
          add(removed, top, entry);
        }
      }
    }
    return Optional.ofNullable(complete(recorded.orElse(null), removed))
        .filter(choice -> !choice.doubts.contains(NEWER))
        .map(choice -> choice.doubting(INCOMPLETE));
  }

  private static void add(Removed removed, FilePath top, Version entry) {
    List<String> names = entry.path().names();
    Removed at = removed;
    for (String name : names.subList(top.names().size(), names.size())) {
      at = at.children.computeIfAbsent(name, absent -> new Removed());
    }
    at.first =
        at.first == null
            ? entry
            : BinaryOperator.minBy(Version.OLDEST_FIRST).apply(at.first, entry);
  }

  /** Returns null if nothing was at the path. */
  private @Nullable Choice complete(@Nullable Choice known, Removed removed) {
    Choice choice = known;
    Version first = removed.first;
    if (first != null && (known == null || !first.status().id().equals(known.file))) {
      choice = fromListing(first);
    } else if (known == null || isNewer(known)) {
      if (removed.children.isEmpty()) {
        return known == null || dropsNewer ? null : Choice.unknown(NEWER);
      }
      choice = known != null && known.directory ? known : Choice.ofLostDirectory();
    }
    if (choice != null && choice.directory) {
      completeEntries(choice, removed);
    }
    return choice;
  }

  private void completeEntries(Choice directory, Removed removed) {
    Optional<List<Version>> listed =
        directory.version == null ? Optional.of(List.of()) : source.children(directory.version);
    if (listed.isEmpty()) {
      directory.doubting(Choice.UNLISTED);
    }
    Map<String, Version> stored = new HashMap<>();
    listed.orElse(List.of()).forEach(entry -> stored.put(entry.path().name(), entry));
    Set<String> names = new TreeSet<>(stored.keySet());
    names.addAll(directory.children.keySet());
    names.addAll(removed.children.keySet());
    for (String name : names) {
      Version entry = stored.get(name);
      Choice known = directory.children.remove(name);
      if (known == null && entry != null && !directory.absent.contains(name)) {
        known = fromListing(entry);
      }
      Choice child = complete(known, removed.children.getOrDefault(name, new Removed()));
      if (child == null || (child.doubts.contains(NEWER) && !isLive(entry))) {
        directory.absent.add(name);
      } else if (isExactly(child, entry)) {
        continue;
      } else {
        directory.absent.remove(name);
        directory.children.put(name, child);
      }
      if (entry != null) {
        directory.stored.put(name, entry);
      }
    }
  }

  private Choice fromListing(Version version) {
    boolean changed = !version.isDirectory() && version.node().sinceMillis() > atMillis;
    return changed ? Choice.of(version).doubting(CHANGED) : Choice.of(version);
  }

  private static boolean isExactly(Choice choice, @Nullable Version stored) {
    return stored != null
        && stored.equals(choice.version)
        && choice.doubts.isEmpty()
        && choice.children.isEmpty()
        && choice.absent.isEmpty();
  }

  private static boolean isLive(@Nullable Version entry) {
    return entry != null && entry.store().isLive();
  }

  private boolean isNewer(Choice choice) {
    Version version = choice.version;
    return version != null && version.status().id().equals(choice.file) && !existed(version);
  }

  private boolean existed(Version version) {
    return version.createdMillis() <= atMillis;
  }
}
