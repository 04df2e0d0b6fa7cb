package io.leasefs.cli.admin;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.output.Json;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.ServerId;
import java.util.Comparator;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
    description = "Finish an upgrade of the servers.",
    subcommands = UpgradeCommand.Finalize.class,
    footer =
        """

        Examples:
          leasefs status   # shows the feature level
          leasefs upgrade finalize
        """)
final class UpgradeCommand extends CommandGroup {
  @Command(
      name = "finalize",
      description = "Raise the feature level. This cannot be undone.",
      footer =
          """

          Enables the features and stored formats of the servers' release. Afterwards no server
          can go back to an older one. Every master and chunkserver must be upgraded and running.

          Examples:
            leasefs upgrade finalize
            leasefs upgrade finalize --json
          """)
  static final class Finalize extends BaseCommand {
    @Override
    protected int run() {
      ClusterStatus status = await(client().admin().status());
      FeatureLevel before = status.featureLevel().orElseThrow();
      requireUpgradedLeader(await(client().admin().masters().list()), status.leader());
      FeatureLevel level = await(client().admin().finalizeUpgrade());
      return done(
          Json.object("featureLevel", level.number(), "previousFeatureLevel", before.number()),
          before.isBelow(level)
              ? "raised the feature level from " + before + " to " + level
              : "the feature level is already " + level);
    }

    /** An older leader would stop at its own newest level, and report that as a success. */
    private static void requireUpgradedLeader(List<MasterStatus> masters, ServerId leader) {
      FeatureLevel newest =
          masters.stream()
              .map(master -> master.release().maxLevel())
              .max(Comparator.comparingInt(FeatureLevel::number))
              .orElse(FeatureLevel.INITIAL);
      for (MasterStatus master : masters) {
        if (master.id().equals(leader) && !master.release().supports(newest)) {
          throw invalid(
              "cannot raise the feature level to "
                  + newest
                  + ": the leader, "
                  + leader
                  + ", is too old",
              "upgrade all masters and chunkservers first");
        }
      }
    }
  }
}
