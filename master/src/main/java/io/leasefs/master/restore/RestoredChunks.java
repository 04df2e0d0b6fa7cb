package io.leasefs.master.restore;

import io.leasefs.common.api.Heartbeat.SealAnswer;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.log.Operation.AdoptReplicas;
import io.leasefs.master.log.Operation.DisownReplicas;
import io.leasefs.master.log.Operation.RestoreOperation;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.term.ChunkProposals;
import io.leasefs.master.term.ChunkUpdates;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles chunk records from a backup with their replicas, as {@link RestorePlanner} decides.
 * Changes, repairs and writers of such a chunk wait until that is done. Control loop only.
 */
public final class RestoredChunks {
  private static final Logger logger = LoggerFactory.getLogger(RestoredChunks.class);

  private final Clock clock;
  private final StateReads metadata;
  private final ServerView servers;
  private final ReplicaMap replicas;

  private final ChunkProposals proposals;
  private final ReportWait reports;
  private final LostChunks lost;

  public RestoredChunks(
      TermContext context,
      ServerView servers,
      ReplicaMap replicas,
      Outbox outbox,
      ChunkUpdates chunkUpdates,
      ChunkProposals proposals) {
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.servers = servers;
    this.replicas = replicas;

    this.proposals = proposals;
    this.reports = new ReportWait(context.settings(), metadata, servers);
    this.lost = new LostChunks(context, servers, replicas, outbox, chunkUpdates, proposals);
  }

  /** Returns true once, when the chunks that had to wait for reports should be checked again. */
  public boolean tick(long now) {
    lost.tick();
    return reports.tick(now);
  }

  /** Whether the chunkservers have reported since the restore, so that chunks are reconciled. */
  public boolean hasReports() {
    return reports.areComplete();
  }

  /** Whether the chunk's record is from before the latest restore. */
  public boolean isRestored(ChunkEntry entry) {
    return metadata.read(view -> view.restores().isRestored(entry));
  }

  /** Whether the chunk is restored and no replica with its seal has been reported. */
  public boolean isMissing(ChunkEntry entry) {
    return isRestored(entry)
        && replicas.of(entry.handle()).values().stream()
            .noneMatch(report -> report.seal().equals(entry.seal()));
  }

  /** Starts the step that the chunk needs, if any. Returns whether its record is final for now. */
  public boolean reconcile(ChunkEntry entry) {
    FileEntry file = isRestored(entry) ? metadata.file(entry).orElse(null) : null;
    if (file == null) {
      return true;
    }
    Optional<RestoreOperation> step;
    if (file.place() == FileEntry.Place.DELETING) {
      // Purging needs a seal, and the replicas may be gone.
      step = entry.isSealed() ? Optional.empty() : Optional.of(new DisownReplicas(entry.handle()));
    } else if (reports.areComplete()) {
      RestorePlanner.Facts facts = facts(entry, file);
      if (lost.recover(facts)) {
        return false;
      }
      step = RestorePlanner.plan(facts);
    } else {
      return !isReplaceable(entry) || isConfirmed(entry);
    }
    step.ifPresent(operation -> propose(entry, file, operation));
    return step.isEmpty();
  }

  /**
   * Throws STARTING unless the file's chunks are reconciled. The first write makes their records
   * final, since newer content could no longer be adopted without undoing that write.
   */
  public void checkWritable(FilePath path) {
    FileEntry file =
        metadata
            .read(view ->
                view.restores().hasResumed() && view.exists(path)
                    ? view.file(view.lookUp(path))
                    : Optional.<FileEntry>empty())
            .filter(this::isUnwritten)
            .orElse(null);
    if (file != null && !file.chunks().stream().allMatch(this::isFinal)) {
      throw new LeaseFsException(
          ErrorCode.STARTING,
          path + ": was restored from a backup, and its replicas have not been checked yet",
          "start all chunkservers and try again");
    }
  }

  /** The seal of an open chunk may still turn out shorter than its fixed length. */
  private boolean isFinal(ChunkHandle chunk) {
    ChunkEntry entry = metadata.chunk(chunk);
    return entry == null
        || !isRestored(entry)
        || (reconcile(entry)
            && (reports.areComplete() || !isMissing(entry))
            && (entry.isSealed() || !entry.hasFixedLength()));
  }

  public boolean isLostVersion(ChunkEntry entry, long version) {
    return metadata.read(view -> view.restores().isLostVersion(entry, version))
        && !isAbandoned(entry, version);
  }

  private boolean isAbandoned(ChunkEntry entry, long version) {
    return RestorePlanner.isAbandoned(entry, version, replicas.of(entry.handle()).values());
  }

  /** Keeps a replica with a version that was not adopted from becoming the recovery source. */
  public SealAnswer screen(ChunkEntry entry, SealAnswer answer) {
    return isLostVersion(entry, answer.accepted()) ? answer.asDamaged() : answer;
  }

  /**
   * Ends the file with this open chunk if its replicas were sealed below its fixed length, because
   * they had a truncation pending when they were adopted. Returns whether that is so.
   */
  public boolean adoptShorterSeal(ChunkEntry entry, ChunkSeal seal) {
    FileEntry file = metadata.file(entry).filter(this::isUnwritten).orElse(null);
    if (file == null || seal.lengthBytes() >= entry.fixedLength().orElse(0) || !isRestored(entry)) {
      return false;
    }
    propose(
        entry,
        file,
        new AdoptReplicas(
            entry.handle(),
            entry.active().version(),
            entry.committedSerial(),
            seal.lengthBytes(),
            Optional.empty(),
            entry.active().members(),
            clock.wallMillis()));
    return true;
  }

  /**
   * Only the file that wrote a chunk can have changed it after the backup. A copy taken since the
   * restore makes the content final, as a write does, unless no replica has that content.
   */
  private boolean isReplaceable(ChunkEntry entry) {
    return !entry.sealedForEver()
        && metadata.read(view -> view.restores().isUnwritten(entry.spec().file()))
        && (metadata.read(view ->
            view.references().of(entry).stream()
                .allMatch(one -> view.references().isAsRestored(one.file())))
            || isMissing(entry));
  }

  private RestorePlanner.Facts facts(ChunkEntry entry, FileEntry file) {
    Set<ServerId> absent = new TreeSet<>();
    for (Member member : entry.active().members()) {
      if (!servers.status(member.server()).isAlive()) {
        absent.add(member.server());
      }
    }
    boolean emptyInner =
        entry.loggedLength().orElse(-1) == 0 && entry.index() < file.chunks().size() - 1;
    return new RestorePlanner.Facts(
        entry,
        lost.liveReports(entry.handle()),
        absent,
        isReplaceable(entry) && !emptyInner,
        ControlSettings.minReplicas(file.replication()),
        clock.wallMillis());
  }

  /** Whether every member still holds the logged seal. */
  private boolean isConfirmed(ChunkEntry entry) {
    return entry.isSealed()
        && entry.active().members().stream()
            .allMatch(member ->
                replicas
                    .find(entry.handle(), member.server())
                    .filter(report -> report.accepted() == entry.active().version())
                    .filter(report -> report.seal().equals(entry.seal()))
                    .isPresent());
  }

  private boolean isUnwritten(FileEntry file) {
    return metadata.read(view -> view.restores().isUnwritten(file.file()));
  }

  private void propose(ChunkEntry entry, FileEntry file, RestoreOperation operation) {
    proposals.propose(entry.handle(), operation, () -> report(entry, file, operation));
  }

  private void report(ChunkEntry before, FileEntry file, RestoreOperation operation) {
    if (file.place() == FileEntry.Place.DELETING) {
      return;
    }
    Object path = metadata.read(view -> view.stat(file.file())).map(FileStatus::path).orElse(null);
    if (!(operation instanceof AdoptReplicas adopted)) {
      logger.warn("restored chunk has no usable replica chunk={} path={}", before.handle(), path);
    } else if (!before.isSealed() || !before.seal().equals(adopted.seal())) {
      logger.info(
          "restored chunk was changed after the backup chunk={} version={} length={} path={}",
          before.handle(),
          adopted.version(),
          adopted.lengthBytes(),
          path);
    }
  }
}
