package io.leasefs.client.history;

import io.leasefs.common.api.Changes.Change;
import io.leasefs.common.api.Changes.Kind;
import io.leasefs.common.api.Changes.Name;
import io.leasefs.common.api.MasterApi.Trashed;
import io.leasefs.common.api.Versions.Listing;
import io.leasefs.common.model.FileId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Finds the removals that belong to that of a directory. A mount or a gateway removes a tree name
 * by name, and so does every client in a versioned bucket. A removal belongs to that of its
 * directory if the same command made both, and created nothing in the directory between them.
 */
public final class RecursiveRemoval {
  static final String UNRECORDED =
      "may be incomplete, because its removal is not completely on record; try --at TIME";

  private record Emptying(FileId directory, long command) {}

  /** By the position of a directory's removal, the last removal of each of its names. */
  private final Map<Long, Collection<Change>> parts = new HashMap<>();

  private RecursiveRemoval(List<Change> oldestFirst) {
    Map<Emptying, Map<String, Change>> running = new HashMap<>();
    for (Change change : oldestFirst) {
      if (change.kind() == Kind.CREATED) {
        change.to().ifPresent(to -> running.remove(new Emptying(to.directory(), change.command())));
      } else if (change.kind() == Kind.REMOVED) {
        Optional.ofNullable(running.remove(new Emptying(change.file(), change.command())))
            .ifPresent(names -> parts.put(change.position(), names.values()));
        change
            .from()
            .ifPresent(from ->
                running
                    .computeIfAbsent(
                        new Emptying(from.directory(), change.command()), key -> new TreeMap<>())
                    .put(from.name(), change));
      }
    }
  }

  /**
   * Describes trash entries in their order, with one element for each recursive removal. Its length
   * includes that of all its parts.
   */
  public static List<Trashed> summarize(VersionSource source, List<Version> entries) {
    Map<Long, Version> left = new HashMap<>();
    entries.forEach(entry -> left.put(entry.entry(), entry));
    List<FileId> directories =
        entries.stream()
            .filter(entry -> mayEndWith(source, entry))
            .map(entry -> entry.status().id())
            .toList();
    List<Change> changes = source.changes(directories, 0).oldestFirst();
    RecursiveRemoval removals = new RecursiveRemoval(changes);
    Map<Long, Long> partBytes = new HashMap<>();
    for (int i = changes.size() - 1; i >= 0; i--) {
      Change change = changes.get(i);
      Version entry = left.get(change.entry());
      if (change.kind() == Kind.REMOVED && entry != null && mayEndWith(source, entry)) {
        long bytes = 0;
        for (Change part : removals.allPartsOf(change)) {
          Version taken = left.remove(part.entry());
          bytes += taken == null ? 0 : taken.node().treeBytes();
        }
        partBytes.put(entry.entry(), bytes);
      }
    }
    return entries.stream()
        .filter(entry -> left.containsKey(entry.entry()))
        .map(entry ->
            new Trashed(
                entry.path(),
                entry.status().id(),
                entry.isDirectory(),
                entry.untilMillis(),
                entry.node().treeBytes() + partBytes.getOrDefault(entry.entry(), 0L),
                entry.status().isSymlink()))
        .toList();
  }

  /** Whether this is the entry of a directory that may have been emptied name by name. */
  static boolean mayEndWith(VersionSource source, Version entry) {
    return entry.isDirectory()
        && entry.isWholeEntry()
        && (entry.store().expendable() || source.isVersioned(entry.path()));
  }

  /** What a stored state held before the removal that put it into the trash, if there was one. */
  static Choice before(VersionSource source, Version top) {
    Choice choice = Choice.of(top);
    if (!mayEndWith(source, top)) {
      return choice;
    }
    Optional<Change> removal =
        source
            .changesOf(top.status().id(), top.untilMillis() - 1)
            .lastRemoval(change -> change.entry() == top.entry());
    if (removal.isPresent()) {
      return before(source, removal.get(), choice);
    }
    boolean wasEmpty =
        top.node().evictedMillis() == 0
            && source.versions(Listing.TRASH_BELOW, top.path()).isEmpty();
    return wasEmpty ? choice : choice.doubting(UNRECORDED);
  }

  /** Adds to the choice of a directory what was removed with it. */
  static Choice before(VersionSource source, Change removal, Choice directory) {
    Records records = source.changesBy(removal);
    if (!records.hidden.isEmpty()) {
      directory.doubting(PastTree.HIDDEN);
    }
    RecursiveRemoval removals = new RecursiveRemoval(records.oldestFirst());
    source.locate(removals.allPartsOf(removal).stream().map(Change::file).toList());
    removals.addParts(source, removal, directory);
    return removal.partial() ? directory.doubting(UNRECORDED) : directory;
  }

  private void addParts(VersionSource source, Change removal, Choice directory) {
    directory.departure = removal;
    for (Change part : partsOf(removal)) {
      Choice choice =
          source.namesOf(part.file()).stream()
              .filter(name -> name.isWholeEntry() && name.entry() == part.entry())
              .findFirst()
              .map(Choice::of)
              .orElseGet(() ->
                  part.directory() ? Choice.ofLostDirectory() : Choice.unknown(Choice.NOT_KEPT));
      addParts(source, part, choice);
      directory.children.put(part.from().map(Name::name).orElseThrow(), choice);
    }
  }

  private Collection<Change> partsOf(Change removal) {
    return parts.getOrDefault(removal.position(), List.of());
  }

  private List<Change> allPartsOf(Change removal) {
    List<Change> all = new ArrayList<>(partsOf(removal));
    for (int i = 0; i < all.size(); i++) {
      all.addAll(partsOf(all.get(i)));
    }
    return all;
  }
}
