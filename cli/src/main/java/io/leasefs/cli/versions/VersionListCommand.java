package io.leasefs.cli.versions;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.SizeOption;
import io.leasefs.cli.output.VersionFields;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs versioning ls}. */
@Command(
    name = "ls",
    description = "List versions and delete markers, with their ids and locks.",
    footer =
        """

        The versions of each file are listed newest first.

        Examples:
          leasefs mkdir -p /versioned && leasefs versioning enable --yes /versioned
          date | leasefs put -f - /versioned/today && leasefs versioning ls -r /versioned
        """)
final class VersionListCommand extends BaseCommand implements ReadOnlyCommand {
  @Option(
      names = {"-r", "-R", "--recursive"},
      description = "Include subdirectories.")
  private boolean recursive;

  @Mixin private SizeOption sizes = new SizeOption();

  @Parameters(paramLabel = "PATH", description = "A file or directory, which need not exist now.")
  private String typed = "";

  @Override
  protected int run() {
    FilePath path = FilePath.parse(typed);
    Listing listing = out().listing("MODIFIED", ">SIZE", "KIND", "ID", "LOCK", "PATH");
    List<LeaseFsException> refused = new ArrayList<>();
    VersionWalk walk = new VersionWalk(client(), path, version -> add(listing, version));
    walk.file(path);
    if (recursive) {
      walk.tree(path, refused::add);
    } else {
      walk.directory(path, below -> addDirectory(listing, below.text()));
    }
    if (listing.size() == 0 && !client().exists(path.text())) {
      throw LeaseFsException.at(path.text(), ErrorCode.NOT_FOUND, "has no versions");
    }
    listing.finish();
    refused.forEach(this::report);
    return refused.isEmpty() ? ExitCode.DONE : ExitCode.FAILED;
  }

  private static void addDirectory(Listing listing, String path) {
    Map<String, Object> object = Json.object("path", path, "kind", "directory");
    listing.add(path, object, "-", "-", "directory", "-", "-", path);
  }

  private void add(Listing listing, ObjectVersion version) {
    FileStatus status = version.status();
    String kind = version.marker() ? "marker" : version.latest() ? "current" : "old";
    Map<String, Object> object =
        Json.object(
            "path", status.path().text(),
            "kind", kind,
            "versionId", version.id().text(),
            "latest", version.latest(),
            "lengthBytes", version.marker() ? null : status.lengthBytes(),
            "modified", Quantities.instant(status.modifiedMillis()));
    object.putAll(VersionFields.of(status.objectLock()));
    listing.add(
        status.path().text(),
        object,
        Quantities.minute(status.modifiedMillis()),
        version.marker() ? "-" : sizes.format(status.lengthBytes()),
        kind,
        version.id().text(),
        VersionFields.cell(status.objectLock()),
        status.path().text());
  }
}
