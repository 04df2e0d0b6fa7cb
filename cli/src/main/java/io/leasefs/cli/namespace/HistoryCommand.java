package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.output.FileRows;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.SizeOption;
import io.leasefs.client.FileVersion;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FileStatus;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    description = "List the states of a path in the trash, snapshots and its bucket.",
    footer =
        """

        UNTIL is when a state was removed or replaced, or when its snapshot was taken.
        'leasefs restore PATH --id ID' brings a state back. The ID of an old version in a
        versioned bucket is its S3 version id. The list follows a file through renames.

        Examples:
          date | leasefs put -f - /today && leasefs history /today
          leasefs history --json /today
        """)
final class HistoryCommand extends BaseCommand implements ReadOnlyCommand {
  @Mixin private SizeOption sizes = new SizeOption();

  @Parameters(
      paramLabel = "PATH",
      description = "A file or directory, in the cluster or on a mount. It need not exist now.")
  private String typed = "";

  @Override
  protected int run() {
    String path = clusterOrMountedPath(typed).text();
    List<FileVersion> versions = client().history().versions(path);
    if (versions.isEmpty()) {
      LeaseFsException missing =
          LeaseFsException.at(
              path,
              ErrorCode.NOT_FOUND,
              "does not exist, and is not in the trash or in a snapshot");
      throw client().versions().isVersioned(path)
          ? missing.hinting(
              "if it was a directory, 'leasefs versioning ls -r PATH' lists the old versions below it")
          : missing;
    }
    Listing listing =
        out().listing("MODIFIED", "UNTIL", ">SIZE", "+MODE", "+OWNER", "SOURCE", "ID");
    for (FileVersion version : versions) {
      FileStatus status = client().withFlushedLength(version.status());
      String source = version.source().name().toLowerCase(Locale.ROOT).replace('_', '-');
      listing.add(
          version.id(),
          Json.object(
              "id", version.id(),
              "source", source,
              "path", status.path().text(),
              "versionId", status.versionId().isNull() ? null : status.versionId().text(),
              "folder", status.isDirectory(),
              "lengthBytes", status.lengthBytes(),
              "modified", Quantities.instant(status.modifiedMillis()),
              "until", version.until().map(Instant::toString).orElse(null)),
          second(status.modifiedTime()),
          version.until().map(HistoryCommand::second).orElse("-"),
          status.isDirectory() ? "-" : sizes.format(status.lengthBytes()),
          FileMode.format(status.mode()) + FileRows.aclSuffix(status),
          FileStatus.displayName(status.owner()),
          source,
          version.id());
    }
    listing.finish();
    return ExitCode.DONE;
  }

  private static String second(Instant time) {
    return time.truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
