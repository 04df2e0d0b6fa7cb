package io.leasefs.master.log.ratis;

import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.proto.v1.PeerStatusProto;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.TreeMap;

/** The wire form of {@link PeerStatus}. */
final class PeerStatusCodec {
  private PeerStatusCodec() {}

  static byte[] encode(PeerStatus status) {
    PeerStatusProto.Builder to =
        PeerStatusProto.newBuilder()
            .setId(status.id().name())
            .setClusterId(status.cluster())
            .setPhase(status.phase().name())
            .setTerm(status.term())
            .setHasLog(status.hasLog())
            .setVitals(ProtoCodec.toProto(status.vitals()))
            .setFollows(status.follows())
            .setWallMillis(status.wallMillis())
            .setReceivedBytes(status.receivedBytes())
            .setBackups(ProtoCodec.toProto(status.backups()))
            .setRelease(ProtoCodec.toProto(status.release()))
            .setAppliedIndex(status.appliedIndex());
    status
        .addresses()
        .members()
        .forEach((id, address) -> to.putMembers(id.name(), ProtoCodec.toProto(address)));
    status
        .addresses()
        .endpoints()
        .ifPresent(endpoints -> to.setEndpoints(ProtoCodec.toProto(endpoints)));
    status
        .addresses()
        .admin()
        .ifPresent(address -> to.setAdminAddress(ProtoCodec.toProto(address)));
    return to.build().toByteArray();
  }

  static PeerStatus decode(byte[] bytes) {
    PeerStatusProto from;
    try {
      from = PeerStatusProto.parseFrom(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Map<ServerId, ServerAddress> members = new TreeMap<>();
    from.getMembersMap()
        .forEach((id, address) -> members.put(new ServerId(id), ProtoCodec.toModel(address)));
    return new PeerStatus(
        new ServerId(from.getId()),
        from.getClusterId(),
        PeerStatus.Phase.valueOf(from.getPhase()),
        from.getTerm(),
        from.getFollows(),
        from.getHasLog(),
        from.getAppliedIndex(),
        new PeerStatus.Addresses(
            members,
            ProtoCodec.optional(from.hasEndpoints(), from.getEndpoints(), ProtoCodec::toModel),
            ProtoCodec.optional(
                from.hasAdminAddress(), from.getAdminAddress(), ProtoCodec::toModel)),
        ProtoCodec.toModel(from.getRelease()),
        ProtoCodec.toModel(from.getBackups()),
        from.getReceivedBytes(),
        ProtoCodec.toModel(from.getVitals()),
        from.getWallMillis());
  }
}
