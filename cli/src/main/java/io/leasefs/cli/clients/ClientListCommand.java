package io.leasefs.cli.clients;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Listing;
import io.leasefs.common.api.Clients;
import io.leasefs.proto.v1.ClientDescriptionProto;
import io.leasefs.proto.v1.ClientStatusProto;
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
        status ->
            listing.add(Clients.key(status).toString(), ClientText.json(status), cells(status)));
    listing.finish();
    return ExitCode.DONE;
  }

  private static String[] cells(ClientStatusProto status) {
    ClientDescriptionProto said = status.getDescription();
    return Stream.of(
            Clients.key(status),
            ClientText.word(status.getState()),
            status.getIdentity(),
            status.getAddress(),
            status.getOpenFiles(),
            status.getLocks(),
            status.getDelegations(),
            status.getCacheLeases(),
            said.getHost(),
            said.getPid() == 0 ? "" : said.getPid(),
            said.getUser(),
            said.getRelease(),
            ClientText.age(status),
            ClientText.program(status))
        .map(String::valueOf)
        .map(cell -> cell.isEmpty() ? "-" : cell)
        .toArray(String[]::new);
  }
}
