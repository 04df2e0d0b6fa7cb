package io.leasefs.master.leader;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.cache.CacheLeases;
import io.leasefs.master.gc.ClientCollector;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.OperationLog.Committed;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.mirror.lease.LateReplies;
import io.leasefs.master.reconfig.ChunkCloser;
import io.leasefs.master.restore.RestoredChunks;
import io.leasefs.master.state.EvictedClients;
import io.leasefs.master.state.IdentityTable;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.session.ClientEntry;
import io.leasefs.master.state.snapshot.SnapshotGuard;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.HeapGuard;
import io.leasefs.master.term.LeaderCheck;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.WritePauses;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Logs client requests exactly once. {@link #run} lists the steps. Control loop only. */
final class ClientMutations {
  private record Request(ClientId client, long sequence) {}

  /** One arrival of a request. Its operation is built anew whenever the steps start again. */
  private record Attempt(
      RequestId id,
      Optional<Identity> caller,
      Function<ClientCall, Operation> operation,
      CompletableFuture<OperationResult> result) {
    Request request() {
      return new Request(id.client(), id.sequence());
    }
  }

  /** The attempts that are waiting for the log. */
  private final Multiset<Request> pending = HashMultiset.create();

  private final ControlSettings settings;
  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final Proposer log;
  private final LeaderCheck leaderCheck;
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
    run(new Attempt(id, caller, operation, result), /* maySealFirst= */ true);
  }

  /** A step that returns true has taken over: it answers the request, or runs the steps again. */
  private void run(Attempt attempt, boolean maySealFirst) {
    if (repeatKnownResult(attempt)) {
      return;
    }
    Operation operation = admit(attempt);
    if (operation == null
        || waitForPause(attempt, operation)
        || (maySealFirst && sealFirst(attempt, operation))) {
      return;
    }
    propose(
        attempt,
        operation,
        committed -> {
          if (!recoverExpiredOpenings(attempt, operation, committed.result())) {
            reply(attempt, operation, committed);
          }
        });
  }

  private boolean repeatKnownResult(Attempt attempt) {
    Optional<OperationResult> known =
        metadata.read(view -> {
          checkCaller(view, attempt.id, attempt.caller);
          return view.result(attempt.id).or(() -> refusalOfEvicted(view, attempt.id));
        });
    if (known.isEmpty()) {
      return false;
    }
    ClientId client = attempt.id.client();
    sessions.clientActive(client);
    leaderCheck.answer(
        attempt.result,
        () ->
            replies.complete(
                client, attempt.result, known.get(), () -> attempt.operation.apply(call(attempt))));
    return true;
  }

  /**
   * The log would refuse the request too, but only after it had recalled other clients' leases. A
   * request that may have been applied and forgotten is left to the log.
   */
  private static Optional<OperationResult> refusalOfEvicted(StateView view, RequestId id) {
    ClientKey client = ClientKey.of(id.client());
    return view.evicted().refusesChanges(client)
            && (view.client(id.client()).isPresent()
                || id.newestForgetting() >= view.newestForgetting())
        ? Optional.of(
            new OperationResult.Rejected(EvictedClients.refusal(ErrorCode.FENCED, client)))
        : Optional.empty();
  }

  /** Builds the operation, or refuses the request and returns null. */
  private @Nullable Operation admit(Attempt attempt) {
    if (isOverloaded(attempt.id.client())) {
      attempt.result.completeExceptionally(
          new LeaseFsException(
              ErrorCode.BUSY,
              "the master is overloaded: " + pending.size() + " changes are waiting for its log",
              "try again"));
      return null;
    }
    ClientCall call = call(attempt);
    try {
      if (metadata.read(view -> view.client(attempt.id.client())).isEmpty()) {
        ClientCollector.requireRoom(metadata, heap);
      }
      Operation operation = attempt.operation.apply(call);
      checkRestoredFiles(operation);
      new ObjectLockAdmission(settings.retention().objectLocks(), attempt.caller).check(operation);
      return heap.admit(operation);
    } catch (LeaseFsException e) {
      if (pending.contains(attempt.request())) {
        // That attempt may be applied, so no refusal is final yet.
        leaderCheck.refuse(attempt.result, stillLogging());
      } else if (e.code().reaction() == ErrorCode.Reaction.TELL) {
        logRefusal(attempt, call, e);
      } else {
        leaderCheck.refuse(attempt.result, e);
      }
      return null;
    }
  }

  /** Waits while a snapshot or a clone has paused the writes that the operation would make. */
  private boolean waitForPause(Attempt attempt, Operation operation) {
    if (!writePauses.delays(operation)) {
      return false;
    }
    pending.add(attempt.request());
    writePauses.await(resumed -> {
      pending.remove(attempt.request());
      if (resumed) {
        run(attempt, /* maySealFirst= */ true);
      } else {
        attempt.result.completeExceptionally(SnapshotGuard.paused());
      }
    });
    return true;
  }

  /**
   * Seals the open chunks of a file that the operation locks, keeps as an old version, or whose
   * modification time it sets.
   */
  private boolean sealFirst(Attempt attempt, Operation operation) {
    Function<StateView, List<ChunkEntry>> toSeal =
        view -> {
          List<ChunkEntry> chunks =
              new ArrayList<>(TimeChanges.chunksToSeal(operation, attempt.caller, view));
          chunks.addAll(ObjectLockAdmission.chunksToSeal(operation, view));
          view.versionedBy(operation)
              .ifPresent(path -> chunks.addAll(view.chunksOfFormerWriters(path)));
          return chunks;
        };
    if (metadata.read(toSeal).isEmpty()) {
      return false;
    }
    pending.add(attempt.request());
    edits.sealAll(
        toSeal,
        clock.nanos() + FileEdits.WAIT_NANOS,
        () -> {
          pending.remove(attempt.request());
          leaderCheck.answer(attempt.result, () -> run(attempt, /* maySealFirst= */ false));
        });
    return true;
  }

  /** Fails the request unless the operation is logged. */
  private void propose(Attempt attempt, Operation operation, Consumer<Committed> logged) {
    pending.add(attempt.request());
    log.propose(
        operation,
        attempt.result,
        (committed, failure) -> {
          pending.remove(attempt.request());
          if (committed == null) {
            attempt.result.completeExceptionally(failure);
          } else {
            sessions.clientActive(attempt.id.client());
            logged.accept(committed);
          }
        });
  }

  /**
   * Ends the expired openings that made the log reject the operation, and seals their chunks, which
   * fences the former writer.
   */
  private boolean recoverExpiredOpenings(
      Attempt attempt, Operation operation, OperationResult result) {
    List<FileId> files =
        metadata.read(view -> ExpiredOpenings.blocking(operation, result, attempt.caller, view));
    if (files.isEmpty()) {
      return false;
    }
    Runnable again = () -> run(attempt, /* maySealFirst= */ true);
    log.propose(
        new Operation.EndExpiredOpenings(files),
        attempt.result,
        (committed, failure) -> {
          if (committed == null) {
            attempt.result.completeExceptionally(failure);
            return;
          }
          List<ChunkHandle> last = metadata.read(view -> ExpiredOpenings.chunksToSeal(files, view));
          last.forEach(closer::closeIfUnused);
          edits.sealUnused(last, () -> leaderCheck.answer(attempt.result, again));
        });
    return true;
  }

  /** If a quota has rejected the operation, first frees what is only reserved in that quota. */
  private void reply(Attempt attempt, Operation operation, Committed committed) {
    OperationResult result = committed.result();
    Runnable reply =
        () ->
            replies.complete(
                attempt.id.client(), attempt.result, result, () -> operation, committed.ordinal());
    edits.sealUnused(
        committed.effects().toSeal(), () -> caches.allowances().reclaim(result, reply));
  }

  private ClientCall call(Attempt attempt) {
    return new ClientCall(
        attempt.id,
        settings.clientTtlNanos(),
        term.number(),
        attempt.caller,
        /* onlyInTerm= */ true,
        /* upgradesRules= */ false);
  }

  /** Stores a definite refusal, so that every leader repeats it even after its cause has gone. */
  private void logRefusal(Attempt attempt, ClientCall call, LeaseFsException refusal) {
    var rejected = new OperationResult.Rejected(refusal);
    propose(
        attempt,
        new Operation.RefuseRequest(call, rejected),
        committed -> {
          if (committed.result().equals(rejected)) {
            attempt.result.completeExceptionally(refusal); // The stored result has no hint.
          } else {
            // An earlier attempt was logged first, and its operation can no longer be built.
            replies.complete(
                attempt.id.client(),
                attempt.result,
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
