package io.leasefs.cli.namespace;

import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.Table;
import io.leasefs.client.Snapshots;
import io.leasefs.common.api.SnapshotApi.ScheduleStatus;
import io.leasefs.common.api.SnapshotApi.SnapshotStatus;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.model.SnapshotTiers;
import io.leasefs.common.text.Printable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs snapshot schedule|unschedule|schedules|acknowledge}. */
final class ScheduleCommands {
  private ScheduleCommands() {}

  /** A subcommand on the schedule of one directory. */
  abstract static class OnSchedule extends SnapshotCommand.OnDirectory {
    @Parameters(paramLabel = "DIR", description = "The directory.")
    String directory = "";

    /** An owner may change the schedule of a directory that it cannot list. */
    final Optional<ScheduleStatus> scheduleOf(String path) {
      return Tolerated.get(() -> client().snapshots().schedule(path), ErrorCode.PERMISSION)
          .flatMap(found -> found);
    }

    /** For a change that deletes nothing, which a script may therefore make without --yes. */
    final void confirmAtTerminal(String what) {
      if (asksAtTerminal()) {
        confirm(what);
      }
    }
  }

  @Command(
      name = "schedule",
      description = "Take snapshots of a directory regularly, and expire them.",
      footer =
          """

          They are named auto-TIME. Rename one to keep it.
          Repeat --every and --keep for several tiers. One snapshot serves all tiers that are due.
          This replaces the directory's schedule, and asks first if the new one keeps less.
          Existing snapshots are kept as long as before, unless you add --shorten.
          With --lock, nobody can remove or weaken the schedule for that long. Until it is removed,
          it locks each new snapshot for that long too, but not for longer than --keep.

          Examples:
            leasefs mkdir -p /reports
            leasefs snapshot schedule /reports --every 1h --keep 2d --every 1d --keep 30d
          """)
  static final class Schedule extends OnSchedule {

    @Option(
        names = "--every",
        required = true,
        paramLabel = "DURATION",
        description = "The interval, at least 1s.")
    private List<String> every = new ArrayList<>();

    @Option(
        names = "--keep",
        required = true,
        paramLabel = "DURATION",
        description = "When they expire, after 1 to 200 intervals.")
    private List<String> keep = new ArrayList<>();

    @Option(
        names = "--lock",
        paramLabel = "DURATION",
        description = "Lock the schedule and its snapshots. This cannot be undone.")
    private @Nullable String lock;

    @Option(
        names = "--shorten",
        description = "Also delete the existing snapshots that the new schedule does not keep.")
    private boolean shorten;

    @Override
    protected int run() {
      SnapshotTiers tiers = tiers();
      if (shorten && lock != null) {
        throw usageError("--shorten cannot be combined with --lock; shorten first, then lock");
      }
      String path = FilePath.parse(directory).text();
      Optional<ScheduleStatus> former = scheduleOf(path);
      // The master refuses to weaken a locked schedule, so there is nothing to ask.
      former
          .filter(old -> old.lockedMillis() == 0 && (shorten || !tiers.covers(old.tiers())))
          .ifPresent(old -> confirmWeakening(old, tiers));
      Optional<Duration> time =
          Optional.ofNullable(lock)
              .map(text ->
                  SnapshotLockCommand.confirmed(text, "the schedule of " + path, this::confirm));
      set(tiers, time);
      List<String> typed = new ArrayList<>();
      for (int i = 0; i < every.size(); i++) {
        typed.add("every " + every.get(i) + ", kept for " + keep.get(i));
      }
      String answer = path + " gets a snapshot " + String.join(", and ", typed);
      if (time.isPresent()) {
        long leftMillis = scheduleOf(path).map(ScheduleStatus::lockedMillis).orElse(0L);
        answer += "; the schedule " + SnapshotLockCommand.outcome(time.get(), leftMillis);
      }
      out().answer(Json.object("scheduled", path), Printable.of(answer));
      former
          .filter(old -> !old.tiers().equals(tiers))
          .ifPresent(old -> note("leasefs: the former schedule was " + old.tiers()));
      return ExitCode.DONE;
    }

    private SnapshotTiers tiers() {
      if (every.size() != keep.size()) {
        throw usageError("give one --keep for each --every");
      }
      List<SnapshotSchedule> tiers = new ArrayList<>();
      for (int i = 0; i < every.size(); i++) {
        tiers.add(tier(every.get(i), keep.get(i)));
      }
      return new SnapshotTiers(tiers);
    }

    private static SnapshotSchedule tier(String every, String keep) {
      long intervalMillis = Quantities.parseRetention(every) / 1_000_000;
      long expiryMillis = Quantities.parseRetention(keep) / 1_000_000;
      try {
        return new SnapshotSchedule(intervalMillis, expiryMillis);
      } catch (LeaseFsException e) {
        throw LeaseFsException.invalid(
            "--every %s --keep %s: %s".formatted(every, keep, e.getMessage()));
      }
    }

    /** Only a longer interval for a single tier shortens no history, so a script may set that. */
    private void confirmWeakening(ScheduleStatus old, SnapshotTiers tiers) {
      boolean shorter = tiers.longestExpiryMillis() < old.tiers().longestExpiryMillis();
      String fate =
          shorten
              ? "deletes up to %d of its %s now, and shortens the life of the others"
                  .formatted(countExpired(old.directory(), tiers), snapshots(old))
              : "keeps less from now on, but does not shorten the life of its " + snapshots(old);
      String question =
          "replace the schedule of %s (%s) with one that %s"
              .formatted(old.directory(), old.tiers(), fate);
      if (shorten || shorter || old.tiers().tiers().size() > 1) {
        confirm(question);
      } else {
        confirmAtTerminal(question);
      }
    }

    /** An upper bound, because a snapshot of an earlier schedule has the same kind of name. */
    private int countExpired(FilePath path, SnapshotTiers tiers) {
      List<SnapshotStatus> scheduled =
          client().snapshots().list(path.text()).stream()
              .filter(snapshot -> snapshot.name().startsWith("auto-"))
              .sorted(Comparator.comparingLong(SnapshotStatus::createdMillis))
              .toList();
      long now = System.currentTimeMillis();
      int count = 0;
      for (int i = 0; i < scheduled.size() - 1; i++) {
        long created = scheduled.get(i).createdMillis();
        long previous = i == 0 ? 0 : scheduled.get(i - 1).createdMillis();
        long expiry =
            Math.max(
                tiers.tiers().getFirst().expiryMillis(), tiers.expiryMillisAt(created, previous));
        count += now - created >= expiry && scheduled.get(i).lockedMillis() == 0 ? 1 : 0;
      }
      return count;
    }

    private void set(SnapshotTiers tiers, Optional<Duration> time) {
      Snapshots snapshots = client().snapshots();
      if (shorten) {
        snapshots.shortenTiers(directory, tiers);
      } else if (time.isPresent()) {
        snapshots.setLockedTiers(directory, tiers, time.get());
      } else {
        snapshots.setTiers(directory, tiers);
      }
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
  static final class Unschedule extends OnSchedule {

    @Override
    protected int run() {
      String path = FilePath.parse(directory).text();
      scheduleOf(path)
          .filter(old -> old.lockedMillis() == 0)
          .ifPresent(old ->
              confirmAtTerminal(
                  "take no more snapshots of %s, and keep its %s for good"
                      .formatted(path, snapshots(old))));
      client().snapshots().clearSchedule(directory);
      return done(
          Json.object("unscheduled", path),
          Printable.of(path) + " has no schedule now; its snapshots stay");
    }
  }

  @Command(
      name = "acknowledge",
      description = "Accept that a rename has moved a locked schedule.",
      footer =
          """

          A schedule moves with its directory. If it is locked, status then warns that the former
          path is unprotected. This ends the warning. DIR is where the directory is now.

          Examples:
            leasefs mkdir -p /drafts && leasefs snapshot schedule /drafts --every 1d --keep 7d
            leasefs snapshot acknowledge /drafts
          """)
  static final class Acknowledge extends OnSchedule {

    @Override
    protected int run() {
      client().snapshots().acknowledgeMove(directory);
      String path = FilePath.parse(directory).text();
      return done(
          Json.object("acknowledged", path), "the schedule now belongs at " + Printable.of(path));
    }
  }

  @Command(
      name = "schedules",
      description = "List the schedules at and below a directory.",
      footer =
          """

          EVERY and KEEP have one value for each tier.
          If any schedule was set with --lock, LOCKED shows how much longer it is locked itself,
          and LOCKS how long it locks each new snapshot.

          Examples:
            leasefs snapshot schedules
            leasefs snapshot schedules / --json
          """)
  static final class Schedules extends SnapshotCommand.OnDirectory {
    @Parameters(paramLabel = "DIR", arity = "0..1", description = "Default: /")
    private String directory = "/";

    @Override
    protected int run() {
      List<ScheduleStatus> found = client().snapshots().schedules(directory);
      boolean locks = found.stream().anyMatch(status -> status.snapshotLockMillis() > 0);
      new Table<>(found, Schedules::json)
          .named(status -> status.directory().text())
          .column(">EVERY", status -> cell(status, SnapshotSchedule::intervalMillis))
          .column(">KEEP", status -> cell(status, SnapshotSchedule::expiryMillis))
          .column(">SNAPSHOTS", ScheduleStatus::snapshots)
          .column(
              "LAST",
              status -> status.lastMillis() == 0 ? "never" : Quantities.minute(status.lastMillis()))
          .columnIf(locks, ">LOCKED", status -> SnapshotLockCommand.cell(status.lockedMillis()))
          .columnIf(
              locks, ">LOCKS", status -> SnapshotLockCommand.cell(status.snapshotLockMillis()))
          .column("PATH", status -> status.directory().text())
          .print(out());
      for (ScheduleStatus status : found) {
        status
            .formerPath()
            .ifPresent(former ->
                warn(
                    "%s is unprotected, because its locked schedule has moved; move it back, or run 'leasefs snapshot acknowledge %s'"
                        .formatted(former, Printable.shellWord(status.directory().text()))));
      }
      return ExitCode.DONE;
    }

    private static Map<String, Object> json(ScheduleStatus status) {
      return Json.object(
          "directory", status.directory().text(),
          "intervalMillis", status.schedule().intervalMillis(),
          "expiryMillis", status.schedule().expiryMillis(),
          "snapshots", status.snapshots(),
          "last", status.lastMillis() == 0 ? null : Quantities.instant(status.lastMillis()),
          "lockedMillis", status.lockedMillis(),
          "snapshotLockMillis", status.snapshotLockMillis(),
          "tiers", status.tiers().tiers().stream().map(Schedules::json).toList(),
          "formerPath", status.formerPath().map(FilePath::text).orElse(null));
    }

    private static Map<String, Object> json(SnapshotSchedule tier) {
      return Json.object(
          "intervalMillis", tier.intervalMillis(), "expiryMillis", tier.expiryMillis());
    }

    private static String cell(ScheduleStatus status, ToLongFunction<SnapshotSchedule> millis) {
      return status.tiers().tiers().stream()
          .map(tier -> DurationText.printMillis(millis.applyAsLong(tier)))
          .collect(Collectors.joining(","));
    }
  }

  private static String snapshots(ScheduleStatus status) {
    return Quantities.count(status.snapshots(), "snapshot", "snapshots");
  }
}
