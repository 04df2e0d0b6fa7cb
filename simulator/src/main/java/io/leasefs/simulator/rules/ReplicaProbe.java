package io.leasefs.simulator.rules;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.pack.PackEntry;
import io.leasefs.chunkserver.pack.PackStore;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.common.api.Frame;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.runtime.SecondDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Lets the checks inspect replicas. Inspecting one in the pack store reads the disk. The server
 * does not make those reads, so no fault is injected into them.
 */
public final class ReplicaProbe {
  private static final ScopedValue<Boolean> LOOKING = ScopedValue.newInstance();

  private ReplicaProbe() {}

  public static boolean isLooking() {
    return LOOKING.isBound();
  }

  static List<ChunkServer.Copy> all(ChunkServer server) {
    return ScopedValue.where(LOOKING, true).call(server::copies);
  }

  public static Optional<ChunkServer.Copy> find(ChunkServer server, ChunkHandle chunk) {
    return ScopedValue.where(LOOKING, true).call(() -> server.copy(chunk));
  }

  /** The replica's bytes; empty if they cannot be read. */
  static Optional<byte[]> content(ChunkServer.Copy copy) {
    int length = (int) copy.stored().committedLength();
    try {
      ByteBuffer payload =
          ScopedValue.where(LOOKING, true)
              .call(() -> copy.stored().read(0, length, length, ByteBuffer::allocate).payload());
      byte[] bytes = new byte[payload.remaining()];
      payload.get(bytes);
      return Optional.of(bytes);
    } catch (IOException | LeaseFsException e) {
      return Optional.empty();
    }
  }

  /** The blocks that the replica's disk returns intact. */
  static BitSet intactBlocks(ChunkServer.Copy copy) {
    return intactBlocks(copy.stored());
  }

  static BitSet intactBlocks(ReplicaContent content) {
    BitSet intact = new BitSet();
    intact.set(0, (int) Math.ceilDiv(content.committedLength(), Frame.PIECE));
    try {
      ScopedValue.where(LOOKING, true)
          .call(() -> content.badBlocks(0, Long.MAX_VALUE))
          .forEach(block -> intact.clear(block.intValue()));
    } catch (IOException e) {
      intact.clear();
    }
    return intact;
  }

  /** The chunks that a restart would find in the packs of this disk. */
  static List<ChunkHandle> inPacks(SimulatedDisk disk) {
    SimulatedDisk fork = disk.fork(0);
    return Stream.of(fork, new SecondDisk(fork)).flatMap(ReplicaProbe::packedIn).toList();
  }

  private static Stream<ChunkHandle> packedIn(Disk fork) {
    try {
      PackStore packs =
          new PackStore(fork, name -> open(fork, name), Runnable::run, Runnable::run, () -> 0);
      return packs.after(0, Integer.MAX_VALUE).stream().map(PackEntry::handle);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static DiskFile open(Disk disk, String name) {
    try {
      return disk.open(name, false);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
