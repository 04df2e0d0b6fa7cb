package io.leasefs.chunkserver.store;

import static io.leasefs.chunkserver.store.journal.BlockTable.BLOCK;

import io.leasefs.chunkserver.replica.ReplicaImage;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.chunkserver.store.journal.BlockTable;
import io.leasefs.chunkserver.store.journal.Fragments;
import io.leasefs.chunkserver.store.journal.JournalHeader;
import io.leasefs.chunkserver.store.journal.SparseWrites;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A replica that is being copied to this disk: first the data, in order, then its snapshot. There
 * is no journal until {@link #finish}, so a restart discards the data. Not thread-safe; blocks on
 * the disk.
 */
public final class ChunkInstall {
  private final ChunkStore store;
  private final JournalHeader header;
  private final DiskFile data;
  private final BlockTable table = new BlockTable();
  private final ReplicaFiles files;
  private final boolean staged;
  private boolean claimed;
  private boolean partial;
  private boolean closed;

  /**
   * @param staged whether the data has a temporary name, and the chunk is not reserved yet
   */
  ChunkInstall(ChunkStore store, ReplicaFiles files, JournalHeader header, boolean staged)
      throws IOException {
    this.store = store;
    this.files = files;
    this.header = header;
    this.staged = staged;
    this.claimed = !staged;
    this.data =
        staged
            ? files.createStaged(header.spec().handle())
            : files.beginCopy(header.spec().handle());
  }

  /** The number of bytes received. */
  public long length() {
    return table.length();
  }

  /**
   * Appends the next part of the content.
   *
   * @param offset must equal {@link #length}
   * @throws LeaseFsException CORRUPT if the payload does not match its checksums
   */
  public void write(long offset, Checksums checksums, ByteBuffer payload) throws IOException {
    if (closed || offset != table.length()) {
      throw new IllegalStateException("a part at " + offset + " after " + table.length());
    }
    if (!checksums.match(payload, BLOCK)) {
      throw new LeaseFsException(
          ErrorCode.CORRUPT,
          "copied data of chunk " + header.spec().handle() + " at " + offset + " is corrupt");
    }
    SparseWrites.write(data, payload, offset);
    table.append(payload.remaining(), Fragments.of(offset, payload, checksums));
  }

  /** Makes this many zeros the whole content. */
  public void writeZeros(long count) throws IOException {
    data.writeZeros(0, count);
    table.resize(count);
    for (int block = 0; block < table.blocks(); block++) {
      table.set(block, Crc32c.ofZeros(table.lengthOf(block)));
    }
  }

  /** Appends a block of which only the checksum is known. It is corrupt until it is repaired. */
  public void skipBlock(int length, int checksum) throws IOException {
    data.writeZeros(table.length(), length);
    table.append(length, new int[] {checksum});
    partial |= checksum != Crc32c.ofZeros(length);
  }

  /** Makes a staged replica of a sealed chunk durable, after which the old one may be deleted. */
  public void prepare(long promised, Snapshot snapshot) throws IOException {
    closeData(snapshot);
    files.stageJournal(image(promised, snapshot, /* learner= */ false), table);
  }

  /** Reserves the chunk for a staged replica, once the old one is deleted. */
  public void claim() throws IOException {
    store.reserveStaged(header.spec().handle());
    claimed = true;
  }

  /** Puts a prepared and claimed replica in the old one's place. */
  public StoredChunk commit() throws IOException {
    StoredChunk chunk = store.replaced(header.spec().handle());
    closed = true;
    store.endStaging(header.spec().handle());
    return chunk;
  }

  /** The CRC32C of the bytes received. */
  public int checksum() {
    return table.contentChecksum();
  }

  /**
   * Durably turns the received data into a replica.
   *
   * @param promised the version named in the copy command
   * @param snapshot the state that corresponds to exactly the bytes received
   * @param learner false for a replica of a sealed chunk, which needs no version start
   */
  public StoredChunk finish(long promised, Snapshot snapshot, boolean learner) throws IOException {
    closeData(snapshot);
    if (partial) {
      files.markPartial(header.spec().handle());
    }
    StoredChunk chunk = store.installed(image(promised, snapshot, learner), table);
    closed = true; // set last, so that abandon() cleans up after a failure above
    return chunk;
  }

  private void closeData(Snapshot snapshot) throws IOException {
    if (closed || snapshot.lengthBytes() != table.length()) {
      throw new IllegalStateException(
          table.length() + " of " + snapshot.lengthBytes() + " bytes have arrived");
    }
    data.force();
    data.close();
  }

  private ReplicaImage image(long promised, Snapshot snapshot, boolean learner) {
    return new ReplicaImage(
        header.spec(),
        header.self(),
        Math.max(promised, snapshot.accepted()),
        learner,
        Certainty.CERTAIN,
        snapshot,
        snapshot.serial(),
        List.of());
  }

  /** Deletes the received data. Does nothing after a successful {@link #finish}. */
  public void abandon() throws IOException {
    if (!closed) {
      closed = true;
      try {
        data.close();
        if (claimed) {
          store.dropInstall(header.spec().handle());
        }
        if (staged) {
          files.deleteStaged(header.spec().handle());
        }
      } finally {
        if (staged) {
          store.endStaging(header.spec().handle());
        }
      }
    }
  }
}
