package io.leasefs.master.service;

import io.leasefs.common.api.SmallFiles.Reservation;
import io.leasefs.common.api.SmallFiles.Target;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.OperationResult.Reserved;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.session.ServerEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Describes a reservation of small chunks to its client or to one of its servers. */
final class ReservationReplies {
  private ReservationReplies() {}

  /** See {@link io.leasefs.common.api.ClusterApi#findReservation}. */
  static CompletableFuture<Reservation> forPeer(StateView view, ChunkHandle chunk) {
    try {
      Reserved reserved =
          view.activeReservation(chunk)
              .orElseThrow(() ->
                  new LeaseFsException(ErrorCode.NOT_FOUND, "chunk " + chunk + " is not reserved"));
      return CompletableFuture.completedFuture(of(view, reserved, Endpoints::internal));
    } catch (LeaseFsException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  static Reservation of(
      StateView view, Reserved reserved, Function<Endpoints, ServerAddress> side) {
    List<Target> targets = new ArrayList<>();
    for (Placement place : reserved.placements()) {
      ServerEntry server =
          view.server(place.server())
              .orElseThrow(
                  () -> new LeaseFsException(ErrorCode.BUSY, place.server() + " has been removed"));
      targets.add(new Target(place.server(), place.disk(), side.apply(server.endpoints())));
    }
    return new Reservation(
        reserved.session(),
        new ChunkHandle(reserved.firstChunk()),
        new FileId(reserved.firstFile()),
        reserved.count(),
        targets);
  }
}
