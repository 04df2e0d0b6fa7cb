package io.leasefs.chunkserver.copy;

import io.leasefs.chunkserver.erasure.Decoding;
import io.leasefs.chunkserver.erasure.StripeDecoder;
import io.leasefs.chunkserver.pipeline.PeerConnector;
import io.leasefs.chunkserver.store.SharedDamageSearch;
import io.leasefs.chunkserver.store.StoredChunk;
import io.leasefs.chunkserver.store.directory.DiskCall;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.ChunkApi.Sink;
import io.leasefs.common.api.Heartbeat.RepairCommand;
import io.leasefs.common.api.Heartbeat.Target;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.Causes;
import io.leasefs.common.model.ChunkHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs the corrupt blocks of replicas. Each block is requested from the other replicas in turn
 * until one returns bytes that match its checksum, or else is computed from the stripe. Replicas
 * that are corrupt in different blocks can therefore repair each other, and one flipped bit costs a
 * 64 KiB transfer instead of a whole chunk.
 *
 * <p>The local checksums decide which bytes are correct, so no source needs to be trusted and the
 * chunk need not be sealed. A few replicas are repaired at a time, in request order. A failed
 * repair is subject to exponential backoff. Thread-safe.
 */
public final class BlockRepairer {
  private static final Logger logger = LoggerFactory.getLogger(BlockRepairer.class);

  private static final int BLOCK = 64 << 10;

  /** The maximum number of concurrent repairs. Each reads its whole replica twice. */
  private static final int MAX_RUNNING = 4;

  private static final long MAX_BACKOFF_NANOS = 300_000_000_000L;

  /** Returns a repaired replica to service. */
  @FunctionalInterface
  public interface Repaired {
    /**
     * Called when all blocks match their checksums.
     *
     * @param blocks the blocks that were repaired
     * @param done must be called with whether the replica returns to service
     */
    void accept(StoredChunk stored, List<Long> blocks, Consumer<Boolean> done);
  }

  private final PeerConnector peers;
  private final Decoding decoding;
  private final Executor disk;
  private final Clock clock;

  // Guarded by this.
  private final CopyPauses pauses = new CopyPauses(MAX_BACKOFF_NANOS);
  private final Map<ChunkHandle, Repair> waiting = new LinkedHashMap<>();
  private final Map<ChunkHandle, Repair> running = new LinkedHashMap<>();

  /** Creates a repairer whose blocking disk work runs on {@code disk}. */
  public BlockRepairer(PeerConnector peers, Decoding decoding, Executor disk, Clock clock) {
    this.peers = peers;
    this.decoding = decoding;
    this.disk = disk;
    this.clock = clock;
  }

  /**
   * Queues a repair, unless one is running for this chunk or has failed recently.
   *
   * @param stored the replica; it must accept no more mutations and have no outstanding disk
   *     actions
   * @param sharers is told of the corrupt blocks
   */
  public void repair(
      RepairCommand command, StoredChunk stored, SharedDamageSearch sharers, Repaired callback) {
    synchronized (this) {
      if (running.containsKey(command.chunk())
          || !pauses.mayBegin(command.chunk(), command.member().replica(), clock.nanos())) {
        return;
      }
      waiting.put(
          command.chunk(),
          new Repair(
              command, stored, sharers, callback)); // Replaces an older command for the same chunk.
    }
    beginNext();
  }

  /**
   * The chunks whose running repair is the first attempt, or has replaced more blocks than those
   * before.
   */
  public synchronized List<ChunkHandle> progressing() {
    return running.values().stream()
        .filter(one ->
            pauses.isProgress(one.command.chunk(), one.command.member().replica(), one.replaced))
        .map(one -> one.command.chunk())
        .toList();
  }

  private void beginNext() {
    Repair next;
    synchronized (this) {
      Iterator<Repair> first = waiting.values().iterator();
      if (running.size() >= MAX_RUNNING || !first.hasNext()) {
        return;
      }
      next = first.next();
      first.remove();
      running.put(next.command.chunk(), next);
    }
    next.step(next::begin);
  }

  private void finished(Repair repair, boolean done) {
    synchronized (this) {
      if (!running.remove(repair.command.chunk(), repair)) {
        return; // already finished
      }
      if (done) {
        pauses.done(repair.command.chunk());
      } else {
        pauses.failed(
            repair.command.chunk(),
            repair.command.member().replica(),
            repair.replaced,
            clock.nanos());
      }
    }
    beginNext();
  }

  /** One repair. Its steps run in sequence, each as a separate task. */
  private final class Repair {
    private final RepairCommand command;
    private final StoredChunk stored;
    private final SharedDamageSearch sharers;
    private final Repaired callback;
    private final @Nullable StripeDecoder decoder;
    private List<Long> bad = List.of();

    /** The index of the source to try first: the one that supplied the previous block. */
    private int first;

    private volatile int replaced;

    Repair(
        RepairCommand command, StoredChunk stored, SharedDamageSearch sharers, Repaired callback) {
      this.sharers = sharers;
      this.command = command;
      this.stored = stored;
      this.callback = callback;
      this.decoder =
          command
              .stripe()
              .map(stripe -> new StripeDecoder(decoding, stripe, () -> true))
              .orElse(null);
    }

    private void step(DiskCall step) {
      disk.execute(() -> {
        try {
          step.run();
        } catch (IOException | RuntimeException e) {
          giveUp(e.toString());
        }
      });
    }

    private void begin() throws IOException {
      bad = stored.badBlocks(0, Long.MAX_VALUE);
      sharers.add(stored.handle(), bad);
      repairFrom(0);
    }

    private void repairFrom(int at) throws IOException {
      if (at < bad.size()) {
        fetch(at, 0);
        return;
      }
      List<Long> still = stored.badBlocks(0, Long.MAX_VALUE);
      if (still.isEmpty()) {
        callback.accept(stored, bad, done -> finished(this, done));
      } else {
        giveUp("no reachable server can supply blocks " + still);
      }
    }

    private void fetch(int at, int tried) {
      long block = bad.get(at);
      if (tried == command.sources().size() && decoder != null) {
        decode(decoder, at, tried);
        return;
      }
      if (tried >= command.sources().size()) {
        step(() -> repairFrom(at + 1)); // A lost block must not keep the others from repair.
        return;
      }
      int asked = (first + tried) % command.sources().size();
      Target source = command.sources().get(asked);
      Block bytes = new Block(block * BLOCK, stored.blockLength(block));

      var _ =
          peers
              .connect(source.member().server(), source.address())
              .read(
                  new ReadRequest(
                      command.chunk(),
                      0,
                      Optional.empty(),
                      block * BLOCK,
                      bytes.wanted(),
                      ReadMode.STALE_OK),
                  bytes)
              .whenComplete((_, _) -> step(() -> putBack(at, tried, asked, bytes.whole())));
    }

    private void decode(StripeDecoder stripe, int at, int tried) {
      long start = bad.get(at) * BLOCK;
      var _ =
          stripe
              .read(start, start + stored.blockLength(bad.get(at)))
              .whenComplete((slice, _) ->
                  step(() -> putBack(at, tried, first, slice == null ? null : copyOf(slice))));
    }

    private ByteBuffer copyOf(StripeDecoder.Slice slice) {
      ByteBuffer bytes = ByteBuffer.allocate(slice.payload().remaining()).put(slice.payload());
      decoding.recycle(slice);
      return bytes.flip();
    }

    private void putBack(int at, int tried, int asked, @Nullable ByteBuffer whole) {
      if (whole == null) {
        fetch(at, tried + 1);
        return;
      }
      var _ =
          stored
              .putBack(bad.get(at), whole)
              .whenComplete((matches, failure) ->
                  step(() -> {
                    if (failure != null) {
                      giveUp("the block cannot be written: " + Causes.describe(failure));
                    } else if (matches) {
                      first = asked;
                      replaced = at + 1;
                      repairFrom(at + 1);
                    } else {
                      fetch(at, tried + 1);
                    }
                  }));
    }

    private void giveUp(String reason) {
      logger.warn(
          "block repair failed chunk={} blocks={} reason=\"{}\"", command.chunk(), bad, reason);
      finished(this, /* done= */ false);
    }
  }

  /** Collects the parts of a block as they arrive. */
  private static final class Block implements Sink<ReadPart> {
    private final long start;
    private final ByteBuffer bytes;

    Block(long start, int length) {
      this.start = start;
      this.bytes = ByteBuffer.allocate(length);
    }

    int wanted() {
      return bytes.capacity();
    }

    @Override
    public synchronized void accept(ReadPart part) {
      ByteBuffer payload = part.payload().duplicate();
      if (part.offset() == start + bytes.position() && payload.remaining() <= bytes.remaining()) {
        bytes.put(payload);
      }
    }

    /** The block's bytes, or null if some are missing. */
    synchronized @Nullable ByteBuffer whole() {
      return bytes.hasRemaining() ? null : bytes.duplicate().flip();
    }
  }
}
