package io.leasefs.cli.mirror;

import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Printable;
import io.leasefs.mirror.MirrorOptions;
import io.leasefs.mirror.Site;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code leasefs mirror switch}. */
@Command(
    name = "switch",
    description = "Reverse the roles of a source and its standby, losing nothing.",
    footer =
        """
        Needs both clusters. SOURCE becomes read-only, so stop its writers first. A
        running mirror continues in the new direction. It is safe to repeat.

        Examples:
          leasefs mirror switch /data dr:/data
          leasefs mirror switch dr:/data /data
        """)
final class SwitchCommand extends SitesCommand {
  @Parameters(
      index = "0",
      paramLabel = "SOURCE",
      description = "The present source, as /PATH or CONTEXT:/PATH.")
  private String source = "";

  @Parameters(
      index = "1",
      paramLabel = "STANDBY",
      description = "The side that is to be the source.")
  private String standby = "";

  @Override
  int runOnSites() throws InterruptedException {
    Site from = site(source);
    Site to = site(standby);
    perform(
        MirrorOptions.DEFAULT.withOwner("mirror switch"), mirror -> mirror.switchOver(from, to));
    out()
        .answer(
            Json.object("source", to.label(), "standby", from.label()),
            Printable.of(to + " is the source, and " + from + " is its standby"));
    return ExitCode.DONE;
  }
}
