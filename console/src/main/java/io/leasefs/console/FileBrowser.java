package io.leasefs.console;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.security.Identity;
import io.leasefs.server.admin.AdminRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Lists one page of a directory's entries or of a file's chunks, as the caller. */
final class FileBrowser {
  /** The size of each directory takes a call, so a sort by size looks at no more than this. */
  private static final int MAX_SIZED_DIRECTORIES = 1_000;

  /**
   * @param chunks empty unless the caller is an administrator
   * @param next the {@code cursor} parameter of the following page, if there is one
   * @param partial whether a bound cut the search or the sort short
   * @param versioned whether the entries of a directory are in a versioned bucket
   */
  record Page(
      Entry status,
      List<Entry> entries,
      List<ReplicaMap.Chunk> chunks,
      List<Quotas.Limit> quotas,
      Optional<String> next,
      boolean partial,
      boolean versioned) {}

  private final Leader leader;
  private final UserClients clients;
  private final Quotas quotas;

  FileBrowser(Leader leader, UserClients clients, Quotas quotas) {
    this.leader = leader;
    this.clients = clients;
    this.quotas = quotas;
  }

  /**
   * Parameters: {@code path} and {@code cursor}; for a directory, {@code filter} and {@code sort}.
   */
  Page get(AdminRequest request) {
    FilePath path = FilePath.parse(request.parameter("path").orElse("/"));
    return clients.call(
        request,
        client -> {
          // Unlike stat, a listing does not fail when the chunk of an open file is unavailable.
          FileStatus status =
              client.list(path.text(), "", 1).stream()
                  .filter(file -> file.path().equals(path))
                  .findFirst()
                  .orElseGet(() -> client.stat(path.text()));
          return status.folder() ? directory(client, status, request) : file(status, request);
        });
  }

  private Page directory(LeaseFs client, FileStatus status, AdminRequest request) {
    Sizes sizes = new Sizes(client);
    DirectoryScan scan =
        new DirectoryScan(
            (after, limit) -> client.list(status.path().text(), after, limit),
            request.parameter("filter").orElse(""));
    DirectoryScan.Result found =
        switch (request.parameter("sort").orElse("name")) {
          case "name" -> scan.byName(request.parameter("cursor").orElse(""));
          case "size" -> scan.byKey(sizes::sortKey, offset(request));
          case "modified" -> scan.byKey(FileStatus::modifiedMillis, offset(request));
          default -> throw new IllegalArgumentException("sort must be name, size or modified");
        };
    return new Page(
        Entry.of(status, sizes.of(status), Optional.empty()),
        found.entries().stream()
            .map(file ->
                file.folder()
                    ? Entry.of(file, sizes.of(file), quotas.of(client, file.path()))
                    : Entry.of(file))
            .toList(),
        List.of(),
        quotas.applyingTo(client, status.path()),
        found.next(),
        found.partial() || sizes.skipped,
        client.versions().isVersioned(status.path().text()));
  }

  private static int offset(AdminRequest request) {
    return request.number("cursor", 0, DirectoryScan.MAX_SORTED);
  }

  private Page file(FileStatus status, AdminRequest request) {
    ReplicaMap map =
        request.caller().map(Identity::isSuperuser).orElse(true) && !status.isSymlink()
            ? ReplicaMap.of(leader, status.id(), request.number("cursor", 0, status.chunkCount()))
            : new ReplicaMap(List.of(), Optional.empty());
    return new Page(
        Entry.of(status),
        List.of(),
        map.chunks(),
        List.of(),
        map.next(),
        /* partial= */ false,
        /* versioned= */ false);
  }

  /** The totals of the directories that one request looks at. */
  private static final class Sizes {
    private final LeaseFs client;
    private final Map<FilePath, Optional<Entry.Totals>> known = new HashMap<>();
    private boolean skipped;

    Sizes(LeaseFs client) {
      this.client = client;
    }

    Optional<Entry.Totals> of(FileStatus directory) {
      return known.computeIfAbsent(
          directory.path(),
          path -> Leader.visible(() -> client.usage(path.text())).map(Entry.Totals::of));
    }

    /** Directories of unknown size come last. */
    long sortKey(FileStatus file) {
      if (!file.folder()) {
        return file.lengthBytes();
      }
      skipped |= known.size() >= MAX_SIZED_DIRECTORIES;
      return skipped ? -1 : of(file).map(Entry.Totals::lengthBytes).orElse(-1L);
    }
  }
}
