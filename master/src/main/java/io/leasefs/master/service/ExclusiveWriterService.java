package io.leasefs.master.service;

import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.leader.FileEdits;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult.Opened;
import io.leasefs.master.log.OperationResult.Touched;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.term.StateReads;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Serves exclusive writers and the recovery of their leases. Thread-safe and non-blocking. */
final class ExclusiveWriterService {
  private final ControlLoop loop;
  private final Layouts layouts;

  ExclusiveWriterService(ControlLoop loop, Layouts layouts) {
    this.loop = loop;
    this.layouts = layouts;
  }

  CompletableFuture<OpenFile> open(RequestId id, FilePath path) {
    return EditService.retriedWhileBusy(
            loop.mutate(
                id,
                (leader, call) ->
                    new Operation.OpenExclusive(call, path, leader.clock.wallMillis()),
                (_, value) -> (Opened) value))
        .thenCompose(opened ->
            prepareLastChunk(opened)
                .thenApply(metadata ->
                    metadata.read(view -> opening(view, opened.file(), opened.openNumber()))));
  }

  private CompletableFuture<StateReads> prepareLastChunk(Opened opened) {
    return loop.urgently((leader, reply) -> {
      // A late retry must not reopen a file that has been recovered.
      var _ = leader.metadata.read(view -> opening(view, opened.file(), opened.openNumber()));
      leader.opener.prepareLast(
          opened.chunk(), /* created= */ false, 0, _ -> reply.complete(leader.metadata));
    });
  }

  /** Checks the opening in the same view, so a former writer never learns of a newer version. */
  OpenFile opening(StateView view, FileId id, long openNumber) {
    FileEntry file = view.file(id).orElseThrow(() -> Requests.gone(id));
    FileEntry.Opening opening =
        file.openings().stream()
            .filter(held -> held.openNumber() == openNumber)
            .findFirst()
            .orElseThrow(() ->
                new LeaseFsException(
                    ErrorCode.FENCED,
                    "the writer's lease has expired or was recovered",
                    "open the file again"));
    return new OpenFile(
        view.stat(id).orElseThrow(),
        opening.session(),
        openNumber,
        OpenFileService.lastChunk(view, id).map(chunk -> layouts.chunk(view, chunk)),
        Optional.empty());
  }

  /** The leader seals the last chunk of any file without writers; this waits briefly for that. */
  CompletableFuture<Boolean> recover(RequestId id, FilePath path) {
    return loop.mutate(
            id,
            (_, call) -> new Operation.RecoverLease(call, path),
            (_, value) -> ((Touched) value).file())
        .thenCompose(file -> loop.urgently((leader, reply) -> awaitClosed(leader, file, reply)));
  }

  private static void awaitClosed(
      LeaderState leader, FileId file, CompletableFuture<Boolean> closed) {
    Runnable answer = () -> closed.complete(leader.metadata.read(view -> isClosed(view, file)));
    leader
        .metadata
        .read(view -> OpenFileService.lastChunk(view, file))
        .ifPresentOrElse(
            last ->
                leader
                    .chunkWaiters()
                    .await(
                        last.handle(),
                        ChunkEntry::hasFinalLength,
                        leader.clock.nanos() + FileEdits.WAIT_NANOS,
                        _ -> answer.run()),
            answer);
  }

  static boolean isClosed(StateView view, FilePath path) {
    FileId id = view.lookUp(path);
    if (view.file(id).isEmpty()) {
      throw LeaseFsException.at(path.text(), ErrorCode.IS_A_DIRECTORY, "is a directory");
    }
    return isClosed(view, id);
  }

  private static boolean isClosed(StateView view, FileId id) {
    return view.file(id).map(file -> file.openings().isEmpty()).orElse(true)
        && OpenFileService.lastChunk(view, id).map(ChunkEntry::hasFinalLength).orElse(true);
  }
}
