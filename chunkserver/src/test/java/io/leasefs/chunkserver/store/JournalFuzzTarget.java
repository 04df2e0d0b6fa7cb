package io.leasefs.chunkserver.store;

import static io.leasefs.chunkserver.store.journal.JournalCodec.PREFIX;
import static io.leasefs.chunkserver.store.journal.JournalCodec.RECORDS_AT;
import static io.leasefs.chunkserver.store.journal.JournalCodec.SECTOR;

import io.leasefs.chunkserver.replica.ReplicaAction;
import io.leasefs.chunkserver.store.chunk.Recovery;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.chunkserver.store.directory.DescriptorCache;
import io.leasefs.chunkserver.store.journal.JournalCodec;
import io.leasefs.chunkserver.store.journal.JournalRecord;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.simulator.disk.SimulatedDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/**
 * Recovers a replica from a journal. An input is a power-cut flag, the used parts of the header and
 * of a watermark, and the records. All get valid checksums. The data file holds zeros.
 */
public final class JournalFuzzTarget implements Supplier<List<byte[]>>, Consumer<byte[]> {
  private static final int HEADER_BYTES = 80;
  private static final int WATERMARK_BYTES = 24;
  private static final int FRONT = 1 + HEADER_BYTES + WATERMARK_BYTES;
  private static final int PAYLOAD_BYTES_AT = PREFIX + 83;
  private static final ChunkNames NAMES = new ChunkNames(new ChunkHandle(1));

  @Override
  public List<byte[]> get() {
    try {
      return List.of(written(Durability.REPLICATED), written(Durability.SYNCED), installed());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static byte[] written(Durability durability) throws IOException {
    StoreFixture fixture = new StoreFixture(1);
    ChunkStore store = fixture.open();
    var _ =
        store.create(
            new ChunkSpec(NAMES.handle(), new FileId(7), 1 << 20, durability),
            new ReplicaId(1),
            Certainty.CERTAIN);
    StoredChunk chunk = fixture.chunk(store, NAMES.handle());
    ChunkModel model = new ChunkModel(new Random(1));
    long id = 0;
    for (MutationKind kind :
        List.of(
            MutationKind.APPEND, MutationKind.WRITE, MutationKind.TRUNCATE, MutationKind.APPEND)) {
      Mutation mutation =
          model.add(
              kind,
              kind == MutationKind.APPEND ? model.length() : 4,
              new byte[kind == MutationKind.TRUNCATE ? 0 : 8]);
      fixture.submit(
          chunk,
          new ReplicaAction.Append(++id, mutation, durability == Durability.SYNCED),
          new ReplicaAction.Commit(++id, model.lastSerial(), model.length()));
      fixture.runAll();
    }
    return input(
        fixture,
        List.of(
            new JournalRecord.Promised(2),
            new JournalRecord.Cut(3, 4),
            new JournalRecord.Standing(Certainty.UNCERTAIN, false)));
  }

  private static byte[] installed() throws IOException {
    StoreFixture fixture = new StoreFixture(1);
    var _ = Samples.install(fixture.open(), Samples.chunk(1, 10), 1);
    return input(fixture, List.of());
  }

  private static byte[] input(StoreFixture fixture, List<JournalRecord> more) throws IOException {
    byte[] journal = fixture.disk.bytes(NAMES.journal());
    ByteBuffer input = ByteBuffer.allocate(journal.length).put((byte) 0);
    input.put(journal, 0, HEADER_BYTES).put(journal, SECTOR, WATERMARK_BYTES);
    input.put(journal, RECORDS_AT, journal.length - RECORDS_AT);
    more.forEach(entry -> JournalCodec.write(entry, input));
    return Arrays.copyOf(input.array(), input.position());
  }

  @Override
  public void accept(byte[] input) {
    if (input.length < FRONT) {
      return;
    }
    SimulatedDisk disk = new SimulatedDisk(1, 1 << 20);
    try {
      disk.createFolder(ChunkNames.ROOT);
      disk.createFolder(NAMES.folder());
      disk.open(NAMES.journal(), true).write(journal(input), 0);
      disk.open(NAMES.data(), true).write(ByteBuffer.allocate(64), 0);
      var _ =
          new Recovery(
                  disk,
                  new DescriptorCache(disk, 16, (_, _) -> {}),
                  NAMES.handle(),
                  (input[0] & 1) != 0,
                  null)
              .open();
    } catch (IOException unreadable) {
      // Start-up handles this for each replica.
    } catch (LeaseFsException e) {
      if (!e.getMessage().contains("is newer than this server")) {
        throw e;
      }
    }
  }

  private static ByteBuffer journal(byte[] input) {
    ByteBuffer journal = ByteBuffer.allocate(RECORDS_AT + input.length - FRONT);
    journal.put(0, input, 1, HEADER_BYTES).put(SECTOR, input, 1 + HEADER_BYTES, WATERMARK_BYTES);
    journal.put(RECORDS_AT, input, FRONT, input.length - FRONT);
    for (int at : new int[] {0, SECTOR}) {
      journal.putInt(at + SECTOR - 4, Crc32c.of(journal.slice(at, SECTOR - 4)));
    }
    for (int at = RECORDS_AT; at + PREFIX <= journal.limit(); ) {
      int size = PREFIX + Math.clamp(journal.getInt(at), 0, journal.limit() - at - PREFIX);
      setChecksum(journal.slice(at, size));
      at += size;
    }
    return journal;
  }

  private static void setChecksum(ByteBuffer record) {
    int fields = record.limit() - PREFIX;
    boolean holdsPayload =
        record.limit() >= PAYLOAD_BYTES_AT + 4
            && record.get(PREFIX) == 1
            && record.get(PREFIX + 1) != 0;
    if (holdsPayload) {
      fields -= Math.clamp(record.getInt(PAYLOAD_BYTES_AT), 0, fields);
    }
    CRC32C crc = new CRC32C();
    crc.update(record.slice(0, 4));
    crc.update(record.slice(PREFIX, fields));
    record.putInt(4, (int) crc.getValue());
  }
}
