package io.leasefs.chunkserver.replica;

import static com.google.common.base.Preconditions.checkState;
import static io.leasefs.chunkserver.replica.ReplicaImage.SealPoint;
import static io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import static java.util.Objects.requireNonNull;

import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.api.VersionStart;
import io.leasefs.common.model.ChunkPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The ordered mutations of one chunk, numbered by their serial, and the resulting state. Mutations
 * above the commit point are pending and may still be truncated. Live, recovered and replayed
 * mutations all use this code.
 */
final class ChunkLog {
  /**
   * The maximum number of committed entries in the version history. Members need only the active
   * version and later ones. The limit is far higher because older releases compare histories from
   * the first entry, and refuse a recovery source whose history was trimmed.
   */
  static final int MAX_HISTORY = 1_024;

  private final DedupTable table;

  /**
   * The newest versions with the serial at which each starts, oldest first. Those above the
   * committed serial may be truncated.
   */
  private final ArrayList<VersionStart> history;

  /** Pending mutations; the one with serial s is at index (s - committedSerial - 1) from head. */
  private @Nullable Mutation[] ring = new @Nullable Mutation[16];

  private int head;
  private int size;

  private long committedSerial;
  private long committedLength;
  private long committedFence;
  private @Nullable SealPoint committedSeal;

  private long lastLength;
  private long fence;
  private @Nullable SealPoint seal;
  private @Nullable SealPoint heldSeal;
  private long pendingBytes;

  ChunkLog(ReplicaImage image) {
    Snapshot snapshot = image.snapshot();
    table = new DedupTable(snapshot);
    history = new ArrayList<>(snapshot.history());
    committedSerial = snapshot.serial();
    committedLength = snapshot.lengthBytes();
    committedFence = snapshot.fenceFloor();
    committedSeal = snapshot.seal().orElse(null);
    lastLength = committedLength;
    fence = committedFence;
    seal = committedSeal;
    heldSeal = committedSeal;
    trimHistory();
    image.tail().forEach(this::append);
    commit(image.committedSerial());
  }

  DedupTable table() {
    return table;
  }

  long committedSerial() {
    return committedSerial;
  }

  long committedLength() {
    return committedLength;
  }

  long lastSerial() {
    return committedSerial + size;
  }

  /** Length of the chunk after the last mutation. */
  long lastLength() {
    return lastLength;
  }

  /** Length of the chunk after the pending or last committed mutation with this serial. */
  long lengthAt(long serial) {
    return serial == committedSerial ? committedLength : pending(serial).chunkLength();
  }

  long fence() {
    return fence;
  }

  /** The current seal, whether committed or pending. */
  @Nullable SealPoint seal() {
    return seal;
  }

  /**
   * The seal that still describes the content. That is the current seal, or the previous one if the
   * chunk is being reopened and that is neither committed nor followed by a write. The master may
   * still abandon such a reopening.
   */
  @Nullable SealPoint heldSeal() {
    return heldSeal;
  }

  /**
   * The seal with this serial, if it describes the content. Besides the held seal, the committed
   * one does while only version starts follow it, even if they reopen the chunk and seal it again.
   */
  @Nullable SealPoint heldSealAt(long serial) {
    if (heldSeal == null || heldSeal.serial() == serial) {
      return heldSeal;
    }
    if (committedSeal == null || committedSeal.serial() != serial) {
      return null;
    }
    for (long later = committedSerial + 1; later <= lastSerial(); later++) {
      if (pending(later).kind() != MutationKind.VERSION_START) {
        return null;
      }
    }
    return committedSeal;
  }

  /** The seal as of the commit point. */
  @Nullable SealPoint committedSeal() {
    return committedSeal;
  }

  /** Whether the chunk has a committed seal and no pending or committed reopening after it. */
  boolean sealed() {
    return seal != null && committedSeal != null && seal.serial() == committedSeal.serial();
  }

  /** The newest version that the log has started. */
  long version() {
    return history.get(history.size() - 1).version();
  }

  List<VersionStart> history() {
    return history;
  }

  long pendingBytes() {
    return pendingBytes;
  }

  /** The pending mutation with this serial. */
  Mutation pending(long serial) {
    long index = serial - committedSerial - 1;
    if (index < 0 || index >= size) {
      throw new IllegalStateException(
          "serial " + serial + " is not in " + committedSerial + "+1.." + lastSerial());
    }
    return requireNonNull(ring[(head + (int) index) & (ring.length - 1)]);
  }

  /** Appends the mutation with the next serial. */
  void append(Mutation mutation) {
    checkState(
        mutation.serial() == lastSerial() + 1,
        "serial %s after %s",
        mutation.serial(),
        lastSerial());
    if (size == ring.length) {
      grow();
    }
    ring[(head + size) & (ring.length - 1)] = mutation;
    size++;
    lastLength = mutation.chunkLength();
    pendingBytes += mutation.payload().remaining();
    if (mutation.kind() == MutationKind.VERSION_START) {
      history.add(new VersionStart(mutation.version(), mutation.serial()));
      fence = Math.max(fence, mutation.detail());
    }
    advanceSeals(mutation);
    table.append(mutation);
  }

  /** Frees the payloads that were kept only to be forwarded. A FORGET needs its own to commit. */
  void dropPayloads() {
    for (int i = 0; i < size; i++) {
      int at = (head + i) & (ring.length - 1);
      Mutation mutation = requireNonNull(ring[at]);
      if (mutation.kind() != MutationKind.FORGET) {
        pendingBytes -= mutation.payload().remaining();
        ring[at] = mutation.withoutPayload();
      }
    }
  }

  private void advanceSeals(Mutation mutation) {
    seal = sealAfter(seal, mutation);
    if (seal != null || mutation.kind() != MutationKind.VERSION_START) {
      heldSeal = seal;
    }
  }

  private static @Nullable SealPoint sealAfter(@Nullable SealPoint before, Mutation mutation) {
    if (mutation.reopens()) {
      return null;
    }
    return mutation.seals()
        ? new SealPoint(mutation.serial(), mutation.chunkLength(), Optional.empty())
        : before;
  }

  private void grow() {
    @Nullable Mutation[] larger = new @Nullable Mutation[ring.length * 2];
    for (int i = 0; i < size; i++) {
      larger[i] = ring[(head + i) & (ring.length - 1)];
    }
    ring = larger;
    head = 0;
  }

  /** Advances the commit point to this serial. */
  void commit(long serial) {
    checkState(serial <= lastSerial(), "commit of %s above %s", serial, lastSerial());
    while (committedSerial < serial) {
      Mutation mutation = requireNonNull(ring[head]);
      ring[head] = null;
      head = (head + 1) & (ring.length - 1);
      size--;
      committedSerial++;
      committedLength = mutation.chunkLength();
      pendingBytes -= mutation.payload().remaining();
      if (mutation.kind() == MutationKind.VERSION_START) {
        committedFence = Math.max(committedFence, mutation.detail());
        trimHistory();
      }
      committedSeal = sealAfter(committedSeal, mutation);
      if (heldSeal != null && heldSeal.serial() == committedSerial) {
        committedSeal = heldSeal;
      } else if (heldSeal != null && heldSeal.serial() < committedSerial && mutation.reopens()) {
        heldSeal = null;
      }
      table.commit(mutation);
    }
  }

  /**
   * Drops the oldest versions beyond the limit. Only committed ones count, so all members keep the
   * same entries.
   */
  private void trimHistory() {
    int committed = history.size();
    while (committed > 0 && history.get(committed - 1).firstSerial() > committedSerial) {
      committed--;
    }
    history.subList(0, Math.max(0, committed - MAX_HISTORY)).clear();
  }

  /** Discards all mutations above this serial, which must not be below the commit point. */
  void cut(long serial) {
    checkState(
        serial >= committedSerial, "truncation to %s below committed %s", serial, committedSerial);
    SealPoint before = heldSeal;
    while (lastSerial() > serial) {
      size--;
      int at = (head + size) & (ring.length - 1);
      pendingBytes -= requireNonNull(ring[at]).payload().remaining();
      ring[at] = null;
    }
    lastLength = lengthAt(serial);
    history.removeIf(start -> start.firstSerial() > serial);
    fence = committedFence;
    seal = committedSeal;
    heldSeal = committedSeal;
    List<Mutation> remaining = new ArrayList<>(size);
    for (long s = committedSerial + 1; s <= serial; s++) {
      Mutation mutation = pending(s);
      remaining.add(mutation);
      if (mutation.kind() == MutationKind.VERSION_START) {
        fence = Math.max(fence, mutation.detail());
      }
      advanceSeals(mutation);
    }
    if (before != null && before.checksum().isPresent()) {
      sealChecksum(before.serial(), before.checksum().get());
    }
    table.cut(serial, remaining);
  }

  /** Records the checksum of the content that was sealed at this serial. */
  void sealChecksum(long serial, int checksum) {
    if (heldSeal != null && heldSeal.serial() == serial) {
      heldSeal = new SealPoint(serial, heldSeal.lengthBytes(), Optional.of(checksum));
      if (seal != null) {
        seal = heldSeal;
      }
      if (committedSeal != null && committedSeal.serial() == serial) {
        committedSeal = heldSeal;
      }
    }
  }

  /** The version that the mutation with this serial belongs to. */
  long versionAt(long serial) {
    for (int i = history.size() - 1; i > 0; i--) {
      if (history.get(i).firstSerial() <= serial) {
        return history.get(i).version();
      }
    }
    return history.get(0).version();
  }

  /** The serial of this version's start; it must be in the history. */
  long startOf(long version) {
    for (VersionStart start : history) {
      if (start.version() == version) {
        return start.firstSerial();
      }
    }
    throw new IllegalStateException("version " + version + " is not in " + history);
  }

  /** The last serial of this version in the log, or -1 if the version is not in the history. */
  long endOf(long version) {
    for (int i = 0; i < history.size(); i++) {
      if (history.get(i).version() == version) {
        return i + 1 < history.size() ? history.get(i + 1).firstSerial() - 1 : lastSerial();
      }
    }
    return -1;
  }

  /**
   * Whether a committed version has replaced this mutation's version without keeping the mutation.
   */
  boolean hasLost(ChunkPosition write) {
    if (write.version() == 0 || write.version() >= version()) {
      return false;
    }
    long end = endOf(write.version());
    return end >= 0 && end < committedSerial && end < write.serial();
  }

  /**
   * Returns the last serial that this log shares with another. In each version a single primary
   * assigns serials without gaps or duplicates. So the logs agree through the last version that
   * starts at the same serial in both, up to where that version ends in either. Either history may
   * lack its oldest entries.
   *
   * @return -1 if the histories have no entry in common
   */
  long commonWith(List<VersionStart> other, long otherLast) {
    if (other.isEmpty()) {
      return -1;
    }
    int here = Math.max(0, history.indexOf(other.getFirst()));
    int there = Math.max(0, other.indexOf(history.getFirst()));
    if (!history.get(here).equals(other.get(there))) {
      return -1;
    }
    while (here < history.size()
        && there < other.size()
        && history.get(here).equals(other.get(there))) {
      here++;
      there++;
    }
    long own = here < history.size() ? history.get(here).firstSerial() - 1 : lastSerial();
    long theirs = there < other.size() ? other.get(there).firstSerial() - 1 : otherLast;
    return Math.min(own, theirs);
  }

  /** Whether everything committed here is older than the oldest entry of another history. */
  boolean predates(List<VersionStart> other) {
    return !other.isEmpty() && versionAt(committedSerial) < other.getFirst().version();
  }

  /** Whether a WRITE or TRUNCATE is pending. */
  boolean overwritesAboveCommitted() {
    for (long s = committedSerial + 1; s <= lastSerial(); s++) {
      MutationKind kind = pending(s).kind();
      if (kind == MutationKind.WRITE || kind == MutationKind.TRUNCATE) {
        return true;
      }
    }
    return false;
  }

  /** The state as of the committed serial. */
  Snapshot snapshot() {
    List<VersionStart> committedHistory = new ArrayList<>(history);
    committedHistory.removeIf(start -> start.firstSerial() > committedSerial);
    return new Snapshot(
        committedSerial,
        committedLength,
        committedHistory,
        table.rows(committedSerial),
        table.deadSessions(committedSerial),
        table.forgottenBelow(),
        table.forgottenExceptions(),
        committedFence,
        Optional.ofNullable(committedSeal));
  }

  void invariant() {
    checkState(
        lastLength == lengthAt(lastSerial()), "length %s is not the last mutation's", lastLength);
    for (int i = 1; i < history.size(); i++) {
      if (history.get(i).version() <= history.get(i - 1).version()
          || history.get(i).firstSerial() <= history.get(i - 1).firstSerial()) {
        throw new IllegalStateException("history is not ascending: " + history);
      }
    }
    if (history.get(history.size() - 1).firstSerial() > lastSerial()) {
      throw new IllegalStateException("history ends above " + lastSerial() + ": " + history);
    }
    table.invariant(lastSerial());
  }
}
