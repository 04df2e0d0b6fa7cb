package io.leasefs.client.write.frame;

import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.Frame;
import io.leasefs.common.model.ChunkHandle;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which of a client's frames goes to one server next. The unanswered bytes are limited to
 * what the server has answered in about the last two seconds in which it had work. The senders
 * share that limit equally and take turns. Each may always have one frame in flight, so a file that
 * waits for a failover stops no other. Single-threaded, with no clock and no I/O.
 *
 * <p>The limit is 8 MiB before the first measurement, and never less than 4 MiB.
 */
final class FrameWindow {
  /** Keeps every link of a chain of three replicas busy. */
  static final long MIN_BYTES = 4L * Frame.MAX_PAYLOAD;

  private static final double HORIZON_NANOS = 2e9;

  /** The senders' own windows bound these queues. */
  private static final class Share {
    final ArrayDeque<Frame> queued = new ArrayDeque<>();
    final ArrayDeque<Frame> unanswered = new ArrayDeque<>();
    long unansweredBytes;
  }

  private final Predicate<Frame> isCurrent;
  private final Map<ChunkHandle, Share> shares = new HashMap<>();

  /** The shares that may be able to send, in the order of their turns. */
  private final Set<Share> turns = new LinkedHashSet<>();

  private double recentBytes = 2 * MIN_BYTES;
  private long measuredAt;

  /** {@code isCurrent} is false for a frame that need not be sent or answered any more. */
  FrameWindow(Predicate<Frame> isCurrent) {
    this.isCurrent = isCurrent;
  }

  void add(Frame frame, long now) {
    if (shares.isEmpty()) {
      measuredAt = now;
    }
    Share share = shares.computeIfAbsent(frame.chunk(), chunk -> new Share());
    share.queued.removeIf(isCurrent.negate());
    share.queued.add(frame);
    turns.add(share);
  }

  /** Returns the next frame that may be sent, and counts it as unanswered. */
  @Nullable Frame take(long now) {
    while (!turns.isEmpty()) {
      Share share = turns.iterator().next();
      turns.remove(share);
      share.queued.removeIf(isCurrent.negate());
      Frame next = share.queued.peek();
      if (next != null && fits(share, next, now)) {
        share.unanswered.add(share.queued.remove());
        share.unansweredBytes += next.payload().remaining();
        if (!share.queued.isEmpty()) {
          turns.add(share);
        }
        return next;
      }
    }
    return null;
  }

  private boolean fits(Share share, Frame frame, long now) {
    return share.unanswered.isEmpty()
        || share.unansweredBytes + frame.payload().remaining()
            <= Math.max(MIN_BYTES, recentBytes(now)) / shares.size()
        || share.unanswered.stream().noneMatch(isCurrent);
  }

  /** Each answered byte counts with a weight that fades with the horizon. */
  private double recentBytes(long now) {
    return recentBytes * StrictMath.exp(Math.min(0, measuredAt - now) / HORIZON_NANOS);
  }

  /** Returns the oldest frame that this may answer, or null if there is none. */
  @Nullable Frame answered(NamedAnswer answer, long now) {
    Share share = shares.get(answer.chunk());
    if (share == null) {
      return null;
    }
    for (Iterator<Frame> each = share.unanswered.iterator(); each.hasNext(); ) {
      Frame frame = each.next();
      if (frame.sequence() == answer.sequence() && frame.session().value() == answer.session()) {
        each.remove();
        share.unansweredBytes -= frame.payload().remaining();
        recentBytes = recentBytes(now) + frame.payload().remaining();
        measuredAt = now;
        if (!share.queued.isEmpty()) {
          turns.add(share);
        } else if (share.unanswered.isEmpty()) {
          forget(answer.chunk());
        }
        return frame;
      }
    }
    return null;
  }

  void forget(ChunkHandle chunk) {
    turns.remove(shares.remove(chunk));
  }
}
