package io.leasefs.common.rpc.codec;

import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import io.leasefs.common.api.LockApi.RangeRequest;
import io.leasefs.common.model.LockRange;
import io.leasefs.proto.v1.LockRangeProto;
import io.leasefs.proto.v1.RangeConflictProto;
import io.leasefs.proto.v1.RangeRequestProto;
import java.util.Optional;

/** Converts the messages of range locks, for RPCs and for the master's log. */
public final class RangeLockCodec {
  private RangeLockCodec() {}

  public static LockRangeProto toProto(LockRange range) {
    return LockRangeProto.newBuilder()
        .setOwner(range.owner())
        .setProcess(range.process())
        .setMode(LockRangeProto.Mode.valueOf(range.mode().name()))
        .setFirst(range.first())
        .setLast(range.last())
        .build();
  }

  public static RangeRequestProto toProto(RangeRequest request) {
    return RangeRequestProto.newBuilder()
        .setClaim(LockCodec.toProto(request.claim()))
        .setName(request.name())
        .setRange(toProto(request.range()))
        .build();
  }

  public static RangeConflictProto toProto(Optional<LockRange> conflict) {
    RangeConflictProto.Builder to = RangeConflictProto.newBuilder();
    conflict.ifPresent(range -> to.setConflict(toProto(range)));
    return to.build();
  }

  public static LockRange toModel(LockRangeProto from) {
    LockRange.Mode mode = LockRange.Mode.valueOf(from.getMode().name());
    return new LockRange(from.getOwner(), from.getProcess(), mode, from.getFirst(), from.getLast());
  }

  public static RangeRequest toModel(RangeRequestProto from) {
    return new RangeRequest(
        LockCodec.toModel(from.getClaim()), from.getName(), toModel(from.getRange()));
  }

  public static Optional<LockRange> toModel(RangeConflictProto from) {
    return optional(from.hasConflict(), from.getConflict(), RangeLockCodec::toModel);
  }
}
