package io.leasefs.cli.clients;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Table;
import io.leasefs.common.api.Clients;
import io.leasefs.proto.v1.ClientStatusProto;
import java.util.Optional;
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
    new Table<>(ClientIds.list(this, "", all), ClientText::json)
        .column("ID", Clients::key)
        .column("STATE", client -> ClientText.word(client.getState()))
        .column("IDENTITY", client -> cell(client.getIdentity()))
        .column("ADDRESS", client -> cell(client.getAddress()))
        .column(">FILES", ClientStatusProto::getOpenFiles)
        .column(">LOCKS", ClientStatusProto::getLocks)
        .column(">DELEGATIONS", ClientStatusProto::getDelegations)
        .column("+>CACHED", ClientStatusProto::getCacheLeases)
        .column("HOST*", client -> cell(client.getDescription().getHost()))
        .column(
            ">PID*",
            client -> Optional.of(client.getDescription().getPid()).filter(pid -> pid != 0))
        .column("USER*", client -> cell(client.getDescription().getUser()))
        .column("RELEASE*", client -> cell(client.getDescription().getRelease()))
        .column(">AGE*", client -> cell(ClientText.age(client)))
        .column("PROGRAM*", client -> cell(ClientText.program(client)))
        .print(out());
    return ExitCode.DONE;
  }

  private static String cell(String text) {
    return text.isEmpty() ? "-" : text;
  }
}
