package io.leasefs.csi;

import io.leasefs.cli.command.CommandGroup;
import picocli.CommandLine.Command;

@Command(
    subcommands = {ControllerCommand.class, NodeCommand.class, MounterCommand.class},
    description = "Provide Kubernetes volumes as a CSI driver.",
    footer =
        """

        Examples:
          leasefs csi controller --endpoint unix:///csi/csi.sock
          leasefs csi mounter --endpoint /csi/mounter.sock --state /csi/state
        """)
final class CsiCommand extends CommandGroup {}
