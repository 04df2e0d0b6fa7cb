package io.leasefs.master.service;

import io.leasefs.common.api.ChunkTokens;
import io.leasefs.common.api.ChunkTokens.Range;
import io.leasefs.common.api.ChunkTokens.Request;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.log.OperationResult.Reserved;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.session.Spare;
import java.util.Optional;
import java.util.stream.Stream;

/** Decides who gets which access token. */
record TokenPolicy(StateView view, Identity caller) {
  /** Returns the chunks that the token covers, or throws. */
  Range grant(Request request) {
    boolean uncommitted =
        request.access() == ChunkTokens.Access.STATUS
            && view.chunk(request.chunk()).isEmpty()
            && view.activeReservation(request.chunk())
                .filter(one -> owns(one.session()))
                .isPresent();
    if (uncommitted) {
      return new Range(request.chunk(), 1); // Its writer may have it synced before the commit.
    }
    if (request.access() == ChunkTokens.Access.STORE) {
      // BUSY makes the client reserve again without blaming a chunkserver.
      Reserved reserved =
          view.activeReservation(request.chunk())
              .orElseThrow(() ->
                  new LeaseFsException(
                      ErrorCode.BUSY, "chunk " + request.chunk() + " is not reserved"));
      require(owns(reserved.session()), request);
      return new Range(new ChunkHandle(reserved.firstChunk()), reserved.count());
    }
    ChunkEntry entry =
        view.spare(request.chunk())
            .filter(spare ->
                request.access() == ChunkTokens.Access.WRITE
                    && spare.writer().value() == request.session())
            .map(Spare::chunk)
            .or(() -> view.chunk(request.chunk()))
            .orElseThrow(() -> noSuchChunk(request.chunk()));
    // The owner may yet reopen the chunk, which a token of another file's writer must not reach.
    boolean ownerOnly = request.access() == ChunkTokens.Access.WRITE && !entry.sealedForEver();
    Stream<FileId> files =
        ownerOnly ? Stream.of(entry.spec().file()) : view.references().files(entry);
    boolean allowed = files.anyMatch(file -> allows(request, file));
    if (!allowed) {
      checkNotLeft(entry);
    }
    require(allowed, request);
    return new Range(request.chunk(), 1);
  }

  /**
   * A caller without access to a chunk that has left its first file may still have that file's
   * layout. NOT_FOUND makes it ask again, as after a truncation.
   */
  static void checkNotLeft(ChunkEntry entry) {
    if (entry.sealedForEver()) {
      throw noSuchChunk(entry.handle());
    }
  }

  private static LeaseFsException noSuchChunk(ChunkHandle chunk) {
    return new LeaseFsException(ErrorCode.NOT_FOUND, chunk + ": no such chunk");
  }

  private boolean allows(Request request, FileId file) {
    FileAccess access = view.access(Optional.of(caller));
    return switch (request.access()) {
      case READ -> access.mayRead(file);
      case STATUS -> access.mayRead(file) || access.mayOpenForWrite(file);
      case WRITE ->
          access.mayOpenForWrite(file) && mayWrite(file, new SessionId(request.session()));
      case STORE -> false;
    };
  }

  private boolean mayWrite(FileId file, SessionId session) {
    boolean open =
        view.file(file).stream()
            .flatMap(entry -> entry.openings().stream())
            .anyMatch(opening -> opening.session().equals(session));
    if (open) {
      return owns(session);
    }
    // A writer that has lost its session or lease still asks what became of its earlier frames.
    boolean alive =
        view.session(session).isPresent() || view.identities().owner(session).isPresent();
    return alive ? owns(session) : session.value() <= view.lastApplied();
  }

  private boolean owns(SessionId session) {
    return view.identities().owner(session).equals(Optional.of(caller.name()));
  }

  private void require(boolean allowed, Request request) {
    if (!allowed) {
      throw new LeaseFsException(ErrorCode.PERMISSION, caller + " has no " + request);
    }
  }
}
