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
import io.leasefs.common.model.ChunkHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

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

  /** Holds one block of the data file, if that began as a reflink. */
  private @Nullable ByteBuffer sharedBlock;

  private long sharedBytes;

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

  /**
   * Begins with the blocks of another chunk's data file, if this disk has one and can share them.
   * Call it before the first part. Nothing in that file is trusted, because it may be corrupt or
   * lack the newest overwrites. All parts must still arrive, and they replace the blocks that
   * differ.
   */
  public void shareBlocksOf(ChunkHandle original) throws IOException {
    if (staged || !store.contains(original)) {
      return;
    }
    if (files.reflink(original, header.spec().handle())) {
      sharedBlock = ByteBuffer.allocate(BLOCK);
    }
  }

  /** The number of received bytes that were not written, because a shared block has them. */
  public long sharedBytes() {
    return sharedBytes;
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
    if (sharedBlock == null) {
      SparseWrites.write(data, payload, offset);
    } else {
      writeDifferences(offset, payload.slice(), sharedBlock);
    }
    table.append(payload.remaining(), Fragments.of(offset, payload, checksums));
  }

  private void writeDifferences(long offset, ByteBuffer payload, ByteBuffer scratch)
      throws IOException {
    for (int at = 0; at < payload.limit(); at += BLOCK) {
      ByteBuffer block = payload.slice(at, Math.min(BLOCK, payload.limit() - at));
      if (isStored(offset + at, block, scratch)) {
        sharedBytes += block.remaining();
      } else {
        SparseWrites.write(data, block, offset + at);
      }
    }
  }

  /** Reads the copy and not the original, whose cached pages could hide damage on the device. */
  private boolean isStored(long offset, ByteBuffer block, ByteBuffer scratch) {
    try {
      int count = data.read(scratch.clear().limit(block.remaining()), offset);
      return count == block.remaining() && scratch.flip().equals(block);
    } catch (IOException badSector) {
      return false;
    }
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
    // The original's data file may be longer than its content.
    if (data.size() > table.length()) {
      data.truncate(table.length());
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
