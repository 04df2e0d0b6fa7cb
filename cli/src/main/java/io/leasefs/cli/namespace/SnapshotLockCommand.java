package io.leasefs.cli.namespace;

import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.SnapshotApi.SnapshotStatus;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.text.Printable;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leasefs snapshot lock}. */
@Command(
    name = "lock",
    description = "Keep everyone from deleting a snapshot for a time.",
    footer =
        """
        Nobody can remove or shorten a lock, not even an administrator. Lock it again to extend it.
        A lock of more than an hour asks for confirmation.

        Examples:
          leasefs mkdir -p /ledger && leasefs snapshot create /ledger audit
          leasefs snapshot lock /ledger audit --for 10m
        """)
final class SnapshotLockCommand extends SnapshotCommand.OnSnapshot {
  private static final Duration MAX_UNCONFIRMED = Duration.ofHours(1);

  @Option(
      names = "--for",
      required = true,
      paramLabel = "DURATION",
      description = "How long from now, such as 30d.")
  private String duration = "";

  @Override
  protected int run() {
    String path = snapshotPath().text();
    Duration time = confirmed(duration, path, this::confirm);
    client().snapshots().lock(directory, name(), time);
    long leftMillis =
        Tolerated.get(() -> client().snapshots().list(directory), ErrorCode.PERMISSION).stream()
            .flatMap(List::stream)
            .filter(snapshot -> snapshot.name().equals(name()))
            .mapToLong(SnapshotStatus::lockedMillis)
            .sum();
    return done(Json.object("locked", path), Printable.of(path) + " " + outcome(time, leftMillis));
  }

  /** Says how long something is locked, after a request for this time. */
  static String outcome(Duration asked, long leftMillis) {
    return leftMillis > asked.toMillis()
        ? "stays locked for another " + cell(leftMillis) + ", because a lock cannot be shortened"
        : "is locked for at least " + DurationText.print(asked);
  }

  /** Reads the duration of a lock, and has a long one confirmed. */
  static Duration confirmed(String text, String subject, Consumer<String> confirm) {
    Duration time = Duration.ofNanos(Quantities.parseRetention(text));
    if (time.compareTo(MAX_UNCONFIRMED) > 0) {
      confirm.accept(
          "lock %s for %s, which nobody can undo".formatted(subject, DurationText.print(time)));
    }
    return time;
  }

  /** The time of a lock, as a cell of a listing. */
  static String cell(long millis) {
    return millis == 0 ? "-" : DurationText.printRoundedUp(Duration.ofMillis(millis));
  }
}
