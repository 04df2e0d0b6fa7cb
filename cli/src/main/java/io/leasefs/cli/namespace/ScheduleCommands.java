package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Printable;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SnapshotSchedule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs snapshot schedule|unschedule|schedules}. */
final class ScheduleCommands {
  private ScheduleCommands() {}

  /** A subcommand whose argument is a directory. */
  abstract static class OnDirectory extends BaseCommand {
    @Override
    protected boolean isClusterPath(String label, int index, int count) {
      return label.equals("DIR");
    }
  }

  @Command(
      name = "schedule",
      description = "Take snapshots of a directory regularly, and expire them.",
      footer =
          """

          They are named auto-TIME. Rename one to keep it.
          With --lock, nobody can remove or weaken the schedule for that long. Until it is removed,
          it locks each new snapshot for that long too, but not for longer than --keep.

          Examples:
            leasefs mkdir -p /reports
            leasefs snapshot schedule /reports --every 1h --keep 7d
          """)
  static final class Schedule extends OnDirectory {
    @Parameters(paramLabel = "DIR", description = "The directory.")
    private String directory = "";

    @Option(
        names = "--every",
        required = true,
        paramLabel = "DURATION",
        description = "The interval, at least 1s.")
    private String every = "";

    @Option(
        names = "--keep",
        required = true,
        paramLabel = "DURATION",
        description = "When they expire, after 1 to 200 intervals.")
    private String keep = "";

    @Option(
        names = "--lock",
        paramLabel = "DURATION",
        description = "Lock the schedule and its snapshots. This cannot be undone.")
    private @Nullable String lock;

    @Override
    protected int run() {
      var schedule =
          new SnapshotSchedule(
              Quantities.parseDuration(every) / 1_000_000,
              Quantities.parseDuration(keep) / 1_000_000);
      String path = FilePath.parse(directory).text();
      String answer = path + " gets a snapshot every " + every + ", kept for " + keep;
      if (lock == null) {
        client().snapshots().setSchedule(directory, schedule);
      } else {
        Duration time =
            SnapshotLockCommand.confirmed(lock, "the schedule of " + path, this::confirm);
        client().snapshots().setLockedSchedule(directory, schedule, time);
        long leftMillis =
            Tolerated.get(() -> client().snapshots().schedules(path), ErrorCode.PERMISSION).stream()
                .flatMap(List::stream)
                .filter(status -> status.directory().text().equals(path))
                .mapToLong(SnapshotApi.ScheduleStatus::lockedMillis)
                .sum();
        answer += "; the schedule " + SnapshotLockCommand.outcome(time, leftMillis);
      }
      out().answer(Json.object("scheduled", path), Printable.of(answer));
      return ExitCode.DONE;
    }
  }

  @Command(
      name = "unschedule",
      description = "Remove a schedule. Its snapshots stay.",
      footer =
          """

          Examples:
            leasefs mkdir -p /reports
            leasefs snapshot unschedule /reports
          """)
  static final class Unschedule extends OnDirectory {
    @Parameters(paramLabel = "DIR", description = "The directory.")
    private String directory = "";

    @Override
    protected int run() {
      client().snapshots().clearSchedule(directory);
      String path = FilePath.parse(directory).text();
      out()
          .answer(
              Json.object("unscheduled", path),
              Printable.of(path) + " has no schedule now; its snapshots stay");
      return ExitCode.DONE;
    }
  }

  @Command(
      name = "schedules",
      description = "List the schedules at and below a directory.",
      footer =
          """

          If any schedule was set with --lock, LOCKED shows how much longer it is locked itself,
          and LOCKS how long it locks each new snapshot.

          Examples:
            leasefs snapshot schedules
            leasefs snapshot schedules / --json
          """)
  static final class Schedules extends OnDirectory {
    @Parameters(paramLabel = "DIR", arity = "0..1", description = "Default: /")
    private String directory = "/";

    @Override
    protected int run() {
      List<SnapshotApi.ScheduleStatus> found = client().snapshots().schedules(directory);
      boolean locks = found.stream().anyMatch(status -> status.snapshotLockMillis() > 0);
      Listing listing =
          locks
              ? out().listing(">EVERY", ">KEEP", ">SNAPSHOTS", "LAST", ">LOCKED", ">LOCKS", "PATH")
              : out().listing(">EVERY", ">KEEP", ">SNAPSHOTS", "LAST", "PATH");
      found.forEach(status -> add(listing, status, locks));
      listing.finish();
      return ExitCode.DONE;
    }

    private static void add(Listing listing, SnapshotApi.ScheduleStatus status, boolean locks) {
      String path = status.directory().text();
      SnapshotSchedule schedule = status.schedule();
      Map<String, Object> object =
          Json.object(
              "directory",
              path,
              "intervalMillis",
              schedule.intervalMillis(),
              "expiryMillis",
              schedule.expiryMillis(),
              "snapshots",
              status.snapshots());
      if (status.lastMillis() != 0) {
        object.put("last", Quantities.instant(status.lastMillis()));
      }
      object.put("lockedMillis", status.lockedMillis());
      object.put("snapshotLockMillis", status.snapshotLockMillis());
      List<String> cells = new ArrayList<>();
      Collections.addAll(
          cells,
          Quantities.exactDuration(schedule.intervalMillis()),
          Quantities.exactDuration(schedule.expiryMillis()),
          Integer.toString(status.snapshots()),
          status.lastMillis() == 0 ? "never" : Quantities.minute(status.lastMillis()));
      if (locks) {
        cells.add(SnapshotLockCommand.cell(status.lockedMillis()));
        cells.add(SnapshotLockCommand.cell(status.snapshotLockMillis()));
      }
      cells.add(path);
      listing.add(path, object, cells.toArray(String[]::new));
    }
  }
}
