package io.leasefs.client.write.append;

import static com.google.common.base.Preconditions.checkArgument;
import static com.google.common.base.Preconditions.checkState;

import io.leasefs.client.write.frame.WritableChunks;
import io.leasefs.client.write.frame.WriteLimits;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.SessionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Appends to one file exactly once and in order, across lost messages, failovers and chunk
 * boundaries (protocol, sections 4, 5 and 8). Each method takes one event and returns the actions
 * to perform. This class and its parts are single-threaded, with no clock and no I/O.
 *
 * <p>A broken stream is reported to the master, which seals the chunk or appoints another primary.
 * The outcome of each outstanding write is then learned by sending the same frame again. A late
 * answer only causes a request for the layout.
 *
 * @param <T> the caller's tag for a write
 */
public final class WriteCore<T> {
  /** Returned by {@link #wakeAt} when there is no deadline. */
  public static final long NEVER = Long.MAX_VALUE;

  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

  private final FileId file;
  private final List<WriteAction<T>> actions = new ArrayList<>();
  private final WriteWindow<T> window;
  private final ChunkCursor<T> cursor;
  private final WriteTimers<T> timers;
  private final WriteSender<T> sender;
  private final FrameAnswerHandler<T> answers;

  /**
   * Creates the state of a file that was just opened.
   *
   * @param firstSequence greater than any this session has used for the file
   * @param token the fencing token; 0 for none
   * @param last the chunk to continue in, if any
   * @param initialGrant that chunk's first lease, if it is new
   */
  WriteCore(
      FileId file,
      Durability durability,
      SessionId session,
      long firstSequence,
      long token,
      WriteLimits limits,
      Optional<ChunkLayout> last,
      Optional<LeaseGrant> initialGrant,
      long now) {
    checkArgument(firstSequence >= 1, "sequences start at 1: %s", firstSequence);
    this.file = file;
    window = new WriteWindow<>(actions);
    cursor = new ChunkCursor<>(window, actions);
    timers = new WriteTimers<>(limits, window, now);
    sender = new WriteSender<>(file, durability, session, limits, window, cursor, timers, actions);
    answers = new FrameAnswerHandler<>(window, cursor, timers, sender);
    window.nextSequence = firstSequence;
    sender.token = token;
    last.ifPresent(layout -> cursor.enter(layout, initialGrant));
  }

  /**
   * Appends a record of at most 1 MiB, which must not change until it completes. With {@code
   * endsChunk} it seals the chunk. If a stream is given, then after one of its writes fails, all
   * later ones do.
   */
  public List<WriteAction<T>> append(
      T tag,
      ByteBuffer payload,
      Checksums checksums,
      boolean endsChunk,
      @Nullable WriteStream stream,
      long now) {
    int bytes = payload.remaining();
    checkArgument(bytes <= Frame.MAX_PAYLOAD, "the payload exceeds the frame limit: %s", bytes);
    return submit(
        new PendingWrite<>(tag, MutationKind.APPEND, payload, checksums, endsChunk, stream, now),
        now);
  }

  /** Seals the current chunk, if any, after all earlier appends. */
  public List<WriteAction<T>> seal(T tag, @Nullable WriteStream stream, long now) {
    return submit(
        new PendingWrite<>(tag, MutationKind.SEAL, EMPTY, Checksums.NONE, true, stream, now), now);
  }

  /**
   * Has the current chunk fsynced after all earlier appends. In a file that is ON_CLOSE, all
   * earlier chunks are on disk already, because they are sealed.
   */
  public List<WriteAction<T>> sync(T tag, WriteStream stream, long now) {
    if (isIdle() && cursor.unsynced.isEmpty() && !stream.isBroken()) {
      return List.of(new WriteAction.Completed<>(tag, Optional.empty(), Optional.empty(), true));
    }
    PendingWrite<T> write =
        new PendingWrite<>(tag, MutationKind.APPEND, EMPTY, Checksums.NONE, false, stream, now);
    write.onlySyncs = true;
    return submit(write, now);
  }

  /**
   * This process opened the file again. A larger token fences all unfinished writes, which must not
   * be sent under it.
   */
  public List<WriteAction<T>> tokenRaised(long newToken, long now) {
    if (newToken > sender.token) {
      sender.token = newToken;
      window.failAll(
          new LeaseFsException(ErrorCode.FENCED, "a newer token is in force: " + newToken));
    }
    return finish(now);
  }

  private List<WriteAction<T>> submit(PendingWrite<T> write, long now) {
    if (write.stream != null && write.stream.isBroken()) {
      actions.add(new WriteAction.Failed<>(write.tag, write.stream.failure()));
      return finish(now);
    }
    if (isIdle()) {
      timers.deadline.progressed(now);
    }
    window.queue.add(write);
    return finish(now);
  }

  /** A frame was answered. */
  public List<WriteAction<T>> answered(NamedAnswer named, long now) {
    if (cursor.spare != null && cursor.spare.layout.handle().equals(named.chunk())) {
      cursor.spare.answered(named);
      return List.of();
    }
    PendingWrite<T> write = window.numbered.get(named.sequence());
    boolean awaited =
        write != null
            && write.isOutstanding()
            && cursor.chunk != null
            && cursor.chunk.handle().equals(named.chunk())
            && sender.session.value() == named.session();
    if (!awaited || write == null) {
      return List.of();
    }
    answers.handle(write, named.answer(), now);
    return finish(now);
  }

  /**
   * The stream to a server ended. {@code reset} means the connection was cut, which suggests a
   * crash.
   */
  public List<WriteAction<T>> broken(ServerAddress server, boolean reset, long now) {
    if (cursor.spare != null && cursor.spare.primary.equals(server)) {
      cursor.spare.failed = true;
    }
    if (!server.equals(cursor.target)) {
      return List.of();
    }
    boolean awaited = window.resendOutstanding();
    timers.deadline.attemptFailed();
    if (cursor.seal.isPresent()) {
      cursor.nextMember();
      timers.pause(now);
    } else if (awaited && cursor.chunk != null) {
      sender.reportSilent(cursor.chunk, reset);
      cursor.target = null;
      sender.wantLayout(now);
    }
    return finish(now);
  }

  /** {@link WriteAction.FetchLayout} succeeded. */
  public List<WriteAction<T>> layoutArrived(ChunkLayout layout, long now) {
    cursor.layoutAsked = false;
    if (cursor.chunk == null
        || !layout.handle().equals(cursor.chunk.handle())
        || cursor.hasClaimedSpare()) {
      return finish(now);
    }
    long before = cursor.chunk.configuration().version();
    boolean wasSealed = cursor.seal.isPresent();
    cursor.chunk = layout.atPositionOf(cursor.chunk);
    boolean unchanged = cursor.target != null && WritableChunks.isUndisturbed(layout, before);
    ServerAddress primary = layout.primary().map(Location::address).orElse(null);
    if (layout.recovering()) {
      timers.deadline.recovering(now);
    } else if (unchanged && window.isAwaitingAnswer()) {
      timers.deadline.queued(now);
    }
    if (layout.seal().isPresent()) {
      cursor.seal = layout.seal();
      cursor.sealedIn = Math.max(cursor.sealedIn, layout.configuration().version());
      cursor.layoutWanted = false;
      if (cursor.target == null
          || (!unchanged && (!wasSealed || layout.configuration().version() != before))) {
        window.resendOutstanding();
        cursor.nextMember();
      }
      // Only the primary can answer for a chunk that is open for overwrites.
      if (primary != null && !primary.equals(cursor.target)) {
        window.resendOutstanding();
        cursor.target = primary;
      }
      return finish(now);
    }
    if (wasSealed && layout.configuration().version() <= cursor.sealedIn) {
      // This layout predates the seal that the primary acknowledged.
      return finish(now);
    }
    if (wasSealed) {
      // Another writer has reopened the chunk, so writing continues in it.
      cursor.seal = Optional.empty();
      window.boundary = 0;
      timers.failures = 0;
      if (window.firstOutstanding() == null) {
        cursor.enter(layout, Optional.empty());
        return finish(now);
      }
      window.markPredecessorsOutstanding();
      cursor.target = null;
    }
    sender.sessionLost |= cursor.notAppliedUnexplained;
    cursor.notAppliedUnexplained = false;
    if (primary == null) {
      cursor.layoutWanted = true;
      return finish(now);
    }
    cursor.layoutWanted = false;
    if (layout.configuration().version() != before || !primary.equals(cursor.target)) {
      window.resendOutstanding();
      timers.heardAt = now;
    }
    if (layout.configuration().version() != before) {
      cursor.layoutTries = 0;
      cursor.initialGrant = Optional.empty();
    } else if (cursor.layoutTries > 1 && !unchanged) {
      timers.pause(now);
    }
    cursor.target = primary;
    return finish(now);
  }

  /** {@link WriteAction.FetchLayout} failed. */
  public List<WriteAction<T>> layoutFailed(LeaseFsException failure, long now) {
    cursor.layoutAsked = false;
    if (cursor.hasClaimedSpare()) {
      return finish(now);
    }
    cursor.layoutWanted = true;
    if (failure.code() != ErrorCode.NOT_FOUND) {
      masterFailed(failure, now);
    } else if (cursor.chunk != null && cursor.chunk.handle().equals(cursor.layoutAskedFor)) {
      leaveRemovedChunk(failure);
    }
    return finish(now);
  }

  /**
   * The file was truncated or deleted; AddChunk will show which. Writes that may have reached the
   * chunk fail, because repeating them could apply them twice.
   */
  private void leaveRemovedChunk(LeaseFsException failure) {
    for (PendingWrite<T> write : List.copyOf(window.numbered.values())) {
      if (write.mayBeInFile()) {
        window.fail(write, failure.saying("the file was truncated or deleted during the write"));
      } else {
        write.displace();
      }
    }
    cursor.leave();
  }

  /** {@link WriteAction.AddChunk} succeeded. */
  public List<WriteAction<T>> chunkAdded(
      ChunkLayout layout, Optional<LeaseGrant> newGrant, long now) {
    sender.addAsked = false;
    timers.failures = 0;
    timers.heardAt = now;
    if (window.firstOutstanding() == null) {
      cursor.enter(layout, newGrant);
    } else {
      // The old chunk was reopened and has outstanding writes; resolve those first.
      cursor.layoutWanted = true;
    }
    return finish(now);
  }

  /** {@link WriteAction.AddChunk} failed. */
  public List<WriteAction<T>> addFailed(LeaseFsException failure, long now) {
    sender.addAsked = false;
    if (failure.code() == ErrorCode.UNKNOWN_SESSION) {
      sender.sessionLost = true;
    } else if (failure.code() == ErrorCode.QUOTA_EXCEEDED && !window.hasUnknownOutcome()) {
      // A shorter write may still fit, and asks for a chunk itself.
      window.failFromLength(sender.neededBytes, failure);
    } else {
      // The chunk may have been reopened; its layout will show that.
      cursor.layoutWanted |= failure.code() == ErrorCode.STALE_VERSION;
      masterFailed(failure, now);
    }
    return finish(now);
  }

  /** {@link WriteAction.AllocateSpare} succeeded. */
  public List<WriteAction<T>> spareAllocated(
      ChunkHandle predecessor, ChunkLayout layout, Optional<LeaseGrant> grant, long now) {
    if (cursor.spare == null
        && !sender.addAsked
        && !sender.sessionLost
        && chunkNow().equals(Optional.of(predecessor))) {
      cursor.spare =
          layout
              .primary()
              .map(primary -> new SpareChunk<T>(layout, grant, primary.address()))
              .orElse(null);
    }
    return finish(now);
  }

  /**
   * {@link WriteAction.AttachSpare} succeeded. Without a layout, the spare will never be in the
   * file.
   */
  public List<WriteAction<T>> attachAnswered(Optional<ChunkLayout> layout, long now) {
    sender.addAsked = false;
    timers.failures = 0;
    timers.heardAt = now;
    SpareChunk<T> spare = cursor.spare;
    if (spare != null && layout.isPresent()) {
      cursor.enterSpare(spare, layout.get());
      for (PendingWrite<T> write : spare.unfinished(window)) {
        spare.answerTo(write).ifPresent(applied -> answers.handle(write, applied, now));
      }
    } else if (spare != null) {
      spare.sent.forEach(PendingWrite::displace);
      cursor.dropSpare();
    }
    return finish(now);
  }

  /**
   * {@link WriteAction.AttachSpare} failed, so the writes that were sent ahead may be in the file.
   */
  public List<WriteAction<T>> attachFailed(LeaseFsException failure, long now) {
    sender.addAsked = false;
    ErrorCode.Reaction reaction = failure.code().reaction();
    SpareChunk<T> spare = cursor.spare;
    if (reaction == ErrorCode.Reaction.RETRY
        || reaction == ErrorCode.Reaction.BACK_OFF
        || reaction == ErrorCode.Reaction.TELL_TEMPORARY) {
      timers.pause(now);
    } else if (spare != null) {
      LeaseFsException doubt =
          reaction == ErrorCode.Reaction.TELL && leavesDoubt(failure.code())
              ? failure
              : WriteSender.outcomeUnknown(String.valueOf(failure.getMessage()));
      spare.unfinished(window).forEach(write -> window.fail(write, doubt));
      cursor.dropSpare();
    }
    return finish(now);
  }

  /** The master reported that a session of this process has ended. */
  public List<WriteAction<T>> sessionEnded(SessionId ended, long now) {
    sender.sessionLost |= ended.equals(sender.session);
    return finish(now);
  }

  /** {@link WriteAction.Reopen} succeeded. */
  public List<WriteAction<T>> reopened(
      SessionId newSession,
      long firstSequence,
      Optional<ChunkLayout> last,
      Optional<LeaseGrant> newGrant,
      long now) {
    sender.reopenAsked = false;
    sender.sessionLost = false;
    timers.failures = 0;
    timers.heardAt = now;
    List<PendingWrite<T>> again = new ArrayList<>(window.numbered.values());
    window.numbered.clear();
    window.inFlightBytes = 0;
    for (int i = again.size() - 1; i >= 0; i--) {
      window.queue.addFirst(again.get(i));
    }
    sender.session = newSession;
    window.nextSequence = firstSequence;
    cursor.leave();
    last.ifPresent(layout -> cursor.enter(layout, newGrant));
    return finish(now);
  }

  /** {@link WriteAction.Reopen} failed. */
  public List<WriteAction<T>> reopenFailed(LeaseFsException failure, long now) {
    sender.reopenAsked = false;
    masterFailed(failure, now);
    return finish(now);
  }

  /** The file was closed; unfinished writes fail. */
  public List<WriteAction<T>> abandoned(LeaseFsException why, long now) {
    window.failAll(why);
    cursor.dropSpare();
    return finish(now);
  }

  /** A request to the master has waited this long behind the client's other requests. */
  void queuedInClient(long nanos) {
    timers.deadline.queuedInClient(nanos);
  }

  /** Handles expired deadlines. */
  public List<WriteAction<T>> tick(long now) {
    sender.failExpired(now);
    if (window.firstOutstanding() != null && cursor.chunk != null && timers.isAnswerLate(now)) {
      timers.heardAt = now;
      if (cursor.seal.isEmpty()) {
        // The master acts on this only if it has lost the primary too.
        sender.reportSilent(cursor.chunk, false);
      } else {
        // A refusal selects another member, after which the end of the former's stream is ignored.
        for (PendingWrite<T> write : window.numbered.values()) {
          if (!Objects.equals(write.sentTo, cursor.target)) {
            write.resend();
          }
        }
      }
      sender.wantLayout(now);
    }
    return finish(now);
  }

  /** Returns when {@link #tick} is next due, or {@link #NEVER}. */
  public long wakeAt() {
    return timers.wakeAt();
  }

  public boolean isIdle() {
    return window.queue.isEmpty() && window.numbered.isEmpty();
  }

  /** The lowest sequence whose write has not ended. */
  long floor() {
    return window.floor();
  }

  public long nextSequence() {
    return window.nextSequence;
  }

  public SessionId session() {
    return sender.session;
  }

  private void masterFailed(LeaseFsException failure, long now) {
    cursor.noteRefusal(failure);
    switch (failure.code().reaction()) {
      case TELL, TELL_TEMPORARY -> {
        // A failure that promises "not in the file" has to wait for the answers to sent writes.
        if (!leavesDoubt(failure.code()) && window.hasUnknownOutcome()) {
          timers.pause(now);
        } else {
          window.failAll(failure);
        }
      }
      case RETRY, REFRESH, OTHER_REPLICA, BACK_OFF -> timers.pause(now);
    }
  }

  /** Whether a write that failed with this code may still be in the file. */
  public static boolean leavesDoubt(ErrorCode failure) {
    return failure != ErrorCode.TIMED_OUT
        && failure != ErrorCode.NO_SPACE
        && failure != ErrorCode.QUOTA_EXCEEDED
        && failure != ErrorCode.TOO_FEW_SERVERS;
  }

  private List<WriteAction<T>> finish(long now) {
    if (timers.resumePending && now >= timers.resumeAt) {
      timers.resumePending = false;
    }
    sender.pump(now);
    List<WriteAction<T>> done = List.copyOf(actions);
    actions.clear();
    return done;
  }

  /** Throws if the state is inconsistent. For tests and the simulator. */
  public void invariant() {
    long bytes = 0;
    long last = 0;
    for (PendingWrite<T> write : window.numbered.values()) {
      check(write.sequence > last, "sequences out of order");
      last = write.sequence;
      bytes += write.length();
    }
    check(bytes == window.inFlightBytes, "bytes in flight");
    check(last < window.nextSequence, "next sequence");
    check(
        window.numbered.isEmpty()
            || last < window.numbered.keySet().iterator().next() + Frame.WINDOW,
        "window");
  }

  private void check(boolean holds, String what) {
    Set<Long> sequences = window.numbered.keySet();
    checkState(holds, "%s: file %s window %s next %s", what, file, sequences, window.nextSequence);
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    text.append("chunk=").append(chunkNow()).append(" seal=").append(cursor.seal);
    text.append(" target=").append(cursor.target).append(" session=").append(sender.session);
    text.append(" boundary=")
        .append(window.boundary)
        .append(" queued=")
        .append(window.queue.size());
    text.append(cursor.layoutAsked ? " layoutAsked" : "")
        .append(cursor.layoutWanted ? " layoutWanted" : "");
    text.append(sender.addAsked ? " addAsked" : "")
        .append(sender.reopenAsked ? " reopenAsked" : "");
    text.append(sender.sessionLost ? " sessionLost" : "")
        .append(timers.resumePending ? " resuming" : "");
    text.append(" window=[");
    for (PendingWrite<T> write : window.numbered.values()) {
      text.append(' ').append(write.sequence);
      text.append(write.isOutstanding() ? "o" : "").append(write.needsSending() ? "s" : "");
    }
    return text.append(" ]").toString();
  }

  /** Returns the chunk being written, if any. */
  public Optional<ChunkHandle> chunkNow() {
    return Optional.ofNullable(cursor.chunk).map(ChunkLayout::handle);
  }
}
