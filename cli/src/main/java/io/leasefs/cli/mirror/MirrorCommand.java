package io.leasefs.cli.mirror;

import io.leasefs.cli.command.CommandGroup;
import picocli.CommandLine.Command;

/** {@code leasefs mirror}. */
@Command(
    description = "Keep a copy of a directory in another cluster.",
    subcommands = {
      RunCommand.class,
      MirrorStatusCommand.class,
      VerifyCommand.class,
      RepairCommand.class,
      SwitchCommand.class,
      PromoteCommand.class,
      EndCommand.class
    },
    footer =
        """
        A directory is /PATH in the current cluster, or CONTEXT:/PATH in a saved one.

        Examples:
          leasefs mirror run /data dr:/data --every 1m
          leasefs mirror status
        """)
public final class MirrorCommand extends CommandGroup {}
