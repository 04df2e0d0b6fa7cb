package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.History;
import io.leasefs.client.RestorePlan;
import io.leasefs.client.RestorePlan.Action;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.text.Printable;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Bring back a removed path, or an earlier state of it.",
    footer =
        """

        Without --at or --id, it undoes the last removal of the path, and replaces nothing.
        With one of them, it gives the file or tree that state, and --at also undoes renames.
        Whatever it replaces, and whatever was created later, goes to the trash, or in a
        versioned bucket becomes an old version. It lists the paths that it could not bring back
        exactly, and then exits with 1. If it is interrupted, run it again.

        Examples:
          leasefs touch /a && leasefs rm /a
          leasefs restore /a
          leasefs restore /a --at '0 minutes ago' --to /a.old
        """)
class RestoreCommand extends BaseCommand {
  /** A restore in place asks before it moves more files and directories to the trash. */
  private static final int UNASKED_ENTRIES = 10;

  @Option(
      names = "--at",
      paramLabel = "TIME",
      description =
          "The state at this time: '10 minutes ago', 10m, or ISO 8601 (UTC without an offset).")
  private @Nullable String at;

  @Option(
      names = "--id",
      paramLabel = "ID",
      description =
          "The state with this id in 'leasefs history' or S3, or in the snapshot of this name.")
  private @Nullable String id;

  @Option(
      names = "--to",
      paramLabel = "DST",
      description = "Put a copy at this path, and leave the original and its history as they are.")
  private @Nullable String to;

  @Option(names = "--dry-run", description = "List the changes without making them.")
  private boolean dryRun;

  @Parameters(
      paramLabel = "PATH",
      arity = "1..*",
      description = "Original paths, in the cluster or on a mount.")
  private List<String> paths = new ArrayList<>();

  private boolean inexact;

  @Override
  protected int run() throws Exception {
    if (at != null && id != null) {
      throw usageError("give either --at or --id");
    }
    if (to != null && paths.size() > 1) {
      throw usageError("--to takes only one PATH");
    }
    Optional<Instant> time = Optional.ofNullable(at).map(at -> PastTime.parse(at, Instant.now()));
    int exit = eachArgument(paths, path -> restore(clusterOrMountedPath(path), time));
    return inexact ? ExitCode.FAILED : exit;
  }

  private void restore(FilePath path, Optional<Instant> time) {
    FilePath target = to == null ? path : clusterOrMountedPath(to);
    try {
      carryOut(plan(path.text(), time, target.text()), path, target);
    } catch (LeaseFsException e) {
      throw e.hint() == null ? withHint(e, target) : e;
    }
  }

  private RestorePlan plan(String path, Optional<Instant> time, String target) {
    History history = client().history();
    if (time.isPresent()) {
      return history.planAt(path, time.get(), target);
    }
    return id == null ? history.planUndelete(path, target) : history.planVersion(path, id, target);
  }

  private void carryOut(RestorePlan plan, FilePath path, FilePath target) {
    if (dryRun) {
      list(plan);
      report(plan.problems());
      return;
    }
    long trashed = plan.count(Action.REPLACE) + plan.count(Action.REMOVE);
    String place = client().versions().isVersioned(target.text()) ? "the history" : "the trash";
    if (trashed > (path.equals(target) ? UNASKED_ENTRIES : 0)) {
      confirm("restore " + target + ", and move " + entries(trashed) + " of it to " + place);
    }
    List<RestorePlan.Problem> problems = plan.apply();
    report(problems);
    long restored =
        plan.countDone(Action.CREATE)
            + plan.countDone(Action.REPLACE)
            + plan.countDone(Action.MOVE);
    long moved = plan.countDone(Action.REPLACE) + plan.countDone(Action.REMOVE);
    String replaced = at == null && id == null ? "" : ", and moved " + moved + " to " + place;
    String failed =
        problems.isEmpty()
            ? ""
            : ", with " + Quantities.count(problems.size(), "problem", "problems");
    note("%s: restored %s%s%s".formatted(target, entries(restored), replaced, failed));
    if (plan.newDirectories() > 0) {
      note(
          "%s: created %s with mode 0755, because no earlier owner and mode were kept"
              .formatted(
                  target, Quantities.count(plan.newDirectories(), "directory", "directories")));
    }
    if (plan.leftInTrash() > 0) {
      note(
          "%s: left %s of other removals in %s; --at TIME restores an earlier state"
              .formatted(path, entries(plan.leftInTrash()), place));
    }
    if (out().isJson() && client().exists(target.text())) {
      out().changed(client().stat(target.text()));
    }
  }

  private void list(RestorePlan plan) {
    Listing listing = out().listing("ACTION", ">ENTRIES", "PATH");
    for (RestorePlan.Change change : plan.changes()) {
      String action = change.action().name().toLowerCase(Locale.ROOT);
      listing.add(
          change.path(),
          Json.object("action", action, "path", change.path(), "entries", change.entries()),
          action,
          Long.toString(change.entries()),
          change.path());
    }
    listing.finish();
  }

  private void report(List<RestorePlan.Problem> problems) {
    problems.forEach(problem -> warn(problem.path() + ": " + problem.reason()));
    inexact |= !problems.isEmpty();
  }

  private LeaseFsException withHint(LeaseFsException failure, FilePath target) {
    if (failure.code() == ErrorCode.ALREADY_EXISTS) {
      return failure.hinting(
          "restore to another path with --to, or replace it with --at TIME or --id ID;"
              + " 'leasefs history' lists the times and ids");
    }
    return failure.reason() == ErrorReason.NO_PARENT
        ? failure.hinting(
            "run 'leasefs mkdir -p " + Printable.shellWord(target.parent().text()) + "' first")
        : failure;
  }

  private static String entries(long count) {
    return Quantities.count(count, "entry", "entries");
  }
}
