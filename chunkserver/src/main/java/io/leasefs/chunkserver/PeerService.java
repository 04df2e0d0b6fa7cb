package io.leasefs.chunkserver;

import io.leasefs.chunkserver.pipeline.FlightBudget;
import io.leasefs.chunkserver.pipeline.PayloadReferences;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies the payloads of peer messages and passes each message to its replica. If there is no
 * such replica, it sends a negative reply. Thread-safe; the work runs on the chunk's executor.
 */
final class PeerService implements PeerInbox {
  private static final Logger logger = LoggerFactory.getLogger(PeerService.class);

  private final ServerId self;
  private final ReplicaTable table;
  private final FlightBudget budget;
  private final PayloadReferences payloads;
  private @Nullable Peers peers;

  PeerService(ServerId self, ReplicaTable table, FlightBudget budget, PayloadReferences payloads) {
    this.self = self;
    this.table = table;
    this.budget = budget;
    this.payloads = payloads;
  }

  /** Sets the streams on which replies are sent. Call it once, before the first message. */
  void replyThrough(Peers streams) {
    this.peers = streams;
  }

  @Override
  public void message(ServerId from, PeerMessage message) {
    Mutation mutation = PeerPayloads.mutationOf(message);
    ByteBuffer payload = PeerPayloads.of(message);
    int bytes = payload.remaining();
    payloads.adopt(payload);
    budget.take(bytes);
    table
        .stripe(message.chunk())
        .execute(() -> {
          try {
            arrived(from, message, mutation);
          } finally {
            budget.release(bytes);
            payloads.release(payload);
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
      if (peers != null) {
        peers.reset(from, "a payload does not match its checksums");
      }
      return;
    }
    ReplicaLoop loop =
        message instanceof PeerMessage.Forward forward
            ? table.forForward(forward)
            : table.find(message.chunk());
    if (loop != null) {
      loop.step(new ReplicaEvent.PeerArrived(from, message));
    } else {
      answerForMissingReplica(from, message);
    }
  }

  /** Replies negatively to a request about a chunk that is not here. Other messages are dropped. */
  private void answerForMissingReplica(ServerId from, PeerMessage message) {
    Peers streams = peers;
    if (streams == null) {
      return;
    }
    switch (message) {
      case PeerMessage.Forward forward ->
          streams.send(
              from,
              new PeerMessage.ChainProgress(
                  forward.chunk(),
                  forward.mutation().version(),
                  List.of(new MemberProgress(self, 0, Health.DIVERGED))));
      case PeerMessage.Reconcile reconcile ->
          streams.send(
              from,
              new PeerMessage.ReconcileRefused(
                  reconcile.chunk(), self, reconcile.version(), 0, /* damaged= */ true));
      case PeerMessage.CommittedQuery query ->
          streams.send(
              from,
              new PeerMessage.CommittedAnswer(
                  query.chunk(), query.version(), query.queryNumber(), /* valid= */ false, 0, 0));
      case PeerMessage.PromiseQuery query ->
          streams.send(
              from,
              new PeerMessage.PromiseAnswer(
                  query.chunk(), query.version(), query.queryNumber(), /* standing= */ false));
      case PeerMessage.Recovery recovery -> {}
      case PeerMessage.Committed committed -> {}
      case PeerMessage.ChainProgress progress -> {}
      case PeerMessage.Reconciled reconciled -> {}
      case PeerMessage.ReconcileRefused refused -> {}
      case PeerMessage.RecoveryProgress progress -> {}
      case PeerMessage.CommittedAnswer answer -> {}
      case PeerMessage.PromiseAnswer answer -> {}
    }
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
