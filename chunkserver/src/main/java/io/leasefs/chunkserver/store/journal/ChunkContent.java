package io.leasefs.chunkserver.store.journal;

import static io.leasefs.chunkserver.store.journal.BlockTable.BLOCK;

import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.edge.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.function.IntFunction;

/**
 * The committed content of a chunk and its block checksums. The content is the data file plus
 * overlays: committed overwrites and truncations that are still only in the journal.
 *
 * <p>One thread at a time writes (the chunk's queue). Any thread reads, and holds no lock during
 * I/O. A reader takes a snapshot of the length, checksums and overlays, then reads and verifies.
 * Applying an overlay meanwhile changes only bytes that the reader's copy of it covers. Any other
 * change advances the epoch, and the read is repeated. A mismatch within one epoch is therefore
 * corruption.
 */
public final class ChunkContent {
  private static final byte[] ZEROS = new byte[1 << 12];

  /** A committed overwrite or truncation that has not been applied to the data file. */
  private record Overlay(long offset, int length, DiskFile journal, long position) {
    private static final int CUT = -1;

    boolean isCut() {
      return length == CUT;
    }

    boolean affects(long start, long end) {
      return offset < end && (isCut() || offset + length > start);
    }
  }

  /** A reader's snapshot of the blocks that it reads. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record View(long length, long epoch, int[] crcs, List<Overlay> overlays) {}

  private static final int MAX_TRIES = 100;

  private final DiskFile data;

  // Changed under this object's lock. Only the writing thread changes them, so it reads them
  // without the lock.
  private final BlockTable table;
  private final List<Overlay> overlays = new ArrayList<>();

  /**
   * The number of overlays that have been written to the data file. Used only by the writing
   * thread.
   */
  private long overlaysApplied;

  /**
   * The payload bytes of the overlays that are still only in the journal. Used only by the writing
   * thread.
   */
  private long overlayBytes;

  private long epoch;
  private long serial;

  public ChunkContent(DiskFile data, BlockTable table, long serial) {
    this.data = data;
    this.table = table;
    this.serial = serial;
  }

  /** Returns an independent copy of this state. Only the writing thread may call it. */
  public ChunkContent fork() {
    ChunkContent fork = new ChunkContent(data, table.copy(), serial);
    fork.overlays.addAll(overlays);
    return fork;
  }

  /** True for the kinds that change a chunk's bytes. */
  public static boolean changes(MutationKind kind) {
    return switch (kind) {
      case WRITE, APPEND, TRUNCATE -> true;
      case SEAL, ABORT, DEAD, FORGET, VERSION_START -> false;
    };
  }

  public synchronized long length() {
    return table.length();
  }

  /** Returns the serial of the last record that is visible to readers. */
  public synchronized long serial() {
    return serial;
  }

  /** Returns a counter that changes with each overwrite and truncation, but not with appends. */
  public synchronized long epoch() {
    return epoch;
  }

  public synchronized boolean hasOverlays() {
    return !overlays.isEmpty();
  }

  /** Writer only. */
  public int overlayCount() {
    return overlays.size();
  }

  /** Writer only. */
  public long overlayBytes() {
    return overlayBytes;
  }

  public synchronized BlockTable tableCopy() {
    return table.copy();
  }

  // ---------------------------------------------------------------- writer

  /**
   * Makes one committed record visible to readers.
   *
   * @param touched receives the blocks that an overwrite or truncation changes
   * @param scratch holds at least one block
   */
  public void publish(
      Pending pending, DiskFile journal, NavigableSet<Integer> touched, ByteBuffer scratch)
      throws IOException {
    if (pending.isInPlace()) {
      synchronized (this) {
        table.append(pending.length(), pending.fragments());
        serial = pending.serial();
      }
    } else if (pending.changesFile()) {
      overwrite(pending, journal, touched, scratch);
    } else {
      synchronized (this) {
        serial = pending.serial();
      }
    }
  }

  private void overwrite(
      Pending pending, DiskFile journal, NavigableSet<Integer> touched, ByteBuffer scratch)
      throws IOException {
    boolean cut = pending.kind() == MutationKind.TRUNCATE;
    long newLength = pending.chunkLength();
    long from = Math.min(cut ? newLength : pending.offset(), table.length());
    long end = cut ? newLength : Math.max(pending.offset() + pending.length(), from);
    int first = (int) (from / BLOCK);
    int blocks = Math.max(0, BlockTable.blocks(end) - first);
    ByteBuffer payload = cut ? ByteBuffer.allocate(0) : verifiedPayload(pending, journal);
    int[] crcs = new int[blocks];
    for (int i = 0; i < blocks; i++) {
      crcs[i] = crcAfter(pending, payload, first + i, scratch.clear());
    }
    Overlay overlay =
        cut
            ? new Overlay(newLength, Overlay.CUT, journal, 0)
            : new Overlay(pending.offset(), pending.length(), journal, pending.payloadAt());
    overlayBytes += payload.remaining();
    synchronized (this) {
      table.resize(newLength);
      for (int i = 0; i < blocks; i++) {
        table.set(first + i, crcs[i]);
      }
      overlays.add(overlay);
      epoch++;
      serial = pending.serial();
    }
    touched.tailSet(BlockTable.blocks(newLength), /* inclusive= */ true).clear();
    for (int i = 0; i < blocks; i++) {
      touched.add(first + i);
    }
  }

  /**
   * Reads a payload from the journal and verifies it. Block checksums that were computed from a
   * corrupt payload would hide the corruption permanently.
   */
  private static ByteBuffer verifiedPayload(Pending pending, DiskFile journal) throws IOException {
    ByteBuffer payload = Journal.read(journal, pending.payloadAt(), pending.length());
    if (!Fragments.match(pending.offset(), payload, pending.fragments())) {
      throw new CorruptBlockException(
          journal + ": payload of record " + pending.serial() + " does not match");
    }
    return payload;
  }

  /** Returns a block's checksum after the record. Verifies the old block if any of it remains. */
  private int crcAfter(Pending pending, ByteBuffer payload, int block, ByteBuffer bytes)
      throws IOException {
    boolean cut = pending.kind() == MutationKind.TRUNCATE;
    long start = (long) block * BLOCK;
    int newBytes = (int) Math.min(BLOCK, pending.chunkLength() - start);
    int oldBytes = block < table.blocks() ? table.lengthOf(block) : 0;
    zero(bytes, oldBytes, newBytes);
    long payloadEnd = pending.offset() + pending.length();
    boolean covered = !cut && pending.offset() <= start && payloadEnd >= start + oldBytes;
    if (!covered && oldBytes > 0) {
      compose(start, bytes.slice(0, oldBytes), overlays);
      if (Crc32c.of(bytes.slice(0, oldBytes)) != table.crc(block)) {
        throw new CorruptBlockException(data + ": block " + block + " does not match");
      }
    }
    if (!cut) {
      long from = Math.max(start, pending.offset());
      int count = (int) (Math.min(start + newBytes, payloadEnd) - from);
      if (count > 0) {
        bytes.put((int) (from - start), payload, (int) (from - pending.offset()), count);
      }
    }
    return Crc32c.of(bytes.slice(0, newBytes));
  }

  /**
   * Returns the number of the newest overlay, for {@link #applyOverlays}. Only the writing thread
   * may call it.
   */
  public long newestOverlay() {
    return overlaysApplied + overlays.size();
  }

  /**
   * Applies the overlays up to this number to the data file. Their journal records must be durable.
   */
  public void applyOverlays(long throughNumber) throws IOException {
    int count = (int) (throughNumber - overlaysApplied);
    if (count <= 0) {
      return;
    }
    long bytes = 0;
    for (Overlay overlay : overlays.subList(0, count)) {
      if (overlay.isCut()) {
        if (data.size() > overlay.offset()) {
          data.truncate(overlay.offset());
        }
      } else {
        SparseWrites.write(
            data,
            Journal.read(overlay.journal(), overlay.position(), overlay.length()),
            overlay.offset());
        bytes += overlay.length();
      }
    }
    overlayBytes -= bytes;
    synchronized (this) {
      overlays.subList(0, count).clear();
      overlaysApplied += count;
      epoch++;
    }
  }

  /**
   * Rewrites a corrupt block in the data file.
   *
   * @return false if nothing was written, because the bytes do not match the block's checksum or
   *     there are overlays, which must not reach the data file before their records are durable
   */
  public boolean putBack(int block, ByteBuffer bytes) throws IOException {
    if (!overlays.isEmpty()
        || block >= table.blocks()
        || bytes.remaining() != table.lengthOf(block)
        || Crc32c.of(bytes) != table.crc(block)) {
      return false;
    }
    SparseWrites.write(data, bytes, (long) block * BLOCK);
    return true;
  }

  /**
   * Makes reads in progress retry. Called before a compaction closes the journal that their
   * overlays refer to.
   */
  public synchronized void journalReplaced() {
    epoch++;
  }

  // ---------------------------------------------------------------- readers

  /**
   * Reads and verifies committed bytes.
   *
   * @param limit the chunk length that the reader may see
   * @param buffers supplies a buffer of at least the given capacity; the result is a view of it
   * @throws CorruptBlockException if a block does not match its checksum
   */
  public ReadPart read(long offset, int maxBytes, long limit, IntFunction<ByteBuffer> buffers)
      throws IOException {
    for (int tries = 1; ; tries++) {
      View view = view(offset, maxBytes, limit);
      long end = Math.min(Math.min(view.length(), limit), offset + maxBytes);
      if (end <= offset) {
        return new ReadPart(offset, Checksums.NONE, ByteBuffer.allocate(0));
      }
      long start = offset / BLOCK * BLOCK;
      long blocksEnd = Math.min(view.length(), (end + BLOCK - 1) / BLOCK * BLOCK);
      int count = (int) (blocksEnd - start);
      ByteBuffer bytes = buffers.apply(count).clear().limit(count);
      try {
        compose(start, bytes.duplicate(), view.overlays());
        return verified(data, view.crcs(), bytes, offset, end);
      } catch (IOException e) {
        if (epoch() == view.epoch() || tries == MAX_TRIES) {
          throw CorruptBlockException.ifBadSector(e);
        }
      }
    }
  }

  private synchronized View view(long offset, int maxBytes, long limit) {
    long end = Math.min(Math.min(table.length(), limit), offset + maxBytes);
    int first = (int) (offset / BLOCK);
    int[] crcs = new int[end <= offset ? 0 : BlockTable.blocks(end) - first];
    for (int i = 0; i < crcs.length; i++) {
      crcs[i] = table.crc(first + i);
    }
    long start = (long) first * BLOCK;
    List<Overlay> relevant = new ArrayList<>();
    for (Overlay overlay : overlays) {
      if (overlay.affects(start, start + (long) crcs.length * BLOCK)) {
        relevant.add(overlay);
      }
    }
    return new View(table.length(), epoch, crcs, relevant);
  }

  /**
   * Verifies the whole blocks that contain a range and, in the same pass, computes the checksums
   * with which the range is sent.
   *
   * @param data names the source in errors
   */
  public static ReadPart verified(Object data, int[] crcs, ByteBuffer bytes, long offset, long end)
      throws CorruptBlockException {
    long start = offset / BLOCK * BLOCK;
    int skip = (int) (offset - start);
    int sent = (int) (end - offset);
    int[] pieces = new int[(sent + BLOCK - 1) / BLOCK];
    int block = 0;
    int blockCrc = 0;
    int count = bytes.limit();
    for (int at = 0; at < count; ) {
      int next = Math.min(count, (at / BLOCK + 1) * BLOCK);
      if (at < skip) {
        next = Math.min(next, skip);
      } else if (at < skip + sent) {
        next = Math.min(next, skip + Math.min(sent, ((at - skip) / BLOCK + 1) * BLOCK));
      }
      int crc = Crc32c.of(bytes.duplicate().limit(next).position(at));
      blockCrc = at % BLOCK == 0 ? crc : Crc32c.combine(blockCrc, crc, next - at);
      if (at >= skip && at < skip + sent) {
        int piece = (at - skip) / BLOCK;
        boolean first = (at - skip) % BLOCK == 0;
        pieces[piece] = first ? crc : Crc32c.combine(pieces[piece], crc, next - at);
      }
      if (next % BLOCK == 0 || next == count) {
        if (blockCrc != crcs[block]) {
          throw new CorruptBlockException(
              data + ": block " + (start / BLOCK + block) + " does not match");
        }
        block++;
      }
      at = next;
    }
    ByteBuffer payload = bytes.slice(skip, sent);
    return new ReadPart(offset, Checksums.owning(pieces), payload);
  }

  /** Reads the data file and then the overlays into a buffer. Missing bytes are zero. */
  private void compose(long start, ByteBuffer into, List<Overlay> over) throws IOException {
    int base = into.position();
    int count = into.remaining();
    ByteBuffer file = into.slice();
    while (file.hasRemaining() && data.read(file, start + file.position()) >= 0) {
      // A read may return fewer bytes than requested.
    }
    zero(into, base + file.position(), base + count);
    for (Overlay overlay : over) {
      if (overlay.isCut()) {
        long from = Math.max(start, overlay.offset());
        if (from < start + count) {
          zero(into, base + (int) (from - start), base + count);
        }
        continue;
      }
      long from = Math.max(start, overlay.offset());
      long to = Math.min(start + count, overlay.offset() + overlay.length());
      if (from < to) {
        Journal.readFully(
            overlay.journal(),
            overlay.position() + (from - overlay.offset()),
            into.slice(base + (int) (from - start), (int) (to - from)));
      }
    }
  }

  private static void zero(ByteBuffer bytes, int from, int to) {
    for (int i = from; i < to; i += ZEROS.length) {
      bytes.put(i, ZEROS, 0, Math.min(ZEROS.length, to - i));
    }
  }
}
