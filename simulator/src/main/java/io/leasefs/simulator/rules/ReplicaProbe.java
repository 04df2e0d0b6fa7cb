package io.leasefs.simulator.rules;

import com.google.common.primitives.Bytes;
import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.pack.PackEntry;
import io.leasefs.chunkserver.pack.PackStore;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.common.api.Frame;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.runtime.SecondDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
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

  public static List<ChunkServer.Copy> all(ChunkServer server) {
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

  /** Whether the server has a replica whose first block its disk returns intact. */
  public static boolean hasFirstBlock(ChunkServer server, ChunkHandle chunk) {
    ChunkServer.Copy copy = find(server, chunk).orElse(null);
    try {
      return copy != null
          && copy.stored().committedLength() > 0
          && ScopedValue.where(LOOKING, true).call(() -> copy.stored().badBlocks(0, 1)).isEmpty();
    } catch (IOException | LeaseFsException e) {
      return false;
    }
  }

  /** The number of checksum blocks of a sealed chunk. */
  public static int blocks(ChunkEntry chunk) {
    return (int) Math.ceilDiv(chunk.seal().orElseThrow().lengthBytes(), Frame.PIECE);
  }

  /**
   * Opens a store on a fork of a server's disk. It has no timers, and its wall clock stands still.
   */
  public static ChunkStore openStore(
      Disk fork, ServerId id, String boot, Executor tasks, LongSupplier nanos, RandomSource random)
      throws IOException {
    Clock clock =
        new Clock() {
          @Override
          public long nanos() {
            return nanos.getAsLong();
          }

          @Override
          public long wallMillis() {
            return 0;
          }
        };
    return ChunkStore.open(
        new ChunkStore.Dependencies(
            fork,
            id,
            tasks,
            scans -> scans.forEach(Runnable::run),
            (_, _) -> () -> {},
            clock,
            random,
            boot,
            100,
            4,
            tasks));
  }

  /** Unlike the store's count, this includes the packed replicas of a disk out of service. */
  public static Stream<ChunkHandle> handles(ChunkStore store) {
    return Stream.iterate(
            store.handleAfter(new ChunkHandle(0)),
            Optional::isPresent,
            last -> store.handleAfter(last.orElseThrow()))
        .map(Optional::orElseThrow);
  }

  /** A place on a server's first disk. */
  public record Position(String file, long offset) {}

  /** Where the content of a replica on the first disk begins; empty if it cannot be read. */
  public static Optional<Position> firstByte(
      ChunkServer server, SimulatedDisk disk, ChunkHandle chunk) {
    byte[] content = find(server, chunk).flatMap(ReplicaProbe::content).orElse(new byte[0]);
    String data = new ChunkNames(chunk).data();
    if (content.length == 0) {
      return Optional.empty();
    }
    if (disk.length(data) > 0) {
      return Optional.of(new Position(data, 0));
    }
    return packedIn(disk.fork(0))
        .filter(entry -> entry.handle().equals(chunk))
        .findFirst()
        .map(entry -> {
          String pack = "%s/%08x.pack".formatted(PackStore.DIRECTORY, entry.pack());
          int from = entry.offset() + entry.stateBytes();
          byte[] rest = disk.peek(pack, from, (int) disk.length(pack) - from).array();
          return new Position(pack, from + Bytes.indexOf(rest, content));
        });
  }

  /** The chunks that a restart would find in the packs of this disk. */
  static List<ChunkHandle> inPacks(SimulatedDisk disk) {
    SimulatedDisk fork = disk.fork(0);
    return Stream.of(fork, new SecondDisk(fork))
        .flatMap(ReplicaProbe::packedIn)
        .map(PackEntry::handle)
        .toList();
  }

  private static Stream<PackEntry> packedIn(Disk fork) {
    try {
      PackStore packs =
          new PackStore(fork, name -> open(fork, name), Runnable::run, Runnable::run, () -> 0);
      return packs.after(0, Integer.MAX_VALUE).stream();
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
