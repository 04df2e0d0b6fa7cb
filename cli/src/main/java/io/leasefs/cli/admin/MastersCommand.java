package io.leasefs.cli.admin;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Table;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.api.MastersApi.MasterState;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "List, add, remove and back up masters.",
    subcommands = {
      MastersCommand.Ls.class,
      MastersCommand.Add.class,
      MastersCommand.Rm.class,
      MastersCommand.TransferLeader.class,
      MastersBackupCommand.class,
      MastersCommand.RaiseGeneration.class
    },
    footer =
        """

        Examples:
          leasefs masters ls
          leasefs masters backup -f metadata.backup
        """)
final class MastersCommand extends CommandGroup {
  private static final Pattern NAME = Pattern.compile("(?:master)?([1-9][0-9]?)");

  private static ServerId master(String typed) {
    Matcher name = NAME.matcher(typed);
    if (!name.matches()) {
      throw invalid(
          "'" + typed + "' is not a master", "give its number or name, such as 2 or master2");
    }
    return new ServerId("master" + name.group(1));
  }

  static String state(MasterStatus master) {
    return master.stuck() ? "stuck" : role(master);
  }

  /** Empty for a master that does not answer, because its position in the log is not known. */
  static Optional<Long> lag(MasterStatus master) {
    return master.state() == MasterState.UNREACHABLE
        ? Optional.empty()
        : Optional.of(master.lagEntries());
  }

  private static String role(MasterStatus master) {
    return master.state().name().toLowerCase(Locale.ROOT);
  }

  static Map<String, Object> json(MasterStatus master) {
    return Json.object(
        "name",
        master.id().name(),
        "state",
        role(master),
        "stuck",
        master.stuck(),
        "address",
        master.address().map(Object::toString).orElse(null),
        "admin",
        master.adminAddress().map(Object::toString).orElse(null),
        "raftAddress",
        master.raftAddress().toString(),
        "term",
        master.term(),
        "appliedIndex",
        master.appliedIndex(),
        "lagEntries",
        master.lagEntries(),
        "silentMillis",
        master.silentNanos() / 1_000_000,
        "version",
        ReleaseFields.version(master.release()),
        "maxFeatureLevel",
        ReleaseFields.maxLevel(master.release()));
  }

  @Command(
      name = "ls",
      description = "List the masters with their state and lag.",
      footer =
          """
          Shows the view of the first master that answers, so it works without a quorum.
          LAG is the number of log entries behind the most advanced master.

          Examples:
            leasefs masters ls
            leasefs masters ls --json
          """)
  static final class Ls extends BaseCommand {
    @Override
    protected boolean acceptsStaleLookups() {
      return true;
    }

    @Override
    protected int run() {
      new Table<>(await(client().admin().masters().list()), MastersCommand::json)
          .column("NAME", master -> master.id().name())
          .column("STATE", MastersCommand::state)
          .column("ADDRESS", MasterStatus::address)
          .column("RAFT", master -> master.raftAddress().port() == 0 ? "-" : master.raftAddress())
          .column("+ADMIN", MasterStatus::adminAddress)
          .column(">TERM", MasterStatus::term)
          .column(">APPLIED", master -> master.appliedIndex() < 0 ? "-" : master.appliedIndex())
          .column(">LAG", MastersCommand::lag)
          .column("+VERSION", master -> ReleaseFields.text(master.release()))
          .print(out());
      return ExitCode.DONE;
    }
  }

  @Command(
      name = "add",
      description = "Add a running master to the group.",
      footer =
          """
          Start the new master first, with an empty data directory and --peers. It gets a vote
          once it has copied the metadata.

          Examples:
            leasefs masters add 2=master2.example:9803
            leasefs masters add 2=master2.example:9803 3=master3.example:9803
          """)
  static final class Add extends BaseCommand {
    @Parameters(
        paramLabel = "ID=HOST:PORT",
        arity = "1..*",
        description = "A master and its Raft address, as in --peers.")
    private List<String> peers = new ArrayList<>();

    @Override
    protected int run() {
      Map<ServerId, ServerAddress> added = new LinkedHashMap<>();
      for (String peer : peers) {
        int equals = peer.indexOf('=');
        if (equals < 0) {
          throw invalid(
              "'" + peer + "' is not ID=HOST:PORT",
              "write it as in --peers, such as 2=master2.example:9803");
        }
        added.put(
            master(peer.substring(0, equals)), ServerAddress.parse(peer.substring(equals + 1)));
      }
      added.forEach((id, address) -> LeaseFs.join(client().admin().masters().add(id, address)));
      List<String> names = added.keySet().stream().map(ServerId::name).toList();
      return done(
          Json.object("added", names),
          "added "
              + String.join(", ", names)
              + "; list all masters in the --master setting of chunkservers and clients");
    }
  }

  @Command(
      name = "rm",
      description = "Remove a master from the group.",
      footer =
          """
          A running master exits after it is removed.

          Examples:
            leasefs masters rm master3
            leasefs masters rm 3 --yes
          """)
  static final class Rm extends BaseCommand {
    @Parameters(paramLabel = "MASTER", description = "Its number or name.")
    private String name = "";

    @Override
    protected int run() {
      ServerId id = master(name);
      await(client().admin().status()); // so that the list comes from the leader
      MastersApi masters = client().admin().masters();
      if (await(masters.list()).stream().noneMatch(master -> master.id().equals(id))) {
        throw new LeaseFsException(
            ErrorCode.NOT_FOUND, id + ": no such master", "see 'leasefs masters ls'");
      }
      confirm("remove " + id);
      await(masters.remove(id));
      return done(Json.object("removed", id.name()), "removed " + id);
    }
  }

  @Command(
      name = "transfer-leader",
      description = "Make a master the leader.",
      footer =
          """
          Examples:
            leasefs masters transfer-leader master1
            leasefs masters transfer-leader 1 --json
          """)
  static final class TransferLeader extends BaseCommand {
    @Parameters(paramLabel = "MASTER", description = "Its number or name.")
    private String name = "";

    @Override
    protected int run() {
      ServerId id = master(name);
      await(client().admin().masters().transferLeader(id));
      return done(Json.object("leader", id.name()), id + " is the leader");
    }
  }

  @Command(
      name = "raise-generation",
      description = "Accept the loss of recent metadata and resume service.",
      footer =
          """

          A master refuses changes if it was restored from a backup, or if its log is older than
          what the chunkservers have seen. If there is no newer backup, start all chunkservers and
          run this command with --yes. It waits up to one lease TTL. Metadata changes made after
          the backup are lost, and the replicas of newer files are quarantined.

          Examples:
            leasefs masters raise-generation --dry-run
            leasefs masters raise-generation --dry-run --json
          """)
  static final class RaiseGeneration extends BaseCommand {
    private static final long MAX_LEASE_WAIT_NANOS = 70_000_000_000L;
    private static final long POLL_MILLIS = 200;

    @Option(names = "--dry-run", description = "Only show what is missing.")
    private boolean dryRun;

    @Override
    protected int run() throws InterruptedException {
      if (dryRun) {
        await(client().admin().status()); // fails if the log has lost entries
        return done(Json.object("wouldRaise", false), "no log rollback detected");
      }
      confirm("accept the loss of the missing metadata changes");
      int generation = raise();
      return done(
          Json.object("generation", generation),
          "the cluster resumed in generation "
              + generation
              + "; list damaged files with 'leasefs fsck'"
              + " and orphaned replicas with 'leasefs quarantine ls'");
    }

    /** The master answers BUSY for up to one lease TTL, which may exceed the time limit. */
    private int raise() throws InterruptedException {
      long deadline = System.nanoTime() + MAX_LEASE_WAIT_NANOS;
      for (boolean first = true; ; first = false) {
        try {
          return await(client().admin().raiseGeneration());
        } catch (LeaseFsException e) {
          if (e.code() != ErrorCode.BUSY || System.nanoTime() - deadline > 0) {
            throw e;
          }
          if (first) {
            note("waiting for the leases of the lost log entries to expire");
          }
          Thread.sleep(POLL_MILLIS);
        }
      }
    }
  }
}
