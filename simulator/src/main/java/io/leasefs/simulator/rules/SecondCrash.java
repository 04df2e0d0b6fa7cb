package io.leasefs.simulator.rules;

import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.StoredChunk;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * The last step of some {@link CrashCheck}s: kills the process that has just recovered, and may
 * flip one bit in one journal. The next start must find exactly that replica corrupt, and uncertain
 * replicas must stay uncertain (protocol section 6).
 */
final class SecondCrash {
  /** Opens a store on the disk with the same boot id. */
  interface Restart {
    ChunkStore open() throws IOException;
  }

  private final EventLoop loop;
  private final Random random;
  private final Predicate<ChunkHandle> exempt;

  /**
   * @param exempt the chunks whose replicas a fault has corrupted before
   */
  SecondCrash(EventLoop loop, Random random, Predicate<ChunkHandle> exempt) {
    this.exempt = exempt;
    this.loop = loop;
    this.random = random;
  }

  /** Runs the check on a fork of this host's disk, on which {@code first} has been opened. */
  void of(
      Host host,
      SimulatedDisk fork,
      UnaryOperator<String> paths,
      ChunkStore first,
      Restart restart) {
    List<ChunkHandle> intact =
        first.chunks().stream()
            .filter(SecondCrash::isIntact)
            .map(StoredChunk::handle)
            .filter(exempt.negate())
            .toList();
    if (intact.isEmpty()) {
      return;
    }
    try {
      fork.killProcess();
      ChunkHandle chosen = intact.get(random.nextInt(intact.size()));
      boolean flipped =
          random.nextBoolean() && corrupt(fork, paths.apply(JournalParser.nameOf(chosen)));
      ChunkStore second = restart.open();
      for (ChunkHandle chunk : intact) {
        boolean corrupted = flipped && chunk.equals(chosen);
        if (second.chunk(chunk).filter(SecondCrash::isIntact).isPresent() == corrupted) {
          String what = corrupted ? "believed with a rotten record" : "lost by a second start";
          loop.violated("I6", "the copy of chunk " + chunk + " at " + host + " would be " + what);
        }
        if (is(first, chunk, Certainty.UNCERTAIN) && is(second, chunk, Certainty.CERTAIN)) {
          loop.violated(
              "I11", "the copy of chunk " + chunk + " at " + host + " would lose its mark");
        }
      }
    } catch (IOException | LeaseFsException e) {
      loop.violated("START", host + " would not start a second time: " + e);
    }
  }

  private static boolean is(ChunkStore store, ChunkHandle chunk, Certainty certainty) {
    return store.chunk(chunk).filter(found -> found.image().certainty() == certainty).isPresent();
  }

  private static boolean isIntact(StoredChunk chunk) {
    return chunk.image().certainty() != Certainty.DAMAGED;
  }

  /**
   * Flips a bit, but not in a record's length: above the watermark that can look like a torn write.
   */
  private boolean corrupt(SimulatedDisk fork, String journal) {
    List<JournalParser.Entry> entries = JournalParser.read(fork, journal);
    if (entries.isEmpty()) {
      return false;
    }
    JournalParser.Entry entry = entries.get(random.nextInt(entries.size()));
    fork.flipBit(
        journal,
        random.nextLong(entry.start() + Integer.BYTES, entry.end()),
        random.nextInt(Byte.SIZE));
    return true;
  }
}
