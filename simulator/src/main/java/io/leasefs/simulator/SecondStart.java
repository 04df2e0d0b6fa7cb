package io.leasefs.simulator;

import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.StoredChunk;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.simulator.disk.SimulatedDisk;
import java.io.IOException;
import java.util.List;
import java.util.Random;

/**
 * The end of some {@link Rehearsal}s: the process that has just recovered is killed, and one bit of
 * one journal rots. The next start finds damage in that copy, in no other, and every mark of an
 * uncertain one (protocol, section 6).
 */
final class SecondStart {
  /** Starts a store on the disk, under the same kernel. */
  interface Restart {
    ChunkStore open() throws IOException;
  }

  private final EventLoop loop;
  private final Random random;

  SecondStart(EventLoop loop, Random random) {
    this.loop = loop;
    this.random = random;
  }

  /** Tries it on a fork of this host's disk, on which {@code first} has been opened. */
  void of(Host host, SimulatedDisk fork, ChunkStore first, Restart restart) {
    List<ChunkHandle> whole =
        first.chunks().stream().filter(SecondStart::isWhole).map(StoredChunk::handle).toList();
    if (whole.isEmpty()) {
      return;
    }
    try {
      fork.killProcess();
      ChunkHandle chosen = whole.get(random.nextInt(whole.size()));
      boolean rots = random.nextBoolean() && rot(fork, SeenJournal.nameOf(chosen));
      ChunkStore second = restart.open();
      for (ChunkHandle chunk : whole) {
        boolean rotten = rots && chunk.equals(chosen);
        if (second.chunk(chunk).filter(SecondStart::isWhole).isPresent() == rotten) {
          String what = rotten ? "believed with a rotten record" : "lost by a second start";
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

  private static boolean isWhole(StoredChunk chunk) {
    return chunk.image().certainty() != Certainty.DAMAGED;
  }

  /** Never a record's length: above the watermark that may pass for a write that was cut short. */
  private boolean rot(SimulatedDisk fork, String journal) throws IOException {
    List<SeenJournal.Entry> entries = SeenJournal.read(fork, journal);
    if (entries.isEmpty()) {
      return false;
    }
    SeenJournal.Entry entry = entries.get(random.nextInt(entries.size()));
    fork.flipBit(
        journal,
        random.nextLong(entry.start() + Integer.BYTES, entry.end()),
        random.nextInt(Byte.SIZE));
    return true;
  }
}
