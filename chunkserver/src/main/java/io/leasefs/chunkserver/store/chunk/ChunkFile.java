package io.leasefs.chunkserver.store.chunk;

import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.chunkserver.store.directory.DescriptorCache;
import io.leasefs.chunkserver.store.journal.BlockTable;
import io.leasefs.chunkserver.store.journal.ChunkContent;
import io.leasefs.chunkserver.store.journal.CorruptBlockException;
import io.leasefs.chunkserver.store.journal.Fragments;
import io.leasefs.chunkserver.store.journal.Journal;
import io.leasefs.chunkserver.store.journal.JournalCodec;
import io.leasefs.chunkserver.store.journal.JournalCodec.Watermark;
import io.leasefs.chunkserver.store.journal.JournalHeader;
import io.leasefs.chunkserver.store.journal.JournalRecord;
import io.leasefs.chunkserver.store.journal.JournalRecord.Applied;
import io.leasefs.chunkserver.store.journal.JournalRecord.Checkpoint;
import io.leasefs.chunkserver.store.journal.JournalRecord.Mutated;
import io.leasefs.chunkserver.store.journal.JournalRecord.Place;
import io.leasefs.chunkserver.store.journal.JournalRecord.Promised;
import io.leasefs.chunkserver.store.journal.JournalRecord.Standing;
import io.leasefs.chunkserver.store.journal.Pending;
import io.leasefs.chunkserver.store.journal.SparseWrites;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.checksum.Zeros;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.model.Durability;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Writes the data file and journal of one chunk. Only the chunk's {@link ActionQueue}, or recovery
 * before it, may call it; any thread may read {@link #content}. After an {@link IOException} the
 * files must not be written again.
 */
public final class ChunkFile {
  /** A journal larger than this is compacted when the chunk is idle or sealed. */
  static final long SMALL_JOURNAL = 64 << 10;

  /**
   * Up to this size, writing a payload to both files and fsyncing only the journal is cheaper than
   * fsyncing both.
   */
  static final int SMALL_PAYLOAD = 16 << 10;

  /** Payloads of at least this size come from streaming writes, and may bypass the page cache. */
  static final int UNCACHED_PAYLOAD = 512 << 10;

  private final Disk disk;
  private final DescriptorCache openFiles;
  private final JournalHeader header;
  private final ChunkNames names;
  private final DiskFile data;
  private Journal journal;
  private final ChunkContent content;

  /** The uncommitted records, in serial order. */
  private final ArrayDeque<Pending> pending = new ArrayDeque<>();

  /** The serial of the journal's checkpoint, after which its records begin. */
  private long base;

  /** Element {@code i} is the journal position of record {@code base + 1 + i}. */
  private LongList positions = new LongList();

  private long promised;
  private Certainty certainty;
  private boolean learner;
  private long lastSerial;
  private long tailLength;

  /** The greatest committed length since the checkpoint. */
  private long maxCommittedLength;

  /**
   * Whether the chunk has been truncated since the checkpoint. If so, payload may not go directly
   * into the data file, because replaying the truncation would remove it.
   */
  private boolean truncatedSinceCheckpoint;

  /** Blocks that committed overwrites have changed since the last call of {@link #overwritten}. */
  private final TreeSet<Integer> touched = new TreeSet<>();

  /**
   * Overwritten blocks whose new checksums are not in the journal yet. The next {@link Applied}
   * record lists them.
   */
  private final TreeSet<Integer> unjournaledBlocks = new TreeSet<>();

  /**
   * The serial of the journal's last {@link Applied} record, up to which overwrites may reach the
   * data file.
   */
  private long named;

  /** False for a new or recovered chunk until its directory has been fsynced. */
  private boolean directorySynced = true;

  public ChunkFile(
      Disk disk,
      DescriptorCache openFiles,
      JournalHeader header,
      DiskFile data,
      Journal journal,
      ChunkContent content,
      Standing standing,
      long promised,
      Snapshot base) {
    this.disk = disk;
    this.openFiles = openFiles;
    this.header = header;
    this.names = new ChunkNames(header.spec().handle());
    this.data = data;
    this.journal = journal;
    this.content = content;
    this.certainty = standing.certainty();
    this.learner = standing.learner();
    this.promised = promised;
    this.base = base.serial();
    this.lastSerial = base.serial();
    this.tailLength = base.lengthBytes();
    this.maxCommittedLength = base.lengthBytes();
  }

  JournalHeader header() {
    return header;
  }

  public ChunkContent content() {
    return content;
  }

  public DiskFile data() {
    return data;
  }

  public Journal journal() {
    return journal;
  }

  long lastSerial() {
    return lastSerial;
  }

  /** Whether the journal is worth compacting although the chunk is in use. */
  boolean journalIsLarge() {
    return journal.end() > Math.max(tailLength, 16 * SMALL_JOURNAL);
  }

  // ---------------------------------------------------------------- records

  /**
   * Whether the payload may go directly into the data file. Since the checkpoint, its range must
   * have held no committed or pending byte, and there must have been no truncation.
   */
  private boolean fitsInPlace(Mutation mutation) {
    return mutation.payloadBytes() > 0
        && (mutation.kind() == MutationKind.APPEND || mutation.kind() == MutationKind.WRITE)
        && mutation.offset() == tailLength
        && mutation.offset() >= reach()
        && !truncatedSinceCheckpoint;
  }

  /**
   * Chooses where a payload is stored. A small one that will be fsynced goes into both files, so
   * that one fsync is enough.
   */
  private Place place(Mutation mutation, boolean inPlace, boolean syncExpected) {
    if (!inPlace) {
      return mutation.payloadBytes() > 0 ? Place.JOURNAL : Place.DATA_FILE;
    }
    boolean small = mutation.payloadBytes() <= SMALL_PAYLOAD;
    boolean synced = syncExpected || header.spec().durability() == Durability.SYNCED;
    return small && synced ? Place.BOTH : Place.DATA_FILE;
  }

  /** Whether the payload fills a gap. A stream of zeros is stored like any other. */
  private static boolean isPadding(Mutation mutation) {
    int bytes = mutation.payloadBytes();
    return bytes >= SparseWrites.PAGE
        && (mutation.kind() == MutationKind.WRITE || bytes < UNCACHED_PAYLOAD)
        && Zeros.areAll(mutation.payload());
  }

  private long reach() {
    // tailLength shrinks only through cut(), or through a TRUNCATE, after which nothing is written
    // directly to the data file.
    return Math.max(maxCommittedLength, tailLength);
  }

  /** Batches journal records and their payloads. A payload is written before its record. */
  final class Appender {
    private final Journal.Batch batch;
    private final ByteBuffer scratch;
    private final WriteBack writeBack;
    private final List<ByteBuffer> payloads = new ArrayList<>();
    private long payloadsAt;
    private long payloadsEnd;
    private int encoded;
    private boolean wroteData;

    Appender(ByteBuffer scratch, WriteBack writeBack) {
      this.writeBack = writeBack;
      this.scratch = scratch;
      this.batch = journal.batch(scratch);
    }

    /** Whether a payload has been written only to the data file. */
    boolean wroteData() {
      return wroteData;
    }

    /** Adds a mutation; its payload must stay as it is until {@link #flush}. */
    void add(Mutation mutation, boolean syncExpected) throws IOException {
      if (mutation.serial() != lastSerial + 1) {
        throw new IllegalStateException(
            "serial " + mutation.serial() + " after " + lastSerial + " in " + names.journal());
      }
      ByteBuffer payload = mutation.payload();
      int[] fragments =
          payload.hasRemaining()
              ? Fragments.of(mutation.offset(), payload, mutation.checksums())
              : Fragments.NONE;
      boolean inPlace = fitsInPlace(mutation);
      Place place = place(mutation, inPlace, syncExpected);
      Mutated entry = new Mutated(mutation, place, content.serial(), fragments);
      int size = JournalCodec.size(entry);
      if (encoded + size > scratch.capacity()) {
        flush();
      }
      encoded += size;
      if (inPlace) {
        if (isPadding(mutation)) {
          writePayloads();
          data.writeZeros(mutation.offset(), payload.remaining());
        } else {
          addPayload(mutation.offset(), payload);
        }
        wroteData |= place == Place.DATA_FILE;
      }
      long position = batch.add(entry, payload);
      track(mutation, fragments, place, position);
    }

    private void addPayload(long offset, ByteBuffer payload) throws IOException {
      if (!payloads.isEmpty() && payloadsEnd != offset) {
        writePayloads();
      }
      if (payloads.isEmpty()) {
        payloadsAt = offset;
      }
      payloads.add(payload.duplicate());
      payloadsEnd = offset + payload.remaining();
    }

    private void writePayloads() throws IOException {
      if (payloads.isEmpty()) {
        return;
      }
      writeBack.write(data, payloads.toArray(new ByteBuffer[0]), payloadsAt);
      payloads.clear();
    }

    /** Adds a record that is not a mutation. */
    void addOther(JournalRecord entry) throws IOException {
      int size = JournalCodec.size(entry);
      if (encoded + size > scratch.capacity()) {
        flush();
      }
      encoded += size;
      var _ = batch.add(entry, NOTHING);
    }

    /** Writes payloads, then records. */
    void flush() throws IOException {
      writePayloads();
      batch.flush();
      encoded = 0;
    }
  }

  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  /** Adds a new or replayed record to the uncommitted ones in memory. */
  void track(Mutation mutation, int[] fragments, Place place, long position) {
    long payloadAt =
        place == Place.JOURNAL
            ? position + JournalCodec.size(new Mutated(mutation, place, 0, fragments))
            : Pending.IN_PLACE;
    pending.add(Pending.of(mutation, fragments, payloadAt));
    advance(mutation, position);
  }

  /** Notes the position of a replayed record whose effect is already in the data file. */
  void trackApplied(Mutation mutation, long position) {
    maxCommittedLength = Math.max(maxCommittedLength, mutation.chunkLength());
    advance(mutation, position);
  }

  private void advance(Mutation mutation, long position) {
    positions.add(position);
    lastSerial = mutation.serial();
    tailLength = mutation.chunkLength();
    truncatedSinceCheckpoint |= mutation.kind() == MutationKind.TRUNCATE;
  }

  void promise(long version, Appender appender) throws IOException {
    promised = Math.max(promised, version);
    appender.addOther(new Promised(version));
  }

  void stand(Certainty newCertainty, boolean isLearner, Appender appender) throws IOException {
    certainty = newCertainty;
    learner = isLearner;
    appender.addOther(new Standing(newCertainty, isLearner));
  }

  // ---------------------------------------------------------------- commit

  /** Like {@link #commit(long, ByteBuffer)}, for a caller without a scratch buffer. */
  boolean commit(long serial) throws IOException {
    return commit(serial, ByteBuffer.allocate(pending.isEmpty() ? 0 : BlockTable.BLOCK));
  }

  /**
   * Makes all records up to the serial visible to readers.
   *
   * @param scratch holds at least one block
   * @return whether they include overwrites, which must be applied; see {@link #overwritten}
   */
  boolean commit(long serial, ByteBuffer scratch) throws IOException {
    boolean overwrites = publishTo(content, serial, touched, scratch);
    maxCommittedLength = Math.max(maxCommittedLength, content.length());
    while (!pending.isEmpty() && pending.peek().serial() <= serial) {
      Pending done = pending.remove();
      maxCommittedLength = Math.max(maxCommittedLength, done.chunkLength());
    }
    return overwrites;
  }

  /**
   * Returns the checksums of the blocks that committed overwrites have changed. The overwrites are
   * applied in three steps:
   *
   * <ol>
   *   <li>Fsync the data file and its directory.
   *   <li>{@linkplain #name Write} this record to the journal, and fsync the journal.
   *   <li>Change the data file.
   * </ol>
   *
   * <p>Recovery redoes the recorded overwrites and takes the rest of their blocks from the data
   * file. The first step keeps a power cut from losing that rest.
   */
  Applied overwritten() {
    BlockTable table = content.tableCopy();
    unjournaledBlocks.addAll(touched);
    touched.clear();
    int[] blocks =
        unjournaledBlocks.headSet(table.blocks()).stream().mapToInt(Integer::intValue).toArray();
    int[] crcs = new int[blocks.length];
    for (int i = 0; i < blocks.length; i++) {
      crcs[i] = table.crc(blocks[i]);
    }
    return new Applied(content.serial(), table.length(), blocks, crcs);
  }

  /** Appends the record to the journal, unless the journal already covers its serial. */
  void name(Applied entry) throws IOException {
    if (entry.serial() > named) {
      var _ = journal.append(entry);
      named = entry.serial();
      unjournaledBlocks.clear();
    }
  }

  /** Applies all committed overwrites synchronously. */
  void applyOverwritesNow() throws IOException {
    if (content.hasOverlays()) {
      syncDirectory();
      data.force();
      name(overwritten());
      journal.file().force();
      content.applyOverlays(content.newestOverlay());
    }
  }

  private boolean publishTo(
      ChunkContent target, long serial, NavigableSet<Integer> touched, ByteBuffer scratch)
      throws IOException {
    if (serial > lastSerial) {
      throw new IllegalStateException(
          "commit of " + serial + " above " + lastSerial + " in " + names.journal());
    }
    boolean overwrites = false;
    for (Pending record : pending) {
      if (record.serial() > serial) {
        break;
      }
      target.publish(record, journal.file(), touched, scratch);
      overwrites |= record.changesFile();
    }
    return overwrites;
  }

  /**
   * Returns the number of the newest committed overwrite, whether or not it has reached the data
   * file.
   */
  long newestOverlay() {
    return content.newestOverlay();
  }

  /** Applies overwrites to the data file. Their {@link Applied} record must be durable. */
  void applyOverlays(long throughNumber) throws IOException {
    content.applyOverlays(throughNumber);
  }

  /** CRC32C of the whole content as of a serial, which need not be committed. */
  int checksum(long serial, ByteBuffer scratch) throws IOException {
    if (serial < content.serial()) {
      throw new IllegalStateException(
          "checksum as of " + serial + " below " + content.serial() + " in " + names.journal());
    }
    ChunkContent then = content.fork();
    var _ = publishTo(then, serial, new TreeSet<>(), scratch);
    return then.tableCopy().contentChecksum();
  }

  // ---------------------------------------------------------------- journal truncation

  /** Drops all records above the serial; durable when it returns. */
  void cut(long serial, long length) throws IOException {
    if (serial < content.serial()) {
      throw new IllegalStateException(
          "cut to " + serial + " below " + content.serial() + " in " + names.journal());
    }
    var _ = journal.append(new JournalRecord.Cut(serial, length));
    Watermark mark = journal.watermark();
    if (mark.dataSerial() > serial) {
      // Lower the durable watermark, because the dropped serials will be reused for payload that is
      // not durable yet.
      journal.writeWatermark(mark.journalBytes(), serial);
    }
    journal.file().force();
    applyOverwritesNow();
    forget(serial, length);
    long end = expectedFileLength();
    if (data.size() > end) {
      data.truncate(end);
    }
  }

  /** Drops the records above the serial from the state in memory. */
  private void forget(long serial, long length) {
    while (!pending.isEmpty() && pending.getLast().serial() > serial) {
      pending.removeLast();
    }
    positions.cutTo((int) Math.min(positions.size(), serial - base));
    lastSerial = serial;
    tailLength = length;
    for (Pending record : pending) {
      maxCommittedLength = Math.max(maxCommittedLength, record.chunkLength());
    }
  }

  /**
   * The length that the data file should have at most: the committed bytes, plus uncommitted
   * payload that was written directly to it.
   */
  long expectedFileLength() {
    long end = content.length();
    for (Pending record : pending) {
      if (record.isInPlace()) {
        end = Math.max(end, record.offset() + record.length());
      }
    }
    return end;
  }

  // ---------------------------------------------------------------- reading back

  /**
   * Returns records with their payload. The result is empty if the journal does not reach back to
   * the serial, or a payload has been overwritten since.
   *
   * @throws CorruptBlockException if a payload is missing or corrupt
   */
  List<Mutation> readBack(long fromSerial, long maxBytes) throws IOException {
    List<Mutation> records = new ArrayList<>();
    if (fromSerial <= base) {
      return List.of();
    }
    long bytes = 0;
    for (long serial = fromSerial; serial <= lastSerial && bytes < maxBytes; serial++) {
      Mutated entry = readRecord(serial);
      Mutation mutation = entry.mutation();
      if (mutation.payloadBytes() > 0 && !entry.inside()) {
        ByteBuffer payload = readPlace(mutation);
        if (!Fragments.match(mutation.offset(), payload, entry.fragments())) {
          if (isOverwritten(mutation)) {
            return List.of();
          }
          throw new CorruptBlockException(
              names.data() + ": the payload of record " + serial + " does not match");
        }
        mutation = mutation.withPayload(payload);
      }
      records.add(mutation);
      bytes += 128 + mutation.payloadBytes();
    }
    return Collections.unmodifiableList(records);
  }

  /**
   * Whether a later record has overwritten or truncated a part of this one's payload. Only
   * committed records do that to the data file.
   */
  private boolean isOverwritten(Mutation mutation) throws IOException {
    long end = mutation.offset() + mutation.payloadBytes();
    for (long serial = mutation.serial() + 1; serial <= content.serial(); serial++) {
      Mutated entry = readRecord(serial);
      Mutation later = entry.mutation();
      boolean cuts = later.kind() == MutationKind.TRUNCATE && later.chunkLength() < end;
      boolean covers =
          entry.place() == Place.JOURNAL
              && later.offset() < end
              && later.offset() + later.payloadBytes() > mutation.offset();
      if (cuts || covers) {
        return true;
      }
    }
    return false;
  }

  private Mutated readRecord(long serial) throws IOException {
    long position = positions.get((int) (serial - base - 1));
    ByteBuffer prefix = Journal.read(journal.file(), position, JournalCodec.PREFIX);
    int size = JournalCodec.PREFIX + prefix.getInt(0);
    if (size > journal.end() - position || size < JournalCodec.PREFIX) {
      throw new CorruptBlockException(names.journal() + ": record " + serial + " is broken");
    }
    return readMutated(position, size, serial);
  }

  private Mutated readMutated(long position, int size, long serial) throws IOException {
    ByteBuffer bytes = Journal.read(journal.file(), position, size);
    if (JournalCodec.read(bytes, /* payloadWanted= */ true) instanceof Mutated entry
        && entry.mutation().serial() == serial) {
      return entry;
    }
    throw new CorruptBlockException(names.journal() + ": record " + serial + " is not there");
  }

  private ByteBuffer readPlace(Mutation mutation) throws IOException {
    ByteBuffer payload = ByteBuffer.allocate(mutation.payloadBytes());
    while (payload.hasRemaining()
        && data.read(payload, mutation.offset() + payload.position()) >= 0) {
      // A read may return fewer bytes than requested.
    }
    return payload.flip();
  }

  // ---------------------------------------------------------------- compaction

  /**
   * Replaces the journal by one that begins with this snapshot; durable when it returns.
   *
   * @param snapshot the state at the last serial that readers can see
   * @return the old journal, to be closed once no fsync of it is running
   */
  DiskFile compact(Snapshot snapshot, ByteBuffer scratch) throws IOException {
    if (snapshot.serial() != content.serial() || snapshot.lengthBytes() != content.length()) {
      throw new IllegalStateException(
          "compact at "
              + snapshot.serial()
              + ", but "
              + content.serial()
              + " is published in "
              + names.journal());
    }
    journal.file().force();
    applyOverwritesNow();
    data.force();
    String fresh = names.journal() + ChunkNames.NEW;
    disk.delete(fresh);
    DiskFile file = openFiles.open(fresh, names.journal(), /* create= */ true);
    try (var _ = openFiles.closeUnlessRenamed(file)) {
      return compactInto(file, fresh, snapshot, scratch);
    }
  }

  private DiskFile compactInto(DiskFile file, String fresh, Snapshot snapshot, ByteBuffer scratch)
      throws IOException {
    Journal next = Journal.create(file, header);
    Journal.Batch batch = next.batch(scratch);
    var _ = batch.add(new Checkpoint(snapshot, content.tableCopy().toArray()), NOTHING);
    var _ = batch.add(new Promised(promised), NOTHING);
    var _ = batch.add(new Standing(certainty, learner), NOTHING);
    List<Pending> moved = new ArrayList<>();
    LongList movedTo = moveAbove(snapshot.serial(), batch, moved);
    batch.flush();
    // The data file was just fsynced, so the uncommitted payload in it is durable too.
    next.writeWatermark(next.end(), lastSerial);
    file.force();
    disk.rename(fresh, names.journal());
    disk.forceFolder(names.folder());
    openFiles.renamed(file);
    Journal before = journal;
    journal = next;
    base = snapshot.serial();
    positions = movedTo;
    pending
        .clear(); // Changed only now, because the old journal stays in use if a step above fails.
    pending.addAll(moved);
    maxCommittedLength = snapshot.lengthBytes();
    truncatedSinceCheckpoint = pending.stream().anyMatch(p -> p.kind() == MutationKind.TRUNCATE);
    touched.clear();
    unjournaledBlocks.clear();
    named = base;
    content.journalReplaced();
    return before.file();
  }

  private LongList moveAbove(long serial, Journal.Batch batch, List<Pending> stay)
      throws IOException {
    LongList moved = new LongList();
    Iterator<Pending> rest = pending.iterator();
    for (long next = serial + 1; next <= lastSerial; next++) {
      Pending record = rest.next();
      long position = positions.get((int) (next - base - 1));
      ByteBuffer prefix = Journal.read(journal.file(), position, JournalCodec.PREFIX);
      Mutated entry = readMutated(position, JournalCodec.PREFIX + prefix.getInt(0), next);
      long at = batch.add(entry, entry.mutation().payload());
      moved.add(at);
      long payloadAt =
          entry.place() == Place.JOURNAL ? at + JournalCodec.size(entry) : Pending.IN_PLACE;
      stay.add(Pending.of(entry.mutation(), record.fragments(), payloadAt));
    }
    return moved;
  }

  /** Notes that the files' directory entries may not be durable. */
  public void markDirectoryUnsynced() {
    directorySynced = false;
  }

  /** Notes that the whole file system has been flushed. */
  void markDirectorySynced() {
    directorySynced = true;
  }

  /** Fsyncs the directory if necessary, so that the files' names survive a power failure. */
  void syncDirectory() throws IOException {
    if (!directorySynced) {
      disk.forceFolder(names.folder());
      directorySynced = true;
    }
  }

  /**
   * Fails if one of the files has been deleted. Writes through an open descriptor would not notice
   * that.
   */
  void checkFilesExist() throws IOException {
    for (String name : List.of(names.data(), names.journal())) {
      if (!disk.exists(name)) {
        throw new IOException(name + " was deleted while it was in use");
      }
    }
  }

  public void close() throws IOException {
    data.close();
    journal.file().close();
  }
}
