package io.leasefs.client.write.append;

import io.leasefs.common.error.LeaseFsException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The unfinished writes of one file. A write waits in the queue, then gets a sequence number and
 * stays in the window until it has a definite answer or fails. The lowest sequence in the window is
 * the floor that frames carry.
 */
final class WriteWindow<T> {

  private final List<WriteAction<T>> actions;

  final ArrayDeque<PendingWrite<T>> queue = new ArrayDeque<>();

  /** The window, by ascending sequence. */
  final LinkedHashMap<Long, PendingWrite<T>> numbered = new LinkedHashMap<>();

  long nextSequence;
  long inFlightBytes;

  /** The sequence that may end the chunk; later ones are held back. 0 if none. */
  long boundary;

  WriteWindow(List<WriteAction<T>> actions) {
    this.actions = actions;
  }

  @Nullable PendingWrite<T> firstOutstanding() {
    for (PendingWrite<T> write : numbered.values()) {
      if (write.isOutstanding()) {
        return write;
      }
    }
    return null;
  }

  /** Whether the oldest outstanding write is on its way, as opposed to waiting for a retry. */
  boolean isAwaitingAnswer() {
    PendingWrite<T> first = firstOutstanding();
    return first != null && !first.needsSending();
  }

  long floor() {
    return numbered.isEmpty() ? nextSequence : numbered.keySet().iterator().next();
  }

  /** Moves the first queued write into the window. */
  void numberNext() {
    PendingWrite<T> next = queue.removeFirst();
    next.sequence = nextSequence++;
    next.resend();
    numbered.put(next.sequence, next);
    inFlightBytes += next.length();
  }

  List<PendingWrite<T>> after(long sequence) {
    return numbered.values().stream().filter(write -> write.sequence > sequence).toList();
  }

  /** A copy of the window, followed by the queue. */
  List<PendingWrite<T>> all() {
    List<PendingWrite<T>> all = new ArrayList<>(numbered.values());
    all.addAll(queue);
    return all;
  }

  boolean hasUnknownOutcome() {
    return numbered.values().stream().anyMatch(PendingWrite::mayBeInFile);
  }

  @Nullable PendingWrite<T> firstWaiting() {
    return numbered.isEmpty() ? queue.peekFirst() : numbered.values().iterator().next();
  }

  @Nullable PendingWrite<T> following(PendingWrite<T> write) {
    boolean found = false;
    for (PendingWrite<T> other : numbered.values()) {
      if (found) {
        return other;
      }
      found = other == write;
    }
    return queue.peekFirst();
  }

  /** Marks all outstanding writes for resending. Returns false if there are none. */
  boolean resendOutstanding() {
    boolean any = false;
    for (PendingWrite<T> write : numbered.values()) {
      if (write.isOutstanding()) {
        write.resend();
        any = true;
      }
    }
    return any;
  }

  /**
   * After a chunk is reopened, outstanding writes may still be applied in it. Earlier writes that
   * the seal rejected must then be resent first, or they would be overtaken.
   */
  void markPredecessorsOutstanding() {
    int inFront = 0;
    int count = 0;
    for (PendingWrite<T> write : numbered.values()) {
      inFront = write.isOutstanding() ? count : inFront;
      count++;
    }
    for (PendingWrite<T> write : numbered.values()) {
      if (inFront-- <= 0) {
        return;
      }
      write.keepPlace();
    }
  }

  /** Fails the write and all later writes of its stream. */
  void fail(PendingWrite<T> write, LeaseFsException failure) {
    WriteStream stream = write.stream;
    if (stream == null || stream.isBroken()) {
      failOne(write, failure);
      return;
    }
    stream.breakWith(failure);
    List<PendingWrite<T>> all = all();
    for (PendingWrite<T> later : all.subList(all.indexOf(write), all.size())) {
      if (later.stream == stream) {
        failOne(later, failure);
      }
    }
  }

  /** Fails all unfinished and future writes of the stream. */
  void fail(WriteStream stream, LeaseFsException failure) {
    stream.breakWith(failure);
    for (PendingWrite<T> write : all()) {
      if (write.stream == stream) {
        failOne(write, failure);
      }
    }
  }

  private void failOne(PendingWrite<T> write, LeaseFsException failure) {
    if (!queue.remove(write) && !remove(write)) {
      return; // Already failed with an earlier write of its stream.
    }
    if (boundary == write.sequence) {
      boundary = 0;
    }
    actions.add(new WriteAction.Failed<>(write.tag, failure));
  }

  void failAll(LeaseFsException failure) {
    failFromLength(0, failure);
  }

  /** Fails the writes that need at least this much room. An empty one needs a byte. */
  void failFromLength(int bytes, LeaseFsException failure) {
    for (PendingWrite<T> write : all()) {
      if (Math.max(1, write.length()) >= bytes) {
        fail(write, failure);
      }
    }
  }

  boolean remove(PendingWrite<T> write) {
    boolean there = numbered.remove(write.sequence, write);
    if (there) {
      inFlightBytes -= write.length();
    }
    return there;
  }
}
