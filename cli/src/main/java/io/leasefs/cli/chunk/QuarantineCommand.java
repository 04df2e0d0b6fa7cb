package io.leasefs.cli.chunk;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.SizeOption;
import io.leasefs.cli.output.Table;
import io.leasefs.common.api.AdminApi.CopyName;
import io.leasefs.common.api.AdminApi.QuarantinedCopy;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs quarantine ls|rm}. */
@Command(
    description = "Manage replicas that the master has no record of.",
    subcommands = {QuarantineCommand.Ls.class, QuarantineCommand.Rm.class},
    footer =
        """

        Such replicas appear after a master is restored from an old backup. They are set aside
        instead of being deleted. No command turns them into a file.

        Examples:
          leasefs quarantine ls
          leasefs quarantine ls --json
        """)
final class QuarantineCommand extends CommandGroup {
  private static final int PAGE = 1000;

  static List<QuarantinedCopy> all(BaseCommand command) {
    List<QuarantinedCopy> all = new ArrayList<>();
    Optional<CopyName> after = Optional.empty();
    List<QuarantinedCopy> page;
    do {
      page = command.await(command.client().admin().quarantined(after, PAGE));
      all.addAll(page);
      after = page.isEmpty() ? after : Optional.of(page.get(page.size() - 1).name());
    } while (page.size() >= PAGE);
    return all;
  }

  private static Map<String, Object> json(QuarantinedCopy replica) {
    return Json.object(
        "node", replica.name().server().name(),
        "chunk", replica.name().chunk().toString(),
        "replica", replica.replica().toString(),
        "file", replica.file().toString(),
        "state", replica.state().name().toLowerCase(Locale.ROOT),
        "version", replica.version(),
        "lengthBytes", replica.lengthBytes(),
        "reason", replica.reason().name().toLowerCase(Locale.ROOT),
        "leftNanos", replica.leftNanos() < 0 ? null : replica.leftNanos());
  }

  @Command(
      name = "ls",
      description = "List the quarantined replicas.",
      footer =
          """

          Reason 'lost': the chunk was created in a part of the master's log that is missing.
          'ahead': the replica is newer than the master's record. Both are kept until you remove
          them. 'unknown': the master has no such chunk; the replica is deleted after the time
          shown.

          Examples:
            leasefs quarantine ls
            leasefs quarantine ls --json
          """)
  static final class Ls extends BaseCommand {
    @Mixin private SizeOption sizes = new SizeOption();

    @Override
    protected int run() {
      new Table<>(all(this), QuarantineCommand::json)
          .named(replica -> replica.name().chunk() + " " + replica.name().server())
          .column("NODE", replica -> replica.name().server().name())
          .column("CHUNK", replica -> replica.name().chunk())
          .column("FILE", QuarantinedCopy::file)
          .column("STATE", replica -> replica.state().name().toLowerCase(Locale.ROOT))
          .column(">VERSION", QuarantinedCopy::version)
          .column(">SIZE", replica -> sizes.format(replica.lengthBytes()))
          .column("REASON", replica -> replica.reason().name().toLowerCase(Locale.ROOT))
          .column(
              ">DELETED IN",
              replica ->
                  replica.leftNanos() < 0 ? "never" : DurationText.approximate(replica.leftNanos()))
          .print(out());
      return ExitCode.DONE;
    }
  }

  @Command(
      name = "rm",
      description = "Permanently delete quarantined replicas.",
      footer =
          """

          Exits with 3 if no replica matches.

          Examples:
            leasefs quarantine rm --all --dry-run || test $? = 3
            leasefs quarantine rm 0x51c --replica cs2 --yes || test $? = 3
          """)
  static final class Rm extends BaseCommand {
    @Option(names = "--replica", paramLabel = "NODE", description = "Only replicas on this node.")
    private @Nullable String node;

    @Option(names = "--all", description = "Delete the quarantined replicas of all chunks.")
    private boolean all;

    @Option(names = "--dry-run", description = "Only show what would be deleted.")
    private boolean dryRun;

    @Parameters(paramLabel = "CHUNK", arity = "0..1", description = "Handle of the chunk.")
    private @Nullable String chunk;

    @Override
    protected int run() {
      if (all == (chunk != null)) {
        throw invalid(
            "give either the handle of a chunk or --all", "see them with 'leasefs quarantine ls'");
      }
      List<QuarantinedCopy> chosen = new ArrayList<>();
      long bytes = 0;
      for (QuarantinedCopy replica : all(this)) {
        if ((all || replica.name().chunk().toString().equals(chunk))
            && (node == null || replica.name().server().name().equals(node))) {
          chosen.add(replica);
          bytes += replica.lengthBytes();
        }
      }
      if (chosen.isEmpty()) {
        throw new LeaseFsException(
            ErrorCode.NOT_FOUND,
            "no such replica in quarantine",
            "see them with 'leasefs quarantine ls'");
      }
      String what =
          Quantities.count(chosen.size(), "replica", "replicas")
              + ", "
              + Quantities.count(bytes, "byte", "bytes");
      if (dryRun) {
        return done(
            Json.object("wouldDelete", chosen.size(), "lengthBytes", bytes),
            "would delete " + what);
      }
      confirm("delete " + what + " permanently");
      for (QuarantinedCopy replica : chosen) {
        await(client().admin().deleteQuarantined(replica.name(), replica.replica()));
      }
      return done(
          Json.object("ordered", chosen.size(), "lengthBytes", bytes),
          "scheduled for deletion: " + what);
    }
  }
}
