package io.leasefs.simulator;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.store.StoredChunk;
import io.leasefs.common.api.Heartbeat.Certainty;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks that an fsync error fails the replica (protocol section 6). This needs its own check: a
 * replica that continues loses nothing until a power failure, and then the other members mask the
 * loss.
 */
final class FailedForces {
  private record Failure(Life life, StoredChunk copy, String file) {}

  private final EventLoop loop;
  private final List<Failure> unhandled = new ArrayList<>();

  FailedForces(EventLoop loop) {
    this.loop = loop;
  }

  /** Records a failed fsync of a file on a chunkserver. */
  void failed(Host host, String file) {
    Life life = host.life();
    ChunkServer server = life == null ? null : life.service(ChunkServer.class);
    if (life == null || server == null) {
      return;
    }
    String journal = file.replace(SeenJournal.CONTENT, SeenJournal.JOURNAL);
    for (ChunkServer.Copy copy : ReplicaProbe.all(server)) {
      if (copy.stored() instanceof StoredChunk stored
          && SeenJournal.nameOf(stored.handle()).equals(journal)
          && copy.core().certainty() != Certainty.DAMAGED) {
        unhandled.add(new Failure(life, stored, file));
      }
    }
  }

  /** Runs between tasks. An idle action queue must have handled its failure by then. */
  void check() {
    unhandled.removeIf(one -> !one.life().isAlive() || one.copy().queue().isFailed());
    for (Failure one : unhandled) {
      Host host = one.life().host();
      if (host.stopped().isEmpty() && one.copy().queue().isQuiet(0)) {
        loop.violated("I6", host + " goes on with " + one.file() + ", of which a force has failed");
      }
    }
  }
}
