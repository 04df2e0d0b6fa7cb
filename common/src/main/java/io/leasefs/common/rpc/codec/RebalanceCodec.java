package io.leasefs.common.rpc.codec;

import io.leasefs.common.api.Rebalance;
import io.leasefs.common.model.ServerId;
import io.leasefs.proto.v1.RebalanceActionProto;
import io.leasefs.proto.v1.RebalanceReportProto;
import io.leasefs.proto.v1.RebalanceRequest;
import io.leasefs.proto.v1.RebalanceStateProto;
import io.leasefs.proto.v1.ServerBalanceProto;
import java.util.Optional;

/** Converts the messages of {@link Rebalance}. */
public final class RebalanceCodec {
  private static final EnumTable<Rebalance.Action, RebalanceActionProto> ACTIONS =
      new EnumTable<>(Rebalance.Action.class, RebalanceActionProto.class, "REBALANCE_ACTION_");
  private static final EnumTable<Rebalance.State, RebalanceStateProto> STATES =
      new EnumTable<>(Rebalance.State.class, RebalanceStateProto.class, "REBALANCE_STATE_");

  private RebalanceCodec() {}

  public static RebalanceRequest toProto(Rebalance.Request from) {
    return RebalanceRequest.newBuilder()
        .setAction(ACTIONS.toProto(from.action()))
        .setThresholdPercent(from.thresholdPercent())
        .setBytesPerSecond(from.bytesPerSecond())
        .build();
  }

  public static Rebalance.Request toModel(RebalanceRequest from) {
    return new Rebalance.Request(
        ACTIONS.toModel(from.getAction()), from.getThresholdPercent(), from.getBytesPerSecond());
  }

  public static RebalanceReportProto toProto(Rebalance.Report from) {
    RebalanceReportProto.Builder to = RebalanceReportProto.newBuilder();
    from.running()
        .ifPresent(run ->
            to.setThresholdPercent(run.thresholdPercent()).setBytesPerSecond(run.bytesPerSecond()));
    return to.setState(STATES.toProto(from.state()))
        .setDryRun(from.dryRun())
        .setMovedReplicas(from.movedReplicas())
        .setMovedBytes(from.movedBytes())
        .setRemainingBytes(from.remainingBytes())
        .addAllServers(ProtoCodec.each(from.servers(), RebalanceCodec::toProto))
        .build();
  }

  public static Rebalance.Report toModel(RebalanceReportProto from) {
    return new Rebalance.Report(
        STATES.toModel(from.getState()),
        from.getDryRun(),
        from.getMovedReplicas(),
        from.getMovedBytes(),
        from.getRemainingBytes(),
        ProtoCodec.each(from.getServersList(), RebalanceCodec::toModel),
        !from.hasBytesPerSecond()
            ? Optional.empty()
            : Optional.of(
                new Rebalance.Settings(from.getThresholdPercent(), from.getBytesPerSecond())));
  }

  public static ServerBalanceProto toProto(Rebalance.ServerBalance from) {
    return ServerBalanceProto.newBuilder()
        .setServer(from.server().name())
        .setRack(from.rack())
        .setInitialBytes(from.initialBytes())
        .setBytes(from.bytes())
        .setShareBytes(from.shareBytes())
        .build();
  }

  public static Rebalance.ServerBalance toModel(ServerBalanceProto from) {
    return new Rebalance.ServerBalance(
        new ServerId(from.getServer()),
        from.getRack(),
        from.getInitialBytes(),
        from.getBytes(),
        from.getShareBytes());
  }
}
