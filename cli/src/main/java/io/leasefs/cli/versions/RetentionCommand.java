package io.leasefs.cli.versions;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.VersionFields;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.text.Printable;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs retention set|clear|hold|release}. */
@Command(
    description = "Lock a version of a file against changes and deletion.",
    subcommands = {
      RetentionCommand.Set.class,
      RetentionCommand.Clear.class,
      RetentionCommand.Hold.class,
      RetentionCommand.Release.class
    },
    footer =
        """

        The bucket needs object lock. 'leasefs stat' and 'leasefs versioning ls' show the locks.

        Examples:
          leasefs mkdir -p /vault && leasefs versioning enable --yes --object-lock /vault
          date | leasefs put -f - /vault/log && leasefs retention set --for 10m /vault/log
        """)
final class RetentionCommand extends CommandGroup {
  static final String MODE_HELP =
      "GOVERNANCE (the default), which the bucket's owner can bypass, or COMPLIANCE, which nobody can.";
  static final String BYPASS_HELP =
      "Override a retention in governance mode, as the bucket's owner or an administrator.";

  static Duration parseDuration(String option, String text) {
    Duration time = Duration.ofNanos(Quantities.parseRetention(text));
    if (time.toSeconds() < 1 || time.toNanosPart() != 0) {
      throw invalid(option + ": must be a whole number of seconds, at least 1", "such as 30d");
    }
    if (DurationText.parseCapped(text, time.plusSeconds(1)).compareTo(time) > 0) {
      throw invalid(option + ": must be at most " + DurationText.print(time));
    }
    return time;
  }

  /** A command that changes the lock of one version, and prints it. */
  abstract static class OnVersion extends BaseCommand {
    @Option(
        names = "--id",
        paramLabel = "ID",
        description = "The version with this id, instead of the current one.")
    private @Nullable String id;

    @Parameters(paramLabel = "PATH", description = "A file in a bucket with object lock.")
    private String typed = "";

    abstract FileStatus apply(String path, Optional<VersionId> version);

    @Override
    protected final int run() {
      String path = FilePath.parse(typed).text();
      FileStatus status =
          apply(path, Optional.ofNullable(id).map(VersionId::parse).or(() -> idOfDirectory(path)));
      ObjectLock lock = status.objectLock();
      Map<String, Object> object =
          Json.object("path", path, "versionId", status.versionId().text());
      object.putAll(VersionFields.of(lock));
      String state = lock.isNone() ? "not locked" : VersionFields.cell(lock);
      return done(object, Printable.of(path) + ": " + state);
    }

    /** An S3 client can lock a directory below a bucket, which is its own only version. */
    private Optional<VersionId> idOfDirectory(String path) {
      Optional<FileStatus> directory =
          client().find(path).filter(it -> it.isDirectory() && it.path().names().size() > 1);
      if (directory.isPresent() && (this instanceof Set || this instanceof Hold)) {
        throw invalid(
            path + ": is a directory, and its lock would not protect its files", "lock each file");
      }
      return directory.map(it -> VersionId.of(it.id()));
    }
  }

  @Command(
      name = "set",
      description = "Lock a version for a time, or extend its lock.",
      footer =
          """

          Nobody can remove or shorten a lock in compliance mode, so the command asks first.

          Examples:
            leasefs mkdir -p /vault && leasefs versioning enable --yes --object-lock /vault
            date | leasefs put -f - /vault/log && leasefs retention set --for 10m /vault/log
          """)
  static final class Set extends OnVersion {
    @Option(
        names = "--for",
        required = true,
        paramLabel = "DURATION",
        description = "How long from now, such as 30d.")
    private String duration = "";

    @Option(names = "--mode", paramLabel = "MODE", description = MODE_HELP)
    private RetentionMode mode = RetentionMode.GOVERNANCE;

    @Option(names = "--bypass-governance", description = BYPASS_HELP)
    private boolean bypassGovernance;

    @Override
    FileStatus apply(String path, Optional<VersionId> version) {
      Duration time = parseDuration("--for", duration);
      if (mode == RetentionMode.COMPLIANCE) {
        confirm("lock %s for %s, which nobody can undo".formatted(path, DurationText.print(time)));
      }
      Instant until = Instant.now().truncatedTo(ChronoUnit.MILLIS).plus(time);
      return client()
          .versions()
          .setRetention(path, version, Optional.of(new Retention(mode, until)), bypassGovernance);
    }
  }

  @Command(
      name = "clear",
      description = "Remove a version's retention, unless it is in compliance mode.",
      footer =
          """

          Examples:
            leasefs mkdir -p /vault && leasefs versioning enable --yes --object-lock /vault
            date | leasefs put -f - /vault/log && leasefs retention clear --bypass-governance /vault/log
          """)
  static final class Clear extends OnVersion {
    @Option(names = "--bypass-governance", description = BYPASS_HELP)
    private boolean bypassGovernance;

    @Override
    FileStatus apply(String path, Optional<VersionId> version) {
      return client().versions().setRetention(path, version, Optional.empty(), bypassGovernance);
    }
  }

  @Command(
      name = "hold",
      description = "Place a legal hold, which locks a version until it is released.",
      footer =
          """

          Examples:
            leasefs mkdir -p /vault && leasefs versioning enable --yes --object-lock /vault
            date | leasefs put -f - /vault/log && leasefs retention hold /vault/log
          """)
  static final class Hold extends OnVersion {
    @Override
    FileStatus apply(String path, Optional<VersionId> version) {
      return client().versions().setLegalHold(path, version, /* on= */ true);
    }
  }

  @Command(
      name = "release",
      description = "Release a legal hold. A retention stays.",
      footer =
          """

          With the path of a bucket, it releases the hold that the restore of a backup has put on it.

          Examples:
            leasefs mkdir -p /vault && leasefs versioning enable --yes --object-lock /vault
            date | leasefs put -f - /vault/log && leasefs retention release /vault/log
          """)
  static final class Release extends OnVersion {
    @Override
    FileStatus apply(String path, Optional<VersionId> version) {
      return client().versions().setLegalHold(path, version, /* on= */ false);
    }
  }
}
