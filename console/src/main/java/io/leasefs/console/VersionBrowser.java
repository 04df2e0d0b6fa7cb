package io.leasefs.console;

import io.leasefs.client.FileVersion;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.RestorePlan;
import io.leasefs.client.RestorePlan.Action;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.server.admin.AdminRequest;
import io.leasefs.server.admin.ConsoleAccess;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Lists and restores the versions of a path, as the caller. */
record VersionBrowser(ConsoleAccess access, UserClients clients) {
  /** A plan is kept in the master's heap, so the command line must make larger restores. */
  private static final int MAX_ENTRIES = 50_000;

  private static final int MAX_PROBLEMS = 10;

  /** {@code path} is where a version in a snapshot can be read. */
  record Version(
      String id,
      FileVersion.Source source,
      boolean folder,
      long lengthBytes,
      long modifiedMillis,
      Optional<Long> untilMillis,
      FilePath path) {}

  /**
   * What a restore does.
   *
   * @param restored the entries that come back, or get their former names or attributes
   * @param trashed the entries that go to the trash, or become old versions
   * @param problems the first of the {@code problemCount} paths that do not come back exactly
   * @param versioned whether the target is in a versioned bucket
   */
  record Outcome(
      long restored,
      long trashed,
      List<RestorePlan.Problem> problems,
      int problemCount,
      boolean versioned) {}

  /** Parameters: the {@code path}, which need not exist, and the {@code cursor} of a later page. */
  static SnapshotBrowser.Page<Version> list(LeaseFs client, AdminRequest request) {
    return SnapshotBrowser.page(
        client.history().versions(request.required("path")).stream()
            .map(version -> describe(client, version)),
        request);
  }

  private static Version describe(LeaseFs client, FileVersion version) {
    FileStatus status = client.withFlushedLength(version.status());
    return new Version(
        version.id(),
        version.source(),
        status.isDirectory(),
        status.lengthBytes(),
        status.modifiedMillis(),
        version.until().map(Instant::toEpochMilli),
        status.path());
  }

  /** Tells what {@link #restore} would do with the same parameters. */
  Outcome preview(AdminRequest request) {
    return carryOut(request, RestorePlan::problems);
  }

  /**
   * Restores the version {@code id} of {@code path}, or its state {@code at} a time in ISO 8601, or
   * else undoes its last removal. With a {@code target}, it puts a copy there.
   */
  Outcome restore(AdminRequest request) {
    return carryOut(request, RestorePlan::apply);
  }

  private Outcome carryOut(
      AdminRequest request, Function<RestorePlan, List<RestorePlan.Problem>> action) {
    access.require(ConsoleAccess.WRITE);
    return clients.call(
        request,
        client -> {
          String path = request.required("path");
          String target = request.parameter("target").orElse(path);
          RestorePlan plan = plan(client, request, path, target);
          List<RestorePlan.Problem> problems = action.apply(plan);
          long replaced = plan.count(Action.REPLACE);
          return new Outcome(
              plan.count(Action.CREATE)
                  + plan.count(Action.ADJUST)
                  + plan.count(Action.MOVE)
                  + replaced,
              plan.count(Action.REMOVE) + replaced,
              problems.stream().limit(MAX_PROBLEMS).toList(),
              problems.size(),
              client.versions().isVersioned(target));
        });
  }

  private static RestorePlan plan(
      LeaseFs client, AdminRequest request, String path, String target) {
    var history = client.history().limitedTo(MAX_ENTRIES);
    Optional<String> id = request.parameter("id");
    if (id.isPresent()) {
      return history.planVersion(path, id.get(), target);
    }
    return request
        .parameter("at")
        .map(at -> history.planAt(path, parseTime(at), target))
        .orElseGet(() -> history.planUndelete(path, target));
  }

  private static Instant parseTime(String text) {
    try {
      return Instant.parse(text);
    } catch (DateTimeParseException e) {
      throw LeaseFsException.invalid(
          "'" + text + "' is not a time", "write it as 2027-01-31T12:00:00Z");
    }
  }
}
