package io.leasefs.master.log;

import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.rpc.codec.IdentityCodec;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.proto.v1.OperationProto;

/** Encodes the messages that several kinds of operation contain. */
final class SharedFieldsCodec {
  private SharedFieldsCodec() {}

  static OperationProto.ClientCall toProto(ClientCall call) {
    OperationProto.ClientCall.Builder to = OperationProto.ClientCall.newBuilder();
    call.caller().ifPresent(caller -> to.setCaller(IdentityCodec.toProto(caller)));
    return to.setId(ProtoCodec.toProto(call.id()))
        .setTtlNanos(call.ttlNanos())
        .setTerm(call.term())
        .setOnlyInTerm(call.onlyInTerm())
        .setUpgradesRules(call.upgradesRules())
        .build();
  }

  static ClientCall toModel(OperationProto.ClientCall from) {
    RequestId id = ProtoCodec.toModel(from.getId());
    // Older entries store this value outside the request id.
    long newestForgetting = Math.max(id.newestForgetting(), from.getGreetedAt());
    return new ClientCall(
        new RequestId(id.client(), id.sequence(), id.floor(), newestForgetting),
        from.getTtlNanos(),
        from.getTerm(),
        IdentityCodec.toModel(from.getCaller()),
        from.getOnlyInTerm(),
        from.getUpgradesRules());
  }

  static OperationProto.Placement toProto(Placement place) {
    return OperationProto.Placement.newBuilder()
        .setServer(place.server().name())
        .setDisk(place.disk().text())
        .setIncarnation(place.incarnation())
        .setSession(place.session().value())
        .build();
  }

  static Placement toModel(OperationProto.Placement from) {
    return new Placement(
        new ServerId(from.getServer()),
        new DiskId(from.getDisk()),
        from.getIncarnation(),
        new SessionId(from.getSession()));
  }
}
