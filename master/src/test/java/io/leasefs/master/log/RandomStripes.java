package io.leasefs.master.log;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation.AddStripe;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.state.session.ServerEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Generates the operations of erasure coding, most of them valid. */
final class RandomStripes {
  private static final ErasureScheme SCHEME = new ErasureScheme(2, 2);

  private final Random random;
  private final StateView state;
  private final List<AddStripe.Replica> planned = new ArrayList<>();

  RandomStripes(Random random, StateView state) {
    this.random = random;
    this.state = state;
  }

  /** Whether the next operation continues a new stripe. */
  boolean isEncoding() {
    return !planned.isEmpty();
  }

  Operation next(FilePath directory) {
    List<ChunkEntry> chunks = state.chunksAfter(new ChunkHandle(0), 1000);
    if (!isEncoding()) {
      plan(chunks);
    }
    if (isEncoding()) {
      return encode();
    }
    ChunkHandle stripe =
        chunks.stream()
            .flatMap(chunk -> state.stripes().of(chunk.handle()).stream())
            .map(Stripe::id)
            .findFirst()
            .orElse(new ChunkHandle(1));
    return switch (random.nextInt(4)) {
      case 0 -> new Operation.DissolveStripe(stripe);
      case 1 -> new Operation.RemoveStripe(stripe);
      case 2 -> new Operation.SetErasurePolicy(directory, Optional.empty());
      default ->
          new Operation.SetErasurePolicy(directory, Optional.of(new ErasurePolicy(SCHEME, 60_000)));
    };
  }

  private void plan(List<ChunkEntry> chunks) {
    for (ChunkEntry chunk : chunks) {
      if (planned.size() < SCHEME.data()
          && chunk.isShareable()
          && state.stripes().of(chunk.handle()).isEmpty()
          && random.nextInt(4) > 0) {
        chunk.active().members().stream()
            .filter(member -> isFree(member.server()))
            .findFirst()
            .ifPresent(member ->
                planned.add(
                    new AddStripe.Replica(chunk.handle(), chunk.seal().orElseThrow(), member)));
      }
    }
    if (planned.size() < SCHEME.data() || freeServers().size() < SCHEME.parity()) {
      planned.clear();
    }
  }

  private Operation encode() {
    if (planned.size() == SCHEME.width()) {
      AddStripe add = new AddStripe(3, SCHEME, planned);
      planned.clear();
      return add;
    }
    ServerEntry server = freeServers().getFirst();
    long handle = state.lastApplied() + 1;
    long length = planned.stream().mapToLong(one -> one.seal().lengthBytes()).max().orElseThrow();
    Member member = new Member(server.server(), server.disks().getFirst(), new ReplicaId(handle));
    planned.add(
        new AddStripe.Replica(new ChunkHandle(handle), new ChunkSeal(1, length, 7), member));
    SessionId session = server.session().orElseThrow();
    return new Operation.ReserveCopy(
        session,
        List.of(
            new Operation.Placement(
                member.server(), member.disk(), server.incarnation(), session)));
  }

  private List<ServerEntry> freeServers() {
    return state.servers().stream()
        .filter(server -> server.session().isPresent() && isFree(server.server()))
        .toList();
  }

  private boolean isFree(ServerId server) {
    return planned.stream().noneMatch(one -> one.member().server().equals(server));
  }
}
