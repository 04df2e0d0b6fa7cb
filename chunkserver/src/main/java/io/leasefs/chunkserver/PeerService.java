package io.leasefs.chunkserver;

import io.leasefs.chunkserver.pipeline.PeerInbox;
import io.leasefs.chunkserver.pipeline.PeerPayloads;
import io.leasefs.chunkserver.pipeline.Peers;
import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.api.PeerMessage.Health;
import io.leasefs.common.api.PeerMessage.MemberProgress;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies the payloads of peer messages and passes each message to its replica. If there is no
 * such replica, it sends a negative reply. Thread-safe; the work runs on the chunk's executor.
 */
final class PeerService implements PeerInbox {
  private static final Logger logger = LoggerFactory.getLogger(PeerService.class);

  private final ReplicaLoop.Context context;
  private final ReplicaTable table;
  private final BiConsumer<ServerId, String> reset;

  /** {@code reset} breaks the streams that a peer has opened; see {@link Peers#reset}. */
  PeerService(ReplicaLoop.Context context, ReplicaTable table, BiConsumer<ServerId, String> reset) {
    this.context = context;
    this.table = table;
    this.reset = reset;
  }

  @Override
  public void message(ServerId from, PeerMessage message) {
    Mutation mutation = PeerPayloads.mutationOf(message);
    ByteBuffer payload = PeerPayloads.of(message);
    int bytes = payload.remaining();
    context.payloads().adopt(payload);
    context.budget().take(bytes);
    table
        .stripe(message.chunk())
        .execute(() -> {
          try {
            arrived(from, message, mutation);
          } finally {
            context.budget().release(bytes);
            context.payloads().release(payload);
          }
        });
  }

  private void arrived(ServerId from, PeerMessage message, @Nullable Mutation mutation) {
    if (mutation != null && !mutation.checksums().match(mutation.payload(), Frame.PIECE)) {
      logger.warn(
          "payload of a peer does not match peer={} chunk={} serial={}",
          from,
          message.chunk(),
          mutation.serial());
      reset.accept(from, "a payload does not match its checksums");
      return;
    }
    ReplicaLoop loop =
        message instanceof PeerMessage.Forward forward
            ? table.forForward(forward)
            : table.find(message.chunk());
    if (loop != null) {
      loop.step(new ReplicaEvent.PeerArrived(from, message));
    } else {
      negativeReplyTo(message).ifPresent(reply -> context.peers().accept(from, reply));
    }
  }

  /** The reply to a request about a chunk that is not here. Other messages get none. */
  private Optional<PeerMessage> negativeReplyTo(PeerMessage message) {
    ServerId self = context.self();
    return Optional.ofNullable(
        switch (message) {
          case PeerMessage.Forward forward ->
              new PeerMessage.ChainProgress(
                  forward.chunk(),
                  forward.mutation().version(),
                  List.of(new MemberProgress(self, 0, Health.DIVERGED)));
          case PeerMessage.Reconcile reconcile ->
              new PeerMessage.ReconcileRefused(
                  reconcile.chunk(), self, reconcile.version(), 0, /* damaged= */ true);
          case PeerMessage.CommittedQuery query ->
              new PeerMessage.CommittedAnswer(
                  query.chunk(), query.version(), query.queryNumber(), /* valid= */ false, 0, 0);
          case PeerMessage.PromiseQuery query ->
              new PeerMessage.PromiseAnswer(
                  query.chunk(), query.version(), query.queryNumber(), /* standing= */ false);
          case PeerMessage.Recovery _,
              PeerMessage.Committed _,
              PeerMessage.ChainProgress _,
              PeerMessage.Reconciled _,
              PeerMessage.ReconcileRefused _,
              PeerMessage.RecoveryProgress _,
              PeerMessage.CommittedAnswer _,
              PeerMessage.PromiseAnswer _ ->
              null;
        });
  }

  @Override
  public void broken(ServerId peer, String why) {
    for (ReplicaLoop loop : table.all()) {
      loop.post(new ReplicaEvent.PeerBroken(peer));
    }
  }

  @Override
  public int replicas() {
    return table.all().size();
  }

  @Override
  public void undeliverable(ServerId peer, ChunkHandle chunk) {
    ReplicaLoop loop = table.loaded(chunk);
    if (loop != null) {
      loop.post(new ReplicaEvent.PeerBroken(peer));
    }
  }
}
