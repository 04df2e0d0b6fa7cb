package io.leasefs.cli.chunk;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.Waiting;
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
    long wanted = chunk.seal().isPresent() ? chunk.seal().get().lengthBytes() : 0;
    ReplicaStatus[] found = new ReplicaStatus[1];
    var _ =
        new Waiting("the replica of " + handle + " at " + location.member().server(), LIMIT_NANOS)
            .within(() -> {
              found[0] =
                  command.await(
                      command
                          .client()
                          .chunkServer(location.address())
                          .inspect(handle, /* verify= */ true));
              return found[0].report().lengthBytes() >= wanted
                  && found[0].report().committedSerial()
                      >= chunk.seal().map(ChunkSeal::serial).orElse(0L);
            });
    return found[0];
  }
}
