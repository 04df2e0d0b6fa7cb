package io.leasefs.client.write.append;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.FileErrors;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.meta.QueueTime;
import io.leasefs.client.write.frame.ChunkWrites;
import io.leasefs.client.write.frame.LatestFrames;
import io.leasefs.client.write.frame.Reopening;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.SessionId;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Performs the actions of one file's {@link WriteCore}, for all of this client's writers of that
 * file. Thread-safe; the core runs in the mailbox.
 */
final class AppendDriver implements ChunkWrites.Listener {
  final OpenFile opened;

  /** The number of the exclusive opening; 0 if the openings are shared. */
  private final long exclusiveOpening;

  private final ClientEdges edges;
  private final MasterRouter router;
  private final ChunkWrites streams;
  private final OpenFiles owner;
  private final WriteCore<CompletableFuture<Written>> core;
  private final LatestFrames latest = new LatestFrames();
  private final SerialExecutor mailbox = SerialExecutor.direct();

  /** For the changes that writes wait for, of which the core requests one at a time. */
  private final QueueTime queueTime = new QueueTime();

  /** The same for requests for the layout, which can be under way at the same time as a change. */
  private final QueueTime pollQueueTime = new QueueTime();

  // Confined to the mailbox.
  private long token;
  private long floor;
  private Scheduler.@Nullable Cancellable timer;
  private long timerAt = WriteCore.NEVER;
  private boolean closed;
  private boolean fenced;

  /** Whether a request for the chunk's layout is under way. Confined to the mailbox. */
  private boolean polling;

  /**
   * The reports that the master has not answered yet. The core repeats a report every second, and
   * sending each would flood a master just when it is slow. Confined to the mailbox.
   */
  private final Set<WriteAction.ReportSilent<?>> reports = new HashSet<>();

  /** The numbers of the openings that share this object. Guarded by the owner. */
  final TreeSet<Long> openings = new TreeSet<>();

  /**
   * The opening in the newest session, which replaces those that ended with older sessions. 0 while
   * the first session is alive. Guarded by the owner.
   */
  long reopenedAs;

  AppendDriver(
      OpenFile opened,
      long token,
      long exclusiveOpening,
      OpenFiles owner,
      WriteCore<CompletableFuture<Written>> core) {
    this.opened = opened;
    this.token = token;
    this.exclusiveOpening = exclusiveOpening;
    this.edges = owner.edges;
    this.router = owner.router;
    this.streams = owner.streams;
    this.owner = owner;
    this.core = core;
    this.floor = core.floor();
  }

  /** Returns the file's id. */
  FileId file() {
    return opened.status().id();
  }

  boolean isExclusive() {
    return exclusiveOpening != 0;
  }

  private FilePath path() {
    return opened.status().path();
  }

  CompletableFuture<Written> append(
      ByteBuffer payload,
      Checksums checksums,
      boolean endsChunk,
      @Nullable WriteStream stream,
      long writerToken) {
    return submit(
        writerToken, ticket -> core.append(ticket, payload, checksums, endsChunk, stream, now()));
  }

  CompletableFuture<Written> seal(@Nullable WriteStream stream, long writerToken) {
    return submit(writerToken, ticket -> core.seal(ticket, stream, now()));
  }

  CompletableFuture<Written> sync(WriteStream stream, long writerToken) {
    return submit(writerToken, ticket -> core.sync(ticket, stream, now()));
  }

  CompletableFuture<Void> makeHole(HoleChange hole) {
    return router.change(
        path() + ": make a hole", (master, id) -> master.makeHole(id, file(), hole));
  }

  private CompletableFuture<Written> submit(
      long writerToken,
      Function<CompletableFuture<Written>, List<WriteAction<CompletableFuture<Written>>>> write) {
    CompletableFuture<Written> ticket = new CompletableFuture<>();
    mailbox.execute(() -> {
      if (closed) {
        ticket.completeExceptionally(closedFailure());
      } else if (writerToken < token) {
        // Frames carry this process's largest token, so the chunkserver would accept this one.
        ticket.completeExceptionally(
            new LeaseFsException(
                ErrorCode.FENCED, path() + ": a newer token is in force: " + token));
      } else {
        carryOut(write.apply(ticket));
      }
    });
    return ticket;
  }

  /** Records that the file was opened again with this fencing token. */
  void openedAgain(long newToken) {
    mailbox.execute(() -> {
      token = Math.max(token, newToken);
      carryOut(core.tokenRaised(newToken, now()));
    });
  }

  /** The core's state, for traces. */
  @Override
  public String toString() {
    return path() + " " + core;
  }

  /** The master reported that a session of this client has ended. */
  void sessionEnded(SessionId ended) {
    mailbox.execute(() -> carryOut(core.sessionEnded(ended, now())));
  }

  /**
   * Ends an opening. After the last one, fails unfinished writes and returns the next sequence to
   * the owner.
   */
  void end() {
    mailbox.execute(() -> {
      if (!owner.forgotten(this, core.nextSequence())) {
        return;
      }
      closed = true;
      if (timer != null) {
        timer.cancel();
      }
      carryOut(core.abandoned(closedFailure(), now()));
      core.chunkNow().ifPresent(chunk -> streams.forget(chunk, this));
    });
  }

  /** Ends this in favour of a newer opening; completes when its sequences are no longer in use. */
  CompletableFuture<Boolean> fence() {
    mailbox.execute(() -> fenced = true);
    end();
    return CompletableFuture.supplyAsync(() -> true, mailbox);
  }

  LeaseFsException fencedFailure() {
    return new LeaseFsException(
        ErrorCode.FENCED, path() + ": another writer has taken over the file");
  }

  /**
   * An exclusive writer uses a layout only if its opening still exists afterwards. It therefore
   * never writes in a version that began after it lost its lease (protocol, section 8).
   */
  private <T> CompletableFuture<T> confirmed(CompletableFuture<T> layout) {
    return isExclusive()
        ? layout.thenCompose(value -> currentOpening().thenApply(open -> value))
        : layout;
  }

  private CompletableFuture<OpenFile> currentOpening() {
    return router.ask(
        path() + ": lease check", master -> master.getOpening(file(), exclusiveOpening));
  }

  private LeaseFsException closedFailure() {
    if (fenced) {
      return fencedFailure();
    }
    return invalid(path() + ": closed for writing", "open it again");
  }

  private long now() {
    return edges.clock().nanos();
  }

  private void carryOut(List<WriteAction<CompletableFuture<Written>>> actions) {
    while (floor < core.floor()) {
      latest.ended(floor++);
    }
    for (WriteAction<CompletableFuture<Written>> action : actions) {
      perform(action);
    }
    wakeUpInTime();
  }

  /** Keeps at most one timer, and replaces it only if it would fire too late. */
  private void wakeUpInTime() {
    long at = closed ? WriteCore.NEVER : core.wakeAt();
    if (at >= timerAt) {
      return;
    }
    if (timer != null) {
      timer.cancel();
    }
    timerAt = at;
    timer = edges.scheduler().after(Math.max(0, at - now()), () -> mailbox.execute(this::tick));
  }

  private void tick() {
    timer = null;
    timerAt = WriteCore.NEVER;
    if (!closed) {
      excuseQueueTime();
      long now = now();
      carryOut(now >= core.wakeAt() ? core.tick(now) : List.of());
    }
  }

  private void excuseQueueTime() {
    core.queuedInClient(Math.max(queueTime.takeNanos(), pollQueueTime.takeNanos()));
  }

  // ChunkWrites.Listener

  @Override
  public void answered(NamedAnswer answer) {
    mailbox.execute(() -> carryOut(core.answered(answer, now())));
  }

  @Override
  public boolean isCurrent(Frame frame) {
    return latest.contains(frame);
  }

  @Override
  public void broken(ServerAddress server, boolean reset) {
    mailbox.execute(() -> carryOut(core.broken(server, reset, now())));
  }

  // Actions

  private void perform(WriteAction<CompletableFuture<Written>> action) {
    if (action instanceof WriteAction.Send<?> send) {
      latest.sent(send.frame());
      streams.send(send.target(), send.frame(), this);
    } else if (action instanceof WriteAction.Completed<CompletableFuture<Written>> done) {
      done.tag().complete(new Written(done.result(), done.seal(), done.sentOnce()));
    } else if (action instanceof WriteAction.Failed<CompletableFuture<Written>> failed) {
      failed.tag().completeExceptionally(FileErrors.about(path(), failed.failure()));
    } else if (action instanceof WriteAction.FetchLayout<?> fetch) {
      fetchLayout(fetch);
    } else if (action instanceof WriteAction.AddChunk<?> add) {
      addChunk(add);
    } else if (action instanceof WriteAction.AllocateSpare<?> allocate) {
      allocateSpare(allocate.predecessor());
    } else if (action instanceof WriteAction.AttachSpare<?> attach) {
      attachSpare(attach);
    } else if (action instanceof WriteAction.Forget<?> forget) {
      streams.forget(forget.chunk(), this);
    } else if (action instanceof WriteAction.ReportSilent<?> report) {
      reportSilent(report);
    } else if (action instanceof WriteAction.Reopen<?>) {
      reopen();
    } else {
      throw new IllegalArgumentException("unknown action: " + action);
    }
  }

  private void fetchLayout(WriteAction.FetchLayout<?> action) {
    long wait = router.pollNanos(action.waitNanos());
    polling = true;
    Futures.onDone(
        confirmed(
            router.ask(
                path() + ": layout of chunk " + action.chunk(),
                wait,
                pollQueueTime,
                master -> master.chunkLayout(action.chunk(), action.knownVersion(), wait))),
        layout -> afterPoll(() -> carryOut(core.layoutArrived(layout, now()))),
        failure -> afterPoll(() -> carryOut(core.layoutFailed(failure, now()))));
  }

  private void afterPoll(Runnable handler) {
    mailbox.execute(() -> {
      polling = false;
      excuseQueueTime();
      handler.run();
    });
  }

  private void addChunk(WriteAction.AddChunk<?> action) {
    Futures.onDone(
        confirmed(
            router.change(
                path() + ": next chunk",
                queueTime,
                (master, id) ->
                    master.addChunk(
                        id,
                        file(),
                        action.afterIndex(),
                        action.seal(),
                        action.neededBytes(),
                        edges.locality()))),
        added -> afterChange(() -> carryOut(core.chunkAdded(added.layout(), added.birth(), now()))),
        failure -> afterChange(() -> carryOut(core.addFailed(failure, now()))));
  }

  /** Handles the result of a change that {@link #queueTime} has measured. */
  private void afterChange(Runnable handler) {
    mailbox.execute(() -> {
      excuseQueueTime();
      handler.run();
    });
  }

  /** A failure needs no handling, because the core uses AddChunk if it has no spare. */
  private void allocateSpare(ChunkHandle predecessor) {
    Futures.onDone(
        confirmed(
            router.change(
                path() + ": spare chunk",
                (master, id) -> master.allocateSpare(id, file(), predecessor, edges.locality()))),
        spare ->
            mailbox.execute(() ->
                carryOut(core.spareAllocated(predecessor, spare.layout(), spare.birth(), now()))),
        failure -> {});
  }

  private void attachSpare(WriteAction.AttachSpare<?> action) {
    Futures.onDone(
        confirmed(
            router.change(
                path() + ": next chunk",
                queueTime,
                (master, id) ->
                    master.attachSpare(id, file(), action.spare(), action.predecessorSeal()))),
        layout -> afterChange(() -> carryOut(core.attachAnswered(layout, now()))),
        failure -> afterChange(() -> carryOut(core.attachFailed(failure, now()))));
  }

  private void reportSilent(WriteAction.ReportSilent<?> action) {
    // The master remembers a report, so a busy client repeats it no more often than it polls.
    if (!action.connectionReset() && polling && router.hasManyRequests()) {
      return;
    }
    if (!reports.add(action)) {
      return;
    }
    Runnable ended = () -> mailbox.execute(() -> reports.remove(action));
    Futures.onDone(
        router.ask(
            path() + ": report of a silent primary",
            master ->
                master.reportSilent(action.chunk(), action.version(), action.connectionReset())),
        done -> ended.run(),
        failure -> ended.run());
  }

  private void reopen() {
    Futures.onDone(
        isExclusive()
            ? currentOpening()
            : Reopening.request(router, queueTime, path(), token, file()),
        open ->
            afterChange(() -> {
              Optional<LeaseFsException> refusal = Reopening.refusal(opened, open);
              if (refusal.isPresent()) {
                refuseReopening(open, refusal.get());
                return;
              }
              owner.reopened(this, opened.status(), open);
              carryOut(
                  core.reopened(
                      open.session(), core.nextSequence(), open.last(), open.birth(), now()));
            }),
        failure -> afterChange(() -> carryOut(core.reopenFailed(failure, now()))));
  }

  private void refuseReopening(OpenFile open, LeaseFsException refusal) {
    Futures.ignore(
        owner.close(open.status(), open.openNumber(), Optional.empty(), Optional.empty(), false));
    carryOut(core.reopenFailed(refusal, now()));
  }
}
