package io.leasefs.chunkserver.pack;

import static io.leasefs.chunkserver.pack.PackCodec.ENTRY_BYTES;

import io.leasefs.chunkserver.pack.PackCodec.Slot;
import io.leasefs.chunkserver.store.journal.Journal;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.model.ChunkOrigin;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One pack file, which holds a record for each of many sealed replicas, and its index file.
 *
 * <p>A record enters the index file only after the pack has been synced, so start-up trusts indexed
 * records and verifies all others. A deletion overwrites the record's index entry. Nothing is
 * appended to a pack after a restart or an error, so a torn record can only be near its end.
 *
 * <p>{@link #read} may be called by any thread; everything else needs the {@link PackSet}'s lock.
 */
final class Pack {
  private static final Logger LOG = LoggerFactory.getLogger(Pack.class);

  static final String DIRECTORY = "packs";
  static final String DATA = ".pack";
  static final String INDEX = ".index";

  /** The maximum number of index entries in one read or write. */
  private static final int RUN_SLOTS = 2048;

  /** A read of more than this is checked against the file's size before its buffer is allocated. */
  private static final int UNCHECKED_READ_BYTES = 1 << 20;

  final int number;
  private final Disk disk;
  private final DiskFile data;
  private final DiskFile index;

  // Entries not yet written to the index file, by slot.
  private final NavigableMap<Integer, Slot> additions = new TreeMap<>();
  private final NavigableMap<Integer, Slot> deletions = new TreeMap<>();

  private int slots;
  private long size;
  private long liveBytes;
  private boolean dataDirty;
  private boolean indexDirty;
  private boolean directorySynced;
  private boolean failed;

  /** Creates whichever of the two files is missing. */
  Pack(Disk disk, Function<String, DiskFile> files, int number) throws IOException {
    this.disk = disk;
    this.number = number;
    disk.open(name(number, INDEX), /* create= */ true).close();
    disk.open(name(number, DATA), /* create= */ true).close();
    this.data = files.apply(name(number, DATA));
    this.index = files.apply(name(number, INDEX));
  }

  static String name(int number, String suffix) {
    return DIRECTORY + "/" + HexFormat.of().toHexDigits(number) + suffix;
  }

  long size() {
    return size;
  }

  int slots() {
    return slots;
  }

  long liveBytes() {
    return liveBytes;
  }

  long garbageBytes() {
    return size - liveBytes;
  }

  /** Whether an fsync has failed, so that the records must be written again elsewhere. */
  boolean isFailed() {
    return failed;
  }

  /** Loads the pack at startup and returns its live records. */
  List<PackEntry> load() throws IOException {
    size = data.size();
    List<PackEntry> entries =
        scan(entry -> additions.put(entry.slot(), new Slot(entry, /* deleted= */ false)));
    for (PackEntry entry : entries) {
      liveBytes += entry.recordBytes();
    }
    rewriteUnindexed();
    entries.replaceAll(this::withTrailer);
    return entries;
  }

  /** A replica is usable without its origin. */
  private PackEntry withTrailer(PackEntry entry) {
    int length = PackCodec.trailerBytes(entry.summary());
    try {
      return length == 0
          ? entry
          : entry.withOrigin(
              ChunkOrigin.read(read(entry.stateOffset() + entry.bodyBytes(), length), length));
    } catch (IOException e) {
      LOG.warn("origin is unreadable chunk={} error={}", entry.handle(), e.getMessage());
      return entry;
    }
  }

  /**
   * Writes the records that are missing from the index again. After a failed fsync, the kernel may
   * keep unwritten pages in its cache and mark them clean. They pass verification after a process
   * restart, but reach the disk only if they are written again.
   */
  private void rewriteUnindexed() {
    try {
      for (Slot slot : additions.values()) {
        PackEntry entry = slot.entry();
        dataDirty = true;
        data.write(read(entry.offset(), entry.recordBytes()), entry.offset());
      }
    } catch (IOException e) {
      LOG.warn("pack cannot be rewritten pack={} error={}", number, e.getMessage());
      failed = true;
    }
  }

  /**
   * Returns the records that are not marked as deleted, without reading their trailers. Where the
   * index file has no valid entry, the record itself is read, verified and also passed to {@code
   * unindexed}.
   */
  List<PackEntry> scan(Consumer<PackEntry> unindexed) throws IOException {
    List<PackEntry> entries = new ArrayList<>();
    long indexed = index.size() / ENTRY_BYTES;
    ByteBuffer run = ByteBuffer.allocate((int) Math.min(indexed, RUN_SLOTS) * ENTRY_BYTES);
    long offset = 0;
    for (int slot = 0; slot < indexed || offset < size; slot++) {
      Slot found = null;
      if (slot < indexed) {
        if (slot % RUN_SLOTS == 0) {
          run.clear().limit((int) Math.min(indexed - slot, RUN_SLOTS) * ENTRY_BYTES);
          Journal.readFully(index, (long) slot * ENTRY_BYTES, run);
        }
        found =
            PackCodec.decode(run.slice(slot % RUN_SLOTS * ENTRY_BYTES, ENTRY_BYTES), number, slot);
      }
      if (found == null) {
        found = verifyRecord(slot, offset);
        if (found != null && !found.deleted()) {
          unindexed.accept(found.entry());
        }
      }
      if (found != null && !found.deleted()) {
        entries.add(found.entry());
      }
      // If the record is unreadable its length is unknown, so only a later index entry can tell
      // where the next one starts.
      offset = found == null ? size : (long) found.entry().offset() + found.entry().recordBytes();
    }
    return entries;
  }

  /** Returns null if no record starts at the offset. A torn record counts as deleted. */
  private @Nullable Slot verifyRecord(int slot, long offset) throws IOException {
    Slot header =
        offset + ENTRY_BYTES > size
            ? null
            : PackCodec.decode(read(offset, ENTRY_BYTES), number, slot);
    if (header == null || header.entry().offset() != offset) {
      return null;
    }
    PackEntry entry = header.entry();
    boolean intact = offset + entry.recordBytes() <= size && readRecord(entry).isIntact();
    if (!intact) {
      LOG.warn("incomplete record is ignored chunk={} file={}", entry.handle(), data);
    }
    return new Slot(entry, !intact);
  }

  /** Appends records with one write. After a failure nothing more may be appended. */
  List<PackEntry> append(List<PackRecord> records, ByteBuffer buffer) throws IOException {
    List<PackEntry> entries = new ArrayList<>(records.size());
    for (PackRecord record : records) {
      PackEntry entry =
          new PackEntry(
              record.summary,
              number,
              slots++,
              Math.toIntExact(size + buffer.position()),
              record.state.remaining());
      Slot slot = new Slot(entry, /* deleted= */ false);
      buffer
          .put(PackCodec.encode(slot))
          .put(record.state.duplicate())
          .put(record.content.duplicate())
          .put(record.summary.spec().origin().toBytes(), 0, PackCodec.trailerBytes(record.summary));
      entries.add(entry);
    }
    int bytes = buffer.flip().remaining();
    dataDirty = true;
    try {
      data.write(buffer, size);
    } catch (IOException e) {
      removePartialWrite(e);
      throw e;
    }
    size += bytes;
    liveBytes += bytes;
    entries.forEach(entry -> additions.put(entry.slot(), new Slot(entry, /* deleted= */ false)));
    return entries;
  }

  private void removePartialWrite(IOException cause) {
    try {
      data.truncate(size);
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
  }

  /** Marks a record as deleted in memory; {@link #writeDeletions} stores the mark. */
  void delete(PackEntry entry) {
    liveBytes -= entry.recordBytes();
    additions.remove(entry.slot());
    deletions.put(entry.slot(), new Slot(entry, /* deleted= */ true));
  }

  void writeDeletions() throws IOException {
    writeSlots(deletions);
  }

  /** Makes the appended records durable. */
  void forceRecords() throws IOException {
    if (failed) {
      throw new IOException(data + ": an earlier fsync failed");
    }
    if (dataDirty) {
      force(data);
      dataDirty = false;
    }
  }

  /** Makes records and deletions durable and brings the index file up to date. */
  void flush() throws IOException {
    if (!failed) {
      forceRecords();
      writeSlots(additions);
    }
    writeDeletions();
    if (indexDirty) {
      indexDirty = false;
      force(index);
    }
  }

  /**
   * Truncates the deleted records at the end of a pack that is no longer appended to. The deletion
   * marks are synced first, then the truncated pack, and the index is truncated last. A crash
   * therefore neither revives a deleted record nor leaves a live entry without its record.
   */
  void trim() throws IOException {
    if (failed) {
      return;
    }
    flush();
    List<PackEntry> live = scan(entry -> {});
    // The scan has skipped a corrupt record that may still be in use, so nothing is truncated.
    if (live.stream().mapToLong(PackEntry::recordBytes).sum() != liveBytes) {
      return;
    }
    long end = live.isEmpty() ? 0 : (long) live.getLast().offset() + live.getLast().recordBytes();
    if (end < size) {
      data.truncate(end);
      size = end;
      force(data);
      index.truncate(live.isEmpty() ? 0 : (live.getLast().slot() + 1L) * ENTRY_BYTES);
    }
  }

  /** Records that the kernel may have dropped any writes that were not synced yet. */
  void writeBackFailed() {
    failed |= dataDirty || indexDirty;
  }

  private void force(DiskFile file) throws IOException {
    try {
      file.force();
      if (!directorySynced) {
        disk.forceFolder(DIRECTORY);
        disk.forceFolder("");
        directorySynced = true;
      }
    } catch (IOException e) {
      failed |= !(e instanceof TransientDiskException);
      throw e;
    }
  }

  /** Writes adjacent slots together and removes what has been written from the map. */
  private void writeSlots(NavigableMap<Integer, Slot> pending) throws IOException {
    while (!pending.isEmpty()) {
      int first = pending.firstKey();
      int count = 1;
      while (count < RUN_SLOTS && pending.containsKey(first + count)) {
        count++;
      }
      Map<Integer, Slot> run = pending.headMap(first + count);
      ByteBuffer bytes = ByteBuffer.allocate(count * ENTRY_BYTES);
      run.values().forEach(slot -> bytes.put(PackCodec.encode(slot)));
      indexDirty = true;
      index.write(bytes.flip(), (long) first * ENTRY_BYTES);
      run.clear();
    }
  }

  PackRecord readRecord(PackEntry entry) throws IOException {
    return PackRecord.stored(entry, read(entry.stateOffset(), entry.bodyBytes()));
  }

  ByteBuffer read(long position, int length) throws IOException {
    if (length > UNCHECKED_READ_BYTES && position + length > data.size()) {
      throw new EOFException(data + " ends before byte " + (position + length));
    }
    ByteBuffer bytes = ByteBuffer.allocate(length);
    read(bytes, position);
    return bytes.flip();
  }

  void read(ByteBuffer target, long position) throws IOException {
    Journal.readFully(data, position, target);
  }

  void close() throws IOException {
    data.close();
    index.close();
  }

  /** Deletes the index file last, because a pack without one would revive its deleted records. */
  void deleteFiles() throws IOException {
    close();
    disk.delete(name(number, DATA));
    disk.forceFolder(DIRECTORY);
    disk.delete(name(number, INDEX));
  }
}
