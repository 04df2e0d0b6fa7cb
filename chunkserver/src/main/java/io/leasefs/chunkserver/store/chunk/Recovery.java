package io.leasefs.chunkserver.store.chunk;

import io.leasefs.chunkserver.replica.ReplicaImage;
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
import io.leasefs.chunkserver.store.journal.JournalReader;
import io.leasefs.chunkserver.store.journal.JournalRecord;
import io.leasefs.chunkserver.store.journal.JournalRecord.Applied;
import io.leasefs.chunkserver.store.journal.JournalRecord.Checkpoint;
import io.leasefs.chunkserver.store.journal.JournalRecord.Cut;
import io.leasefs.chunkserver.store.journal.JournalRecord.Mutated;
import io.leasefs.chunkserver.store.journal.JournalRecord.Place;
import io.leasefs.chunkserver.store.journal.JournalRecord.Promised;
import io.leasefs.chunkserver.store.journal.JournalRecord.Standing;
import io.leasefs.chunkserver.store.journal.SparseWrites;
import io.leasefs.chunkserver.store.journal.UnreadableJournalException;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Loops;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers one replica after a restart. Reads the journal, checks it for corruption, redoes
 * overwrites, truncates what was never acknowledged, and decides whether acknowledged writes may be
 * missing.
 *
 * <p>The journal ends at the first record that is invalid or whose payload is missing from the data
 * file. Below the watermark, up to which the journal is known to have been fsynced, that is
 * corruption. Above it, a process crash can only leave a partly written record at the end of the
 * file, and anything else is corruption. After a power cut the lost records may have been
 * acknowledged, so the replica is marked as uncertain. A promise among them is restored from the
 * watermark.
 *
 * <p>An instance is used once, and blocks on the disk.
 */
public final class Recovery {
  private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);

  public record Recovered(ChunkFile file, ReplicaImage image, boolean damaged) {}

  private record Entry(Mutated record, long position) {
    Mutation mutation() {
      return record.mutation();
    }

    boolean isInPlace() {
      return mutation().payloadBytes() > 0
          && ChunkContent.changes(mutation().kind())
          && record.place() != Place.JOURNAL;
    }

    boolean changesFile() {
      return mutation().kind() == MutationKind.TRUNCATE
          || (record.place() == Place.JOURNAL && ChunkContent.changes(mutation().kind()));
    }

    long end() {
      return mutation().offset() + mutation().payloadBytes();
    }
  }

  private final Disk disk;
  private final DescriptorCache openFiles;
  private final ChunkNames names;
  private final boolean powerCut;

  // State read from the journal.
  private @Nullable JournalHeader header;
  private Watermark watermark = Watermark.NONE;
  private Snapshot snapshot = ReplicaImage.emptySnapshot();
  private int[] blockCrcs = {};
  private final List<Entry> tail = new ArrayList<>();
  private final List<Applied> applied = new ArrayList<>();
  private long promised = 1;
  private Standing standing = new Standing(Certainty.CERTAIN, /* learner= */ false);
  private long committed;
  private long end;
  private boolean brokenTail;
  private boolean lostTail;
  private @Nullable String corruption;

  /**
   * Whether every payload is verified, instead of only those that a power cut may have lost. Set by
   * {@link #verifyMarked}.
   */
  private boolean verifying;

  /**
   * Prepares the recovery of one replica.
   *
   * @param powerCut whether the kernel has restarted since this disk was last written, without a
   *     clean stop
   * @param failure a known reason not to trust the replica, whatever its files contain; or null
   */
  public Recovery(
      Disk disk,
      DescriptorCache openFiles,
      ChunkHandle handle,
      boolean powerCut,
      @Nullable String failure) {
    this.disk = disk;
    this.openFiles = openFiles;
    this.names = new ChunkNames(handle);
    this.powerCut = powerCut;
    this.corruption = failure;
  }

  /**
   * Opens the replica. A corrupt one is opened read-only, as far as it can be read.
   *
   * @throws IOException if the header cannot be read, or the disk fails
   */
  public Recovered open() throws IOException {
    DiskFile journalFile = openFiles.lazy(names.journal());
    DiskFile data = openFiles.lazy(names.data());
    try {
      return open(data, journalFile);
    } catch (IOException | RuntimeException e) {
      DescriptorCache.closeQuietly(data);
      DescriptorCache.closeQuietly(journalFile);
      throw e;
    }
  }

  private Recovered open(DiskFile data, DiskFile journalFile) throws IOException {
    boolean dataMissing = !disk.exists(names.data());
    if (dataMissing) {
      openFiles.create(names.data()).close();
    }
    long size = journalFile.size();
    readJournal(journalFile, size);
    if (disk.exists(names.failed())) {
      markCorrupt("an earlier write or fsync failed");
    }
    if (corruption == null) {
      findLostPayload(data);
    }
    return corruption == null
        ? replayOrMarkCorrupt(data, journalFile)
        : asDamaged(data, journalFile);
  }

  /** Whether the journal is intact and, if required, ends in a seal. Writes nothing. */
  boolean hasIntactJournal(boolean requireSeal) throws IOException {
    try (DiskFile journalFile = openFiles.lazy(names.journal())) {
      readJournal(journalFile, journalFile.size());
    }
    return corruption == null && (!requireSeal || (endsSealed() && !brokenTail));
  }

  /**
   * Recovers a replica in spite of its failure mark, and checks every byte against its checksum. An
   * open replica is recorded as uncertain, because nothing proves that its last record is the last
   * one it acknowledged.
   *
   * @return whether everything matches
   */
  boolean verifyMarked() throws IOException {
    verifying = true;
    try (DiskFile journalFile = openFiles.lazy(names.journal());
        DiskFile data = openFiles.lazy(names.data())) {
      readJournal(journalFile, journalFile.size());
      if (corruption == null) {
        findLostPayload(data);
      }
      if (corruption != null) {
        return false;
      }
      BlockTable table = replayOrMarkCorrupt(data, journalFile).file().content().tableCopy();
      verify(data, table, new TreeSet<>(IntStream.range(0, table.blocks()).boxed().toList()));
      data.force();
      return corruption == null;
    }
  }

  // ---------------------------------------------------------------- reading

  private void readJournal(DiskFile file, long size) throws IOException {
    if (size < JournalCodec.RECORDS_AT) {
      throw new UnreadableJournalException(names.journal() + ": the journal's header is truncated");
    }
    ByteBuffer head = Journal.read(file, 0, JournalCodec.RECORDS_AT);
    header = JournalCodec.readHeader(head.slice(0, JournalCodec.SECTOR), names.journal());
    if (!header.spec().handle().equals(names.handle())) {
      throw new UnreadableJournalException(
          names.journal() + ": is the journal of chunk " + header.spec().handle());
    }
    try {
      watermark =
          JournalCodec.readWatermarks(head.slice(JournalCodec.SECTOR, 2 * JournalCodec.SECTOR));
    } catch (IOException e) {
      markCorrupt(String.valueOf(e.getMessage()));
    }
    end = JournalCodec.RECORDS_AT;
    JournalReader reader = new JournalReader(file, size);
    while (end < size) {
      JournalRecord record;
      int recordSize;
      try {
        recordSize = reader.size(end);
        record = reader.read(end, recordSize);
        accept(record);
      } catch (CorruptBlockException e) {
        brokenTail = true;
        LOG.warn(
            "journal ends in an invalid record chunk={} at={} of={} why={}",
            names.handle(),
            end,
            size,
            e.getMessage());
        if (!powerCut && !reader.isTorn(end)) {
          markCorrupt(
              "the complete record at " + end + " is invalid, although there was no power cut");
        }
        break;
      }
      end += recordSize;
    }
    if (end < watermark.journalBytes()) {
      markCorrupt(
          "the journal is corrupt at " + end + ", below its watermark " + watermark.journalBytes());
    }
  }

  private void accept(JournalRecord record) throws CorruptBlockException {
    if (!record.isWithinLimits()) {
      // The checksum matches, so a power cut cannot be the cause.
      markCorrupt("the record at " + end + " has an impossible length or offset");
      throw new CorruptBlockException("an impossible length or offset");
    }
    switch (record) {
      case Mutated mutated -> accept(mutated);
      case Promised promise -> promised = Math.max(promised, promise.version());
      case Cut cut -> {
        cutTo(cut.serial());
        // A log is truncated below its commit point only after a power cut has lost committed
        // records.
        committed = Math.min(committed, cut.serial());
      }
      case Applied batch -> {
        applied.add(batch);
        committed = Math.max(committed, batch.serial());
      }
      case Standing newStanding -> standing = newStanding;
      case Checkpoint checkpoint -> {
        snapshot = checkpoint.snapshot();
        blockCrcs = checkpoint.blockCrcs();
        committed = snapshot.serial();
        promised = Math.max(promised, snapshot.accepted());
      }
    }
  }

  private void accept(Mutated mutated) throws CorruptBlockException {
    if (mutated.mutation().serial() != lastSerial() + 1) {
      throw new CorruptBlockException(
          "serial " + mutated.mutation().serial() + " after " + lastSerial());
    }
    tail.add(new Entry(mutated, end));
    committed = Math.max(committed, mutated.committedSerial());
    if (mutated.mutation().kind() == MutationKind.VERSION_START) {
      promised = Math.max(promised, mutated.mutation().version());
    }
  }

  private long lastSerial() {
    return snapshot.serial() + tail.size();
  }

  private void cutTo(long serial) {
    while (lastSerial() > serial && !tail.isEmpty()) {
      tail.remove(tail.size() - 1);
    }
  }

  private void markCorrupt(String reason) {
    if (corruption == null) {
      corruption = reason;
      LOG.error("replica is corrupt chunk={} why={}", names.handle(), reason);
    }
  }

  // ---------------------------------------------------------------- payload in the data file

  private long appliedSerial() {
    long serial = snapshot.serial();
    for (Applied batch : applied) {
      serial = Math.max(serial, batch.serial());
    }
    return serial;
  }

  /** Truncates the log at the first record whose payload did not survive a power cut. */
  private void findLostPayload(DiskFile data) throws IOException {
    long size = data.size();
    // The content was synced before the checkpoint, so only a truncation can have shortened it.
    long checkpointed = snapshot.lengthBytes();
    long through = appliedSerial();
    for (Entry entry : tail) {
      if (entry.mutation().kind() == MutationKind.TRUNCATE
          && entry.mutation().serial() <= through) {
        checkpointed = Math.min(checkpointed, entry.mutation().offset());
      }
    }
    if (size < checkpointed) {
      markCorrupt("the data file has " + size + " of " + checkpointed + " bytes");
      return;
    }
    for (Entry entry : tail) {
      if (entry.isInPlace() && entry.record().place() != Place.BOTH && isLost(data, size, entry)) {
        lose(entry.mutation().serial());
        return;
      }
    }
  }

  /**
   * Whether part of the payload is missing and no later overwrite has replaced it. Payload is
   * written before its record, so only a power cut can lose it; otherwise only the file size is
   * checked.
   */
  private boolean isLost(DiskFile data, long size, Entry entry) throws IOException {
    long serial = entry.mutation().serial();
    boolean suspect = powerCut && serial > watermark.dataSerial();
    suspect |= verifying;
    long offset = entry.mutation().offset();
    int length = entry.mutation().payloadBytes();
    if (!suspect && size >= entry.end()) {
      return false;
    }
    TreeSet<Integer> replaced = new TreeSet<>();
    long truncatedAt = Long.MAX_VALUE;
    for (Applied batch : applied) {
      if (batch.serial() > serial) {
        for (int block : batch.blocks()) {
          replaced.add(block);
        }
      }
    }
    for (Entry later : tail) {
      if (later.mutation().kind() == MutationKind.TRUNCATE
          && later.mutation().serial() > serial
          && later.mutation().serial() <= appliedSerial()) {
        truncatedAt = Math.min(truncatedAt, later.mutation().offset());
      }
    }
    int at = 0;
    for (int fragment : entry.record().fragments()) {
      int part = Fragments.lengthAt(offset, length, at);
      long from = offset + at;
      at += part;
      if (from + part > truncatedAt || replaced.contains((int) (from / BlockTable.BLOCK))) {
        continue; // This part has been overwritten or truncated since. Its block is verified once
        // the overwrites have been redone.
      }
      if (from + part > size
          || (suspect && Crc32c.of(Journal.read(data, from, part)) != fragment)) {
        return true;
      }
    }
    return false;
  }

  private void lose(long serial) {
    boolean mayBeLost = powerCut && serial > watermark.dataSerial() && serial > appliedSerial();
    if (!mayBeLost) {
      markCorrupt("the payload of record " + serial + " is lost");
      return;
    }
    if (serial <= committed && requireHeader().spec().durability() == Durability.SYNCED) {
      markCorrupt("the payload of record " + serial + " was fsynced and is lost");
      return;
    }
    LOG.warn(
        "power cut lost records chunk={} from={} to={} committed={}",
        names.handle(),
        serial,
        lastSerial(),
        committed);
    cutTo(serial - 1);
    committed = Math.min(committed, serial - 1);
    lostTail = true;
  }

  private JournalHeader requireHeader() {
    if (header == null) {
      throw new IllegalStateException("no header of " + names.journal());
    }
    return header;
  }

  // ---------------------------------------------------------------- replay

  /** Replays the journal. Inconsistent records fail this replica, not the server's startup. */
  private Recovered replayOrMarkCorrupt(DiskFile data, DiskFile journalFile) throws IOException {
    try {
      return replay(data, journalFile);
    } catch (IllegalArgumentException | IllegalStateException | IndexOutOfBoundsException e) {
      markCorrupt("the journal cannot be replayed: " + e);
      return asDamaged(data, journalFile);
    }
  }

  private Recovered replay(DiskFile data, DiskFile journalFile) throws IOException {
    Journal journal = new Journal(journalFile, end, watermark);
    Standing newStanding = decideStanding();
    boolean changed = brokenTail;
    if (!newStanding.equals(standing)) {
      var _ = journal.append(newStanding);
      changed = true;
      if (brokenTail || lostTail) {
        // Make the uncertain mark durable before removing the evidence for it. Recovery may be
        // interrupted here, for example by a full disk.
        journalFile.force();
      }
    }
    if (brokenTail) {
      journalFile.truncate(journal.end());
    }
    if (lostTail) {
      var _ = journal.append(new Cut(lastSerial(), tailLength()));
      changed = true;
    }
    if (watermark.promised() > promised) {
      promised = watermark.promised();
      var _ = journal.append(new Promised(promised));
      changed = true;
    }
    boolean dataFileShort = isDataFileShort(data);
    redo(data, journal.file(), dataFileShort);
    changed |= dataFileShort;
    // Packing deletes the journal, from which the overwrites have just been redone.
    changed |= tail.stream().anyMatch(Entry::changesFile);
    ChunkContent content = contentAtApplied(data);
    if (corruption != null) {
      return asDamaged(data, journalFile);
    }
    ChunkFile file = file(data, journal, content, newStanding);
    for (Entry entry : tail) {
      if (entry.mutation().serial() <= content.serial()) {
        file.trackApplied(entry.mutation(), entry.position());
      } else {
        file.track(
            entry.mutation(), entry.record().fragments(), entry.record().place(), entry.position());
      }
    }
    long expected = file.expectedFileLength();
    if (data.size() > expected) {
      data.truncate(expected);
      changed = true;
    }
    try {
      if (file.commit(Math.max(committed, content.serial()))) {
        file.applyOverwritesNow();
      }
    } catch (CorruptBlockException e) {
      markCorrupt(String.valueOf(e.getMessage()));
      return asDamaged(data, journalFile);
    }
    // Writes that a killed process had not synced are only in the page cache. From now on they
    // count as stored, promises in particular, so they must survive the next power cut.
    boolean unforced =
        journal.end() > journal.watermark().journalBytes()
            || file.lastSerial() > journal.watermark().dataSerial();
    if (changed || unforced) {
      data.force();
      journal.rewriteUnforced();
      journal.file().force();
    }
    // A process may also have been killed between renaming a synced journal and syncing its name.
    file.syncDirectory();
    return new Recovered(file, image(newStanding), /* damaged= */ false);
  }

  /**
   * Decides whether the replica may have lost acknowledged writes, which makes it uncertain
   * (protocol, section 6).
   */
  private Standing decideStanding() {
    boolean replicated = requireHeader().spec().durability() == Durability.REPLICATED;
    boolean uncertain = powerCut && (brokenTail || lostTail || (replicated && !endsSealed()));
    uncertain |= verifying && (brokenTail || !endsSealed());
    Certainty before = standing.certainty();
    return new Standing(
        uncertain && before == Certainty.CERTAIN ? Certainty.UNCERTAIN : before,
        standing.learner());
  }

  private boolean endsSealed() {
    return image(standing).endsInSeal();
  }

  private long tailLength() {
    return tail.isEmpty()
        ? snapshot.lengthBytes()
        : tail.get(tail.size() - 1).mutation().chunkLength();
  }

  /**
   * Whether the data file is too short for payload that was written to both files. Payload is
   * written before its record, so a process crash cannot cause this: the file has lost data.
   */
  private boolean isDataFileShort(DiskFile data) throws IOException {
    long size = data.size();
    for (Entry entry : tail) {
      if (entry.isInPlace() && entry.record().place() == Place.BOTH && entry.end() > size) {
        return true;
      }
    }
    return false;
  }

  /**
   * Redoes, in order, the overwrites that may have been interrupted. After a power cut, or if the
   * data file is too short, also rewrites payload that was written to both files, because only the
   * journal was fsynced.
   */
  private void redo(DiskFile data, DiskFile journal, boolean dataFileShort) throws IOException {
    boolean redoDuplicated = powerCut || dataFileShort || verifying;
    long through = appliedSerial();
    for (Entry entry : tail) {
      boolean overwrite = entry.changesFile() && entry.mutation().serial() <= through;
      boolean duplicated =
          redoDuplicated && entry.isInPlace() && entry.record().place() == Place.BOTH;
      if (overwrite && entry.mutation().kind() == MutationKind.TRUNCATE) {
        if (data.size() > entry.mutation().offset()) {
          data.truncate(entry.mutation().offset());
        }
      } else if (overwrite || duplicated) {
        long at = entry.position() + JournalCodec.size(entry.record());
        SparseWrites.write(
            data,
            Journal.read(journal, at, entry.mutation().payloadBytes()),
            entry.mutation().offset());
      }
    }
  }

  /** Rebuilds the length and block checksums as of the last {@link Applied} record. */
  private ChunkContent contentAtApplied(DiskFile data) throws IOException {
    BlockTable table = new BlockTable(snapshot.lengthBytes(), blockCrcs);
    TreeSet<Integer> overwritten = new TreeSet<>();
    int next = 0;
    long serial = snapshot.serial();
    for (Applied batch : applied) {
      for (; next < tail.size() && tail.get(next).mutation().serial() <= batch.serial(); next++) {
        Entry entry = tail.get(next);
        if (entry.isInPlace()) {
          table.append(entry.mutation().payloadBytes(), entry.record().fragments());
        } else {
          table.resize(entry.mutation().chunkLength());
        }
      }
      if (table.length() != batch.lengthBytes()) {
        markCorrupt("the length at serial " + batch.serial() + " is " + table.length());
        break;
      }
      for (int i = 0; i < batch.blocks().length; i++) {
        table.set(batch.blocks()[i], batch.crcs()[i]);
        overwritten.add(batch.blocks()[i]);
      }
      serial = batch.serial();
    }
    verify(data, table, overwritten);
    return new ChunkContent(data, table, serial);
  }

  private void verify(DiskFile data, BlockTable table, NavigableSet<Integer> blocks)
      throws IOException {
    for (int block : blocks.headSet(table.blocks())) {
      ByteBuffer bytes = ByteBuffer.allocate(table.lengthOf(block));
      long start = (long) block * BlockTable.BLOCK;
      while (bytes.hasRemaining() && data.read(bytes, start + bytes.position()) >= 0) {
        // A read may return fewer bytes than requested.
      }
      if (bytes.hasRemaining() || Crc32c.of(bytes.flip()) != table.crc(block)) {
        markCorrupt("block " + block + " does not match its checksum");
      }
    }
  }

  private ChunkFile file(
      DiskFile data, Journal journal, ChunkContent content, Standing newStanding) {
    ChunkFile file =
        new ChunkFile(
            disk,
            openFiles,
            requireHeader(),
            data,
            journal,
            content,
            newStanding,
            promised,
            snapshot);
    file.markDirectoryUnsynced();
    return file;
  }

  private ReplicaImage image(Standing newStanding) {

    return new ReplicaImage(
        requireHeader().spec(),
        requireHeader().self(),
        promised,
        newStanding.learner(),
        newStanding.certainty(),
        snapshot,
        Math.min(Math.max(committed, snapshot.serial()), lastSerial()),
        Loops.map(tail, Entry::mutation));
  }

  /** Opens the replica as damaged, without changing its files. */
  private Recovered asDamaged(DiskFile data, DiskFile journalFile) {
    Standing damaged = new Standing(Certainty.DAMAGED, standing.learner());
    ChunkContent content =
        new ChunkContent(
            data, new BlockTable(snapshot.lengthBytes(), blockCrcs), snapshot.serial());
    ChunkFile file = file(data, new Journal(journalFile, end, watermark), content, damaged);
    return new Recovered(file, image(damaged), /* damaged= */ true);
  }
}
