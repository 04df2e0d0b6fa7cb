package io.leasefs.master.leader;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.security.Identity;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds the chunks to seal before a user sets the modification time of an open file. {@code
 * ModificationTimes} explains why.
 */
final class TimeChanges {
  private TimeChanges() {}

  /**
   * Leaves out the files whose times the caller may not set, so that it cannot disturb their
   * writers.
   */
  static List<ChunkEntry> chunksToSeal(
      Operation operation, Optional<Identity> caller, StateView view) {
    List<ChunkEntry> chunks = new ArrayList<>();
    for (SmallFiles.Change change : changes(operation)) {
      if (change instanceof PathChange.At at && setsModificationTime(at.change())) {
        List<ChunkEntry> writable = view.writableChunks(at.path());
        if (!writable.isEmpty() && view.access(caller).maySetTimes(at.path())) {
          chunks.addAll(writable);
        }
      }
    }
    return chunks;
  }

  static List<SmallFiles.Change> changes(Operation operation) {
    return switch (operation) {
      case Operation.ChangePath one -> List.of(one.change().at(one.path()));
      case Operation.WriteFiles write -> write.batch().members();
      default -> List.of();
    };
  }

  private static boolean setsModificationTime(PathChange change) {
    return switch (change) {
      case PathChange.SetAttributes set -> set.modifiedMillis().isPresent();
      case PathChange.SetTimes set -> set.times().modified().isPresent();
      default -> false;
    };
  }
}
