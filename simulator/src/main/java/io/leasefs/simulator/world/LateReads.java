package io.leasefs.simulator.world;

import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.ChunkApi.Sink;
import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.util.List;
import java.util.Random;

/**
 * Replays client reads after a delay, possibly at another member or in another mode. Only {@code
 * ReadRules} sees the responses. This produces reads with arbitrarily old layouts, even after the
 * clients have given up or refreshed theirs.
 */
final class LateReads {
  private static final long MILLI = 1_000_000;

  /** One in this many reads is replayed. */
  private static final int ONE_IN = 3;

  private static final Sink<ReadPart> DISCARD = part -> {};

  private final EventLoop loop;
  private final SimulatedWorld world;
  private final Random random;
  private final long maxDelayNanos;

  /**
   * @param random a separate random source
   * @param ttlNanos the server session TTL; a read is delayed by up to twice this
   */
  LateReads(EventLoop loop, SimulatedWorld world, Random random, long ttlNanos) {
    this.loop = loop;
    this.world = world;
    this.random = random;
    this.maxDelayNanos = 2 * ttlNanos;
  }

  /** Called when a client sends a read. */
  void sent(ReadRequest request) {
    if (random.nextInt(ONE_IN) > 0) {
      return;
    }
    long maxDelay =
        switch (random.nextInt(3)) {
          case 0 -> 5 * MILLI;
          case 1 -> 200 * MILLI;
          default -> maxDelayNanos;
        };
    ReadMode mode = random.nextInt(4) == 0 ? ReadMode.STRICT : request.mode();
    List<ServerId> members = world.checks().cluster.membersOf(request.chunk(), request.version());
    if (members.isEmpty()) {
      return;
    }
    // Only the primary answers strict reads.
    ServerId at =
        mode == ReadMode.STRICT ? members.getFirst() : members.get(random.nextInt(members.size()));
    ReadRequest late =
        new ReadRequest(
            request.chunk(), request.version(), request.seal(), request.offset(), 1, mode);
    Host host = world.chunkServers().node(at).host();
    loop.post(
        host, (long) (random.nextDouble() * maxDelay), "late read", () -> arrives(host, at, late));
  }

  private void arrives(Host host, ServerId at, ReadRequest request) {
    SimulatedProcess process = host.process();
    ChunkApi chunks = process == null ? null : process.service(ChunkApi.class);
    if (chunks != null) {
      var _ = ChunkServerStub.served(chunks, at, request, DISCARD, world.checks(), loop::isEnding);
    }
  }
}
