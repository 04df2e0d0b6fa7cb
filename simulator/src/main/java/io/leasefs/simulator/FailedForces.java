package io.leasefs.simulator;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.store.StoredChunk;
import io.leasefs.common.api.Heartbeat.Certainty;
import java.util.ArrayList;
import java.util.List;

/**
 * The rule of protocol section 6 that an fsync error fails the replica. One that goes on has lost
 * nothing until its machine loses power, and then the other members hide it.
 */
final class FailedForces {
  private record Failure(Life life, StoredChunk copy, String file) {}

  private final EventLoop loop;
  private final List<Failure> unheeded = new ArrayList<>();

  FailedForces(EventLoop loop) {
    this.loop = loop;
  }

  /** The force of this file has failed at a chunkserver. */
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
        unheeded.add(new Failure(life, stored, file));
      }
    }
  }

  /** Between two tasks: a queue that has nothing left to do has heard of its failure. */
  void check() {
    unheeded.removeIf(one -> !one.life().isAlive() || one.copy().queue().isFailed());
    for (Failure one : unheeded) {
      Host host = one.life().host();
      if (host.stopped().isEmpty() && one.copy().queue().isQuiet(0)) {
        loop.violated("I6", host + " goes on with " + one.file() + ", of which a force has failed");
      }
    }
  }
}
