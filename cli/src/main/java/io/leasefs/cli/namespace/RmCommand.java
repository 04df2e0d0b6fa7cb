package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.GlobOption;
import io.leasefs.cli.command.NamePattern;
import io.leasefs.cli.output.FileRows;
import io.leasefs.cli.output.Json;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.text.Printable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Move files and directories to the trash.",
    footer =
        """

        In a versioned bucket, files become old versions instead, even with --skip-trash.
        'leasefs versioning rm' deletes those.

        Examples:
          leasefs touch -p /tmp/a /tmp/b
          leasefs rm /tmp/a                 # 'restore' brings it back
          leasefs rm --skip-trash /tmp/b    # permanently
          leasefs rm -r --yes /tmp
        """)
final class RmCommand extends BaseCommand {
  @Option(
      names = {"-r", "-R", "--recursive"},
      description = "Include directories and their contents.")
  private boolean recursive;

  @Option(
      names = {"-f", "--force"},
      description = "Ignore paths that do not exist, and do not ask before using the trash.")
  private boolean force;

  @Option(
      names = {"-d", "--dir"},
      description = "Include empty directories.")
  private boolean emptyDirectories;

  @Option(names = "--skip-trash", description = "Delete permanently, except in a versioned bucket.")
  private boolean skipTrash;

  @Option(names = "--dry-run", description = "Only show what would be removed.")
  private boolean dryRun;

  @Mixin private GlobOption glob = new GlobOption();

  @Parameters(paramLabel = "PATH", arity = "0..*", description = "Files and directories.")
  private List<String> paths = new ArrayList<>();

  /** For each top-level directory in which something was removed, whether it is versioned. */
  private final Map<String, Boolean> versionedBuckets = new HashMap<>();

  @Override
  protected int run() throws Exception {
    if (paths.isEmpty() && !force) {
      throw usageError("PATH is missing");
    }
    return each(
        glob.expand(this, paths),
        path -> {
          try {
            remove(path);
          } catch (LeaseFsException e) {
            if (!force
                || (e.code() != ErrorCode.NOT_FOUND && e.code() != ErrorCode.NOT_A_DIRECTORY)) {
              throw e;
            }
            if (!glob.isEnabled() && NamePattern.looksLikePattern(path.text())) {
              warn(path + ": nothing has this name; " + GlobOption.HINT);
            }
          }
        });
  }

  private void remove(FilePath path) {
    FileStatus status = client().stat(path.text());
    boolean directory = status.folder();
    if (directory && !recursive && !emptyDirectories) {
      throw new LeaseFsException(
          ErrorCode.IS_A_DIRECTORY,
          path + ": is a directory",
          "remove it and its contents with 'leasefs rm -r " + path + "'");
    }
    if (dryRun) {
      out().answer(Json.object("wouldRemove", path.text()), "would remove " + path);
      return;
    }
    if (directory && recursive && (skipTrash || !force)) {
      confirm("remove directory " + path + " and its contents");
    }
    client().delete(path.text(), directory && recursive, skipTrash);
    boolean versioned =
        path.names().size() > 1
            && (status.isDirectory() || FileRows.isRegular(status))
            && versionedBuckets.computeIfAbsent(
                "/" + path.names().getFirst(), this::tellIfVersioned);
    out()
        .answer(
            Json.object(
                "removed",
                path.text(),
                "trash",
                !skipTrash && !versioned,
                "versioned",
                versioned ? true : null),
            verbose() ? "removed " + Printable.of(path.text()) : "");
  }

  private boolean tellIfVersioned(String bucket) {
    if (!client().versions().isVersioned(bucket)) {
      return false;
    }
    String kept =
        bucket + " keeps removed files as old versions; 'leasefs versioning rm' deletes them";
    if (skipTrash) {
      warn(kept);
    } else {
      note(kept);
    }
    return true;
  }
}
