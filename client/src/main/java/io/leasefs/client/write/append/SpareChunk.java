package io.leasefs.client.write.append;

import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.ServerAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The chunk that is to follow the current one, and the writes that were sent ahead to it (protocol,
 * section 5). Those writes stay in the window, and their answers are kept until the master has
 * added the chunk to the file.
 */
final class SpareChunk<T> {
  /** Half of the time after which a primary releases an idle lease, which discards a spare. */
  private static final long KEEP_ALIVE_NANOS = 30_000_000_000L;

  final ChunkLayout layout;
  final Optional<LeaseGrant> grant;
  final ServerAddress primary;

  /** In the order of their sequences. */
  final List<PendingWrite<T>> sent = new ArrayList<>();

  private final Map<Long, FrameAnswer.Applied> answers = new HashMap<>();
  private long sentBytes;
  private long sentAtNanos;

  /** A frame was refused, or the stream to the primary broke. */
  boolean failed;

  /** The master has been asked to add it. Until that is answered, its writes go nowhere else. */
  private boolean claimed;

  SpareChunk(ChunkLayout layout, Optional<LeaseGrant> grant, ServerAddress primary) {
    this.layout = layout;
    this.grant = grant;
    this.primary = primary;
  }

  /** A write that could seal the chunk has to wait, because the seal would end the lease. */
  boolean accepts(PendingWrite<T> write) {
    return !failed
        && write.isWithinStream()
        && sentBytes + write.length() < layout.spec().capacityBytes();
  }

  void add(PendingWrite<T> write, long now) {
    sentAtNanos = now;
    sent.add(write);
    sentBytes += write.length();
    write.sendings++;
    write.sentToSpare(claimed);
  }

  /** Whether it has data, and has long been waiting for a slow predecessor. */
  boolean needsKeepAlive(long now) {
    return !failed
        && !claimed
        && answers.containsKey(lastSequence())
        && now - sentAtNanos >= KEEP_ALIVE_NANOS;
  }

  /** Records that the first write is sent again, and returns it. */
  PendingWrite<T> repeatFirst(long now) {
    sentAtNanos = now;
    PendingWrite<T> first = sent.get(0);
    first.sendings++;
    return first;
  }

  long lastSequence() {
    return sent.isEmpty() ? 0 : sent.get(sent.size() - 1).sequence;
  }

  /** Whether these writes begin with exactly those that were sent ahead. */
  boolean holdsPrefixOf(List<PendingWrite<T>> writes) {
    return writes.size() >= sent.size() && writes.subList(0, sent.size()).equals(sent);
  }

  void answered(NamedAnswer named) {
    if (named.answer() instanceof FrameAnswer.Applied applied) {
      answers.put(named.sequence(), applied);
    } else {
      failed = true;
    }
  }

  Optional<FrameAnswer.Applied> answerTo(PendingWrite<T> write) {
    return Optional.ofNullable(answers.get(write.sequence));
  }

  void claim() {
    claimed = true;
    sent.forEach(PendingWrite::spareClaimed);
  }

  boolean isClaimed() {
    return claimed;
  }

  /** The writes that were sent ahead and have not failed since. */
  List<PendingWrite<T>> unfinished(WriteWindow<T> window) {
    return sent.stream().filter(write -> window.numbered.containsKey(write.sequence)).toList();
  }
}
