package io.leasefs.chunkserver.store.chunk;

import static io.leasefs.chunkserver.store.journal.BlockTable.BLOCK;

import io.leasefs.chunkserver.pack.PackEntry;
import io.leasefs.chunkserver.pack.PackRecord;
import io.leasefs.chunkserver.pack.PackStore;
import io.leasefs.chunkserver.pack.SealedSummary;
import io.leasefs.chunkserver.replica.ReplicaImage;
import io.leasefs.chunkserver.replica.ReplicaImage.SealPoint;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.chunkserver.store.directory.DescriptorCache;
import io.leasefs.chunkserver.store.directory.DiskErrors;
import io.leasefs.chunkserver.store.journal.BlockTable;
import io.leasefs.chunkserver.store.journal.ChunkContent;
import io.leasefs.chunkserver.store.journal.CorruptBlockException;
import io.leasefs.chunkserver.store.journal.Journal;
import io.leasefs.chunkserver.store.journal.JournalCodec;
import io.leasefs.chunkserver.store.journal.JournalRecord.Checkpoint;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A short-lived view of a replica in the pack store; its checksums are read when first needed. Its
 * pack record holds the same data as a journal checkpoint: the block checksums and the snapshot of
 * the protocol state, which includes the deduplication table. Thread-safe.
 */
public final class SealedReplica implements ReplicaContent {
  private interface PackRead<T> {
    T from(PackEntry entry) throws IOException;
  }

  private final PackStore packs;
  private final DescriptorCache openFiles;
  private final Member self;
  private final SealedSummary summary;
  private final boolean corrupt;
  private volatile PackEntry entry;
  private volatile @Nullable Checkpoint checkpoint;

  public SealedReplica(
      PackStore packs, DescriptorCache openFiles, Member self, PackEntry entry, boolean corrupt) {
    this.packs = packs;
    this.openFiles = openFiles;
    this.self = self;
    this.summary = entry.summary();
    this.entry = entry;
    this.corrupt = corrupt;
  }

  /**
   * Encodes a sealed replica. Its image must have no records after the snapshot.
   *
   * @param content null if it stays in the chunk's data file
   */
  public static PackRecord toRecord(
      ReplicaImage image, int[] blockCrcs, @Nullable ByteBuffer content) {
    Snapshot snapshot = image.snapshot();
    SealedSummary summary =
        new SealedSummary(
            image.spec(),
            image.self().replica(),
            Math.max(image.promised(), snapshot.accepted()),
            snapshot.accepted(),
            snapshot.serial(),
            snapshot.seal().flatMap(SealPoint::seal).orElseThrow(),
            image.certainty() != Certainty.CERTAIN,
            content != null);
    Checkpoint checkpoint = new Checkpoint(snapshot, blockCrcs);
    ByteBuffer state = ByteBuffer.allocate(JournalCodec.size(checkpoint));
    JournalCodec.write(checkpoint, state);
    return PackRecord.of(summary, state.flip(), content == null ? ByteBuffer.allocate(0) : content);
  }

  public ReplicaReport report() {
    return summary.report(self.disk(), corrupt);
  }

  /** Whether the replica was known to be corrupt when this view was made. */
  public boolean isCorrupt() {
    return corrupt;
  }

  /** Reads the persistent state from which the replica's state machine can be restored. */
  public ReplicaImage image() throws IOException {
    return image(
        summary.uncertain() ? Certainty.UNCERTAIN : Certainty.CERTAIN, checkpoint().snapshot());
  }

  private ReplicaImage image(Certainty certainty, Snapshot snapshot) {
    return ReplicaImage.committed(summary.spec(), self, summary.promised(), certainty, snapshot);
  }

  /** An image built from the index entry alone, for a replica whose state cannot be read. */
  public ReplicaImage damagedImage() {
    return image(
        Certainty.DAMAGED,
        WholeChunk.snapshot(summary.serial(), summary.accepted(), summary.seal()));
  }

  @Override
  public ReadPart read(long offset, int maxBytes, long limit, IntFunction<ByteBuffer> buffers)
      throws IOException {
    long end = Math.min(Math.min(committedLength(), limit), offset + maxBytes);
    if (end <= offset) {
      return new ReadPart(offset, Checksums.NONE, ByteBuffer.allocate(0));
    }
    int first = (int) (offset / BLOCK);
    long start = (long) first * BLOCK;
    int count = (int) (Math.min(committedLength(), (long) BlockTable.blocks(end) * BLOCK) - start);
    ByteBuffer bytes = buffers.apply(count).clear().limit(count);
    try {
      // If the chunk has a single block, its checksum is the chunk's, so the block checksums need
      // not be read.
      int[] crcs =
          committedLength() <= BLOCK
              ? new int[] {checksum()}
              : Arrays.copyOfRange(checkpoint().blockCrcs(), first, BlockTable.blocks(end));
      readUnverified(bytes, start);
      return ChunkContent.verified("sealed content", crcs, bytes, offset, end);
    } catch (CorruptBlockException | EOFException e) {
      if (isMovedOrDeleted()) {
        throw e;
      }
      throw DiskErrors.corrupt(handle(), e);
    }
  }

  /** Also verifies the protocol state in the pack record. */
  @Override
  public List<Long> badBlocks(long firstBlock, long blocks) throws IOException {
    var _ = checkpoint();
    return ReplicaContent.super.badBlocks(firstBlock, blocks);
  }

  /** Fills the target without moving its position. */
  public void readUnverified(ByteBuffer target, long offset) throws IOException {
    if (isPacked()) {
      var _ =
          readPack(at -> {
            packs.readContent(at, target.duplicate(), offset);
            return target;
          });
    } else {
      try (DiskFile data = openFiles.lazy(new ChunkNames(handle()).data())) {
        Journal.readFully(data, offset, target.duplicate());
      } catch (IOException e) {
        throw CorruptBlockException.ifBadSector(e);
      }
    }
  }

  public Checkpoint checkpoint() throws IOException {
    Checkpoint known = checkpoint;
    if (known == null) {
      ByteBuffer state =
          readPack(packs::readState)
              .orElseThrow(() ->
                  new CorruptBlockException(
                      "the record of chunk "
                          + handle()
                          + " in pack "
                          + entry.pack()
                          + " is corrupt"));
      known = (Checkpoint) JournalCodec.read(state, /* payloadWanted= */ false);
      requireMatchesSeal(known.blockCrcs());
      checkpoint = known;
    }
    return known;
  }

  /**
   * Release 0.5 could store a copy whose bytes are older than its seal. Each block of such a
   * replica matches its own checksum, so only this comparison exposes it.
   */
  private void requireMatchesSeal(int[] blockCrcs) throws CorruptBlockException {
    if (blockCrcs.length != BlockTable.blocks(committedLength())
        || new BlockTable(committedLength(), blockCrcs).contentChecksum() != checksum()) {
      throw new CorruptBlockException(
          "the block checksums of chunk " + handle() + " do not match its seal");
    }
  }

  /** Reads from the pack record, and retries at its new position if compaction has moved it. */
  private <T> T readPack(PackRead<T> read) throws IOException {
    while (true) {
      PackEntry tried = entry;
      try {
        return read.from(tried);
      } catch (IOException e) {
        PackEntry moved = packs.find(handle());
        if (moved == null || moved.equals(tried) || !moved.summary().equals(summary)) {
          throw CorruptBlockException.ifBadSector(e);
        }
        entry = moved;
      }
    }
  }

  /** Makes the replica durable if it is not yet. */
  public void force() throws IOException {
    packs.force(entry);
  }

  public boolean isPacked() {
    return summary.packed();
  }

  @Override
  public ChunkHandle handle() {
    return summary.spec().handle();
  }

  @Override
  public ReplicaId replica() {
    return summary.replica();
  }

  @Override
  public long committedLength() {
    return summary.seal().lengthBytes();
  }

  @Override
  public long committedSerial() {
    return summary.serial();
  }

  @Override
  public long overwriteEpoch() {
    return 0;
  }

  @Override
  public BlockTable blocks() throws IOException {
    return new BlockTable(committedLength(), checkpoint().blockCrcs().clone());
  }

  @Override
  public int checksum() {
    return summary.seal().checksum();
  }

  @Override
  public boolean isMovedOrDeleted() {
    PackEntry now = packs.find(handle());
    return now == null || !now.summary().equals(summary);
  }
}
