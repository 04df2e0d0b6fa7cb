package io.leasefs.simulator.workload;

import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Compares a restored cluster with the history that the restore has discarded: nothing is logged
 * before the generation is raised, lock tokens keep increasing, a file holds only its own bytes,
 * and {@code fsck} names it if they are from different times.
 */
final class RestoreRules implements Checks.LogObserver {
  static final String NAME = "RESTORE";

  final CellVersions cells;
  private final EventLoop loop;
  private final RecordLedger records;
  private final Collection<CellLedger> ledgers;
  private final @Nullable SnapshotRules snapshots;

  /** The ordinal of each file's last truncation or punched hole. */
  private final Map<FileId, Long> truncations = new HashMap<>();

  /** Since the backup. */
  private final Map<FileId, Integer> shortestRewrites = new HashMap<>();

  /** The backup's files that the lost history has not deleted permanently or concatenated. */
  private final Set<FileId> survivors = new HashSet<>();

  /**
   * Survivors with a chunk that has no replica yet, which the master cannot tell from a lost one.
   */
  private final Set<FileId> unwritten = new HashSet<>();

  /** The content of the backup's surviving files just before an idle cluster is restored. */
  private final Map<FileId, ByteBuffer> lastContents = new HashMap<>();

  /** The chunks of those files at that time. */
  private final Map<FileId, List<ChunkHandle>> lastChunks = new HashMap<>();

  /** The files that have been read with a content that they never had. */
  private final Set<FilePath> mixed = new TreeSet<>();

  private long backupOrdinal;
  private long backupStep;
  private long lastLostOrdinal;
  private boolean awaitsGeneration;

  RestoreRules(
      EventLoop loop,
      RecordLedger records,
      Collection<CellLedger> ledgers,
      @Nullable SnapshotRules snapshots) {
    this.snapshots = snapshots;
    this.cells = snapshots == null ? new CellVersions(loop) : snapshots.cells;
    this.loop = loop;
    this.records = records;
    this.ledgers = ledgers;
  }

  void survives(FileId file, boolean hasUnwrittenChunk) {
    survivors.add(file);
    if (hasUnwrittenChunk) {
      unwritten.add(file);
    }
  }

  void heldBeforeRestore(FileId file, List<ChunkHandle> chunks, ByteBuffer content) {
    lastChunks.put(file, chunks);
    lastContents.put(file, content);
  }

  /** The bytes before the first chunk that the file had dropped, and that has its older content. */
  long currentBytes(StateView view, FileStatus file) {
    List<ChunkHandle> restored = Trees.chunks(view, file);
    List<ChunkHandle> last = lastChunks.getOrDefault(file.id(), List.of());
    int index = Arrays.mismatch(restored.toArray(), last.toArray());
    return index < 0 || index == restored.size()
        ? Long.MAX_VALUE
        : view.fileOffset(file.id(), index);
  }

  /** Called when the log is replaced by a backup. */
  void restoring(long backupOrdinal, long backupStep, long lastLostOrdinal) {
    this.backupOrdinal = backupOrdinal;
    this.backupStep = backupStep;
    this.lastLostOrdinal = lastLostOrdinal;
    awaitsGeneration = true;
    mixed.clear();
  }

  boolean awaitsGeneration() {
    return awaitsGeneration;
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    if (!result.isApplied()) {
      return;
    }
    switch (operation) {
      case Operation.Barrier _, Operation.MarkRestored _ -> {}
      case Operation.RaiseGeneration _ -> awaitsGeneration = false;
      default -> {
        if (awaitsGeneration) {
          violated(operation + " is applied before the generation is raised");
        }
      }
    }
    if (operation instanceof Operation.Truncate truncate) {
      truncations.put(truncate.file(), view.lastApplied());
    } else if (operation instanceof Operation.MakeHole hole
        && hole.change() instanceof HoleChange.Punch) {
      truncations.put(hole.file(), view.lastApplied());
    } else if (operation instanceof Operation.WriteFiles write) {
      write.batch().members().forEach(this::noteLength);
    } else if (operation instanceof Operation.AdoptReplacement adopted) {
      loop.evaluated(adopted.unconfirmed() ? "RESTORE.rewrite" : "RESTORE.copy");
    }
  }

  /** A holder truncates a small file by writing it again. */
  private void noteLength(SmallFiles.Change change) {
    if (change instanceof Delegating.Rewrite rewrite) {
      shortestRewrites.merge(
          rewrite.file(),
          rewrite.content().map(SmallFiles.Content::lengthBytes).orElse(0),
          Math::min);
    }
  }

  void backupTaken() {
    shortestRewrites.clear();
  }

  /** Any ordinal of the lost log may have been a token. */
  void lockGranted(long token) {
    if (token <= lastLostOrdinal) {
      violated("lock token " + token + " is granted, and the lost log reached " + lastLostOrdinal);
    }
  }

  /** Whether the lost history has removed no part of the file, so it must survive. */
  boolean isIntact(FileStatus file) {
    return !loop.exempts(Exemption.RESTORE_REMOVED, !keepsItsLength(file))
        && !loop.exempts(Exemption.RESTORE_UNWRITTEN, unwritten.contains(file.id()));
  }

  private boolean keepsItsLength(FileStatus file) {
    return survivors.contains(file.id())
        && truncations.getOrDefault(file.id(), 0L) <= backupOrdinal
        && shortestRewrites.getOrDefault(file.id(), Integer.MAX_VALUE) >= file.lengthBytes();
  }

  boolean hasCells(FileStatus file) {
    return ledgers.stream().anyMatch(ledger -> ledger.covers(file.path()));
  }

  /**
   * Checks the bytes that a read returned, even if it failed later.
   *
   * @param file the file's status in the backup
   * @param complete whether the read reached the end of the file
   */
  void read(FileStatus file, ByteBuffer content, boolean complete, long currentBytes) {
    for (CellLedger ledger : ledgers) {
      if (ledger.covers(file.path())) {
        ledger.checkRestored(file, content, backupStep);
      }
    }
    records.checkRestored(file.path(), content, complete);
    if (snapshots != null) {
      snapshots.readRestored(file, content, complete);
    }
    if (cells.knows(file.id()) && !cells.onceBeganWith(file.id(), content)) {
      mixed.add(file.path());
    }
    // After an idle cluster is restored, each surviving chunk has its last content.
    ByteBuffer last = lastContents.get(file.id());
    int mismatch = last == null ? -1 : content.mismatch(last);
    if (last != null && content.hasRemaining()) {
      loop.evaluated(NAME);
    }
    if (mismatch >= 0
        && mismatch < content.limit()
        && !loop.exempts(Exemption.RESTORE_OLDER_CHUNK, mismatch >= currentBytes)) {
      violated(file.path() + " differs from its last content at byte " + mismatch);
    }
    if (complete && keepsItsLength(file) && content.limit() < file.lengthBytes()) {
      violated(file.path() + " has " + content.limit() + " bytes, and the backup has " + file);
    }
  }

  /** Call after the files have been read and before any is changed. */
  void checkMixedAreReported(Collection<FilePath> reported) {
    for (FilePath path : mixed) {
      loop.evaluated("RESTORE.mixed");
      if (!reported.contains(path)) {
        violated(path + " has a content that it never had, and fsck does not name it");
      }
    }
  }

  private void violated(String message) {
    loop.violated(NAME, message);
  }
}
