package io.leasefs.master.service;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.Versions;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.security.Identity;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** What the leader does around the {@link PathChange.CopyVersion}s of a batch. */
final class VersionCopies {
  private VersionCopies() {}

  static boolean isCopy(SmallFiles.Change change) {
    return change instanceof PathChange.At(_, PathChange.CopyVersion _);
  }

  /** Bounds the work of one log entry. */
  static void checkSize(
      LeaderState leader, List<SmallFiles.Change> changes, Optional<Identity> caller) {
    long chunks = 0;
    int copies = 0;
    for (SmallFiles.Change change : changes) {
      if (change instanceof PathChange.At(_, PathChange.CopyVersion copy)) {
        copies++;
        chunks += leader.metadata.read(view -> view.chunksToCopy(copy, caller));
      }
    }
    if (copies > 1 && chunks > Versions.MAX_BATCH_CHUNKS) {
      throw LeaseFsException.invalid(
          "the copies of a batch share at most " + Versions.MAX_BATCH_CHUNKS + " chunks",
          "try again");
    }
  }

  /**
   * Seals the chunks that made a copy fail with BUSY, so that the client can repeat it. A caller
   * gets that failure only for a version that it may read.
   */
  static List<CompletableFuture<Boolean>> sealSources(
      LeaderState leader, List<SmallFiles.Change> changes, OperationResult.Value value) {
    List<CompletableFuture<Boolean>> seals = new ArrayList<>();
    if (value instanceof OperationResult.FilesWritten written && leader.term.serving()) {
      for (int i = 0; i < Math.min(changes.size(), written.results().size()); i++) {
        if (changes.get(i) instanceof PathChange.At(_, PathChange.CopyVersion copy)
            && written.results().get(i) instanceof OperationResult.Rejected rejected
            && rejected.code() == ErrorCode.BUSY
            && rejected.path().equals(copy.source().text())) {
          leader
              .metadata
              .read(view -> view.unsettledChunks(copy))
              .forEach(chunk -> seals.add(seal(leader, chunk)));
        }
      }
    }
    return seals;
  }

  private static CompletableFuture<Boolean> seal(LeaderState leader, ChunkEntry chunk) {
    return leader.edits.sealUntil(chunk, ReconfigurationReason.CLOSE, ChunkEntry::isShareable);
  }
}
