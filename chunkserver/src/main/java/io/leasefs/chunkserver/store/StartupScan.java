package io.leasefs.chunkserver.store;

import io.leasefs.chunkserver.pack.PackEntry;
import io.leasefs.chunkserver.pack.PackStore;
import io.leasefs.chunkserver.store.chunk.Readmission;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.chunkserver.store.directory.DescriptorCache;
import io.leasefs.chunkserver.store.directory.DiskRecord;
import io.leasefs.chunkserver.store.journal.Journal;
import io.leasefs.chunkserver.store.journal.JournalCodec;
import io.leasefs.chunkserver.store.journal.UnreadableJournalException;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.edge.DiskFullException;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.model.ChunkHandle;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers the replicas that have a journal and removes what interrupted operations left behind.
 * Replicas in the pack store have no journal and are not opened.
 *
 * <p>A data file that nothing describes is quarantined, because its pack may only be missing. It
 * returns at the first start that finds its record.
 *
 * <p>A replica whose recovery meets a transient error is unavailable until that can be retried. Any
 * other error marks it as failed, because a second fsync could succeed without writing anything.
 */
final class StartupScan {
  private static final Logger LOG = LoggerFactory.getLogger(StartupScan.class);

  static final int DIRECTORIES = 256;
  private static final int PAGE = 4096;

  final Map<ChunkHandle, StoredChunk> recovered = new ConcurrentSkipListMap<>();
  final Map<ChunkHandle, String> unreadable = new ConcurrentSkipListMap<>();

  final AtomicLong orphans = new AtomicLong();

  private final Disk disk;
  private final DescriptorCache openFiles;
  private final ReplicaFiles files;
  private final DiskRecord record;
  private final PackStore packs;

  StartupScan(
      Disk disk,
      DescriptorCache openFiles,
      ReplicaFiles files,
      DiskRecord record,
      PackStore packs) {
    this.disk = disk;
    this.openFiles = openFiles;
    this.files = files;
    this.record = record;
    this.packs = packs;
  }

  /** Scans all directories, using a runner that returns when the given tasks are done. */
  void run(Consumer<List<Runnable>> runner) throws IOException {
    createDirectories();
    List<Exception> failures = Collections.synchronizedList(new ArrayList<>());
    List<Runnable> tasks = new ArrayList<>();
    for (int index = 0; index < DIRECTORIES; index++) {
      String directory = ChunkNames.folder(index);
      tasks.add(() -> {
        try {
          scan(directory);
        } catch (IOException | RuntimeException e) {
          failures.add(e);
        }
      });
    }
    runner.accept(tasks);
    if (!failures.isEmpty()) {
      if (failures.getFirst() instanceof IOException e) {
        throw e;
      }
      throw (RuntimeException) failures.getFirst();
    }
    findMissingDataFiles();
    if (orphans.get() > 0) {
      LOG.warn(
          "data files without a journal or pack record are quarantined disk={} files={}"
              + " hint=\"if packs are missing, put them back and restart this server;"
              + " otherwise run 'leasefs disk purge'\"",
          record.state().id(),
          orphans);
    }
    record.dropMarks(handle -> !recovered.containsKey(handle) && !unreadable.containsKey(handle));
  }

  private void createDirectories() throws IOException {
    if (disk.exists(ChunkNames.folder(DIRECTORIES - 1))) {
      return;
    }
    for (int index = 0; index < DIRECTORIES; index++) {
      disk.createFolder(ChunkNames.folder(index));
    }
    disk.forceFolder(ChunkNames.ROOT);
    disk.forceFolder("");
  }

  private void scan(String directory) throws IOException {
    Set<String> names = listAfterReplacements(directory);
    for (String name : names) {
      String stem = name.substring(0, Math.max(0, name.indexOf('.')));
      Optional<ChunkHandle> handle = ChunkNames.ofJournal(stem + ChunkNames.JOURNAL);
      boolean hasJournal = names.contains(stem + ChunkNames.JOURNAL);
      if (name.endsWith(ChunkNames.NEW)) {
        remove(directory, name);
      } else if (name.endsWith(ChunkNames.DATA) && !hasJournal) {
        if (handle.isPresent()) {
          checkDataFile(new ChunkNames(handle.get()), names.contains(stem + ChunkNames.COPYING));
        }
      } else if (name.endsWith(ChunkNames.ORPHAN)) {
        orphans.incrementAndGet();
      } else if ((name.endsWith(ChunkNames.FAILED) || name.endsWith(ChunkNames.PARTIAL))
          && !hasJournal) {
        // A leftover marker must not apply to the next replica of this chunk.
        remove(directory, name);
        var _ = force(directory);
      } else if (name.equals(stem + ChunkNames.JOURNAL)
          && handle.isPresent()
          && keepJournal(handle.get())) {
        if (names.contains(stem + ChunkNames.FAILED) || record.listsAsFailed(handle.get())) {
          readmit(handle.get());
        }
        recover(handle.get());
      }
    }
  }

  private Set<String> listAfterReplacements(String directory) throws IOException {
    Set<String> names = new TreeSet<>(disk.list(directory));
    List<ChunkHandle> staged =
        names.stream()
            .filter(name -> name.endsWith(ChunkNames.STAGED))
            .flatMap(name ->
                ChunkNames.ofJournal(name.replace(ChunkNames.STAGED, ChunkNames.JOURNAL)).stream())
            .toList();
    for (ChunkHandle handle : staged) {
      files.settleStaged(handle, packs.find(handle) != null);
    }
    return staged.isEmpty() ? names : new TreeSet<>(disk.list(directory));
  }

  /** Keeps, deletes or quarantines a data file that has no journal. */
  private void checkDataFile(ChunkNames names, boolean copying) {
    PackEntry entry = packs.find(names.handle());
    if (entry != null && !entry.summary().packed()) {
      return;
    }
    try {
      if (entry != null || copying || size(names.data()) == 0) {
        disk.delete(names.data());
      } else if (!disk.exists(names.orphan())) {
        disk.rename(names.data(), names.orphan());
        orphans.incrementAndGet();
      } else {
        // Either may be the one that a missing pack describes, so both stay.
        orphans.incrementAndGet();
      }
    } catch (IOException e) {
      LOG.warn("data file is left in place file={} error={}", names.data(), e.getMessage());
    }
  }

  private long size(String name) throws IOException {
    try (DiskFile file = disk.open(name, /* create= */ false)) {
      return file.size();
    }
  }

  /** Takes a data file out of quarantine. Reads verify it against the checksums in its record. */
  private boolean restore(ChunkNames names) throws IOException {
    if (!disk.exists(names.orphan())) {
      return false;
    }
    disk.rename(names.orphan(), names.data());
    orphans.decrementAndGet();
    return true;
  }

  /**
   * If a crash has left both a journal and a pack record of the chunk, deletes one of them. Returns
   * whether the journal stays. A replica changes only through its journal, so complete files are
   * never older than the record.
   */
  private boolean keepJournal(ChunkHandle handle) throws IOException {
    PackEntry entry = packs.find(handle);
    if (entry == null) {
      return true;
    }
    ChunkNames names = new ChunkNames(handle);
    if (!disk.exists(names.data()) || replicaInJournal(names) < entry.summary().replica().value()) {
      files.delete(handle, entry.summary().packed());
      return false;
    }
    if (force(names.folder())) {
      var _ = packs.remove(handle);
    }
    return true;
  }

  /** Returns the replica id in a journal's header; 0 if the header is incomplete or corrupt. */
  private long replicaInJournal(ChunkNames names) throws IOException {
    try (DiskFile journal = openFiles.lazy(names.journal())) {
      return JournalCodec.readHeader(Journal.read(journal, 0, JournalCodec.SECTOR), names.journal())
          .self()
          .replica()
          .value();
    } catch (UnreadableJournalException | EOFException e) {
      return 0;
    }
  }

  private void findMissingDataFiles() throws IOException {
    for (List<PackEntry> page = packs.after(-1, PAGE);
        !page.isEmpty();
        page = packs.after(page.getLast().handle().value(), PAGE)) {
      for (PackEntry entry : page) {
        ChunkNames names = new ChunkNames(entry.handle());
        if (!entry.summary().packed() && !disk.exists(names.data()) && !restore(names)) {
          unreadable.put(entry.handle(), "its data file is missing");
        }
      }
    }
  }

  private void remove(String directory, String name) {
    try {
      disk.delete(directory + "/" + name);
    } catch (IOException e) {
      LOG.warn("file cannot be removed file={}/{} error={}", directory, name, e.getMessage());
    }
  }

  private boolean force(String directory) {
    try {
      disk.forceFolder(directory);
      return true;
    } catch (IOException e) {
      LOG.warn("fsync failed directory={} error={}", directory, e.getMessage());
      return false;
    }
  }

  private void readmit(ChunkHandle handle) {
    try {
      if (Readmission.attempt(disk, openFiles, handle, record.state().legacyMarks())) {
        LOG.info("replica marked as failed was verified and readmitted chunk={}", handle);
        record.dropMarks(handle::equals);
      }
    } catch (IOException e) {
      LOG.warn(
          "replica marked as failed cannot be verified chunk={} error={}", handle, e.getMessage());
      if (e instanceof TransientDiskException) {
        record.keepLegacyMarks();
      }
    }
  }

  private void recover(ChunkHandle handle) throws TransientDiskException {
    try {
      recovered.put(handle, recoverOrMarkFailed(handle));
    } catch (UnreadableJournalException e) {
      if (!removeIfIncomplete(handle)) {
        LOG.error("journal cannot be read chunk={} error={}", handle, e.getMessage());
        unreadable.put(handle, String.valueOf(e.getMessage()));
      }
    }
  }

  private StoredChunk recoverOrMarkFailed(ChunkHandle handle)
      throws UnreadableJournalException, TransientDiskException {
    try {
      return files.recover(handle, record.powerCut(), null);
    } catch (UnreadableJournalException e) {
      throw e;
    } catch (TransientDiskException e) {
      LOG.error(
          "replica is unavailable until its recovery can be retried chunk={} error={}",
          handle,
          e.getMessage());
      record.recoveryPostponed(handle);
      StoredChunk waiting = openAsDamaged(handle, e);
      waiting.queue().awaitRoom();
      return waiting;
    } catch (IOException e) {
      LOG.error("chunk cannot be opened chunk={} error={}", handle, e.getMessage());
      record.distrust(handle);
      return openAsDamaged(handle, e);
    }
  }

  private StoredChunk openAsDamaged(ChunkHandle handle, IOException cause)
      throws UnreadableJournalException, TransientDiskException {
    try {
      return files.recover(handle, record.powerCut(), String.valueOf(cause.getMessage()));
    } catch (IOException e) {
      if (e instanceof TransientDiskException refused && !(e instanceof DiskFullException)) {
        // Abort the startup. If the intact replica were reported as unreadable, the master would
        // delete it.
        throw refused;
      }
      throw new UnreadableJournalException(String.valueOf(e.getMessage()));
    }
  }

  private boolean removeIfIncomplete(ChunkHandle handle) {
    try {
      if (record.listsAsFailed(handle) || !creationWasInterrupted(new ChunkNames(handle))) {
        return false;
      }
      LOG.warn("incompletely created replica is removed chunk={}", handle);
      files.delete(handle, /* withData= */ true);
      return true;
    } catch (IOException e) {
      LOG.warn("replica cannot be examined or removed chunk={} error={}", handle, e.getMessage());
      return false;
    }
  }

  /**
   * Whether the replica was never completely created: the process ended before the first byte of
   * data, or the power failed before the journal's first fsync. Such a replica has acknowledged
   * nothing and can be removed. A corrupt header differs in that it is not all zeros.
   */
  private boolean creationWasInterrupted(ChunkNames names) throws IOException {
    try (DiskFile journal = openFiles.lazy(names.journal());
        DiskFile data = openFiles.lazy(names.data())) {
      boolean interrupted =
          journal.size() < JournalCodec.RECORDS_AT
              ? record.powerCut() || !disk.exists(names.data()) || data.size() == 0
              : record.powerCut()
                  && Journal.read(journal, 0, JournalCodec.SECTOR)
                      .equals(ByteBuffer.allocate(JournalCodec.SECTOR));
      return interrupted && !disk.exists(names.failed());
    }
  }
}
