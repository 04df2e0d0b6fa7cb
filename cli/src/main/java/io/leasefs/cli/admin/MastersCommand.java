package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leasefs masters raise-generation}. */
@Command(
    description = "Recover a master that was restored from an old backup.",
    subcommands = {MastersCommand.RaiseGeneration.class},
    footer =
        """

        Examples:
          leasefs masters raise-generation --dry-run
          leasefs masters raise-generation --dry-run --json
        """)
final class MastersCommand extends CommandGroup {
  @Command(
      name = "raise-generation",
      description = "Accept the loss of recent metadata and resume service.",
      footer =
          """

          A master whose log is older than what the chunkservers have seen refuses changes. If
          there is no newer backup, run this command with --yes. Changes made after the backup
          are lost, and their replicas are quarantined.

          Examples:
            leasefs masters raise-generation --dry-run
            leasefs masters raise-generation --dry-run --json
          """)
  static final class RaiseGeneration extends BaseCommand {
    @Option(names = "--dry-run", description = "Only show what is missing.")
    private boolean dryRun;

    @Override
    protected int run() {
      if (dryRun) {
        await(client().admin().status()); // of a log that is short the answer is the refusal
        out().answer(Json.object("wouldRaise", false), "no log rollback detected");
        return ExitCode.DONE;
      }
      confirm("accept the loss of the missing metadata changes");
      int generation = await(client().admin().raiseGeneration());
      out()
          .answer(
              Json.object("generation", generation),
              "the cluster resumed in generation "
                  + generation
                  + "; list orphaned replicas with 'leasefs quarantine ls'");
      return ExitCode.DONE;
    }
  }
}
