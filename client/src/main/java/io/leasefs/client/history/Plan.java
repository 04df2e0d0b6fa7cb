package io.leasefs.client.history;

import io.leasefs.common.model.FilePath;
import java.util.List;

/**
 * The steps of a restore in their order.
 *
 * @param doubts what will not be exact even if all steps succeed
 * @param leftInTrash the number of entries below a removed directory that are not restored
 */
public record Plan(FilePath target, List<Step> steps, List<Doubt> doubts, long leftInTrash) {
  /** Why one path is not exact. */
  public record Doubt(FilePath path, String reason) {}
}
