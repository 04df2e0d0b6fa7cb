package io.leasefs.cli.versions;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.output.HumanValues;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.VersionFields;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.DefaultRetention;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.Versioning;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs versioning enable|suspend|get|ls|rm}. */
@Command(
    description = "Keep, list and delete the old versions of a bucket's files.",
    subcommands = {
      VersioningCommand.Enable.class,
      VersioningCommand.Suspend.class,
      VersioningCommand.Get.class,
      VersionListCommand.class,
      VersionRmCommand.class
    },
    footer =
        """

        A bucket is a top-level directory. 'leasefs restore' brings an old version back.

        Examples:
          leasefs mkdir -p /versioned && leasefs versioning enable --yes /versioned
          leasefs versioning ls -r /versioned
        """)
final class VersioningCommand extends CommandGroup {
  /** A command that prints the settings of one bucket when it is done. */
  abstract static class OnBucket extends BaseCommand {
    @Parameters(paramLabel = "BUCKET", description = "A top-level directory.")
    private String typed = "";

    /** Returns the bucket's status afterwards. */
    abstract FileStatus apply(FileStatus bucket);

    @Override
    protected boolean isClusterPath(String label, int index, int count) {
      return label.equals("BUCKET");
    }

    @Override
    protected final int run() {
      FilePath path = FilePath.parse(typed);
      if (path.names().size() != 1) {
        throw invalid(path + ": is not a bucket", "name a top-level directory");
      }
      FileStatus bucket = client().stat(path.text());
      if (!bucket.isDirectory()) {
        throw LeaseFsException.at(path.text(), ErrorCode.NOT_A_DIRECTORY, "is not a directory");
      }
      Map<String, Object> object = Json.object("path", path.text());
      object.putAll(VersionFields.of(apply(bucket).versioning()));
      return done(object, HumanValues.lines(object));
    }
  }

  @Command(
      name = "enable",
      description = "Keep every file that is deleted or replaced in a bucket.",
      footer =
          """

          Versioning can be suspended, but not turned off. Object lock is permanent, and rules out
          suspending. The command asks before it turns either on, or sets a default in compliance mode.
          Without --mode, a bucket that has a default retention keeps its mode.

          Examples:
            leasefs mkdir -p /versioned && leasefs versioning enable --yes /versioned
            leasefs mkdir -p /vault && leasefs versioning enable --yes --object-lock --retain 10m /vault
          """)
  static final class Enable extends OnBucket {
    @Option(names = "--object-lock", description = "Allow versions to be locked.")
    private boolean objectLock;

    @Option(
        names = "--retain",
        paramLabel = "DURATION",
        description = "Lock each new version for this long, such as 30d, or 'none'.")
    private @Nullable String retain;

    @Option(names = "--mode", paramLabel = "MODE", description = RetentionCommand.MODE_HELP)
    private @Nullable RetentionMode mode;

    @Override
    FileStatus apply(FileStatus bucket) {
      Versioning before = bucket.versioning();
      if (retain != null && !objectLock && !before.objectLock()) {
        throw usageError("--retain needs --object-lock");
      }
      Optional<Optional<DefaultRetention>> change =
          retain == null ? Optional.empty() : Optional.of(parse(retain, before));
      Optional<DefaultRetention> defaults = change.orElse(Optional.empty());
      if (mode != null && defaults.isEmpty()) {
        throw usageError("--mode needs --retain with a duration");
      }
      if (defaults.isPresent() && !defaults.equals(before.defaultRetention())) {
        warnOfExistingFiles(bucket.path(), defaults.orElseThrow());
      }
      List<String> permanent = new ArrayList<>();
      if (before.state() == Versioning.State.OFF) {
        permanent.add("turn on versioning");
      }
      if (objectLock && !before.objectLock()) {
        permanent.add("turn on object lock");
      }
      if (defaults.filter(one -> one.mode() == RetentionMode.COMPLIANCE).isPresent()
          && !defaults.equals(before.defaultRetention())) {
        permanent.add(
            "lock each new version for " + DurationText.print(defaults.orElseThrow().duration()));
      }
      if (!permanent.isEmpty()) {
        confirm(
            "%s in %s, which nobody can undo"
                .formatted(String.join(" and ", permanent), bucket.path()));
      }
      PathChange enable =
          new PathChange.SetVersioning(
              Optional.of(Versioning.State.ENABLED), objectLock || retain != null, change);
      return client().apply(List.of(enable.at(bucket.path()))).orElseThrow();
    }

    private void warnOfExistingFiles(FilePath bucket, DefaultRetention defaults) {
      // A user who may not list every directory cannot know that the bucket is empty.
      if (Tolerated.get(() -> client().usage(bucket.text()).files() > 0, ErrorCode.PERMISSION)
          .orElse(true)) {
        warn(
            "the default retention does not lock the files that %s already has; lock each with 'leasefs retention set --for %s --mode %s PATH'"
                .formatted(
                    bucket,
                    DurationText.print(defaults.duration()),
                    defaults.mode().name().toLowerCase(Locale.ROOT)));
      }
    }

    private Optional<DefaultRetention> parse(String text, Versioning before) {
      if (text.equals("none")) {
        return Optional.empty();
      }
      Duration time = RetentionCommand.parseDuration("--retain", text);
      RetentionMode chosen =
          mode != null
              ? mode
              : before
                  .defaultRetention()
                  .map(DefaultRetention::mode)
                  .orElse(RetentionMode.GOVERNANCE);
      if (time.equals(Duration.ofDays(time.toDays()))) {
        return Optional.of(
            new DefaultRetention(chosen, (int) time.toDays(), DefaultRetention.Unit.DAYS));
      }
      if (time.toSeconds() > Integer.MAX_VALUE) {
        throw usageError("--retain: give such a long time in whole days");
      }
      return Optional.of(
          new DefaultRetention(chosen, (int) time.toSeconds(), DefaultRetention.Unit.SECONDS));
    }
  }

  @Command(
      name = "suspend",
      description = "Stop making new versions in a bucket; the old ones stay.",
      footer =
          """

          Examples:
            leasefs mkdir -p /paused && leasefs versioning enable --yes /paused
            leasefs versioning suspend /paused
          """)
  static final class Suspend extends OnBucket {
    @Override
    FileStatus apply(FileStatus bucket) {
      // Suspending would make it a versioned bucket for good.
      return bucket.versioning().state() == Versioning.State.OFF
          ? bucket
          : client().versions().setState(bucket.path().text(), Versioning.State.SUSPENDED);
    }
  }

  @Command(
      name = "get",
      description = "Show a bucket's versioning, object lock and default retention.",
      footer =
          """

          Examples:
            leasefs mkdir -p /versioned && leasefs versioning get /versioned
            leasefs versioning get --json /versioned
          """)
  static final class Get extends OnBucket implements ReadOnlyCommand {
    @Override
    FileStatus apply(FileStatus bucket) {
      return bucket;
    }
  }
}
