package io.leasefs.simulator.storm;

import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.StoredChunk;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.chunk.SealedReplica;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.rules.ReplicaProbe;
import io.leasefs.simulator.runtime.SecondDisk;
import io.leasefs.simulator.world.ChunkNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;

/** Reads the replicas from a fork of a machine's working disks, whether or not its server runs. */
final class DiskScan {
  private static final String STATE_FILE = "disk";

  private DiskScan() {}

  static List<StoredReplica> of(ChunkNode node, LeaseTerms terms) {
    return of(node, node.disk().fork(0), node.bootId(), terms);
  }

  /** The seed decides which unsynced writes survive. */
  static List<StoredReplica> afterPowerCut(ChunkNode node, long seed, LeaseTerms terms) {
    SimulatedDisk fork = node.disk().fork(seed);
    fork.cutPower();
    return of(node, fork, node.bootId() + "-next", terms);
  }

  private static List<StoredReplica> of(
      ChunkNode node, SimulatedDisk fork, String boot, LeaseTerms terms) {
    List<StoredReplica> found = new ArrayList<>();
    if (fork.exists(STATE_FILE) && !node.isBroken(ChunkNode.FIRST_DISK)) {
      found.addAll(read(node, fork, boot, terms));
    }
    if (fork.exists(SecondDisk.path(STATE_FILE)) && !node.isBroken(SecondDisk.PATH)) {
      found.addAll(read(node, new SecondDisk(fork), boot, terms));
    }
    return found;
  }

  private static List<StoredReplica> read(
      ChunkNode node, Disk disk, String boot, LeaseTerms terms) {
    ChunkStore store;
    try {
      // The store runs no background task.
      store = ReplicaProbe.openStore(disk, node.id(), boot, _ -> {}, () -> 0, () -> 1);
    } catch (IOException | LeaseFsException _) {
      return List.of(); // its server could not use it either
    }
    List<StoredReplica> found = new ArrayList<>();
    for (ChunkHandle chunk : ReplicaProbe.handles(store).toList()) {
      StoredChunk inFiles = store.chunk(chunk).orElse(null);
      SealedReplica packed = store.packed(chunk);
      if (inFiles != null) {
        found.add(examine(node, ReplicaCore.restarted(inFiles.image(), terms).report(), inFiles));
      } else if (packed != null) {
        found.add(examine(node, packed.report(), packed));
      }
    }
    return Collections.unmodifiableList(found);
  }

  private static StoredReplica examine(
      ChunkNode node, ReplicaReport report, ReplicaContent content) {
    int blocks = (int) Math.ceilDiv(content.committedLength(), Frame.PIECE);
    BitSet intact = new BitSet();
    intact.set(0, blocks);
    try {
      content.badBlocks(0, Long.MAX_VALUE).forEach(block -> intact.clear(block.intValue()));
    } catch (IOException | LeaseFsException _) {
      intact.clear();
    }
    return new StoredReplica(node, report, intact, intact.cardinality() == blocks);
  }
}
