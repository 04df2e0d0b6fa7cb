package io.leasefs.cli.clients;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Listing;
import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.Clients;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leasefs client ls}. */
@Command(
    name = "ls",
    description = "List the clients, and count what they hold.",
    footer =
        """
        A column with * has what the client says about itself, which nothing verifies. IDENTITY is
        the name in its certificate, and ADDRESS is where its requests come from. FILES counts the
        files that it is writing. With TLS, a user sees only that user's clients.

        Examples:
          leasefs client ls
          leasefs client ls --all -o wide
        """)
final class ClientListCommand extends BaseCommand {
  @Option(
      names = {"-a", "--all"},
      description = "Include recent clients that hold nothing, such as finished commands.")
  private boolean all;

  @Override
  protected int run() {
    Listing listing =
        out()
            .listing(
                "ID",
                "STATE",
                "IDENTITY",
                "ADDRESS",
                ">FILES",
                ">LOCKS",
                ">DELEGATIONS",
                "+>CACHED",
                "HOST*",
                ">PID*",
                "USER*",
                "RELEASE*",
                ">AGE*",
                "PROGRAM*");
    ClientIds.forEach(
        this,
        "",
        all,
        status -> listing.add(status.client().toString(), ClientText.json(status), cells(status)));
    listing.finish();
    return ExitCode.DONE;
  }

  private static String[] cells(Clients.Status status) {
    ClientDescription said = status.description();
    return Stream.of(
            status.client(),
            ClientText.word(status.state()),
            status.identity(),
            status.address(),
            status.openFiles(),
            status.locks(),
            status.delegations(),
            status.cacheLeases(),
            said.host(),
            said.pid() == 0 ? "" : said.pid(),
            said.user(),
            said.release(),
            ClientText.age(status),
            ClientText.program(status))
        .map(String::valueOf)
        .map(cell -> cell.isEmpty() ? "-" : cell)
        .toArray(String[]::new);
  }
}
