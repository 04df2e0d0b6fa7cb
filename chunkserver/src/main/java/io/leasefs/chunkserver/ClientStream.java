package io.leasefs.chunkserver;

import io.leasefs.chunkserver.pipeline.FlightBudget;
import io.leasefs.chunkserver.pipeline.PayloadReferences;
import io.leasefs.chunkserver.replica.ReplicaAction;
import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.common.api.Acknowledgement;
import io.leasefs.common.api.ChunkApi.FrameStream;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.error.ErrorCode;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One client's stream of write requests (frames). Above its limit of unanswered frames or bytes it
 * reports that it is not ready. If the client keeps sending, further frames are eventually refused.
 * Thread-safe.
 */
final class ClientStream implements FrameStream {
  /** At this many unanswered frames, the stream is not ready. */
  static final int MAX_FRAMES = 128;

  /** At this many unanswered payload bytes, the stream is not ready. */
  static final long MAX_BYTES = 16L << 20;

  /** At this many unanswered frames, new ones are refused. */
  static final int REFUSAL_FRAMES = 4 * MAX_FRAMES;

  /**
   * An unanswered frame. Compared by identity, because a frame and its retry may both be in flight.
   */
  private static final class Pending {
    final Frame frame;
    @Nullable ReplicaLoop loop;
    long ticket;

    Pending(Frame frame) {
      this.frame = frame;
    }
  }

  private final ReplicaTable table;
  private final FlightBudget budget;
  private final PayloadReferences payloads;
  private final Permits permits;
  private final BooleanSupplier takesMutations;
  private final Consumer<NamedAnswer> answers;

  /** Delivers answers one at a time, as the consumer requires. */
  private final Executor oneAtATime = new SerialExecutor(Runnable::run);

  /** Frames that have been passed to a replica and await its answer. Guarded by this. */
  private final Set<Pending> awaitingReplica = new LinkedHashSet<>();

  /** Guarded by this. */
  private int frames;

  /** Guarded by this. */
  private long bytes;

  /** Guarded by this. */
  private boolean over;

  private volatile @Nullable Runnable listener;

  ClientStream(
      ReplicaTable table,
      FlightBudget budget,
      PayloadReferences payloads,
      Permits permits,
      BooleanSupplier takesMutations,
      Consumer<NamedAnswer> answers) {
    this.table = table;
    this.budget = budget;
    this.payloads = payloads;
    this.permits = permits;
    this.takesMutations = takesMutations;
    this.answers = answers;
  }

  @Override
  public void send(Frame frame) {
    boolean refused;
    synchronized (this) {
      refused = over || frames >= REFUSAL_FRAMES || budget.isOverrun();
      if (!refused) {
        frames++;
        bytes += frame.payload().remaining();
      }
    }
    if (refused) {
      payloads.discard(frame.payload());
      answer(frame, refusal(ErrorCode.BUSY, "too many frames are under way"));
      return;
    }
    payloads.adopt(frame.payload());
    budget.take(frame.payload().remaining());
    table.stripe(frame.chunk()).execute(() -> arrived(new Pending(frame)));
  }

  /** Runs on the chunk's executor. */
  private void arrived(Pending pending) {
    Frame frame = pending.frame;
    if (!takesMutations.getAsBoolean()) {
      settle(pending, refusal(ErrorCode.NOT_PRIMARY, "the server is stopping"));
      return;
    }
    if (!frame.checksums().match(frame.payload(), Frame.PIECE)) {
      settle(pending, refusal(ErrorCode.CORRUPT, "the payload does not match its checksums"));
      return;
    }
    ReplicaLoop loop = table.forFrame(frame);
    if (loop == null) {
      settle(pending, refusal(ErrorCode.NOT_FOUND, "chunk " + frame.chunk() + " is not here"));
      return;
    }
    loop.whenBelowLimits(() -> submitFrame(pending, loop));
  }

  /** Passes the frame to its replica. Runs on the chunk's executor. */
  private void submitFrame(Pending pending, ReplicaLoop loop) {
    if (loop.isClosed()) {
      settle(pending, refusal(ErrorCode.NOT_PRIMARY, "the chunk is not here any more"));
      return;
    }
    long ticket = loop.admit(decision -> decided(pending, loop, decision));
    pending.loop = loop;
    pending.ticket = ticket;
    boolean gone;
    synchronized (this) {
      gone = over;
      if (!gone) {
        awaitingReplica.add(pending);
      }
    }
    if (gone) {
      forget(pending);
      drop(pending, loop);
    } else {
      loop.step(new ReplicaEvent.FrameArrived(ticket, pending.frame));
    }
  }

  /** Runs on the chunk's executor. */
  private void decided(Pending pending, ReplicaLoop loop, ReplicaAction decision) {
    boolean mine;
    synchronized (this) {
      mine = awaitingReplica.remove(pending);
    }
    if (mine) {
      settleIfPermitted(
          pending,
          loop,
          decision instanceof ReplicaAction.Answer answer
              ? answer.answer()
              : refusal(ErrorCode.NOT_PRIMARY, "the chunk is not here any more"));
    }
  }

  /**
   * After NOT_PRIMARY, a client treats the outcome as unknown and repeats the frame, so it gets the
   * stored result when the site lease is back. Runs on the chunk's executor.
   */
  private void settleIfPermitted(Pending pending, ReplicaLoop loop, FrameAnswer answer) {
    if (answer instanceof FrameAnswer.Applied applied
        && !permits.covers(loop.core(), applied.version())) {
      permits.request(
          Acknowledgement.of(pending.frame),
          table.stripe(pending.frame.chunk()),
          may -> settle(pending, may ? answer : refusal(ErrorCode.NOT_PRIMARY, Permits.REFUSAL)));
    } else {
      settle(pending, answer);
    }
  }

  private static FrameAnswer refusal(ErrorCode code, String message) {
    return new FrameAnswer.Refused(code, message);
  }

  private void settle(Pending pending, FrameAnswer answer) {
    answer(pending.frame, answer);
    forget(pending);
    payloads.release(pending.frame.payload());
  }

  /**
   * Withdraws the frame from its replica, and only then releases the payload: the replica may hold
   * the frame while it waits for a lease grant. Runs on the chunk's executor.
   */
  private void drop(Pending pending, ReplicaLoop loop) {
    loop.drop(pending.ticket);
    payloads.release(pending.frame.payload());
  }

  private void answer(Frame frame, FrameAnswer answer) {
    NamedAnswer named =
        new NamedAnswer(frame.chunk(), frame.session().value(), frame.sequence(), answer);
    oneAtATime.execute(() -> {
      if (!isOver()) {
        answers.accept(named);
      }
    });
  }

  private synchronized boolean isOver() {
    return over;
  }

  private void forget(Pending pending) {
    int length = pending.frame.payload().remaining();
    boolean reopened;
    synchronized (this) {
      boolean before = hasRoom();
      frames--;
      bytes -= length;
      reopened = !before && hasRoom();
    }
    budget.release(length);
    Runnable task = listener;
    if (reopened && task != null) {
      task.run();
    }
  }

  /** The caller holds the lock. */
  private boolean hasRoom() {
    return frames < MAX_FRAMES && bytes < MAX_BYTES;
  }

  @Override
  public boolean isReady() {
    synchronized (this) {
      if (!hasRoom()) {
        return false;
      }
    }
    return budget.isOpen();
  }

  @Override
  public void onReady(Runnable task) {
    listener = task;
    budget.onOpen(task);
  }

  @Override
  public void close() {
    List<Pending> left;
    synchronized (this) {
      if (over) {
        return;
      }
      over = true;
      left = List.copyOf(awaitingReplica);
      awaitingReplica.clear();
    }
    Runnable task = listener;
    if (task != null) {
      budget.forget(task);
    }
    for (Pending pending : left) {
      forget(pending);
      ReplicaLoop loop = pending.loop;
      if (loop != null) {
        loop.between(() -> drop(pending, loop));
      }
    }
  }
}
