package io.leasefs.master.gc;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.FileId;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.trash.RetainedChunks;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.HashMap;
import java.util.Map;

/**
 * Decides how long a shared chunk is retained after it has left a file (protocol, section 13), and
 * a deleted file for the mounts that have it open. A new leader starts all times again. Control
 * loop only.
 */
public final class RetentionPolicy {
  /** A writer with an unresolved frame asks for the chunk's layout about once a second. */
  private static final long WRITER_NANOS = 600_000_000_000L;

  /** A mount holds a file at most 1.5 s after it has opened it. */
  private static final long OPEN_NANOS = 3_000_000_000L;

  /** When this leader first saw each file that it keeps, or a client last asked for it. */
  private final Map<FileId, Long> lastUse = new HashMap<>();

  private final ControlSettings settings;
  private final Clock clock;
  private final StateReads metadata;

  RetentionPolicy(TermContext context) {
    this.settings = context.settings();
    this.clock = context.clock();
    this.metadata = context.metadata();
  }

  /** A client has asked for the chunk by its handle. */
  public void used(ChunkEntry entry) {
    metadata
        .read(view -> view.references().origin(entry))
        .ifPresent(kept -> lastUse.put(kept.holder(), clock.nanos()));
  }

  /**
   * Whether a deleted file may be open, or retains a chunk that a writer or a cached layout may
   * still need.
   */
  boolean keeps(StateView view, FileId file) {
    RetainedChunks.Retained kept = view.references().retention(file).orElse(null);
    if (kept == null && (!view.mayBeOpen(file) || view.isPartlyPurged(file))) {
      return false;
    }
    long now = clock.nanos();
    long idle = now - lastUse.computeIfAbsent(file, _ -> now);
    if (kept == null) {
      return idle < OPEN_NANOS;
    }
    return idle < (view.references().hasWriter(kept) ? WRITER_NANOS : settings.terms().ttlNanos());
  }

  void forget(FileId file) {
    lastUse.remove(file);
  }
}
