package io.leasefs.common.rpc.codec;

import io.leasefs.common.api.Copies;
import io.leasefs.common.api.PeerRate;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.proto.v1.CopyPriorityProto;
import io.leasefs.proto.v1.CopyRateProto;
import io.leasefs.proto.v1.CopyReportProto;
import io.leasefs.proto.v1.PeerRateProto;

/** Converts the messages of {@link Copies}. */
public final class CopiesCodec {
  private static final EnumTable<Copies.Priority, CopyPriorityProto> PRIORITIES =
      new EnumTable<>(Copies.Priority.class, CopyPriorityProto.class, "COPY_PRIORITY_");

  private CopiesCodec() {}

  static CopyPriorityProto toProto(Copies.Priority from) {
    return PRIORITIES.toProto(from);
  }

  static Copies.Priority toModel(CopyPriorityProto from) {
    return from == CopyPriorityProto.COPY_PRIORITY_UNSPECIFIED
        ? Copies.Priority.NORMAL
        : PRIORITIES.toModel(from);
  }

  public static CopyRateProto toProto(Copies.Rate from) {
    return CopyRateProto.newBuilder()
        .setBytesPerSecond(from.bytesPerSecond())
        .setOverridden(from.overridden())
        .setTerm(from.term())
        .setNumber(from.number())
        .build();
  }

  /** An absent rate means the default. */
  public static Copies.Rate toModel(CopyRateProto from) {
    return from.getBytesPerSecond() == 0
        ? Copies.Rate.DEFAULT
        : new Copies.Rate(
            from.getBytesPerSecond(), from.getOverridden(), from.getTerm(), from.getNumber());
  }

  public static CopyReportProto toProto(Copies.Report from) {
    return CopyReportProto.newBuilder()
        .addAllProgressing(ProtoCodec.each(from.progressing(), ChunkHandle::value))
        .setServesClients(from.servesClients())
        .setRate(toProto(from.rate()))
        .addAllPeerRates(ProtoCodec.each(from.peerRates(), CopiesCodec::toProto))
        .build();
  }

  public static Copies.Report toModel(CopyReportProto from) {
    return new Copies.Report(
        ProtoCodec.each(from.getProgressingList(), ChunkHandle::new),
        from.getServesClients(),
        toModel(from.getRate()),
        ProtoCodec.each(from.getPeerRatesList(), CopiesCodec::toModel));
  }

  private static PeerRateProto toProto(PeerRate from) {
    return PeerRateProto.newBuilder()
        .setPeer(from.peer().name())
        .setBytesPerSecond(from.bytesPerSecond())
        .setBusyPermille(from.busyPermille())
        .build();
  }

  private static PeerRate toModel(PeerRateProto from) {
    return new PeerRate(
        new ServerId(from.getPeer()), from.getBytesPerSecond(), from.getBusyPermille());
  }
}
