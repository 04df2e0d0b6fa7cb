package io.leasefs.common.rpc.codec;

import static com.google.common.base.Preconditions.checkArgument;

import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.api.PeerMessage.ChainProgress;
import io.leasefs.common.api.PeerMessage.MemberProgress;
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
 * <p>Likewise, an acknowledgement is only a serial number if the whole chain has reached that
 * serial and nothing else has changed.
 *
 * <p>One thread may encode while another decodes. Each must do so in the order of the stream.
 */
public final class PeerStreamCodec {
  private record Route(ChunkSpec spec, List<Member> chain) {}

  private volatile boolean peerRemembers;
  private @Nullable Route sent;
  private @Nullable Route received;
  private @Nullable ChainProgress sentProgress;
  private @Nullable ChainProgress receivedProgress;

  public Envelope<PeerHeaderProto> encode(PeerMessage message) {
    if (message instanceof ChainProgress progress) {
      return encodeProgress(progress);
    }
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

  private Envelope<PeerHeaderProto> encodeProgress(ChainProgress progress) {
    if (peerRemembers && sentProgress != null && onlyAdvances(sentProgress, progress)) {
      long serial = progress.members().get(0).lastSerial();
      return Envelope.of(PeerHeaderProto.newBuilder().setChainSerial(serial).build());
    }
    sentProgress = progress;
    return ChunkCodec.toProto(progress);
  }

  private static boolean onlyAdvances(ChainProgress before, ChainProgress now) {
    List<MemberProgress> members = now.members();
    boolean same =
        now.chunk().equals(before.chunk())
            && now.version() == before.version()
            && members.size() == before.members().size()
            && !members.isEmpty();
    for (int i = 0; same && i < members.size(); i++) {
      MemberProgress member = members.get(i);
      MemberProgress earlier = before.members().get(i);
      same =
          member.server().equals(earlier.server())
              && member.health() == earlier.health()
              && member.lastSerial() == members.get(0).lastSerial();
    }
    return same;
  }

  private ChainProgress advancedTo(long serial) {
    ChainProgress before = receivedProgress;
    checkArgument(before != null, "the first acknowledgement of a stream names no chunk");
    MemberProgress[] members = new MemberProgress[before.members().size()];
    for (int i = 0; i < members.length; i++) {
      MemberProgress earlier = before.members().get(i);
      members[i] = new MemberProgress(earlier.server(), serial, earlier.health());
    }
    return new ChainProgress(before.chunk(), before.version(), List.of(members));
  }

  /** Decodes any message except an introduction. */
  public PeerMessage decode(Envelope<PeerHeaderProto> envelope) {
    PeerHeaderProto header = envelope.header();
    if (header.hasChainSerial()) {
      return advancedTo(header.getChainSerial());
    }
    if (header.hasForward() && !header.getForward().hasSpec()) {
      checkArgument(received != null, "the first mutation of a stream names no chunk");
      peerRemembers = true;
      return new PeerMessage.Forward(
          received.spec(),
          received.chain(),
          header.getForward().getCommittedSerial(),
          ChunkCodec.toModel(header.getForward().getMutation(), envelope.payload()));
    }
    PeerMessage message = ChunkCodec.toModelMessage(envelope);
    if (message instanceof PeerMessage.Forward forward) {
      received = new Route(forward.spec(), forward.chain());
    } else if (message instanceof ChainProgress progress) {
      receivedProgress = progress;
      peerRemembers = header.getChainProgress().getRemembersChain();
    }
    return message;
  }
}
