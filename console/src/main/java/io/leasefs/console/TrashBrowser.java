package io.leasefs.console;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static io.leasefs.console.DirectoryScan.MAX_SCANNED;
import static io.leasefs.console.DirectoryScan.PAGE;

import io.leasefs.client.FileVersion;
import io.leasefs.client.History.TrashEntry;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.MasterApi.Trashed;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.server.admin.AdminRequest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Lists, restores and purges the newest entries of a user's trash. */
final class TrashBrowser {
  /** {@code partial} is set if older entries were not searched. */
  record Page(List<Trashed> entries, Optional<String> next, boolean partial) {}

  private TrashBrowser() {}

  /** Parameters: a {@code filter} on the path, and the {@code cursor} of a later page. */
  static Page list(LeaseFs client, AdminRequest request) {
    String filter = request.parameter("filter").orElse("");
    int offset = request.number("cursor", 0, MAX_SCANNED);
    List<Trashed> found = new ArrayList<>();
    int scanned = 0;
    int matched = 0;
    for (Iterator<Trashed> all = client.trashEntries().iterator(); all.hasNext(); ) {
      Trashed entry = all.next();
      if (scanned++ == MAX_SCANNED) {
        return new Page(found, Optional.empty(), /* partial= */ true);
      }
      if (DirectoryScan.matches(entry.path().text(), filter) && matched++ >= offset) {
        if (found.size() == PAGE) {
          return new Page(
              found, Optional.of(Integer.toString(offset + PAGE)), /* partial= */ false);
        }
        found.add(entry);
      }
    }
    return new Page(found, Optional.empty(), /* partial= */ false);
  }

  /** The master restores the latest deletion of a path, so any other entry is refused. */
  static void restore(LeaseFs client, FilePath path, String id) {
    Trashed latest =
        client
            .trashEntries()
            .limit(MAX_SCANNED)
            .filter(entry -> entry.path().equals(path))
            .findFirst()
            .orElseThrow(
                () -> new LeaseFsException(ErrorCode.NOT_FOUND, path + ": not in the trash"));
    if (!latest.id().toString().equals(id)) {
      throw invalid(
          path + ": only the latest deletion of a path can be restored",
          "restore that one first, and rename it");
    }
    client.restore(path.text());
  }

  /** Permanently deletes the entry that a page listed with this file id and time of deletion. */
  static void purge(LeaseFs client, FilePath path, String id, String deletedMillis) {
    Predicate<Instant> isThen = time -> Long.toString(time.toEpochMilli()).equals(deletedMillis);
    // The versions leave out equal files, and the entries of a directory include all below it.
    List<TrashEntry> found =
        client.history().versions(path.text()).stream()
            .filter(one ->
                one.source() == FileVersion.Source.TRASH
                    && one.status().id().toString().equals(id)
                    && one.until().filter(isThen).isPresent())
            .map(one ->
                new TrashEntry(
                    one.id(),
                    path.text(),
                    one.status().isDirectory(),
                    one.until().orElseThrow(),
                    0,
                    0))
            .toList();
    if (found.isEmpty()) {
      found =
          client.history().trash(path.text()).stream()
              .filter(one -> one.path().equals(path.text()) && isThen.test(one.removed()))
              .toList();
    }
    if (found.size() > 1) {
      throw invalid(
          path + ": several entries were deleted at that time", "use 'leasefs trash rm --id'");
    }
    if (client.history().purge(found) == 0) {
      throw new LeaseFsException(
          ErrorCode.NOT_FOUND, path + ": that entry is no longer in the trash");
    }
  }
}
