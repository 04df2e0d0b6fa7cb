package io.leasefs.simulator.mirror;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.TreeRangeSet;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.rules.Checks.FetchObserver;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Compares the bytes that the source's chunkservers send to the mirror with the new data.
 *
 * <p>The standby has a chunk of the source if it has a file with that chunk from the last round, or
 * has received such a file whole since then, and has lost no part of that file. The first transfer
 * of a range of any other chunk is new data. A copy that still has the chunks of the last round has
 * not been received, even if it has the time, length and checksum of the new version.
 *
 * <p>A range of a file that had not arrived whole when an attempt ended was in flight. Each later
 * attempt may send it once more, which counts neither as sent nor as new.
 */
final class TrafficRules implements RoundRules.Observer {
  static final String TRAFFIC = "MIRROR.traffic";

  private static final double MAX_RATIO = 1.2;

  private record Attempt(MirrorProcess process, int number) {}

  private interface PartObserver {
    void accept(Attempt attempt, ChunkHandle chunk, Range<Long> range);
  }

  /** What the source has sent of one chunk, and what of that has reached each attempt. */
  private record Reads(RangeSet<Long> sent, Map<Attempt, RangeSet<Long>> delivered) {
    RangeSet<Long> deliveredTo(Attempt attempt) {
      return delivered.computeIfAbsent(attempt, _ -> TreeRangeSet.create());
    }
  }

  private final EventLoop loop;
  private final RoundRules rounds;
  private final Losses losses;

  /** For each chunk of the source, all chunks of the standby's files that contain its bytes. */
  private final SetMultimap<ChunkHandle, ChunkHandle> copies = HashMultimap.create();

  /** The reads since the last round. */
  private final Map<ChunkHandle, Reads> read = new HashMap<>();

  /** A chunk can change once the snapshot of an abandoned round is deleted. */
  private final Map<ChunkHandle, ChunkSeal> seals = new HashMap<>();

  private long newBytes;
  private long repeatedBytes;

  TrafficRules(EventLoop loop, RoundRules rounds, Losses losses) {
    this.loop = loop;
    this.rounds = rounds;
    this.losses = losses;
  }

  /** Counts what a side sends to these processes while it is the source. */
  void watch(MirroredDirectory side, List<MirrorProcess> processes) {
    side.world()
        .checks()
        .observeFetches(
            observer(side, processes, this::sent), observer(side, processes, this::delivered));
  }

  private FetchObserver observer(
      MirroredDirectory side, List<MirrorProcess> processes, PartObserver then) {
    return (host, chunk, offset, bytes) -> {
      for (MirrorProcess process : processes) {
        if (process.host == host && side.equals(rounds.epoch().source) && bytes > 0) {
          var attempt = new Attempt(process, process.attempts());
          then.accept(attempt, chunk, Range.closedOpen(offset, offset + bytes));
        }
      }
    };
  }

  /** Call it at the end of the run. */
  void check() {
    loop.note("MIRROR TRAFFIC new " + newBytes + " repeated " + repeatedBytes);
    if (loop.evaluates(TRAFFIC, newBytes > 0) && newBytes + repeatedBytes > MAX_RATIO * newBytes) {
      loop.violated(
          TRAFFIC,
          "%d bytes were sent for %d bytes of new data"
              .formatted(newBytes + repeatedBytes, newBytes));
    }
  }

  @Override
  public void snapshotTaken(StoredTree tree) {
    for (StoredTree.Entry file : tree.entries().values()) {
      for (ChunkEntry chunk : file.chunks()) {
        ChunkSeal seal = chunk.seal().orElse(ChunkSeal.placeholder(0));
        ChunkSeal before = seals.put(chunk.handle(), seal);
        if (before != null && !before.equals(seal)) {
          copies.removeAll(chunk.handle());
          read.remove(chunk.handle());
        }
      }
    }
  }

  /** Each attempt and each rollback begins with such a step, before it changes any file. */
  @Override
  public void standbyStepped(MirroredDirectory side, StateView view) {
    Epoch epoch = rounds.epoch();
    if (side.equals(epoch.standby) && !read.isEmpty()) {
      StoredTree present = StoredTree.of(view, side.path()).withoutFilesOf(epoch.copy);
      epoch.snapshots.values().stream()
          .filter(snapshot -> snapshot.takenNanos() > epoch.lastRoundTakenNanos)
          .forEach(snapshot -> recordCopies(snapshot.stored(), present));
    }
  }

  @Override
  public void completed(Epoch epoch) {
    copies.clear();
    read.clear();
    recordCopies(epoch.original, epoch.copy);
  }

  @Override
  public void becameSource(Epoch ended, StoredTree tree) {
    seals.clear();
    completed(rounds.epoch());
  }

  private void recordCopies(StoredTree original, StoredTree standby) {
    original
        .entries()
        .forEach((path, file) ->
            standby.find(path).filter(copy -> isWhole(copy, file)).stream()
                .flatMap(copy -> copy.chunks().stream())
                .forEach(
                    part -> file.chunks().forEach(it -> copies.put(it.handle(), part.handle()))));
  }

  private static boolean isWhole(StoredTree.Entry copy, StoredTree.Entry original) {
    return copy.bytes().equals(original.bytes())
        && copy.status().modifiedTime().equals(original.status().modifiedTime());
  }

  private void sent(Attempt attempt, ChunkHandle chunk, Range<Long> range) {
    long bytes = range.upperEndpoint() - range.lowerEndpoint();
    long repeated = bytes;
    if (!standbyHas(chunk)) {
      Reads reads =
          read.computeIfAbsent(chunk, _ -> new Reads(TreeRangeSet.create(), new HashMap<>()));
      long sentBefore = overlap(reads.sent(), range);
      repeated = overlap(reads.deliveredTo(attempt), range);
      newBytes += bytes - sentBefore;
      var _ = loop.exempts(Exemption.MIRROR_IN_FLIGHT, sentBefore > repeated);
      reads.sent().add(range);
    }
    if (repeated > 0) {
      repeatedBytes += repeated;
      loop.note(
          "MIRROR REPEATS %d bytes of chunk %s, which %s"
              .formatted(repeated, chunk, standbyHas(chunk) ? "the standby has" : "it has read"));
    }
  }

  private void delivered(Attempt attempt, ChunkHandle chunk, Range<Long> range) {
    Reads reads = read.get(chunk);
    if (reads != null) {
      reads.deliveredTo(attempt).add(range);
    }
  }

  private boolean standbyHas(ChunkHandle chunk) {
    Set<ChunkHandle> parts = copies.get(chunk);
    MirroredDirectory standby = rounds.epoch().standby;
    return !parts.isEmpty() && parts.stream().noneMatch(it -> losses.wasDestroyed(standby, it));
  }

  private static long overlap(RangeSet<Long> ranges, Range<Long> range) {
    return ranges.subRangeSet(range).asRanges().stream()
        .mapToLong(one -> one.upperEndpoint() - one.lowerEndpoint())
        .sum();
  }
}
