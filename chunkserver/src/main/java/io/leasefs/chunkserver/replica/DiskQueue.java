package io.leasefs.chunkserver.replica;

import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Mutation;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the outstanding disk actions of one chunk. The store executes them in submission order, so
 * the completion of one implies that of all earlier ones. In particular, a promise to reject older
 * versions is stored only after every append that was accepted before it.
 */
final class DiskQueue {
  private static final long NO_SERIAL = -1;

  private final Consumer<ReplicaAction> out;
  private final ArrayDeque<Outstanding> outstanding = new ArrayDeque<>();
  private long lastId;
  private long durableSerial;
  private boolean failed;
  private boolean stalled;

  /**
   * An outstanding action.
   *
   * @param serial the serial of an append that has not been truncated, otherwise {@link #NO_SERIAL}
   */
  private record Outstanding(long id, long serial, @Nullable Runnable whenDone) {}

  DiskQueue(Consumer<ReplicaAction> out, long durableSerial) {
    this.out = out;
    this.durableSerial = durableSerial;
  }

  /**
   * The last serial written to the journal, and also fsynced if the chunk's durability needs that.
   */
  long durableSerial() {
    return durableSerial;
  }

  /** Drops the outstanding actions and ignores all later ones. */
  void fail() {
    failed = true;
    outstanding.clear();
  }

  void append(Mutation mutation, boolean force, @Nullable Runnable whenDone) {
    submit(new ReplicaAction.Append(nextId(), mutation, force), mutation.serial(), whenDone);
  }

  void commit(long serial, long lengthBytes) {
    submit(new ReplicaAction.Commit(nextId(), serial, lengthBytes), NO_SERIAL, null);
  }

  void promise(long version, Runnable whenDone) {
    submit(new ReplicaAction.StorePromise(nextId(), version), NO_SERIAL, whenDone);
  }

  /**
   * Truncates the journal after this serial. Later appends that are still queued will not advance
   * the durable serial or run their callbacks.
   */
  void cut(long serial, long lengthBytes) {
    for (int i = outstanding.size(); i > 0; i--) {
      Outstanding each = outstanding.remove();
      outstanding.add(each.serial() > serial ? new Outstanding(each.id(), NO_SERIAL, null) : each);
    }
    durableSerial = Math.min(durableSerial, serial);
    submit(new ReplicaAction.Cut(nextId(), serial, lengthBytes), NO_SERIAL, null);
  }

  void standing(Certainty certainty, boolean learner) {
    submit(new ReplicaAction.StoreStanding(nextId(), certainty, learner), NO_SERIAL, null);
  }

  /** Requests the content checksum and returns the id that the result will carry. */
  long checksum(long serial, long lengthBytes) {
    long id = nextId();
    submit(new ReplicaAction.ComputeChecksum(id, serial, lengthBytes), NO_SERIAL, null);
    return id;
  }

  /** Requests journal records and returns the id that the result will carry. */
  long readBack(long fromSerial, long maxBytes) {
    long id = nextId();
    submit(new ReplicaAction.ReadBack(id, fromSerial, maxBytes), NO_SERIAL, null);
    return id;
  }

  void compact(ReplicaImage.Snapshot snapshot) {
    submit(new ReplicaAction.Compact(nextId(), snapshot), NO_SERIAL, null);
  }

  /** Runs the task once all currently outstanding actions complete, or now if there are none. */
  void afterOutstanding(Runnable task) {
    Outstanding last = outstanding.pollLast();
    if (last == null) {
      task.run();
      return;
    }
    Runnable first = last.whenDone();
    Runnable both =
        first == null
            ? task
            : () -> {
              first.run();
              task.run();
            };
    outstanding.add(new Outstanding(last.id(), last.serial(), both));
  }

  private long nextId() {
    return ++lastId;
  }

  private void submit(ReplicaAction action, long serial, @Nullable Runnable whenDone) {
    if (!failed) {
      outstanding.add(new Outstanding(lastId, serial, whenDone));
      out.accept(action);
    }
  }

  /** Completes all actions up to and including this id. */
  void done(long throughId) {
    stalled = false;
    while (!outstanding.isEmpty() && outstanding.peek().id() <= throughId) {
      Outstanding each = outstanding.remove();
      if (each.serial() != NO_SERIAL) {
        durableSerial = each.serial();
      }
      if (each.whenDone() != null) {
        each.whenDone().run();
      }
    }
  }

  /** Records that the disk completes nothing. That holds until the next action completes. */
  void markStalled() {
    stalled = !idle();
  }

  boolean isStalled() {
    return stalled;
  }

  boolean idle() {
    return outstanding.isEmpty();
  }
}
