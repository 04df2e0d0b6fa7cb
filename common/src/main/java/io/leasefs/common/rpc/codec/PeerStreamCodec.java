package io.leasefs.common.rpc.codec;

import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Member;
import io.leasefs.proto.v1.ForwardProto;
import io.leasefs.proto.v1.PeerHeaderProto;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Converts the messages at one end of a stream between chunkservers. Most of a forwarded mutation's
 * header describes its chunk and chain. That part is left out while it stays the same, once a reply
 * has shown that the receiver remembers it. Releases up to 0.5 do not.
 *
 * <p>One thread may encode while another decodes. Each must do so in the order of the stream.
 */
public final class PeerStreamCodec {
  private record Route(ChunkSpec spec, List<Member> chain) {}

  private volatile boolean peerRemembers;
  private @Nullable Route sent;
  private @Nullable Route received;

  public Envelope<PeerHeaderProto> encode(PeerMessage message) {
    if (!(message instanceof PeerMessage.Forward forward)) {
      return ChunkCodec.toProto(message);
    }
    if (!peerRemembers
        || sent == null
        || !Objects.equals(sent.spec(), forward.spec())
        || !Objects.equals(sent.chain(), forward.chain())) {
      sent = new Route(forward.spec(), forward.chain());
      return ChunkCodec.toProto(message);
    }
    ForwardProto.Builder brief =
        ForwardProto.newBuilder()
            .setCommittedSerial(forward.committedSerial())
            .setMutation(ChunkCodec.toProto(forward.mutation()));
    return new Envelope<>(
        PeerHeaderProto.newBuilder().setForward(brief).build(), forward.mutation().payload());
  }

  /** Decodes any message except an introduction. */
  public PeerMessage decode(Envelope<PeerHeaderProto> envelope) {
    PeerHeaderProto header = envelope.header();
    if (header.hasForward() && !header.getForward().hasSpec()) {
      if (received == null) {
        throw new IllegalArgumentException("the first mutation of a stream names no chunk");
      }
      return new PeerMessage.Forward(
          received.spec(),
          received.chain(),
          header.getForward().getCommittedSerial(),
          ChunkCodec.toModel(header.getForward().getMutation(), envelope.payload()));
    }
    PeerMessage message = ChunkCodec.toModelMessage(envelope);
    if (message instanceof PeerMessage.Forward forward) {
      received = new Route(forward.spec(), forward.chain());
    } else if (!peerRemembers && header.getChainProgress().getRemembersChain()) {
      peerRemembers = true;
    }
    return message;
  }
}
