package io.leasefs.simulator;

import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.ChunkApi.Sink;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Random;

/**
 * Reads that nobody waits for any more: what a client has asked comes once more, later, at the same
 * or another member, in the same or another mode. Nobody sees what it is told; it is judged by
 * {@link ReadRules}. So there are readers with layouts of any age, also where clients have given up
 * or learnt better.
 */
final class LateReads {
  private static final long MILLI = 1_000_000;

  /** A read of so many comes once more. */
  private static final int ONE_IN = 3;

  private static final Sink<ReadPart> NOBODY = part -> {};

  private final EventLoop loop;
  private final SimulatedWorld world;
  private final Random random;
  private final long mostNanos;

  /**
   * @param random a source of chance of its own
   * @param ttlNanos of servers' sessions: a read may be twice as late
   */
  LateReads(EventLoop loop, SimulatedWorld world, Random random, long ttlNanos) {
    this.loop = loop;
    this.world = world;
    this.random = random;
    this.mostNanos = 2 * ttlNanos;
  }

  /** A client sends a read. */
  void sent(ReadRequest request) {
    if (random.nextInt(ONE_IN) > 0) {
      return;
    }
    long most =
        switch (random.nextInt(3)) {
          case 0 -> 5 * MILLI;
          case 1 -> 200 * MILLI;
          default -> mostNanos;
        };
    ReadMode mode = random.nextInt(4) == 0 ? ReadMode.STRICT : request.mode();
    List<ServerId> members = world.checks().cluster.membersOf(request.chunk(), request.version());
    if (members.isEmpty()) {
      return;
    }
    // Who is no primary answers no strict read.
    ServerId at =
        mode == ReadMode.STRICT ? members.getFirst() : members.get(random.nextInt(members.size()));
    ReadRequest late =
        new ReadRequest(
            request.chunk(), request.version(), request.seal(), request.offset(), 1, mode);
    Host host = world.chunkNode(at).host();
    loop.post(
        host, (long) (random.nextDouble() * most), "late read", () -> arrives(host, at, late));
  }

  private void arrives(Host host, ServerId at, ReadRequest request) {
    Life life = host.life();
    ChunkApi chunks = life == null ? null : life.service(ChunkApi.class);
    if (chunks != null) {
      var _ = FarChunkServer.served(chunks, at, request, NOBODY, world.checks(), loop::isEnding);
    }
  }
}
