package io.leasefs.master.log;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import java.util.List;
import java.util.Set;

/**
 * What applying one operation has changed. Effects are derived, and never stored. They only name
 * things, so whoever acts on them reads the current state. A list may name a chunk more than once.
 *
 * @param changed the chunks, spares and reserved copies whose record was added, changed or removed,
 *     and the chunks of a file whose replication or fence changed
 * @param routine the chunks with a frequent change that rarely calls for work: the chunk of a new
 *     small file, a chunk that one more file shares, and the last chunk of a file that was renamed,
 *     deleted or given other attributes
 * @param freed those of the changed chunks that lost their last reference
 * @param toSeal the open chunks whose reservations made a quota reject the operation, or a part of
 *     it
 * @param files the files that were closed, truncated or otherwise changed while they have a chunk
 *     in use, which may now have to be sealed
 * @param tables the small tables that may have changed
 */
public record Effects(
    List<ChunkHandle> changed,
    List<ChunkHandle> routine,
    List<ChunkHandle> freed,
    List<ChunkHandle> toSeal,
    List<FileId> files,
    Set<Table> tables) {
  public static final Effects NONE = of(Set.of());

  /** Stands for a whole new state, such as that of a checkpoint. It does not list the chunks. */
  public static final Effects ALL_TABLES = of(Set.of(Table.values()));

  /** A part of the state that is small enough to be read again as a whole. */
  public enum Table {
    /** Which chunkservers have a session, and which have stopped cleanly. */
    SERVER_SESSIONS,
    /** Which chunkservers are draining, in maintenance or removed. */
    SERVER_MODES,
    MIRRORS,
    REVOKED_IDENTITIES,
    FEATURE_LEVEL
  }

  public boolean has(Table table) {
    return tables.contains(table);
  }

  private static Effects of(Set<Table> tables) {
    return new Effects(List.of(), List.of(), List.of(), List.of(), List.of(), tables);
  }
}
