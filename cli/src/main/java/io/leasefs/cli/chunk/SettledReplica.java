package io.leasefs.cli.chunk;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.Waiting;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.ReplicaStatus;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Location;

/**
 * Inspects one replica. A member learns of a commit only with a later heartbeat, so a replica that
 * is behind its seal is inspected again before it is reported as corrupt.
 */
final class SettledReplica {
  private static final long LIMIT_NANOS = 5_000_000_000L;

  private SettledReplica() {}

  static ReplicaStatus read(BaseCommand command, ChunkLayout chunk, Location location) {
    ChunkHandle handle = chunk.handle();
    long length = chunk.seal().map(ChunkSeal::lengthBytes).orElse(0L);
    long serial = chunk.seal().map(ChunkSeal::serial).orElse(0L);
    ChunkApi server = command.client().chunkServer(location.address());
    return new Waiting(
            "the replica of " + handle + " at " + location.member().server(), LIMIT_NANOS)
        .poll(
            () -> command.await(server.inspect(handle, /* verify= */ true)),
            found ->
                found.report().lengthBytes() >= length
                    && found.report().committedSerial() >= serial);
  }
}
