package io.leasefs.master.log.ratis;

import io.leasefs.master.log.LogEntryCodec;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog.Committed;
import io.leasefs.master.replicated.ReplicatedState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongPredicate;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Ratis state machine: applies entries to the {@link ReplicatedState} on the updater thread,
 * and writes and loads checkpoints. No entry is ever skipped: a gap, an unknown entry or a failure
 * to apply is fatal.
 */
final class LogStateMachine extends BaseStateMachine {
  private static final Logger logger = LoggerFactory.getLogger(LogStateMachine.class);

  private final ReplicatedState state;
  private final Path folder;
  private final DirectorySync directory;
  private final FatalListener fatal;
  private final Roles roles;
  private final CheckpointStore storage = new CheckpointStore();
  private final Checkpointer checkpointer;
  private final CheckpointReceiver receiver;
  private final CompletableFuture<Boolean> stoppedOnRequest = new CompletableFuture<>();
  private volatile boolean stopRequested;
  private long lastIndex = -1;

  LogStateMachine(
      ReplicatedState state,
      RatisSettings settings,
      CheckpointReceiver receiver,
      FatalListener fatal,
      Roles roles) {
    this.receiver = receiver;
    this.folder = settings.folder();
    this.directory = new DirectorySync(LogDirectory.current(folder));
    this.checkpointer =
        new Checkpointer(state, storage, settings.checkpointEvery(), this::purgeLog);
    this.state = state;
    this.fatal = fatal;
    this.roles = roles;
  }

  // ---------------------------------------------------------------- start and checkpoints

  @Override
  public void initialize(RaftServer server, RaftGroupId group, RaftStorage raftStorage)
      throws IOException {
    getLifeCycle()
        .startAndTransition(
            () -> {
              super.initialize(server, group, raftStorage);
              storage.init(raftStorage);
              directory.sync();
              CheckpointStore.force(LogDirectory.group(folder));
              CheckpointStore.force(folder);
              CheckpointStore.force(folder.toAbsolutePath().resolveSibling("."));
              load(LogExtent.read(folder)::continuesFrom);
              receiver.deleteUnfinished();
            },
            IOException.class);
  }

  /** Ratis is about to replace this master's checkpoints and log by the leader's checkpoint. */
  @Override
  public void pause() {
    try {
      receiver.sync();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    getLifeCycle().transition(LifeCycle.State.PAUSING);
    getLifeCycle().transition(LifeCycle.State.PAUSED);
  }

  /** A checkpoint has come from the leader. */
  @Override
  public void reinitialize() throws IOException {
    getLifeCycle().startAndTransition(() -> load(_ -> false), IOException.class);
  }

  private void load(LongPredicate logContinuesFrom) throws IOException {
    checkpointer.beginReplacement();
    TermIndex position = storage.load(state, logContinuesFrom);
    if (position != null) {
      lastIndex = position.getIndex();
      setLastAppliedTermIndex(position);
      checkpointer.loaded(position);
    }
  }

  private void purgeLog(long index) throws IOException {
    var _ = getServer().join().getDivision(getGroupId()).getRaftLog().purge(index);
  }

  /** Ratis closes itself after an internal error. That must end the process. */
  void failIfStopped() {
    var _ =
        stoppedOnRequest.thenAccept(requested -> {
          if (!requested) {
            fatal.failed(
                "the operation log has stopped",
                new IllegalStateException(
                    "this master was removed from its group, or Ratis failed; see the log"));
          }
        });
  }

  CompletableFuture<CheckpointFile> requestCheckpoint() {
    return checkpointer.request();
  }

  /** Announces an orderly stop, which ends with a checkpoint. */
  void expectStop() {
    stopRequested = true;
  }

  /** Called on the updater thread after its last entry. */
  @Override
  public void close() throws IOException {
    stoppedOnRequest.complete(stopRequested);
    checkpointer.close();
    if (stopRequested) {
      checkpointer.writeFinal();
    }
    directory.close();
  }

  @Override
  public CheckpointStore getStateMachineStorage() {
    return storage;
  }

  // ---------------------------------------------------------------- durability

  /** Ratis calls this on its writer's thread before each fsync of the log. */
  @Override
  public CompletableFuture<Void> flush(long index) {
    try {
      DirectorySync.OpenSegment open = directory.syncIfSegmentIsNew();
      if (open != null) {
        Preallocation.complete(open.path(), open.size());
      }
      return CompletableFuture.completedFuture(null);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Makes the term and vote that Ratis has written durable. A failure is fatal. */
  void syncVote() {
    try {
      directory.sync();
    } catch (IOException e) {
      notifyLogFailed(e, null);
      throw new UncheckedIOException(e);
    }
  }

  DirectorySync directory() {
    return directory;
  }

  // ---------------------------------------------------------------- entries

  @Override
  public TransactionContext startTransaction(RaftClientRequest request) {
    return TransactionContext.newBuilder()
        .setStateMachine(this)
        .setClientRequest(request)
        .setStateMachineContext(request.getMessage())
        .build();
  }

  @Override
  public TransactionContext preAppendTransaction(TransactionContext context) {
    if (context.getStateMachineContext() instanceof Submission submission) {
      submission.appending();
    }
    return context;
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext context) {
    LogEntryProto entry = context.getLogEntry();
    try {
      checkpointer.beginUpdate();
      advance(entry.getIndex(), entry.getTerm());
      Submission local = context.getStateMachineContext() instanceof Submission own ? own : null;
      if (local != null) {
        local.batch.committed();
      }
      // The leader also applies the decoded bytes, so it cannot diverge from a replay.
      byte[] data = entry.getStateMachineLogEntry().getLogData().toByteArray();
      List<Operation> operations = LogEntryCodec.decode(data);
      for (int i = 0; i < operations.size(); i++) {
        Committed committed = state.apply(entry.getIndex(), entry.getTerm(), operations.get(i));
        if (local != null) {
          local.batch.applied(i, committed);
        }
      }
      checkpointer.applied(getLastAppliedTermIndex(), data.length);
      return CompletableFuture.completedFuture(Message.EMPTY);
    } catch (RuntimeException e) {
      throw stop(entry.getIndex(), e);
    }
  }

  /** An entry of Ratis itself: a configuration or its own bookkeeping. */
  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    if (index <= lastIndex) {
      return;
    }
    try {
      checkpointer.beginUpdate();
      advance(index, term);
      state.skip(index);
      checkpointer.applied(getLastAppliedTermIndex(), 0);
    } catch (RuntimeException e) {
      throw stop(index, e);
    }
  }

  private void advance(long index, long term) {
    if (index != lastIndex + 1) {
      throw new IllegalStateException(
          "entry " + index + " follows entry " + lastIndex + ": a part of the log is missing");
    }
    lastIndex = index;
    updateLastAppliedTermIndex(term, index);
  }

  private IllegalStateException stop(long index, RuntimeException cause) {
    String line = "log entry " + index + " cannot be applied: " + cause.getMessage();
    logger.error("{}", line, cause);
    fatal.failed(line, cause);
    return new IllegalStateException(line, cause);
  }

  // ---------------------------------------------------------------- events

  @Override
  public void notifyLeaderChanged(RaftGroupMemberId member, @Nullable RaftPeerId leader) {
    // This precedes a follower's first append of a term, and all that a candidate does with its
    // own vote.
    if (leader != null) {
      syncVote();
    }
    roles.leaderChanged(leader);
  }

  @Override
  public void notifyLeaderReady() {
    roles.ready();
  }

  @Override
  public void notifyNotLeader(Collection<TransactionContext> pending) {
    roles.lost();
  }

  @Override
  public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
    String line = "the log cannot be written: " + cause.getMessage();
    logger.error("{}", line, cause);
    fatal.failed(line, cause);
  }

  /** See {@link CheckpointReceiver#receivedBytes}. */
  long receivedBytes() {
    return receiver.receivedBytes();
  }
}
