package io.leasefs.master.state;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static io.leasefs.master.state.ChunkApplier.stale;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.AddStripe;
import io.leasefs.master.log.OperationResult.Done;
import io.leasefs.master.log.OperationResult.Reserved;
import io.leasefs.master.log.OperationResult.Value;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.state.session.SessionTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Applies the operations of erasure coding (protocol, section 17). A thrown {@link
 * LeaseFsException} is a rejection that has changed nothing.
 */
final class StripeApplier {
  private static final int MIN_REPLICAS = 2;

  private final Namespace namespace;
  private final ChunkTable chunks;
  private final SessionTable sessions;
  private final StripeReads stripes;

  StripeApplier(Namespace namespace, SessionTable sessions, StripeReads stripes) {
    this.namespace = namespace;
    this.chunks = namespace.chunks;
    this.sessions = sessions;
    this.stripes = stripes;
  }

  Value apply(Operation.StripeOperation operation, long term) {
    switch (operation) {
      case Operation.SetErasurePolicy o -> namespace.erasurePolicies.set(o.directory(), o.policy());
      case AddStripe o -> add(o, term);
      case Operation.DissolveStripe o -> chunks.put(require(o.stripe()).asDissolving());
      case Operation.RemoveStripe o -> remove(require(o.stripe()));
    }
    return Done.DONE;
  }

  private void add(AddStripe operation, long term) {
    Terms.checkSame(operation.term(), term);
    ErasureScheme scheme = operation.scheme();
    List<AddStripe.Replica> replicas = operation.replicas();
    List<ChunkHandle> handles = replicas.stream().map(AddStripe.Replica::chunk).distinct().toList();
    if (replicas.size() != scheme.width()
        || handles.size() != scheme.width()
        || replicas.stream().map(one -> one.member().server()).distinct().count()
            != scheme.width()) {
      throw invalid(scheme + " needs different chunks on different servers");
    }
    List<AddStripe.Replica> data = replicas.subList(0, scheme.data());
    List<AddStripe.Replica> parity = replicas.subList(scheme.data(), scheme.width());
    var lengths = data.stream().mapToLong(one -> one.seal().lengthBytes()).summaryStatistics();
    List<ChunkEntry> members = new ArrayList<>();
    data.forEach(replica -> members.add(dataMember(replica)));
    parity.forEach(replica -> members.add(parityMember(replica, lengths.getMax())));

    for (AddStripe.Replica replica : parity) {
      Reserved reserved = sessions.reservations().findActive(replica.chunk()).orElseThrow();
      sessions.reservations().release(reserved.session(), reserved.firstChunk());
    }
    members.forEach(member -> chunks.put(member.asSealedForEver()));
    chunks.put(
        new Stripe(scheme, handles, lengths.getSum(), lengths.getMax(), /* dissolving= */ false));
  }

  /** An open file's writers may still need the results that the chunk's replicas hold. */
  private ChunkEntry dataMember(AddStripe.Replica kept) {
    ChunkEntry chunk = chunks.find(kept.chunk());
    if (chunk == null
        || !chunk.seal().equals(Optional.of(kept.seal()))
        || kept.seal().lengthBytes() == 0
        || !chunk.isShareable()
        || !Truncation.isQuiescent(chunk)
        || !chunk.learners().isEmpty()
        || !chunk.active().members().contains(kept.member())
        || stripes.of(kept.chunk()).isPresent()
        || !namespace.writers.openings(chunk.spec().file()).isEmpty()) {
      throw stale(kept.chunk(), "has changed since it was encoded");
    }
    Configuration old = chunk.active();
    return chunk.withActive(
        new Configuration(
            old.version(), Optional.empty(), List.of(kept.member()), old.firstSerial()),
        List.of());
  }

  private ChunkEntry parityMember(AddStripe.Replica stored, long lengthBytes) {
    ServerEntry server = sessions.server(stored.member().server());
    if (server == null
        || server.draining()
        || stored.seal().lengthBytes() != lengthBytes
        || sessions
            .reservations()
            .findActive(stored.chunk())
            .filter(reserved -> server.session().equals(Optional.of(reserved.session())))
            .isEmpty()) {
      throw stale(stored.chunk(), "is not reserved as parity of this length");
    }
    return ChunkEntry.sealed(
        Stripe.paritySpec(stored.chunk(), lengthBytes), 0, List.of(stored.member()), stored.seal());
  }

  private void remove(Stripe stripe) {
    for (ChunkEntry member : stripes.members(stripe.id())) {
      int wanted = stripes.liveFile(member).map(FileEntry::replication).orElse(0);
      if (member.active().members().size() < Math.min(MIN_REPLICAS, wanted)) {
        throw stale(member.handle(), "is not replicated yet");
      }
    }
    chunks.remove(stripe);
  }

  private Stripe require(ChunkHandle id) {
    return stripes.of(id).orElseThrow(() -> stale(id, "is in no stripe"));
  }
}
