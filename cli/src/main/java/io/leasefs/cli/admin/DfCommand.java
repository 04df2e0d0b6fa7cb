package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.AdminApi;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    description = "Show the disk space of each chunkserver.",
    footer =
        """

        DISK USED includes files of other programs, and a disk shared by several chunkservers
        is shown for each. For the data in LeaseFS, see 'leasefs du -s /'.

        Examples:
          leasefs df -h
          leasefs df --json
        """)
final class DfCommand extends BaseCommand {
  @Option(
      names = {"-h", "--human-readable"},
      description = "Sizes in KiB, MiB, GiB.")
  private boolean human;

  @Override
  protected int run() {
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
          node.totalBytes() == 0 ? "-" : Quantities.size(node.totalBytes(), human),
          node.totalBytes() == 0 ? "-" : Quantities.size(used, human),
          node.totalBytes() == 0 ? "-" : Quantities.size(node.freeBytes(), human),
          node.totalBytes() == 0 ? "-" : 100 * used / node.totalBytes() + "%");
    }
    listing.finish();
    return ExitCode.DONE;
  }
}
