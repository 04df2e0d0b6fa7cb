package io.leasefs.master.leader;

import io.leasefs.common.api.Touch;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.security.Identity;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.ChangeRules;
import io.leasefs.master.state.StateView;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the exclusive openings to take from a client whose delegation session has expired. They
 * last until another writer wants the file, so a client that was only paused loses nothing.
 */
final class ExpiredOpenings {
  private ExpiredOpenings() {}

  /** The files with an expired opening that made the log reject this operation. */
  static List<FileId> blocking(
      Operation operation, OperationResult result, Optional<Identity> caller, StateView view) {
    if (!(result instanceof OperationResult.Rejected rejected)
        || rejected.code() != ErrorCode.BUSY) {
      return List.of();
    }
    return paths(operation)
        .filter(view::exists)
        .map(view::lookUp)
        .filter(file -> view.hasExpiredOpening(file) && view.access(caller).mayWrite(file))
        .distinct()
        .toList();
  }

  /** The last chunks of those files that now have no writer. */
  static List<ChunkHandle> chunksToSeal(List<FileId> files, StateView view) {
    return files.stream()
        .flatMap(file -> view.file(file).stream())
        .filter(file -> file.openings().isEmpty() && !file.chunks().isEmpty())
        .map(file -> file.chunks().getLast())
        .toList();
  }

  private static Stream<FilePath> paths(Operation operation) {
    return operation instanceof Operation.CopyTree copy
        ? Stream.of(copy.target())
        : ChangeRules.touches(operation).stream()
            .flatMap(touch ->
                touch instanceof Touch.OfPath named ? Stream.of(named.path()) : Stream.empty());
  }
}
