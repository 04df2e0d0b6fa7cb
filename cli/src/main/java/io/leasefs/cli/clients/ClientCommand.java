package io.leasefs.cli.clients;

import io.leasefs.cli.command.CommandGroup;
import picocli.CommandLine.Command;

/** {@code leasefs client}. */
@Command(
    description = "Show who uses the cluster, and evict a client.",
    subcommands = {ClientListCommand.class, ClientGetCommand.class, ClientEvictCommand.class},
    footer =
        """
        Examples:
          leasefs client ls
          leasefs client ls --all --json
        """)
final class ClientCommand extends CommandGroup {}
