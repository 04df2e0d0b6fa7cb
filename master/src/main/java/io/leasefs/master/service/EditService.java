package io.leasefs.master.service;

import io.leasefs.common.api.HoleChange;
import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.leader.FileEdits;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.session.ClientEntry;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests for writing at an offset, truncating and making holes. Thread-safe and
 * non-blocking.
 */
final class EditService {
  private static final long SEAL_REPORT_NANOS = 100_000_000;

  private final ControlLoop loop;
  private final Layouts layouts;

  EditService(ControlLoop loop, Layouts layouts) {
    this.loop = loop;
    this.layouts = layouts;
  }

  /** Tries to make the chunk at the offset writable. {@link #locate} reports the result. */
  CompletableFuture<Void> prepareWrite(FileId file, long openNumber, long offset) {
    return loop.later((leader, reply) -> {
      if (mayWrite(leader, file, opening -> opening.openNumber() == openNumber)) {
        leader.edits.prepareWrite(
            file, offset, deadline(leader), () -> prepared(leader, file, offset, reply));
      } else {
        reply.complete(null);
      }
    });
  }

  /** Tells the writer if the chunk or its copy has no room, or is worth waiting for. */
  private static void prepared(
      LeaderState leader, FileId file, long offset, CompletableFuture<Void> reply) {
    leader
        .edits
        .copyFailureAt(file, offset)
        .filter(failure ->
            failure.code() == ErrorCode.NO_SPACE
                || failure.reason() == ErrorReason.WAITING_FOR_COPY)
        .or(() -> leader.edits.changedInPlaceAt(file, offset).flatMap(leader.placer::lackOfRoomIn))
        .ifPresentOrElse(reply::completeExceptionally, () -> reply.complete(null));
  }

  /**
   * Returns the layout at the offset. The token is checked against the same state, so a fenced
   * writer never learns of a newer version.
   */
  FileLayout locate(StateView view, FileId id, long openNumber, long offset) {
    FileEntry file =
        view.file(id)
            .filter(found -> found.place() != FileEntry.Place.DELETING)
            .orElseThrow(() -> Requests.deleted(id));
    long token =
        file.openings().stream()
            .filter(opening -> opening.openNumber() == openNumber)
            .findFirst()
            .orElseThrow(() ->
                new LeaseFsException(
                    ErrorCode.UNKNOWN_SESSION, "file " + id + ": is not open in this session"))
            .token();
    if (token < file.fenceFloor()) {
      throw new LeaseFsException(
          ErrorCode.FENCED,
          "token " + token + " is below the file's fencing token " + file.fenceFloor());
    }
    Optional<LeaseFsException> readOnly = view.mirrorErrorOnWrite(id);
    if (readOnly.isPresent()) {
      throw readOnly.get();
    }
    Optional<ChunkEntry> chunk = view.chunkAt(id, offset);
    int index = chunk.map(ChunkEntry::index).orElse(0);
    return layouts.file(view, id, index, 1);
  }

  CompletableFuture<Void> truncate(RequestId id, FileId file, long length, boolean skipTrash) {
    return edit(
        id,
        file,
        (leader, then) -> leader.edits.prepareTruncate(file, length, deadline(leader), then),
        (leader, call) -> {
          leader.edits.checkTruncate(file, length);
          // In the trash, a damaged content would go on being reported as lost.
          boolean discards = skipTrash || (length == 0 && leader.edits.lacksRestoredChunk(file));
          return new Operation.Truncate(call, file, length, discards, leader.clock.wallMillis());
        });
  }

  CompletableFuture<Void> makeHole(RequestId id, FileId file, HoleChange change) {
    return edit(
        id,
        file,
        (leader, then) -> leader.edits.prepareHoles(file, change, deadline(leader), then),
        (leader, call) -> new Operation.MakeHole(call, file, change, leader.clock.wallMillis()));
  }

  /**
   * Changes a file's list of chunks: keeps its writers out, seals the chunks that are in the way,
   * logs the operation, lets the writers in again, and replies. The effects of the entry then have
   * replicas trimmed or deleted.
   *
   * @param seal calls back when it is done or has given up; the log rejects a premature operation
   */
  private CompletableFuture<Void> edit(
      RequestId id,
      FileId file,
      BiConsumer<LeaderState, Runnable> seal,
      BiFunction<LeaderState, Operation.ClientCall, Operation> operation) {
    Optional<Identity> caller = Caller.current();
    Supplier<CompletableFuture<?>> log =
        () -> loop.mutate(id, caller, operation, (_, done) -> done);
    return loop.later((leader, reply) -> {
      if (!isNewRequestOfWriter(leader, id, caller, file)) {
        // The log has the answer, and no writer is disturbed.
        var _ = log.get().whenComplete((_, failure) -> answer(reply, failure));
        return;
      }
      CompletableFuture<Void> sealed = new CompletableFuture<>();
      leader.edits.beginTruncate(file);
      seal.accept(leader, () -> sealed.complete(null));
      var _ =
          sealed
              .thenCompose(_ -> log.get())
              .whenComplete((_, _) -> leader.edits.endTruncate(file))
              .whenComplete((_, failure) -> answer(reply, failure));
    });
  }

  private static boolean isNewRequestOfWriter(
      LeaderState leader, RequestId id, Optional<Identity> caller, FileId file) {
    Optional<SessionId> session =
        leader.metadata.read(view -> ownSession(view, id.client(), caller));
    return leader.metadata.read(view -> view.result(id)).isEmpty()
        && mayWrite(leader, file, opening -> session.equals(Optional.of(opening.session())));
  }

  private static Optional<SessionId> ownSession(
      StateView view, ClientId id, Optional<Identity> caller) {
    Optional<ClientEntry> client = view.client(id);
    client.ifPresent(_ -> view.identities().checkClient(id, caller));
    return client.flatMap(ClientEntry::session);
  }

  private static void answer(CompletableFuture<Void> reply, @Nullable Throwable failure) {
    if (failure == null) {
      reply.complete(null);
    } else {
      reply.completeExceptionally(retriable(Causes.unwrap(failure)));
    }
  }

  /** Makes the client retry, until its timeout, a request that is waiting for a seal. */
  static <T> CompletableFuture<T> retriedWhileBusy(CompletableFuture<T> reply) {
    return reply.exceptionallyCompose(
        failure -> CompletableFuture.failedFuture(retriable(failure)));
  }

  /** Like {@link #retriedWhileBusy}, but leaves the other causes of BUSY to the client. */
  static <T> CompletableFuture<T> retriedWhileSealing(CompletableFuture<T> reply) {
    return reply.exceptionallyCompose(failure ->
        Causes.unwrap(failure) instanceof LeaseFsException known
                && known.reason() == ErrorReason.WAITING_FOR_CHUNK
            ? CompletableFuture.failedFuture(retriable(known))
            : reply);
  }

  /**
   * Turns BUSY into TIMED_OUT, which the client retries with the same request id. The few retries
   * allowed for BUSY would end before a failover does.
   */
  private static Throwable retriable(Throwable failure) {
    return failure instanceof LeaseFsException known
            && known.code().reaction() == ErrorCode.Reaction.BACK_OFF
            && known.code() != ErrorCode.NO_SPACE
        ? new LeaseFsException(
            ErrorCode.TIMED_OUT, ErrorReason.WAITING_FOR_CHUNK, String.valueOf(known.getMessage()))
        : failure;
  }

  /**
   * Waits briefly for the replicas to report the last chunk's seal, because the log ignores a seal
   * that a client reports for a truncated file.
   */
  CompletableFuture<Boolean> awaitLastSeal(FileId file) {
    return loop.later((leader, reply) ->
        leader
            .metadata
            .read(view -> view.chunkAt(file, Long.MAX_VALUE))
            .ifPresentOrElse(
                last ->
                    leader
                        .chunkWaiters()
                        .await(
                            last.handle(),
                            now -> now.loggedLength().isPresent(),
                            leader.clock.nanos() + SEAL_REPORT_NANOS,
                            reply::complete),
                () -> reply.complete(true)));
  }

  /** Checked first, so that a request that will be refused does not disturb other writers. */
  private static boolean mayWrite(LeaderState leader, FileId id, Predicate<FileEntry.Opening> own) {
    if (leader.sites.stops(id)) {
      return false;
    }
    return leader
        .metadata
        .read(view -> view.file(id))
        .filter(file ->
            file.openings().stream()
                .filter(own)
                .anyMatch(opening -> opening.token() >= file.fenceFloor()))
        .isPresent();
  }

  private static long deadline(LeaderState leader) {
    return leader.clock.nanos() + FileEdits.WAIT_NANOS;
  }
}
