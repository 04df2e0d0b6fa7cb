package io.leasefs.chunkserver.store;

import io.leasefs.chunkserver.replica.ReplicaImage;
import io.leasefs.chunkserver.store.chunk.ActionQueue;
import io.leasefs.chunkserver.store.chunk.ChunkFile;
import io.leasefs.chunkserver.store.chunk.Recovery;
import io.leasefs.chunkserver.store.chunk.SealedReplica;
import io.leasefs.chunkserver.store.chunk.WriteBack;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.chunkserver.store.directory.DescriptorCache;
import io.leasefs.chunkserver.store.directory.DiskRecord;
import io.leasefs.chunkserver.store.journal.BlockTable;
import io.leasefs.chunkserver.store.journal.ChunkContent;
import io.leasefs.chunkserver.store.journal.CorruptBlockException;
import io.leasefs.chunkserver.store.journal.Journal;
import io.leasefs.chunkserver.store.journal.JournalHeader;
import io.leasefs.chunkserver.store.journal.JournalRecord.Checkpoint;
import io.leasefs.chunkserver.store.journal.JournalRecord.Promised;
import io.leasefs.chunkserver.store.journal.JournalRecord.Standing;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.checksum.Zeros;
import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.server.disk.ForceQueue;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Creates, opens and deletes the data file and journal of a replica. Thread-safe; blocks on the
 * disk.
 */
final class ReplicaFiles {
  private final ChunkStore.Dependencies with;
  private final Disk disk;
  private final DescriptorCache openFiles;
  private final DiskRecord record;
  private final ForceQueue forces;
  private final WriteBack writeBack;
  private final BufferPool scratchPool = BufferPool.direct(64 << 10, 64);

  ReplicaFiles(
      ChunkStore.Dependencies with,
      DescriptorCache openFiles,
      DiskRecord record,
      WriteBack writeBack) {
    this.writeBack = writeBack;
    this.with = with;
    this.disk = with.disk();
    this.openFiles = openFiles;
    this.record = record;
    this.forces = new ForceQueue(with.executor(), with.parallelForces());
  }

  /**
   * Creates an empty replica. Its directory entries become durable with the first fsync or flush.
   */
  StoredChunk create(ReplicaImage image) throws IOException {
    ChunkNames names = new ChunkNames(image.spec().handle());
    DiskFile data = openFiles.create(names.data());
    try {
      ChunkFile file = file(image, data, firstJournal(names, image), new BlockTable());
      file.markDirectoryUnsynced();
      return stored(image, file, /* damaged= */ false);
    } catch (IOException e) {
      DescriptorCache.closeQuietly(data);
      throw e;
    }
  }

  /**
   * Creates a new replica's journal. One without records stands for a replica that has lost
   * nothing. For an uncertain replica it is therefore written under a temporary name, and renamed
   * once the record that says so is durable.
   */
  private Journal firstJournal(ChunkNames names, ReplicaImage image) throws IOException {
    if (image.certainty() == Certainty.CERTAIN) {
      DiskFile file = openFiles.create(names.journal());
      try {
        return Journal.create(file, header(image));
      } catch (IOException e) {
        DescriptorCache.closeQuietly(file);
        throw e;
      }
    }
    DiskFile file = openNewJournal(names);
    try (var _ = openFiles.closeUnlessRenamed(file)) {
      Journal journal = Journal.create(file, header(image));
      var _ = journal.append(standing(image));
      file.force();
      disk.rename(names.journal() + ChunkNames.NEW, names.journal());
      openFiles.renamed(file);
      return journal;
    }
  }

  /** Creates the empty data file of a copy, with a marker that lets start-up delete it. */
  DiskFile beginCopy(ChunkHandle handle) throws IOException {
    markCopying(handle);
    return createData(handle);
  }

  /** Makes the empty data file of a copy share the blocks of another chunk's, if the disk can. */
  boolean reflink(ChunkHandle original, ChunkHandle copy) throws IOException {
    return disk.reflink(new ChunkNames(original).data(), new ChunkNames(copy).data());
  }

  void markCopying(ChunkHandle handle) throws IOException {
    disk.open(new ChunkNames(handle).copying(), /* create= */ true).close();
  }

  /** Makes the deletion of the chunk's earlier files durable. */
  void forceDirectory(ChunkHandle handle) throws IOException {
    disk.forceFolder(new ChunkNames(handle).folder());
  }

  void deleteQuarantined() throws IOException {
    for (int index = 0; index < StartupScan.DIRECTORIES; index++) {
      String directory = ChunkNames.folder(index);
      for (String name : disk.list(directory)) {
        if (name.endsWith(ChunkNames.ORPHAN)) {
          disk.delete(directory + "/" + name);
        }
      }
    }
  }

  /** Removes the marker, which is durable once the replica has its journal. */
  void endCopy(ChunkHandle handle) throws IOException {
    disk.delete(new ChunkNames(handle).copying());
  }

  private DiskFile createData(ChunkHandle handle) throws IOException {
    String name = new ChunkNames(handle).data();
    disk.delete(name);
    return openFiles.create(name);
  }

  /**
   * Durably creates the journal for a data file that is already synced. The image must have no
   * records after its snapshot.
   */
  StoredChunk attachJournal(ReplicaImage image, BlockTable table) throws IOException {
    ChunkNames names = new ChunkNames(image.spec().handle());
    DiskFile file = openNewJournal(names);
    try (var _ = openFiles.closeUnlessRenamed(file)) {
      Journal journal = writeJournal(file, image, table);
      disk.rename(names.journal() + ChunkNames.NEW, names.journal());
      disk.forceFolder(names.folder());
      openFiles.renamed(file);
      return stored(
          image, file(image, openFiles.lazy(names.data()), journal, table), /* damaged= */ false);
    }
  }

  /**
   * Durably gives a sealed replica its own files again. Corrupt blocks are kept, to be repaired.
   */
  StoredChunk unpack(SealedReplica sealed) throws IOException {
    ChunkHandle handle = sealed.handle();
    ReplicaImage image = sealed.image();
    try {
      delete(handle, sealed.isPacked());
      if (sealed.isPacked()) {
        // A power cut must not pair the replica's previous journal with a half-written data file.
        disk.forceFolder(new ChunkNames(handle).folder());
        ByteBuffer content = readableContent(sealed);
        try (DiskFile data = createData(handle)) {
          data.write(content, 0);
          data.force();
        }
      }
      return attachJournal(
          image, new BlockTable(sealed.committedLength(), sealed.checkpoint().blockCrcs().clone()));
    } catch (IOException e) {
      delete(handle, sealed.isPacked());
      throw e;
    }
  }

  /**
   * Opens a replica from its journal.
   *
   * @param failure why it is opened as damaged, without writing anything; normally null
   */
  StoredChunk recover(ChunkHandle handle, boolean afterPowerCut, @Nullable String failure)
      throws IOException {
    String reason =
        failure == null && record.listsAsFailed(handle)
            ? "an earlier write or fsync failed"
            : failure;
    Recovery.Recovered found = new Recovery(disk, openFiles, handle, afterPowerCut, reason).open();
    return stored(found.image(), found.file(), found.damaged());
  }

  /**
   * Deletes a replica's files. The journal goes first, because without its data file it would be a
   * damaged replica.
   */
  void delete(ChunkHandle handle, boolean withData) throws IOException {
    ChunkNames names = new ChunkNames(handle);
    disk.delete(names.journal());
    if (withData) {
      disk.delete(names.data());
    }
    disk.delete(names.failed());
    unmarkPartial(handle);
    disk.delete(names.journal() + ChunkNames.NEW);
  }

  /** A block that the disk cannot read becomes zeros, which its checksum exposes. */
  private static ByteBuffer readableContent(SealedReplica sealed) throws IOException {
    ByteBuffer content = ByteBuffer.allocate((int) sealed.committedLength());
    for (int at = 0; at < content.limit(); at += BlockTable.BLOCK) {
      ByteBuffer block = content.slice(at, Math.min(BlockTable.BLOCK, content.limit() - at));
      try {
        sealed.readUnverified(block, at);
      } catch (CorruptBlockException e) {
        Zeros.fill(block);
      }
    }
    return content;
  }

  /** Creates a data file under a temporary name, which start-up removes. */
  DiskFile createStaged(ChunkHandle handle) throws IOException {
    deleteStaged(handle);
    return openFiles.create(staged(handle));
  }

  void renameStaged(ChunkHandle handle) throws IOException {
    ChunkNames names = new ChunkNames(handle);
    // A power cut must not pair the journal of one replica with the data of the other.
    disk.forceFolder(names.folder());
    disk.rename(staged(handle), names.data());
    disk.forceFolder(names.folder());
  }

  void deleteStaged(ChunkHandle handle) throws IOException {
    ChunkNames names = new ChunkNames(handle);
    if (disk.exists(names.stagedJournal())) {
      // Without the staged data, it would stand for an interrupted replacement.
      disk.delete(names.stagedJournal());
      disk.forceFolder(names.folder());
    }
    disk.delete(staged(handle));
  }

  /**
   * Durably describes the synced, staged data, so that it survives a crash once the old replica is
   * gone.
   */
  void stageJournal(ReplicaImage image, BlockTable table) throws IOException {
    ChunkNames names = new ChunkNames(image.spec().handle());
    String incomplete = names.stagedJournal() + ChunkNames.NEW;
    disk.delete(incomplete);
    try (DiskFile file = disk.open(incomplete, /* create= */ true)) {
      var _ = writeJournal(file, image, table);
    }
    disk.forceFolder(names.folder());
    disk.rename(incomplete, names.stagedJournal());
    disk.forceFolder(names.folder());
  }

  /** Gives the staged data and journal their final names. May be repeated after a crash. */
  void commitStaged(ChunkHandle handle) throws IOException {
    ChunkNames names = new ChunkNames(handle);
    if (disk.exists(staged(handle))) {
      delete(handle, /* withData= */ true);
      renameStaged(handle);
    }
    disk.rename(names.stagedJournal(), names.journal());
    disk.forceFolder(names.folder());
  }

  /** Ends a replacement that a crash interrupted. The old replica stays if it is still complete. */
  void settleStaged(ChunkHandle handle, boolean hasPackRecord) throws IOException {
    ChunkNames names = new ChunkNames(handle);
    if (disk.exists(staged(handle))
        && disk.exists(names.data())
        && (hasPackRecord || disk.exists(names.journal()))) {
      deleteStaged(handle);
    } else {
      commitStaged(handle);
    }
  }

  private static Journal writeJournal(DiskFile file, ReplicaImage image, BlockTable table)
      throws IOException {
    Journal journal = Journal.create(file, header(image));
    var _ = journal.append(new Checkpoint(image.snapshot(), table.toArray()));
    var _ = journal.append(new Promised(image.promised()));
    var _ = journal.append(standing(image));
    journal.writeWatermark(journal.end(), image.snapshot().serial());
    file.force();
    return journal;
  }

  private static String staged(ChunkHandle handle) {
    return new ChunkNames(handle).data() + ChunkNames.NEW;
  }

  void markPartial(ChunkHandle handle) throws IOException {
    ChunkNames names = new ChunkNames(handle);
    disk.open(names.partial(), /* create= */ true).close();
    disk.forceFolder(names.folder());
  }

  void unmarkPartial(ChunkHandle handle) throws IOException {
    String marker = new ChunkNames(handle).partial();
    if (disk.exists(marker)) {
      disk.delete(marker);
    }
  }

  private DiskFile openNewJournal(ChunkNames names) throws IOException {
    disk.delete(names.journal() + ChunkNames.NEW);
    return openFiles.open(names.journal() + ChunkNames.NEW, names.journal(), /* create= */ true);
  }

  private ChunkFile file(ReplicaImage image, DiskFile data, Journal journal, BlockTable table) {
    ChunkContent content = new ChunkContent(data, table, image.snapshot().serial());
    return new ChunkFile(
        disk,
        openFiles,
        header(image),
        data,
        journal,
        content,
        standing(image),
        image.promised(),
        image.snapshot());
  }

  private StoredChunk stored(ReplicaImage image, ChunkFile file, boolean damaged)
      throws IOException {
    boolean partial =
        image.endsInSeal() && disk.exists(new ChunkNames(image.spec().handle()).partial());
    ActionQueue queue =
        new ActionQueue(
            file,
            with.queues(),
            with.executor(),
            forces,
            writeBack,
            with.scheduler(),
            with.clock(),
            scratchPool,
            damaged,
            () -> record.markFailedNow(image.spec().handle()));
    return new StoredChunk(image, file, queue, partial);
  }

  private static JournalHeader header(ReplicaImage image) {
    return new JournalHeader(image.spec(), image.self());
  }

  private static Standing standing(ReplicaImage image) {
    return new Standing(image.certainty(), image.learner());
  }
}
