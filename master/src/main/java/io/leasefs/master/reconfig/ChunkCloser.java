package io.leasefs.master.reconfig;

import io.leasefs.common.api.Heartbeat.CloseCommand;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.Backlog;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Seals open chunks that no client is writing any more. */
public final class ChunkCloser {
  private static final int CHUNKS_PER_SCAN = 1_024;
  private static final ChunkHandle START = new ChunkHandle(0);

  /** The version in which each chunk is being sealed. */
  private final Map<ChunkHandle, Long> closing = new TreeMap<>();

  private final StateReads metadata;
  private final ServerView servers;
  private final Outbox outbox;
  private final Backlog<ChunkHandle> chunkChecks;
  private final Backlog<FileId> fileChecks;
  private final ReconfigurationRequests requests;
  private ChunkHandle cursor = START;

  public ChunkCloser(TermContext context, Outbox outbox, ReconfigurationRequests requests) {
    this.requests = requests;
    this.metadata = context.metadata();
    this.servers = context.servers();
    this.outbox = outbox;
    this.chunkChecks =
        new Backlog<>(context.clock(), context.tasks()::background, this::closeIfUnused);
    this.fileChecks =
        new Backlog<>(context.clock(), context.tasks()::background, this::closeLastChunk);
  }

  /**
   * Checks the chunks that are being sealed, and continues a scan of the open chunks. The scan
   * finds those that lost their writer unnoticed, for example under an earlier leader.
   */
  public void closeChunks() {
    List<ChunkHandle> open = metadata.read(view -> view.unsealedChunks(cursor, CHUNKS_PER_SCAN));
    cursor = open.size() < CHUNKS_PER_SCAN ? START : open.getLast();
    chunkChecks.poll(closing.keySet());
    chunkChecks.addAll(open);
  }

  /** Called with the files that an ended session had open. */
  public void writerLeft(List<FileId> files) {
    fileChecks.addAll(files);
  }

  /** Like {@link #closeIfUnused}, for the only chunk of a file that can grow. */
  public void closeLastChunk(FileId id) {
    metadata
        .read(view -> view.file(id))
        .filter(file -> !file.chunks().isEmpty())
        .ifPresent(file -> closeIfUnused(file.chunks().getLast()));
  }

  /** Seals the chunk if its file has no writer; withdraws the command if it has one again. */
  public void closeIfUnused(ChunkHandle chunk) {
    ChunkEntry entry = metadata.chunk(chunk);
    if (entry != null && !entry.isSealed() && hasNoWriter(entry)) {
      closing.put(chunk, entry.active().version());
      if (entry.pending().isEmpty()) {
        sealUnused(entry, ReconfigurationReason.CLOSE);
      }
    } else if (closing.remove(chunk) != null) {
      outbox.replace(chunk, Outbox.Slot.HOLDER, Map.of());
    }
  }

  /** Whether the chunk's seal has been requested and is not logged yet. */
  boolean isSealing(ChunkEntry entry) {
    Long version = closing.get(entry.handle());
    return version != null && version == entry.active().version() && !entry.isSealed();
  }

  public boolean hasNoWriter(ChunkEntry entry) {
    return metadata
        .read(view -> view.file(entry.spec().file()))
        .filter(file -> file.openings().isEmpty())
        .isPresent();
  }

  /** Seals through the primary if it is reachable, otherwise by a new version. */
  public void sealUnused(ChunkEntry entry, ReconfigurationReason reason) {
    if (entry.seal().isPresent()) {
      return;
    }
    if (entry.lease().isEmpty()) {
      requests.want(entry.handle(), reason, ReconfigurationKind.SEAL);
      return;
    }
    ChunkEntry.Lease lease = entry.lease().get();
    if (!servers.status(lease.server()).isResponsive()) {
      requests.want(
          entry.handle(), reason, ReconfigurationKind.REVOKE_AND_SEAL, Set.of(lease.server()));
    } else if (!lease.revoked()) {
      outbox.put(
          lease.server(),
          Outbox.Slot.HOLDER,
          new CloseCommand(entry.handle(), entry.active().version()));
    }
  }
}
