package io.leasefs.master.gc;

import io.leasefs.common.api.AdminApi.QuarantineReason;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Ordinal;

/**
 * Decides which orphan replicas must be kept because the log may have lost their entries. The
 * answer for a replica never changes, since generations only increase, so nothing is stored.
 */
public final class Quarantine {
  private Quarantine() {}

  /**
   * Classifies a replica of a chunk that is not in the log. A handle of an earlier generation may
   * come from lost entries; one of the current generation belongs to a purged file.
   */
  public static QuarantineReason ofUnknown(ChunkHandle chunk, int generation) {
    return Ordinal.generation(chunk.value()) < generation
        ? QuarantineReason.LOST
        : QuarantineReason.UNKNOWN;
  }

  /**
   * Whether an orphan replica may hold a version that the log has lost. After the generation is
   * raised, the log knows the earlier generation's versions up to the active one. Once the chunk is
   * active in the new generation, that boundary is unknown and all earlier versions count as lost.
   *
   * @param highest version that the replica has promised or started
   * @param active version of the chunk
   * @param last version allocated for the chunk
   */
  public static boolean isAhead(long highest, long active, long last) {
    int generation = Ordinal.generation(last);
    return Ordinal.generation(highest) < generation
        && (Ordinal.generation(active) == generation || highest > active);
  }
}
