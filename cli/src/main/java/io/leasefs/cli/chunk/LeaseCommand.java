package io.leasefs.cli.chunk;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.EventPages;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.EventRows;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.Table;
import io.leasefs.common.api.AdminApi.ChunkStatus;
import io.leasefs.common.api.AdminApi.LeaseStatus;
import io.leasefs.common.api.ClientLease;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs lease ls|get|watch|timeline|transfer|revoke}. */
@Command(
    description = "Show leases, and move those of chunks.",
    subcommands = {
      LeaseCommand.Ls.class,
      LeaseCommand.Get.class,
      LeaseCommand.Watch.class,
      LeaseCommand.Timeline.class,
      LeaseMoveCommand.Transfer.class,
      LeaseMoveCommand.Revoke.class
    },
    footer =
        """

        A lease makes one chunkserver the primary of a chunk for a limited time. The primary
        orders all writes to it. Only chunks that are being written have a lease.
        Clients hold other leases: delegations of directories, locks and cache leases.

        Examples:
          leasefs lease ls
          leasefs lease watch   # until Ctrl-C
        """)
final class LeaseCommand extends CommandGroup {
  /** The lease of the chunk that the user named; NOT_FOUND if it has none. */
  static LeaseStatus current(BaseCommand command, String chunk) {
    ChunkHandle handle = ChunkNames.beingWritten(command.client(), chunk).getLast();
    ChunkStatus status = command.await(command.client().admin().chunk(handle));
    String hint =
        status.layout().seal().isPresent()
            ? "only chunks that are being written have a lease"
            : "see 'leasefs why " + chunk + "'";
    return status
        .lease()
        .orElseThrow(() ->
            new LeaseFsException(
                ErrorCode.NOT_FOUND, chunk + ": chunk " + handle + " has no primary now", hint));
  }

  static Map<String, Object> json(LeaseStatus lease) {
    return Json.object(
        "chunk", lease.chunk().toString(),
        "path", lease.path().map(FilePath::text).orElse(null),
        "index", lease.index(),
        "version", lease.version(),
        "token", lease.token(),
        "holder", lease.holder().name(),
        "session", lease.session().toString(),
        "grantorLeftNanos", lease.grantorLeftNanos(),
        "revoked", lease.revoked());
  }

  @Command(
      name = "ls",
      description = "List the leases that are held.",
      footer = {
        "",
        "A second table shows the delegations, locks and cache leases that clients hold. Their",
        "state is 'wanted' if others wait, and 'inherited' if an earlier leader granted them.",
        "JSON and names list them only with --clients.",
        "",
        "Examples:",
        "  leasefs lease ls",
        "  leasefs lease ls --clients --json",
        "  leasefs lease ls --node cs2 --expiring 5s"
      })
  static final class Ls extends BaseCommand {
    @Option(names = "--node", paramLabel = "NODE", description = "Only leases held by this node.")
    private @Nullable String node;

    @Option(
        names = "--expiring",
        paramLabel = "DURATION",
        description = "Only leases that expire within this time unless renewed.")
    private @Nullable String expiring;

    @Option(names = "--clients", description = "Only the leases that clients hold.")
    private boolean clients;

    @Override
    protected int run() {
      long limit = expiring == null ? Long.MAX_VALUE : Quantities.parseDuration(expiring);
      if (clients && node != null) {
        throw invalid("--clients and --node exclude each other", "use one of them");
      }
      if (clients) {
        ClientLeaseRows.print(out(), ofClients(limit));
        return ExitCode.DONE;
      }
      listChunks(limit);
      if (node == null && out().isTable()) {
        List<ClientLease> held = ofClients(limit);
        if (!held.isEmpty()) {
          out().line("");
          ClientLeaseRows.print(out(), held);
        }
      }
      return ExitCode.DONE;
    }

    private List<ClientLease> ofClients(long limit) {
      return ClientLeaseRows.fetch(this, ClientLease.Kind.values()).stream()
          .filter(lease -> lease.remainingNanos() <= limit)
          .toList();
    }

    private void listChunks(long limit) {
      List<LeaseStatus> leases =
          await(client().admin().leases(Optional.ofNullable(node).map(ServerId::new)));
      new Table<>(
              leases.stream().filter(lease -> lease.grantorLeftNanos() <= limit),
              LeaseCommand::json)
          .column("CHUNK", LeaseStatus::chunk)
          .column(">VERSION", LeaseStatus::version)
          .column("PRIMARY", lease -> lease.holder().name() + (lease.revoked() ? " (revoked)" : ""))
          .column(">LEFT", lease -> DurationText.approximate(Math.max(0, lease.grantorLeftNanos())))
          .column("PATH", lease -> lease.path().map(path -> path.text() + "#" + lease.index()))
          .column("+TOKEN", LeaseStatus::token)
          .column("+SESSION", LeaseStatus::session)
          .print(out());
    }
  }

  @Command(
      name = "get",
      description = "Show the lease of a chunk that is being written.",
      footer =
          """

          Examples:
            exec 5> >(leasefs append --create - /live.log)   # keeps the file open
            echo hello >&5
            leasefs lease get /live.log --wait
            exec 5>&-; wait $!
          """)
  static final class Get extends BaseCommand {
    @Option(names = "--wait", description = "Wait, up to --timeout, until there is a lease.")
    private boolean wait;

    @Option(names = "--primary", description = "Print only the name of the primary.")
    private boolean primaryOnly;

    @Parameters(paramLabel = "CHUNK", description = "Handle, PATH#INDEX, or PATH.")
    private String chunk = "";

    @Override
    protected int run() {
      if (wait) {
        waiting("a lease on " + chunk).until(this::isHeld);
      }
      LeaseStatus lease = current(this, chunk);
      return done(
          json(lease),
          primaryOnly
              ? lease.holder().name()
              : String.format(
                  "chunk %s  version %d  primary %s  lease number %d%n"
                      + "the lease expires in %s unless renewed%s",
                  lease.chunk(),
                  lease.version(),
                  lease.holder(),
                  lease.token(),
                  DurationText.approximate(Math.max(0, lease.grantorLeftNanos())),
                  lease.revoked() ? "; revoked" : ""));
    }

    private boolean isHeld() {
      return Tolerated.get(() -> !current(this, chunk).revoked(), ErrorCode.NOT_FOUND)
          .orElse(false);
    }
  }

  @Command(
      name = "watch",
      description = "Print lease events as they happen.",
      footer =
          """

          Examples:
            leasefs lease watch          # until Ctrl-C
            leasefs lease watch --json   # until Ctrl-C
          """)
  static final class Watch extends BaseCommand {
    private static final long FOLLOW_NANOS = 10_000_000_000L;

    @Option(
        names = "--all",
        description = "Watch all chunks and clients (the default without a chunk).")
    private boolean all;

    @Parameters(paramLabel = "CHUNK", arity = "0..1", description = "Handle, PATH#INDEX, or PATH.")
    private @Nullable String chunk;

    @Override
    protected int run() {
      List<ChunkHandle> wanted =
          chunk == null || all ? List.of() : ChunkNames.allOrUpload(client(), chunk);
      long after =
          EventPages.all(from -> page(from, 0)).mapToLong(ClusterEvent::number).max().orElse(0);
      while (true) {
        for (ClusterEvent event : page(after, FOLLOW_NANOS)) {
          after = Math.max(after, event.number());
          boolean about =
              event.chunk().isPresent()
                  ? wanted.isEmpty() || wanted.contains(event.chunk().get())
                  : (chunk == null || all)
                      && (event.kind().concernsClientLease() || event.kind().concernsEviction());
          if (about) {
            out().event(EventRows.json(event), EventRows.line(event));
          }
        }
      }
    }

    private List<ClusterEvent> page(long after, long waitNanos) {
      return await(client().admin().events(after, 1000, waitNanos));
    }
  }

  @Command(
      name = "timeline",
      description = "Draw the primaries of a file's chunks over time.",
      footer =
          """

          A gap is the time in which writers had no primary. It starts when the primary's
          connection broke, or at its last heartbeat if it went silent. The master keeps about
          20,000 events, also across restarts.

          Examples:
            seq 3 | leasefs record --create --per-line - /events
            leasefs lease timeline /events --since 90s
            leasefs lease timeline /events#0 --width 60
          """)
  static final class Timeline extends BaseCommand {
    @Option(names = "--since", paramLabel = "AGO", description = "How far back. Default: 10m.")
    private String since = "10m";

    @Option(
        names = "--width",
        paramLabel = "N",
        description = "Columns of the picture. Default: 64.")
    private int width = 64;

    @Parameters(
        paramLabel = "CHUNK",
        description = "Handle, PATH#INDEX, or PATH for all chunks of a file.")
    private String chunk = "";

    @Override
    protected int run() {
      List<ChunkHandle> handles = ChunkNames.beingWritten(client(), chunk);

      List<ClusterEvent> all =
          EventPages.all(after -> await(client().admin().events(after, 1000, 0))).toList();
      long sinceMillis = Quantities.parseDuration(since) / 1_000_000;
      if (!all.isEmpty()
          && all.getFirst().number() > 1
          && all.getFirst().wallMillis() > System.currentTimeMillis() - sinceMillis) {
        note(
            "the master's history begins at "
                + Quantities.instant(all.getFirst().wallMillis())
                + "; earlier events are in events.jsonl in its data directory");
      }

      LeaseTimeline timeline =
          new LeaseTimeline(handles, all, System.currentTimeMillis(), sinceMillis);
      return done(timeline.json(), timeline.draw(Math.max(20, width)));
    }
  }
}
