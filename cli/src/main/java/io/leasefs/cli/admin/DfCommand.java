package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.SizeOption;
import io.leasefs.client.space.SpaceReport;
import io.leasefs.client.space.SpaceSurvey;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.rpc.DiagnosticsClient;
import io.leasefs.common.rpc.Links;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Show the disk space of each chunkserver, or what uses it.",
    footer =
        """

        DISK USED includes files of other programs, and a disk shared by several chunkservers
        is shown for each.

        --report divides the stored bytes into files, snapshots, trash and deleted files that
        are still open, by subdirectory and by owner. The RM columns tell what deleting these
        permanently would free, which leaves out the data that anything else shares. For /,
        an administrator also sees the overhead. The report visits every chunk in the cluster.

        Examples:
          leasefs df -h
          leasefs df --json
          leasefs df --report -h /
        """)
final class DfCommand extends BaseCommand {
  @Mixin private SizeOption sizes = new SizeOption();

  @Option(
      names = "--report",
      description = "Show what uses the space, and what deleting would free.")
  private boolean report;

  @Parameters(
      paramLabel = "PATH",
      arity = "0..1",
      description = "The directory of the report. Default: /")
  private @Nullable String path;

  @Override
  protected int run() {
    if (report) {
      printReport(path == null ? FilePath.ROOT : FilePath.parse(path));
    } else if (path != null) {
      throw usageError("a path needs --report");
    } else {
      printServers();
    }
    return ExitCode.DONE;
  }

  private void printReport(FilePath directory) {
    try (var servers = DiagnosticsClient.open(settings().clientConfig().credentials())) {
      SpaceReport result =
          new SpaceSurvey(
                  directory,
                  node -> servers.diagnostics(Links.chunkserver(node.server(), node.address())))
              .run(client());
      new SpaceTables(out(), sizes).print(result);
      out().flush();
      result.warnings().forEach(this::warn);
    }
  }

  private void printServers() {
    Listing listing = out().listing("NODE", ">DISK SIZE", ">DISK USED", ">FREE", ">USE");
    for (AdminApi.NodeStatus node : await(client().admin().nodes())) {
      long used = node.totalBytes() - node.freeBytes();
      listing.add(
          node.server().name(),
          Json.object(
              "node", node.server().name(),
              "totalBytes", node.totalBytes(),
              "usedBytes", used,
              "freeBytes", node.freeBytes()),
          node.server().name(),
          node.totalBytes() == 0 ? "-" : sizes.format(node.totalBytes()),
          node.totalBytes() == 0 ? "-" : sizes.format(used),
          node.totalBytes() == 0 ? "-" : sizes.format(node.freeBytes()),
          node.totalBytes() == 0 ? "-" : 100 * used / node.totalBytes() + "%");
    }
    listing.finish();
  }
}
