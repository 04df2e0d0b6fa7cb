package io.leasefs.client.history;

import com.google.common.collect.Iterables;
import io.leasefs.common.api.Changes;
import io.leasefs.common.api.Changes.Change;
import io.leasefs.common.api.Changes.Name;
import io.leasefs.common.api.Versions.Item;
import io.leasefs.common.api.Versions.Listing;
import io.leasefs.common.api.Versions.Page;
import io.leasefs.common.api.Versions.Query;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Versioning;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Reads the stored states and the change records for one plan. It keeps what it has read, except
 * for records and for the entries of directories. Not thread-safe.
 */
public final class VersionSource {
  private final FilePath named;
  private final Function<Query, Page> pages;
  private final Function<Changes.Query, Changes.Page> changePages;
  private final Map<Query, List<Item>> known = new HashMap<>();
  private final Map<FileId, List<Version>> located = new HashMap<>();

  /** The master first collects the delayed changes at and below the path {@code named}. */
  public VersionSource(
      FilePath named,
      Function<Query, Page> pages,
      Function<Changes.Query, Changes.Page> changePages) {
    this.named = named;
    this.pages = pages;
    this.changePages = changePages;
  }

  /** What exists in a listing. */
  public List<Version> versions(Listing listing, FilePath path) {
    return present(items(listing, path));
  }

  /** The path's versions in the present tree, the trash and snapshots. */
  List<Version> all(FilePath path) {
    List<Version> all = new ArrayList<>();
    for (Listing listing : List.of(Listing.CURRENT, Listing.TRASH, Listing.SNAPSHOTS)) {
      all.addAll(versions(listing, path));
    }
    return all;
  }

  Optional<Version> current(FilePath path) {
    return versions(Listing.CURRENT, path).stream().findFirst();
  }

  /** Whether the path is a versioned bucket or lies in one. */
  boolean isVersioned(FilePath path) {
    return !path.isRoot()
        && current(FilePath.ROOT.child(path.names().get(0)))
            .filter(bucket -> bucket.status().versioning().state() != Versioning.State.OFF)
            .isPresent();
  }

  List<Item> items(Listing listing, FilePath path) {
    return known.computeIfAbsent(new Query(listing, path, 0, ""), this::readPages);
  }

  /** Empty if the caller may not list the directory, or if it has vanished. */
  Optional<List<Version>> children(Version directory) {
    if (directory.status().chunkCount() == 0) {
      return Optional.of(List.of());
    }
    return Tolerated.get(
        () ->
            present(readPages(new Query(Listing.CHILDREN, directory.path(), directory.entry(), "")))
                .stream()
                .map(child -> new Version(directory.store(), child.node()))
                .toList(),
        ErrorCode.PERMISSION,
        ErrorCode.NOT_FOUND,
        ErrorCode.NOT_A_DIRECTORY);
  }

  /** One entry of a directory in the present tree or the trash. */
  Optional<Version> child(Version directory, String name) {
    Listing listing = directory.store().isLive() ? Listing.CURRENT : Listing.TRASH;
    return versions(listing, directory.path().child(name)).stream()
        .filter(child -> child.entry() == directory.entry())
        .findFirst();
  }

  /** Looks up many files at once, so that {@link #namesOf} needs no request for them. */
  void locate(Collection<FileId> files) {
    List<FileId> missing =
        files.stream().filter(id -> !located.containsKey(id)).distinct().toList();
    for (List<FileId> batch : Iterables.partition(missing, Changes.MAX_IDS)) {
      batch.forEach(id -> located.put(id, new ArrayList<>(1)));
      for (Version name : present(readPages(new Query(Listing.NAMES, named, 0, "", batch)))) {
        located.computeIfAbsent(name.status().id(), id -> new ArrayList<>()).add(name);
      }
    }
  }

  /** The names that a file or directory has in the present tree and in the trash. */
  List<Version> namesOf(FileId file) {
    locate(List.of(file));
    return located.getOrDefault(file, List.of());
  }

  /** The present path of a name, unless its directory has been removed. */
  Optional<FilePath> livePath(Name name) {
    return namesOf(name.directory()).stream()
        .filter(directory -> directory.store().isLive())
        .map(directory -> directory.path().child(name.name()))
        .findFirst();
  }

  /** The records of these files and directories, and those below them, after a time. */
  Records changes(Collection<FileId> ids, long sinceMillis) {
    return read(ids, "", sinceMillis, 0, any -> true);
  }

  /** The records of one file or directory after a time, without those below it. */
  Records changesOf(FileId file, long sinceMillis) {
    return read(List.of(file), "", sinceMillis, 0, change -> change.file().equals(file));
  }

  /** The records at one name after a time. */
  Records changesAt(Name name, long sinceMillis) {
    return read(List.of(name.directory()), name.name(), sinceMillis, 0, any -> true);
  }

  /** The records of the command that removed a directory, at and below that directory. */
  Records changesBy(Change removal) {
    return read(List.of(removal.file()), "", 0, removal.command(), any -> true);
  }

  private Records read(
      Collection<FileId> ids,
      String name,
      long sinceMillis,
      long command,
      Predicate<Change> wanted) {
    Records records = new Records();
    for (List<FileId> batch : Iterables.partition(ids, Changes.MAX_IDS)) {
      for (Optional<String> cursor = Optional.of(""); cursor.isPresent(); ) {
        Changes.Page page =
            changePages.apply(
                new Changes.Query(named, batch, name, sinceMillis, command, cursor.get()));
        records.add(
            page.changes().stream().filter(wanted).toList(), page.hidden(), page.incomplete());
        cursor = page.next();
      }
    }
    return records;
  }

  private static List<Version> present(List<Item> items) {
    return items.stream()
        .flatMap(item -> item.node().map(node -> new Version(item.store(), node)).stream())
        .toList();
  }

  private List<Item> readPages(Query first) {
    List<Item> items = new ArrayList<>();
    for (Optional<String> cursor = Optional.of(""); cursor.isPresent(); ) {
      Page page =
          pages.apply(
              new Query(first.listing(), first.path(), first.entry(), cursor.get(), first.files()));
      items.addAll(page.items());
      cursor = page.next();
    }
    return items;
  }
}
