package io.leasefs.cli.clients;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Clients;
import io.leasefs.common.api.Eviction;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code leasefs client evict}. */
@Command(
    name = "evict",
    description = "Take a client's leases and locks away, and fence its writes.",
    footer =
        """
        The master stops renewing the client's leases and waits until they have expired. When the
        command returns, the client can change no file, even if it was frozen and wakes up. It
        stays evicted until its program is restarted or its mount is mounted again. Writes that it
        has not synced may be lost. The command waits as long as the leases last; the eviction
        continues if you interrupt it. With TLS, only an administrator may evict.

        Examples:
          leasefs client evict 3fa9
          leasefs client evict 3fa9 --yes --json
        """)
final class ClientEvictCommand extends BaseCommand {
  private static final long POLL_NANOS = 10_000_000_000L;
  private static final int MAX_SHOWN = 10;

  @Parameters(paramLabel = "ID", description = ClientIds.HELP)
  private String id = "";

  @Override
  protected int run() {
    ClientKey client = ClientIds.resolve(this, id);
    describeLoss(client);
    confirm("evict client " + client);
    Eviction progress = evict(client, Optional.empty());
    Optional<Eviction.Stage> shown = Optional.empty();
    while (progress.stage() != Eviction.Stage.DONE) {
      Optional<Eviction.Stage> stage = Optional.of(progress.stage());
      // A lease has a known end, so only the other waits are reported again.
      if (!stage.equals(shown) || !progress.subject().isEmpty()) {
        note("waiting for " + awaited(progress));
      }
      shown = stage;
      progress = evict(client, stage);
    }
    out().answer(Json.object("evicted", client.toString()), "client " + client + " was evicted");
    return ExitCode.DONE;
  }

  private Eviction evict(ClientKey client, Optional<Eviction.Stage> known) {
    return await(client().admin().evictClient(new Eviction.Request(client, known, POLL_NANOS)));
  }

  private void describeLoss(ClientKey client) {
    Clients.Details details;
    try {
      details = await(client().admin().getClient(client));
    } catch (LeaseFsException e) {
      if (e.code() != ErrorCode.NOT_FOUND) {
        throw e;
      }
      warn(
          "the leader knows no client "
              + client
              + "; if there is one, it loses its unsynced writes");
      return;
    }
    Clients.Status status = details.status();
    if (status.state() == Clients.State.EVICTED) {
      warn("client " + client + " is already evicted");
      return;
    }
    String program = ClientText.program(status);
    warn(
        "client %s%s%s is %s; once it is evicted, its changes and locks fail"
            .formatted(
                client,
                program.isEmpty() ? "" : " (" + program + ")",
                status.address().isEmpty() ? "" : " at " + status.address(),
                ClientText.word(status.state())));
    details.holdings().stream().limit(MAX_SHOWN).forEach(held -> warn(lossOf(held)));
    int shown = Math.min(MAX_SHOWN, details.holdings().size());
    int more = status.holdingCount() - shown;
    if (more > 0) {
      warn("it holds " + more + " more; see 'leasefs client get " + client + "'");
    }
    // A mount buffers writes to a file before it opens the file at the master.
    warn("any file that it has open may lose unsynced writes, even if it is not named here");
  }

  private static String lossOf(Clients.Holding held) {
    return switch (held.kind()) {
      case WRITER, EXCLUSIVE_WRITER -> "its unsynced writes to " + held.name() + " may be lost";
      case PUT -> "its unfinished put of " + held.name() + " is discarded";
      case REPORTED_OPEN -> "it says that it has " + held.name() + " open";
      case DELEGATION -> "its unsent changes in " + held.name() + " may be lost";
      case FILE_LOCK -> "it loses its lock on " + held.name();
      case LOCK -> "it loses the lock " + held.name();
    };
  }

  private static String awaited(Eviction progress) {
    String left =
        progress.remainingNanos() == 0
            ? ""
            : " (at most " + DurationText.approximate(progress.remainingNanos()) + ")";
    return switch (progress.stage()) {
      case DELEGATIONS -> "its delegations to end" + left;
      case WRITERS -> "the sessions of its writers to end" + left;
      case CHUNKSERVERS -> "chunkserver " + progress.subject() + " to learn of the eviction";
      case CHUNKS -> "chunk " + progress.subject() + " to settle the writes in flight";
      case LEASES, DONE -> "its locks and cache leases to end" + left;
    };
  }
}
