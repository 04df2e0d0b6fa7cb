package io.leasefs.console;

import static io.leasefs.console.DirectoryScan.MAX_SCANNED;
import static io.leasefs.console.DirectoryScan.PAGE;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.SnapshotApi.Difference;
import io.leasefs.common.api.SnapshotApi.SnapshotStatus;
import io.leasefs.common.model.FilePath;
import io.leasefs.server.admin.AdminRequest;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Lists and compares snapshots. A {@code cursor} parameter selects a later page. */
final class SnapshotBrowser {
  /** {@code partial} is set if the list goes on beyond the last page. */
  record Page<T>(List<T> entries, Optional<String> next, boolean partial) {}

  /** {@code names} are all snapshots of the directory, oldest first. */
  record Diff(List<String> names, Page<Difference> differences) {}

  /** A {@link Page} with the problems of the schedules. */
  record Listing(
      List<SnapshotStatus> entries,
      Optional<String> next,
      boolean partial,
      List<String> problems) {}

  private SnapshotBrowser() {}

  /** The snapshots at and below {@code path}, newest first. */
  static Listing list(LeaseFs client, AdminRequest request) {
    FilePath path = FilePath.parse(request.required("path"));
    Page<SnapshotStatus> page =
        page(
            client.snapshots().listBelow(path.text()).stream()
                .sorted(Comparator.comparingLong(SnapshotStatus::createdMillis).reversed()),
            request);
    return new Listing(
        page.entries(), page.next(), page.partial(), ScheduleProblems.within(client, path));
  }

  /** Compares the snapshot {@code from} of {@code path} with {@code to}, or with the present. */
  static Diff diff(LeaseFs client, AdminRequest request) {
    String directory = request.required("path");
    String from = request.required("from");
    Stream<Difference> differences =
        request
            .parameter("to")
            .map(to -> client.snapshots().diff(directory, from, to))
            .orElseGet(() -> client.snapshots().diff(directory, from));
    return new Diff(
        client.snapshots().list(directory).stream()
            .sorted(Comparator.comparingLong(SnapshotStatus::createdMillis))
            .map(SnapshotStatus::name)
            .toList(),
        page(differences, request));
  }

  static <T> Page<T> page(Stream<T> all, AdminRequest request) {
    int offset = request.number("cursor", 0, MAX_SCANNED);
    List<T> found = all.skip(offset).limit(PAGE + 1).toList();
    if (found.size() <= PAGE) {
      return new Page<>(found, Optional.empty(), /* partial= */ false);
    }
    Optional<String> next =
        Optional.of(offset + PAGE).filter(end -> end < MAX_SCANNED).map(String::valueOf);
    return new Page<>(found.subList(0, PAGE), next, next.isEmpty());
  }
}
