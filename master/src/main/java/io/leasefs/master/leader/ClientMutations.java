package io.leasefs.master.leader;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.cache.CacheLeases;
import io.leasefs.master.gc.ClientCollector;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.mirror.lease.LateReplies;
import io.leasefs.master.reconfig.ChunkCloser;
import io.leasefs.master.restore.RestoredChunks;
import io.leasefs.master.state.IdentityTable;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.session.ClientEntry;
import io.leasefs.master.state.snapshot.SnapshotGuard;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.FeatureGate;
import io.leasefs.master.term.HeapGuard;
import io.leasefs.master.term.LeaderCheck;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.WritePauses;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Logs client requests exactly once. */
final class ClientMutations {
  private record Request(ClientId client, long sequence) {}

  /** The attempts that are waiting for the log. */
  private final Multiset<Request> pending = HashMultiset.create();

  private final ControlSettings settings;
  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final Proposer log;
  private final LeaderCheck leaderCheck;
  private final FeatureGate features;
  private final HeapGuard heap;
  private final WritePauses writePauses;
  private final LateReplies replies;
  private final CacheLeases caches;
  private final ChunkCloser closer;
  private final FileEdits edits;
  private final SessionMonitor sessions;
  private final RestoredChunks restored;

  ClientMutations(
      TermContext context,
      Proposer log,
      LeaderCheck leaderCheck,
      FeatureGate features,
      HeapGuard heap,
      WritePauses writePauses,
      LateReplies replies,
      CacheLeases caches,
      ChunkCloser closer,
      FileEdits edits,
      SessionMonitor sessions,
      RestoredChunks restored) {
    this.restored = restored;
    this.settings = context.settings();
    this.clock = context.clock();
    this.term = context.term();
    this.metadata = context.metadata();
    this.log = log;
    this.leaderCheck = leaderCheck;
    this.features = features;
    this.heap = heap;
    this.writePauses = writePauses;
    this.replies = replies;
    this.caches = caches;
    this.closer = closer;
    this.edits = edits;
    this.sessions = sessions;
  }

  /** Logs one request. A repeated request gets its first result. */
  void mutate(
      RequestId id,
      Optional<Identity> caller,
      Function<ClientCall, Operation> operation,
      CompletableFuture<OperationResult> result) {
    mutate(id, caller, operation, result, /* maySealFirst= */ true);
  }

  private void mutate(
      RequestId id,
      Optional<Identity> caller,
      Function<ClientCall, Operation> operation,
      CompletableFuture<OperationResult> result,
      boolean maySealFirst) {
    Optional<OperationResult> known =
        metadata.read(
            view -> {
              checkCaller(view, id, caller);
              return view.result(id);
            });
    if (known.isPresent()) {
      sessions.clientActive(id.client());
      leaderCheck.answer(
          result,
          () ->
              replies.complete(
                  id.client(), result, known.get(), () -> operation.apply(call(id, caller))));
      return;
    }
    if (isOverloaded(id.client())) {
      result.completeExceptionally(
          new LeaseFsException(
              ErrorCode.BUSY,
              "the master is overloaded: " + pending.size() + " changes are waiting for its log",
              "try again"));
      return;
    }
    Request request = new Request(id.client(), id.sequence());
    ClientCall call = call(id, caller);
    Operation made;
    try {
      if (metadata.read(view -> view.client(id.client())).isEmpty()) {
        ClientCollector.requireRoom(metadata, heap);
      }
      made = operation.apply(call);
      checkRestoredFiles(made);
    } catch (LeaseFsException e) {
      if (pending.contains(request)) {
        // That attempt may be applied, so no refusal is final yet.
        leaderCheck.refuse(result, stillLogging());
      } else if (e.code().reaction() == ErrorCode.Reaction.TELL) {
        logRefusal(call, e, result);
      } else {
        leaderCheck.refuse(result, e);
      }
      return;
    }
    pending.add(request);
    if (writePauses.delays(made)) {
      writePauses.await(
          resumed -> {
            pending.remove(request);
            if (resumed) {
              mutate(id, caller, operation, result);
            } else {
              result.completeExceptionally(SnapshotGuard.paused());
            }
          });
      return;
    }
    Function<StateView, List<ChunkEntry>> toSeal =
        view -> TimeChanges.chunksToSeal(made, caller, view);
    if (maySealFirst && !metadata.read(toSeal).isEmpty()) {
      edits.sealAll(
          toSeal,
          clock.nanos() + FileEdits.WAIT_NANOS,
          () -> {
            pending.remove(request);
            leaderCheck.answer(
                result, () -> mutate(id, caller, operation, result, /* maySealFirst= */ false));
          });
      return;
    }
    log.propose(
        made,
        result,
        (committed, failure) -> {
          pending.remove(request);
          if (committed == null) {
            result.completeExceptionally(failure);
            return;
          }
          sessions.clientActive(id.client());
          List<FileId> expired =
              metadata.read(
                  view -> ExpiredOpenings.blocking(made, committed.result(), caller, view));
          if (expired.isEmpty()) {
            Runnable reply =
                () ->
                    replies.complete(
                        id.client(), result, committed.result(), () -> made, committed.ordinal());
            edits.sealUnused(
                committed.effects().toSeal(),
                () -> caches.allowances().reclaim(committed.result(), reply));
          } else {
            recover(expired, result, () -> mutate(id, caller, operation, result));
          }
        });
  }

  private ClientCall call(RequestId id, Optional<Identity> caller) {
    return new ClientCall(
        id, settings.clientTtlNanos(), term.number(), caller, true, features.upgradesRules());
  }

  /** Stores a definite refusal, so that every leader repeats it even after its cause has gone. */
  private void logRefusal(
      ClientCall call, LeaseFsException refusal, CompletableFuture<OperationResult> result) {
    Request request = new Request(call.id().client(), call.id().sequence());
    var rejected = new OperationResult.Rejected(refusal);
    boolean ownTag = metadata.read(StateView::featureLevel).has(Feature.REFUSAL_TAG);
    pending.add(request);
    log.propose(
        new Operation.RefuseRequest(call, rejected, ownTag),
        result,
        (committed, failure) -> {
          pending.remove(request);
          if (committed == null) {
            result.completeExceptionally(failure);
            return;
          }
          sessions.clientActive(request.client);
          if (committed.result().equals(rejected)) {
            result.completeExceptionally(refusal); // The stored result has no hint.
          } else {
            // An earlier attempt was logged first, and its operation can no longer be built.
            replies.complete(
                request.client,
                result,
                committed.result(),
                () -> {
                  throw refusal;
                });
          }
        });
  }

  /** The changes that wait for a recall must leave room for those of the holder. */
  private boolean isOverloaded(ClientId client) {
    int limit = settings.limits().maxPending();
    return pending.size() >= limit && (pending.size() >= 2L * limit || !caches.isRecalling(client));
  }

  /** Ends expired openings and seals their chunks, which fences the former writer. */
  private void recover(List<FileId> files, CompletableFuture<?> result, Runnable retry) {
    log.propose(
        new Operation.EndExpiredOpenings(files),
        result,
        (committed, failure) -> {
          if (committed == null) {
            result.completeExceptionally(failure);
            return;
          }
          List<ChunkHandle> last = metadata.read(view -> ExpiredOpenings.chunksToSeal(files, view));
          last.forEach(closer::closeIfUnused);
          edits.sealUnused(last, () -> leaderCheck.answer(result, retry));
        });
  }

  private static LeaseFsException stillLogging() {
    return new LeaseFsException(
        ErrorCode.BUSY, "an earlier attempt of this change is being logged", "try again");
  }

  private void checkRestoredFiles(Operation operation) {
    if (operation instanceof Operation.FileOperation change) {
      change.writtenFile().ifPresent(restored::checkWritable);
    }
    if (operation instanceof Operation.Concat concat) {
      concat.sources().forEach(restored::checkWritable);
    }
  }

  private static void checkCaller(StateView view, RequestId id, Optional<Identity> caller) {
    if (caller.isEmpty()) {
      return;
    }
    Optional<ClientEntry> client = view.client(id.client());
    if (client.isPresent()) {
      view.identities().checkClient(id.client(), caller);
    }
    // The retry of a request that ended the session needs no new one.
    if (client.flatMap(ClientEntry::session).isEmpty() && view.result(id).isEmpty()) {
      view.identities().checkRoom(IdentityTable.SessionKind.WRITE, caller);
    }
  }
}
