package io.leasefs.master.service;

import io.leasefs.common.api.ChunkTokens;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.StateReads;
import io.leasefs.server.security.TokenSigner;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Tells clients where chunks are, issues their access tokens and takes their reports of faults.
 * Thread-safe and non-blocking.
 */
final class LayoutService {
  /** The longest that a lookup may wait. */
  private static final long MAX_WAIT_NANOS = 60_000_000_000L;

  private final ControlLoop loop;
  private final StateReads state;
  private final Layouts layouts;
  private final Optional<TokenSigner> signer;
  private final Requests requests;

  LayoutService(
      ControlLoop loop,
      StateReads state,
      Layouts layouts,
      Optional<TokenSigner> signer,
      Requests requests) {
    this.loop = loop;
    this.state = state;
    this.layouts = layouts;
    this.signer = signer;
    this.requests = requests;
  }

  CompletableFuture<FileLayout> layout(FilePath path, int fromIndex, int limit) {
    Optional<Identity> caller = Caller.current();
    return forReader(
        requests.lookUp(
            Scope.ofPath(path),
            view -> {
              FileAccess access = view.access(caller);
              access.check(path, FileMode.READ);
              FileLayout layout = layouts.file(view, view.lookUp(path), fromIndex, limit);
              return access.withXattrs(
                  Layouts.refuseSymlink(path, Layouts.named(view, path, layout)));
            }));
  }

  CompletableFuture<FileLayout> layout(FileId file, int fromIndex, int limit) {
    return forReader(
        requests.lookUp(
            Requests.checked(
                access -> access.checkLocate(file),
                view -> layouts.file(view, file, fromIndex, limit))));
  }

  /**
   * Reading an open chunk needs a primary; requests one if there is none, and the reader retries.
   */
  private CompletableFuture<FileLayout> forReader(CompletableFuture<FileLayout> answer) {
    return answer.thenApply(layout -> {
      if (!layout.chunks().isEmpty()) {
        ChunkLayout last = layout.chunks().getLast();
        if (last.seal().isEmpty() && last.primary().isEmpty()) {
          var _ = loop.tell(leader -> leader.reconfigurationRequests().needPrimary(last.handle()));
        }
      }
      return layout;
    });
  }

  CompletableFuture<ChunkLayout> chunkLayout(ChunkHandle chunk, long knownVersion, long waitNanos) {
    Optional<Identity> caller = Caller.current();
    if (waitNanos <= 0) {
      return currentLayout(chunk, caller, /* queued= */ false);
    }
    long wait = Math.min(waitNanos, MAX_WAIT_NANOS);
    return loop.later((leader, answer) -> {
      long deadline = leader.clock.nanos() + wait;
      leader.leaderCheck.answer(
          answer,
          () -> {
            leader.retention().used(find(leader, chunk, caller));
            leader.reconfigurationRequests().needPrimary(chunk);
            leader
                .chunkWaiters()
                .await(
                    chunk,
                    entry ->
                        entry.seal().isPresent()
                            || (entry.active().version() > knownVersion
                                && entry.active().primary().isPresent()),
                    deadline,
                    _ -> {
                      boolean queued = leader.reconfigurator.waitsInBacklog(chunk);
                      Requests.forward(currentLayout(chunk, caller, queued), answer);
                    });
          });
    });
  }

  CompletableFuture<ChunkTokens.Token> chunkToken(ChunkTokens.Request request) {
    Identity caller = Caller.current().orElse(null);
    if (caller == null || signer.isEmpty()) {
      return Requests.invalid("this master issues no access tokens");
    }
    // A chunkserver compares the holder with the certificate of the connection.
    String holder = Caller.via().orElse(caller).name();
    record Granted(ChunkTokens.Range chunks, boolean withholds) {}
    return requests
        .lookUp(view ->
            new Granted(
                new TokenPolicy(view, caller).grant(request),
                request.access() == ChunkTokens.Access.WRITE
                    && new ChecksumFilter(view, view.access(Optional.of(caller)))
                        .withholds(request.chunk())))
        .thenApply(it ->
            it.withholds
                ? signer.get().signWithoutChecksums(holder, request, it.chunks)
                : signer.get().sign(holder, request, it.chunks));
  }

  private CompletableFuture<ChunkLayout> currentLayout(
      ChunkHandle chunk, Optional<Identity> caller, boolean queued) {
    return requests.lookUp(
        view -> layouts.forWaitingWriter(view, find(view, chunk, caller), queued));
  }

  private static ChunkEntry find(LeaderState leader, ChunkHandle chunk, Optional<Identity> caller) {
    return leader.metadata.read(view -> find(view, chunk, caller));
  }

  private static ChunkEntry find(StateView view, ChunkHandle chunk, Optional<Identity> caller) {
    ChunkEntry entry = ChunkInspector.find(view, chunk);
    FileAccess access = view.access(caller);
    if (view.references()
        .files(entry)
        .noneMatch(file -> access.mayRead(file) || access.mayOpenForWrite(file))) {
      TokenPolicy.checkNotLeft(entry);
      access.checkLocate(entry.spec().file());
    }
    return entry;
  }

  CompletableFuture<Void> reportSilent(ChunkHandle chunk, long version, boolean connectionReset) {
    Optional<Identity> caller = Caller.current();
    return loop.tell(leader -> {
      FileId file = find(leader, chunk, caller).spec().file();
      // A report can end the writers' lease, so a reader may not make one.
      if (!state.read(view -> view.access(caller).mayOpenForWrite(file))) {
        throw new LeaseFsException(
            ErrorCode.PERMISSION, "only a writer may report the primary of chunk " + chunk);
      }
      leader.failureReports().writerSilent(chunk, version, connectionReset);
    });
  }

  CompletableFuture<Void> reportDamaged(ChunkHandle chunk, ServerId server, long block) {
    Optional<Identity> caller = Caller.current();
    return loop.tell(leader -> {
      find(leader, chunk, caller);
      if (leader.corruptionReports.isNew(
          chunk, server, leader.replicas.find(chunk, server), block)) {
        leader.events.record(
            EventKind.REPLICA_DAMAGED,
            server,
            chunk,
            0,
            Map.of("block", Long.toString(block), "by", "reader"));
      }
    });
  }
}
