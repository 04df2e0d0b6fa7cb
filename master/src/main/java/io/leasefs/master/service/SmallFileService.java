package io.leasefs.master.service;

import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SmallFiles.Batch;
import io.leasefs.common.api.SmallFiles.BatchResult;
import io.leasefs.common.api.SmallFiles.Change;
import io.leasefs.common.api.SmallFiles.Close;
import io.leasefs.common.api.SmallFiles.Create;
import io.leasefs.common.api.SmallFiles.Failed;
import io.leasefs.common.api.SmallFiles.Outcome;
import io.leasefs.common.api.SmallFiles.Put;
import io.leasefs.common.api.SmallFiles.Reservation;
import io.leasefs.common.api.SmallFiles.Succeeded;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.Loops;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.log.OperationResult.FilesWritten;
import io.leasefs.master.log.OperationResult.Rejected;
import io.leasefs.master.log.OperationResult.Reserved;
import io.leasefs.master.log.OperationResult.Touched;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.HeapGuard;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Turns the requests of the {@link SmallFiles} protocol into log operations and their results into
 * replies.
 */
final class SmallFileService {
  private final ControlLoop loop;
  private final Layouts layouts;
  private final ChangeService changes;

  SmallFileService(ControlLoop loop, Layouts layouts, ChangeService changes) {
    this.loop = loop;
    this.layouts = layouts;
    this.changes = changes;
  }

  CompletableFuture<Reservation> reserve(
      RequestId id, int count, int replication, List<ServerId> avoid, Locality writer) {
    return loop.mutate(
        id,
        (leader, call) -> {
          avoid.stream().distinct().forEach(leader.servers::clientComplained);
          return new Operation.ReserveChunks(
              call, count, place(leader.placer, replication, avoid, writer));
        },
        (leader, value) ->
            leader.metadata.read(
                view -> ReservationReplies.of(view, (Reserved) value, layouts::address)));
  }

  CompletableFuture<BatchResult> write(RequestId id, Batch batch) {
    return changes.submit(
        id,
        batch.members(),
        (leader, call) -> {
          SmallFiles.verify(batch);
          var files = new NewFiles(leader.settings.replication(), leader.settings.chunkBytes());
          return new Operation.WriteFiles(
              call,
              batch.with(prepare(batch.changes(), files)),
              /* noSpace= */ "",
              leader.clock.wallMillis(),
              leader.term.number());
        },
        (view, value) -> reply(view, (FilesWritten) value));
  }

  private static List<Placement> place(
      ReplicaPlacer placer, int replication, List<ServerId> avoid, Locality writer) {
    Set<ServerId> without = Set.copyOf(avoid);
    boolean enough = placer.canAvoid(without, ControlSettings.minReplicas(replication));
    return placer.places(
        replication, SmallFiles.MAX_BATCH_BYTES, enough ? without : Set.of(), writer);
  }

  private static List<Change> prepare(List<Change> all, NewFiles files) {
    return Loops.map(all, change -> prepare(change, files));
  }

  private static Change prepare(Change change, NewFiles files) {
    return switch (change) {
      case Create create -> files.prepare(create);
      case Put put -> files.prepare(put);
      case ChangeGroup group -> new ChangeGroup(prepare(group.members(), files));
      case Delegating.Changes held ->
          new Delegating.Changes(
              held.session(),
              Loops.map(
                  held.steps(),
                  step ->
                      new Delegating.Step(
                          prepare(step.change(), files), step.wallMillis(), step.created())));
      case Close _, PathChange.At _, Delegating.Rewrite _ -> change;
    };
  }

  private static BatchResult reply(StateView view, FilesWritten written) {
    return new BatchResult(
        written.session(),
        written.openNumber(),
        Loops.map(written.results(), result -> outcome(view, result)));
  }

  private static Outcome outcome(StateView view, OperationResult result) {
    if (result instanceof Rejected rejected) {
      Optional<LeaseFsException> full = HeapGuard.refusalOf(rejected);
      if (full.isPresent()) {
        String message = full.get().getMessage() + "; " + full.get().hint();
        return new Failed(ErrorCode.NO_SPACE, message, ErrorReason.HEAP_FULL, "");
      }
      return new Failed(rejected.code(), rejected.message(), rejected.reason(), rejected.path());
    }
    try {
      return new Succeeded(Replies.status(view, (Touched) result.valueOrThrow()));
    } catch (LeaseFsException unknown) {
      return new Failed(unknown.code(), String.valueOf(unknown.getMessage()));
    }
  }
}
