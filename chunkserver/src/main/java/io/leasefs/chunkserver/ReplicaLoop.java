package io.leasefs.chunkserver;

import io.leasefs.chunkserver.pipeline.FlightBudget;
import io.leasefs.chunkserver.pipeline.PayloadReferences;
import io.leasefs.chunkserver.replica.ReplicaAction;
import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.chunkserver.replica.ReplicaImage;
import io.leasefs.chunkserver.session.HeartbeatUpdate;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.StoredChunk;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.chunk.SealedReplica;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerId;
import io.leasefs.server.events.EventSink;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives one replica's state machine ({@link ReplicaCore}, the "core") and executes its actions.
 * Disk actions go to the chunk's queue, messages to the peer streams, and answers to the waiting
 * requests. Methods run on the chunk's serial executor, except {@link #post} and others that say
 * so.
 */
final class ReplicaLoop {
  private static final Logger logger = LoggerFactory.getLogger(ReplicaLoop.class);

  /** A write or read that is waiting for the state machine's decision. */
  @FunctionalInterface
  interface Waiting {
    /** Receives the decision, on the loop's executor. */
    void decided(ReplicaAction decision);
  }

  /** The services and counters that all replicas of a server share. */
  record Context(
      ServerId self,
      BiConsumer<ServerId, PeerMessage> peers,
      Consumer<HeartbeatUpdate> news,
      EventSink events,
      Clock clock,
      Scheduler scheduler,
      FlightBudget budget,
      PayloadReferences payloads,
      AtomicInteger stalledReplicas) {
    /** Records an event about this server's replica of the chunk. */
    void record(EventKind kind, ChunkHandle chunk, long version, Map<String, String> fields) {
      events.record(kind, Optional.of(self), Optional.of(chunk), version, fields);
    }
  }

  /** The maximum number of corruption events recorded for one replica. */
  private static final int MAX_CORRUPTION_EVENTS = 64;

  private record AppendInFlight(long id, long bytes) {}

  private record AfterDisk(long id, Runnable task) {}

  private final Context context;
  private final ChunkHandle chunk;
  private final ReplicaCore core;
  private final Executor executor;
  private final ChunkStore volume;
  private final PayloadLedger payloads;
  private final StallTracker stall;

  private final Map<Long, Waiting> waiting = new HashMap<>();

  /**
   * Write frames that wait until the replica's uncommitted data and its disk queue are below their
   * limits. They count against the {@link FlightBudget}, which bounds this queue.
   */
  private final ArrayDeque<Runnable> held = new ArrayDeque<>();

  private final ArrayDeque<AppendInFlight> appends = new ArrayDeque<>();

  /**
   * The peers that have exchanged messages about this chunk since their stream last broke. A broken
   * stream to any other peer does not concern this replica.
   */
  private final Set<ServerId> contactedPeers = new HashSet<>();

  /** The descriptions of the corruption that is already in the event log. */
  private final Set<String> recordedCorruption = new HashSet<>();

  private long lastTicket;
  private long wakeAt = Long.MAX_VALUE;
  private Scheduler.@Nullable Cancellable timer;
  private final ArrayDeque<AfterDisk> afterDisk = new ArrayDeque<>();
  private long lastDiskAction;
  private long lastDiskActionDone;
  private long diskActionDoneAtWake;
  private boolean submitting;
  private boolean closed;
  private volatile ReplicaReport report;

  /**
   * Where the content is. A sealed replica stays in the pack store until it next needs to write to
   * the disk.
   */
  private volatile ReplicaContent storage;

  /**
   * The time of the last write, or of the last protocol message whose effect is only in memory. The
   * replica is unloaded only when this is old enough.
   */
  private volatile long activeAt = Long.MIN_VALUE;

  /** When the replica was loaded, or its pack record last proved unreadable. */
  private volatile long readAt;

  ReplicaLoop(
      Context context,
      ReplicaCore core,
      ChunkStore volume,
      ReplicaContent storage,
      Executor executor) {
    this.context = context;
    this.chunk = storage.handle();
    this.core = core;
    this.report = core.report();
    this.volume = volume;
    this.storage = storage;
    this.executor = executor;
    this.payloads = new PayloadLedger(context.payloads());
    this.stall = new StallTracker(context.stalledReplicas());
    this.readAt = context.clock().nanos();
    if (storage instanceof StoredChunk stored) {
      stored.queue().tell(this::post);
      markActive();
    }
  }

  /** Queues an event for this replica. Any thread; does not block. */
  void post(ReplicaEvent event) {
    executor.execute(() -> step(event));
  }

  /**
   * Runs the task on the chunk's executor, while the state machine is not handling an event. May be
   * called from any thread.
   */
  void between(Runnable task) {
    executor.execute(task);
  }

  ChunkStore volume() {
    return volume;
  }

  /** The replica's own files; null while it is in the pack store. Any thread. */
  @Nullable StoredChunk stored() {
    return storage instanceof StoredChunk stored ? stored : null;
  }

  /** Returns the committed content, for use by one reader. */
  ReplicaContent content() {
    return volume.follow(storage);
  }

  /**
   * Returns the replica's own data and journal files, first moving it out of the pack store if
   * necessary. May block on the disk.
   */
  StoredChunk activate() throws IOException {
    if (storage instanceof SealedReplica sealed) {
      StoredChunk stored = volume.activate(sealed);
      stored.queue().tell(this::post);
      storage = stored;
    }
    return (StoredChunk) storage;
  }

  void activationFailed(IOException cause) {
    logger.error(
        "sealed replica cannot be reopened chunk={} reason=\"{}\"", chunk, cause.toString());
    step(
        new ReplicaEvent.DiskFailed(
            String.valueOf(cause.getMessage()), cause instanceof TransientDiskException));
  }

  /** Records activity, which postpones unloading the replica. May be called from any thread. */
  void markActive() {
    activeAt = context.clock().nanos();
  }

  /** Whether the replica has failed, and that or its last check was this long ago. Any thread. */
  boolean isDueForReread(long pauseNanos) {
    return report.condemned() && context.clock().nanos() - readAt >= pauseNanos;
  }

  void rereadFailed() {
    readAt = context.clock().nanos();
  }

  /** Whether the replica is sealed, fully committed and has been idle for this long. Any thread. */
  boolean isSealedAndIdle(long idleNanos) {
    ReplicaReport now = report;
    return now.state() == Heartbeat.ReplicaState.SEALED
        && now.seal().isPresent()
        && now.lastSerial() == now.committedSerial()
        && activeAt <= context.clock().nanos() - idleNanos;
  }

  /**
   * Whether the replica is sealed, idle and has no work outstanding, so that its state machine can
   * be discarded and later restored from {@link #committedImage}.
   */
  boolean isAtRest(long idleNanos) {
    return !closed
        && isSealedAndIdle(idleNanos)
        && waiting.isEmpty()
        && lastDiskActionDone >= lastDiskAction
        && core.wakeAt() == Long.MAX_VALUE
        && !(storage instanceof StoredChunk stored
            && (stored.queue().isFailed() || stored.queue().sealAwaitsFlush()));
  }

  ReplicaImage committedImage() {
    return ReplicaImage.committed(
        report.spec(), core.self(), report.promised(), core.certainty(), core.snapshot());
  }

  /** Returns the replica's state as of the last event. May be called from any thread. */
  ReplicaReport report() {
    return report;
  }

  /** Returns the replica's state machine. Do not use it while {@link #step} is running. */
  ReplicaCore core() {
    return core;
  }

  /**
   * Runs the task that submits a write frame, once the replica's uncommitted data and disk queue
   * are below their limits. Tasks run in the order of the calls.
   */
  void whenBelowLimits(Runnable submitFrame) {
    if (held.isEmpty() && hasRoom()) {
      submitFrame.run();
    } else {
      held.addLast(submitFrame);
    }
  }

  private boolean hasRoom() {
    return closed
        || (core.pendingBytes() <= ReplicaCore.PENDING_BYTES
            && !(storage instanceof StoredChunk stored && stored.queue().isFull()));
  }

  private void submitHeld() {
    // Each task calls step(), which re-enters this method. Only the outermost call drains the
    // queue.
    if (submitting) {
      return;
    }
    submitting = true;
    while (!held.isEmpty() && hasRoom()) {
      held.removeFirst().run();
    }
    submitting = false;
  }

  /**
   * Registers a write or read that awaits a decision. Returns the id (ticket) to put in its event,
   * by which the decision finds it.
   */
  long admit(Waiting waiter) {
    lastTicket++;
    waiting.put(lastTicket, waiter);
    return lastTicket;
  }

  /** Cancels the frame or read with this ticket, because its client is gone. */
  void drop(long ticket) {
    if (waiting.remove(ticket) != null) {
      step(new ReplicaEvent.TicketDropped(ticket));
    }
  }

  /** Passes one event to the state machine and executes the resulting actions. */
  void step(ReplicaEvent event) {
    if (closed) {
      return;
    }
    long now = context.clock().nanos();
    if (event instanceof ReplicaEvent.DamageFound found) {
      recordCorruption(found);
    }
    if (event instanceof ReplicaEvent.DiskDone done) {
      lastDiskActionDone = done.throughId();
      releaseAppends(done.throughId());
    } else if (event instanceof ReplicaEvent.DiskFailed) {
      lastDiskActionDone = Long.MAX_VALUE;
      releaseAppends(Long.MAX_VALUE);
    } else if (event instanceof ReplicaEvent.PeerBroken broken
        && !contactedPeers.remove(broken.peer())) {
      return;
    } else if (event instanceof ReplicaEvent.PeerArrived arrived) {
      contactedPeers.add(arrived.from());
    }
    List<ReplicaAction.DiskAction> toDisk = new ArrayList<>();
    List<ReplicaAction> actions = core.step(event, now);
    ReplicaReport before = report;
    report = core.report();
    if (report.condemned() && !before.condemned()) {
      readAt = context.clock().nanos();
    }
    for (ReplicaAction action : actions) {
      carryOut(action, now, toDisk);
    }
    if (!toDisk.isEmpty() || mayStartRole(event)) {
      activeAt = now;
    }
    submit(toDisk);
    payloads.releaseBelow(core.firstForwardableSerial());
    rearm(event, !report.equals(before), now);
    submitHeld();
    runAfterDiskTasks();
  }

  private static boolean mayStartRole(ReplicaEvent event) {
    return event instanceof ReplicaEvent.PeerArrived
        || (event instanceof ReplicaEvent.Commanded(Heartbeat.Command command)
            && !(command instanceof Heartbeat.SettledCommand));
  }

  private void submit(List<ReplicaAction.DiskAction> actions) {
    try {
      if (!actions.isEmpty()) {
        activate().queue().submit(actions, context.payloads());
      }
    } catch (IOException e) {
      activationFailed(e);
    }
  }

  /** Runs the task once all disk actions issued so far have completed or been abandoned. */
  void afterDisk(Runnable task) {
    if (closed || lastDiskActionDone >= lastDiskAction) {
      task.run();
    } else {
      afterDisk.addLast(new AfterDisk(lastDiskAction, task));
    }
  }

  private void runAfterDiskTasks() {
    while (!afterDisk.isEmpty() && (closed || afterDisk.getFirst().id <= lastDiskActionDone)) {
      afterDisk.removeFirst().task.run();
    }
  }

  private void carryOut(ReplicaAction action, long now, List<ReplicaAction.DiskAction> toDisk) {
    switch (action) {
      case ReplicaAction.DiskAction diskAction -> {
        count(diskAction);
        toDisk.add(diskAction);
      }
      case ReplicaAction.Send send -> send(send);
      case ReplicaAction.Answer answer -> decided(answer.ticket(), answer);
      case ReplicaAction.ServeRead serve -> decided(serve.ticket(), serve);
      case ReplicaAction.RefuseRead refuse -> decided(refuse.ticket(), refuse);
      case ReplicaAction.ReportSeal report -> tell(new HeartbeatUpdate.Sealed(report.answer()));
      case ReplicaAction.ReportVersionStarted report ->
          tell(new HeartbeatUpdate.Started(report.started()));
      case ReplicaAction.ReportFailedMember report ->
          tell(new HeartbeatUpdate.Failed(report.failed()));
      case ReplicaAction.ReportReplica report -> tell(new HeartbeatUpdate.Changed(report.report()));
      case ReplicaAction.ReleaseLease release ->
          tell(new HeartbeatUpdate.Released(release.lease()));
      case ReplicaAction.Note note -> note(note, now);
    }
  }

  private void count(ReplicaAction.DiskAction action) {
    if (action instanceof ReplicaAction.Append append) {
      ByteBuffer payload = append.mutation().payload();
      context.budget().take(payload.remaining());
      appends.addLast(new AppendInFlight(append.id(), payload.remaining()));
      payloads.appended(append.mutation().serial(), payload);
    }
    lastDiskAction = action.id();
  }

  private void releaseAppends(long throughId) {
    while (!appends.isEmpty() && appends.getFirst().id <= throughId) {
      context.budget().release(appends.removeFirst().bytes);
    }
  }

  private void send(ReplicaAction.Send send) {
    contactedPeers.add(send.to());
    context.peers().accept(send.to(), send.message());
  }

  private void decided(long ticket, ReplicaAction decision) {
    Waiting waiter = waiting.remove(ticket);
    if (waiter != null) {
      waiter.decided(decision);
    }
  }

  private void tell(HeartbeatUpdate news) {
    context.news().accept(news);
  }

  /**
   * Records each distinct corruption once in the event log, so that operators can see which block
   * is affected.
   */
  private void recordCorruption(ReplicaEvent.DamageFound found) {
    if (recordedCorruption.size() < MAX_CORRUPTION_EVENTS && recordedCorruption.add(found.why())) {
      context.record(
          EventKind.REPLICA_DAMAGED, chunk, core.report().accepted(), Map.of("why", found.why()));
    }
  }

  private void note(ReplicaAction.Note note, long now) {
    context.record(
        note.kind(),
        chunk,
        note.version(),
        Map.of("agoNanos", String.valueOf(now - note.atNanos())));
  }

  /**
   * Sets the timer for the state machine's next deadline, but only ever moves it earlier.
   * Postponing it on every write would wake the timer thread.
   */
  private void rearm(ReplicaEvent handled, boolean changed, long now) {
    long due = core.wakeAt();
    long wanted = stall.handled(handled, changed, due, now);
    if (wanted >= wakeAt) {
      return;
    }
    wakeAt = wanted;
    Scheduler.Cancellable pending = timer;
    if (pending != null) {
      pending.cancel();
    }
    timer = context.scheduler().after(Math.max(0, wanted - now), this::wake);
  }

  private void wake() {
    executor.execute(() -> {
      wakeAt = Long.MAX_VALUE;
      // Asking the volume reads the device's statistics, which is needless while it works.
      boolean advanced = lastDiskActionDone != diskActionDoneAtWake;
      diskActionDoneAtWake = lastDiskActionDone;
      if (!advanced
          && lastDiskActionDone < lastDiskAction
          && volume.stalledNanos() > core.stallLimitNanos()) {
        step(new ReplicaEvent.DiskStalled());
      }
      step(new ReplicaEvent.Tick());
    });
  }

  /** Stops the loop permanently, because the replica was deleted or the server is stopping. */
  void close() {
    closed = true;
    stall.close();
    Scheduler.Cancellable pending = timer;
    if (pending != null) {
      pending.cancel();
    }
    releaseAppends(Long.MAX_VALUE);
    payloads.releaseBelow(Long.MAX_VALUE);
    for (Long ticket : List.copyOf(waiting.keySet())) {
      decided(
          ticket,
          new ReplicaAction.RefuseRead(
              ticket, ErrorCode.NOT_FOUND, "chunk " + chunk + " was deleted here"));
    }
    submitHeld();
    runAfterDiskTasks();
  }

  boolean isClosed() {
    return closed;
  }

  ChunkHandle handle() {
    return chunk;
  }
}
