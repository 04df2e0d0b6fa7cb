package io.leasefs.cli.clients;

import static io.leasefs.proto.v1.ClientStateProto.CLIENT_STATE_EVICTED;
import static io.leasefs.proto.v1.EvictionStageProto.EVICTION_STAGE_DONE;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Clients;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.proto.v1.ClientStatusProto;
import io.leasefs.proto.v1.EvictClientRequest;
import io.leasefs.proto.v1.EvictClientResponse;
import io.leasefs.proto.v1.GetClientResponse;
import io.leasefs.proto.v1.HoldingProto;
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
    EvictClientRequest.Builder request = Clients.eviction(client).setWaitNanos(POLL_NANOS);
    EvictClientResponse progress = await(client().admin().evictClient(request.build()));
    while (progress.getStage() != EVICTION_STAGE_DONE) {
      // A lease has a known end, so only the other waits are reported again.
      if (progress.getStage() != request.getKnown() || !progress.getSubject().isEmpty()) {
        note("waiting for " + awaited(progress));
      }
      request.setKnown(progress.getStage());
      progress = await(client().admin().evictClient(request.build()));
    }
    return done(Json.object("evicted", client.toString()), "client " + client + " was evicted");
  }

  private void describeLoss(ClientKey client) {
    GetClientResponse details;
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
    ClientStatusProto status = details.getStatus();
    if (status.getState() == CLIENT_STATE_EVICTED) {
      warn("client " + client + " is already evicted");
      return;
    }
    String program = ClientText.program(status);
    warn(
        "client %s%s%s is %s; once it is evicted, its changes and locks fail"
            .formatted(
                client,
                program.isEmpty() ? "" : " (" + program + ")",
                status.getAddress().isEmpty() ? "" : " at " + status.getAddress(),
                ClientText.word(status.getState())));
    details.getHoldingsList().stream().limit(MAX_SHOWN).forEach(held -> warn(lossOf(held)));
    int shown = Math.min(MAX_SHOWN, details.getHoldingsList().size());
    int more = Clients.holdingCount(status) - shown;
    if (more > 0) {
      warn("it holds " + more + " more; see 'leasefs client get " + client + "'");
    }
    // A mount buffers writes to a file before it opens the file at the master.
    warn("any file that it has open may lose unsynced writes, even if it is not named here");
  }

  private static String lossOf(HoldingProto held) {
    return switch (held.getKind()) {
      case HOLDING_KIND_WRITER, HOLDING_KIND_EXCLUSIVE_WRITER ->
          "its unsynced writes to " + held.getName() + " may be lost";
      case HOLDING_KIND_PUT -> "its unfinished put of " + held.getName() + " is discarded";
      case HOLDING_KIND_REPORTED_OPEN -> "it says that it has " + held.getName() + " open";
      case HOLDING_KIND_DELEGATION -> "its unsent changes in " + held.getName() + " may be lost";
      case HOLDING_KIND_FILE_LOCK -> "it loses its lock on " + held.getName();
      case HOLDING_KIND_LOCK -> "it loses the lock " + held.getName();
      case HOLDING_KIND_UNSPECIFIED, UNRECOGNIZED -> throw new AssertionError(held);
    };
  }

  private static String awaited(EvictClientResponse progress) {
    String left =
        progress.getRemainingNanos() == 0
            ? ""
            : " (at most " + DurationText.approximate(progress.getRemainingNanos()) + ")";
    return switch (progress.getStage()) {
      case EVICTION_STAGE_DELEGATIONS -> "its delegations to end" + left;
      case EVICTION_STAGE_WRITERS -> "the sessions of its writers to end" + left;
      case EVICTION_STAGE_CHUNKSERVERS ->
          "chunkserver " + progress.getSubject() + " to learn of the eviction";
      case EVICTION_STAGE_CHUNKS ->
          "chunk " + progress.getSubject() + " to settle the writes in flight";
      case EVICTION_STAGE_LEASES, EVICTION_STAGE_DONE -> "its locks and cache leases to end" + left;
      case EVICTION_STAGE_UNSPECIFIED, UNRECOGNIZED -> throw new AssertionError(progress);
    };
  }
}
