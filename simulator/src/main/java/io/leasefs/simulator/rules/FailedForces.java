package io.leasefs.simulator.rules;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.store.StoredChunk;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks that an fsync error fails the replica (protocol section 6). This needs its own check: a
 * replica that continues loses nothing until a power failure, and then the other members mask the
 * loss.
 */
public final class FailedForces {
  private record Failure(SimulatedProcess process, StoredChunk copy, String file) {}

  private final EventLoop loop;
  private final List<Failure> unhandled = new ArrayList<>();

  FailedForces(EventLoop loop) {
    this.loop = loop;
  }

  /** Records a failed fsync of a file on a chunkserver. */
  public void failed(Host host, String file) {
    SimulatedProcess process = host.process();
    ChunkServer server = process == null ? null : process.service(ChunkServer.class);
    if (process == null || server == null) {
      return;
    }
    String journal = file.replace(JournalParser.CONTENT, JournalParser.JOURNAL);
    for (ChunkServer.Copy copy : ReplicaProbe.all(server)) {
      if (copy.stored() instanceof StoredChunk stored
          && JournalParser.nameOf(stored.handle()).equals(journal)
          && copy.core().certainty() != Certainty.DAMAGED) {
        unhandled.add(new Failure(process, stored, file));
      }
    }
  }

  /** Runs between tasks. An idle action queue must have handled its failure by then. */
  void check() {
    unhandled.removeIf(one -> !one.process().isAlive() || one.copy().queue().isFailed());
    for (Failure one : unhandled) {
      Host host = one.process().host();
      if (host.stopped().isEmpty() && one.copy().queue().isQuiet(0)) {
        loop.violated("I6", host + " goes on with " + one.file() + ", of which a force has failed");
      }
    }
  }
}
