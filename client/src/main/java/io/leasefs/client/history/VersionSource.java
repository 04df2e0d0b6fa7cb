package io.leasefs.client.history;

import io.leasefs.common.api.Versions.Item;
import io.leasefs.common.api.Versions.Listing;
import io.leasefs.common.api.Versions.Page;
import io.leasefs.common.api.Versions.Query;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Versioning;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Reads whole listings of versions for one plan, each at most once. Not thread-safe. */
public final class VersionSource {
  private final Function<Query, Page> pages;
  private final Map<Query, List<Item>> known = new HashMap<>();

  public VersionSource(Function<Query, Page> pages) {
    this.pages = pages;
  }

  /** What exists in a listing. */
  public List<Version> versions(Listing listing, FilePath path) {
    return present(items(listing, path));
  }

  /** The path's versions in the present tree, the trash and snapshots. */
  public List<Version> all(FilePath path) {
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
    return read(new Query(listing, path, 0, ""));
  }

  /** Empty if the caller may not list the directory, or if it has vanished. */
  Optional<List<Version>> children(Version directory) {
    if (directory.status().chunkCount() == 0) {
      return Optional.of(List.of());
    }
    return Tolerated.get(
        () ->
            present(read(new Query(Listing.CHILDREN, directory.path(), directory.entry(), "")))
                .stream()
                .map(child -> new Version(directory.store(), child.node()))
                .toList(),
        ErrorCode.PERMISSION,
        ErrorCode.NOT_FOUND,
        ErrorCode.NOT_A_DIRECTORY);
  }

  static List<Version> present(List<Item> items) {
    return items.stream()
        .flatMap(item -> item.node().map(node -> new Version(item.store(), node)).stream())
        .toList();
  }

  private List<Item> read(Query first) {
    return known.computeIfAbsent(first, this::readPages);
  }

  private List<Item> readPages(Query first) {
    List<Item> items = new ArrayList<>();
    for (Optional<String> cursor = Optional.of(""); cursor.isPresent(); ) {
      Page page =
          pages.apply(new Query(first.listing(), first.path(), first.entry(), cursor.get()));
      items.addAll(page.items());
      cursor = page.next();
    }
    return items;
  }
}
