package io.leasefs.chunkserver.pack;

import static io.leasefs.chunkserver.pack.PackCodec.ENTRY_BYTES;

import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.simulator.disk.SimulatedDisk;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * An input is a count of index entries, those entries, and the pack file. Entries and record states
 * get valid checksums.
 */
public final class PackFuzzTarget implements Supplier<List<byte[]>>, Consumer<byte[]> {
  private static final int STATE_BYTES_AT = 14;
  private static final int LENGTH_AT = 82;

  @Override
  public List<byte[]> get() {
    try {
      SimulatedDisk disk = disk();
      Pack pack = open(disk);
      pack.append(List.of(record(1), record(2)), ByteBuffer.allocate(1024));
      pack.flush();
      byte[] index = disk.bytes(Pack.name(1, Pack.INDEX));
      byte[] data = disk.bytes(Pack.name(1, Pack.DATA));
      return IntStream.rangeClosed(0, 2)
          .mapToObj(indexed ->
              ByteBuffer.allocate(1 + indexed * ENTRY_BYTES + data.length)
                  .put((byte) indexed)
                  .put(index, 0, indexed * ENTRY_BYTES)
                  .put(data)
                  .array())
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static PackRecord record(long handle) {
    ByteBuffer content = ByteBuffer.allocate(5);
    var spec =
        new ChunkSpec(new ChunkHandle(handle), new FileId(7), 1 << 20, Durability.REPLICATED);
    var seal = new ChunkSeal(1, content.remaining(), Crc32c.of(content));
    return PackRecord.of(
        new SealedSummary(spec, new ReplicaId(handle), 1, 1, 1, seal, false, true),
        ByteBuffer.allocate(4),
        content);
  }

  @Override
  public void accept(byte[] input) {
    int indexBytes = Math.min((input[0] & 3) * ENTRY_BYTES, input.length - 1);
    ByteBuffer index = ByteBuffer.wrap(input, 1, indexBytes).slice();
    ByteBuffer data = ByteBuffer.wrap(input).position(1 + indexBytes).slice();
    for (int at = 0; at < indexBytes; at += ENTRY_BYTES) {
      setChecksum(index, at, ENTRY_BYTES);
    }
    for (int at = 0; at + ENTRY_BYTES <= data.limit(); ) {
      int stateBytes = Math.clamp(data.getInt(at + STATE_BYTES_AT), 0, input.length);
      setChecksum(data, at, ENTRY_BYTES);
      setChecksum(data, at + ENTRY_BYTES, stateBytes);
      at += ENTRY_BYTES + stateBytes + Math.clamp(data.getLong(at + LENGTH_AT), 0, input.length);
    }
    try {
      SimulatedDisk disk = disk();
      disk.open(Pack.name(1, Pack.INDEX), true).write(index, 0);
      disk.open(Pack.name(1, Pack.DATA), true).write(data, 0);
      Pack pack = open(disk);
      for (PackEntry entry : pack.load()) {
        read(pack, entry);
      }
    } catch (LeaseFsException e) {
      if (!e.getMessage().contains("this server reads format")) {
        throw e;
      }
    } catch (IOException e) {
      throw new AssertionError("a damaged record must not fail the whole pack", e);
    }
  }

  private static void read(Pack pack, PackEntry entry) throws IOException {
    try {
      var _ = pack.readRecord(entry).isIntact();
    } catch (EOFException cutOff) {
      // The replica is then reported as damaged.
    }
  }

  private static void setChecksum(ByteBuffer bytes, int at, int length) {
    if (length >= Integer.BYTES && at + length <= bytes.limit()) {
      int covered = length - Integer.BYTES;
      bytes.putInt(at + covered, Crc32c.of(bytes.slice(at, covered)));
    }
  }

  private static SimulatedDisk disk() throws IOException {
    SimulatedDisk disk = new SimulatedDisk(1, 1 << 20);
    disk.createFolder(Pack.DIRECTORY);
    return disk;
  }

  private static Pack open(SimulatedDisk disk) throws IOException {
    Map<String, DiskFile> files = new HashMap<>();
    for (String name : List.of(Pack.name(1, Pack.DATA), Pack.name(1, Pack.INDEX))) {
      files.put(name, disk.open(name, true));
    }
    return new Pack(disk, files::get, 1);
  }
}
