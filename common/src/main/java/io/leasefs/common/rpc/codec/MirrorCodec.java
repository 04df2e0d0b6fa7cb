package io.leasefs.common.rpc.codec;

import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import io.leasefs.common.api.MirrorApi.Peer;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Report;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.Settings;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.api.MirrorApi.Status;
import io.leasefs.common.api.MirrorApi.Ticket;
import io.leasefs.common.model.FilePath;
import io.leasefs.proto.v1.MirrorPeerProto;
import io.leasefs.proto.v1.MirrorProgressProto;
import io.leasefs.proto.v1.MirrorReportProto;
import io.leasefs.proto.v1.MirrorRoleProto;
import io.leasefs.proto.v1.MirrorRoundProto;
import io.leasefs.proto.v1.MirrorSettingsProto;
import io.leasefs.proto.v1.MirrorStateProto;
import io.leasefs.proto.v1.MirrorStatusProto;
import io.leasefs.proto.v1.MirrorTicketProto;

/** Translates the values of {@link io.leasefs.common.api.MirrorApi}. */
public final class MirrorCodec {
  static final EnumTable<Role, MirrorRoleProto> ROLES =
      new EnumTable<>(Role.class, MirrorRoleProto.class, "MIRROR_ROLE_");

  private MirrorCodec() {}

  public static MirrorStatusProto toProto(Status from) {
    var to =
        MirrorStatusProto.newBuilder()
            .setState(toProto(from.state()))
            .setWritable(from.writable())
            .setDraining(from.draining())
            .setRemainingNanos(from.remainingNanos())
            .addAllTicketHolders(from.ticketHolders())
            .setLagMillis(from.lagMillis())
            .setSilentNanos(from.silentNanos());
    from.report().ifPresent(one -> to.setReport(toProto(one)));
    return to.build();
  }

  public static Status toModel(MirrorStatusProto from) {
    return new Status(
        toModel(from.getState()),
        from.getWritable(),
        from.getDraining(),
        from.getRemainingNanos(),
        from.getTicketHoldersList(),
        from.getLagMillis(),
        optional(from.hasReport(), from.getReport(), MirrorCodec::toModel),
        from.getSilentNanos());
  }

  static MirrorStateProto toProto(State from) {
    var to =
        MirrorStateProto.newBuilder()
            .setDirectory(from.directory().text())
            .setPair(from.pair())
            .setPeer(toProto(from.peer()))
            .setRole(ROLES.toProto(from.role()))
            .setEpoch(from.epoch())
            .setToken(from.token())
            .setSettings(toProto(from.settings()))
            .setProgress(toProto(from.progress()))
            .setLeaseNanos(from.leaseNanos())
            .setRestored(from.restored())
            .addAllGaps(from.gaps());
    from.lastRound().ifPresent(one -> to.setLastRound(toProto(one)));
    return to.build();
  }

  static State toModel(MirrorStateProto from) {
    return new State(
        new FilePath(from.getDirectory()),
        from.getPair(),
        toModel(from.getPeer()),
        ROLES.toModel(from.getRole()),
        from.getEpoch(),
        from.getToken(),
        toModel(from.getSettings()),
        optional(from.hasLastRound(), from.getLastRound(), MirrorCodec::toModel),
        toModel(from.getProgress()),
        from.getLeaseNanos(),
        from.getRestored(),
        from.getGapsList());
  }

  public static MirrorReportProto toProto(Report from) {
    return MirrorReportProto.newBuilder()
        .setBytesLeft(from.bytesLeft())
        .setError(from.error())
        .build();
  }

  public static Report toModel(MirrorReportProto from) {
    return new Report(from.getBytesLeft(), from.getError());
  }

  public static MirrorTicketProto toProto(Ticket from) {
    return MirrorTicketProto.newBuilder().setProcess(from.process()).setNanos(from.nanos()).build();
  }

  public static Ticket toModel(MirrorTicketProto from) {
    return new Ticket(from.getProcess(), from.getNanos());
  }

  static MirrorPeerProto toProto(Peer from) {
    return MirrorPeerProto.newBuilder()
        .setClusterId(from.clusterId())
        .setDirectory(from.directory().text())
        .build();
  }

  static Peer toModel(MirrorPeerProto from) {
    return new Peer(from.getClusterId(), new FilePath(from.getDirectory()));
  }

  static MirrorSettingsProto toProto(Settings from) {
    return MirrorSettingsProto.newBuilder()
        .setIntervalNanos(from.intervalNanos())
        .setMaxLagNanos(from.maxLagNanos())
        .build();
  }

  static Settings toModel(MirrorSettingsProto from) {
    return new Settings(from.getIntervalNanos(), from.getMaxLagNanos());
  }

  static MirrorRoundProto toProto(Round from) {
    return MirrorRoundProto.newBuilder()
        .setNumber(from.number())
        .setSnapshot(from.snapshot())
        .setTakenMillis(from.takenMillis())
        .build();
  }

  static Round toModel(MirrorRoundProto from) {
    return new Round(from.getNumber(), from.getSnapshot(), from.getTakenMillis());
  }

  static MirrorProgressProto toProto(Progress from) {
    return MirrorProgressProto.newBuilder()
        .setValue(from.value())
        .addAllPinned(from.pinned())
        .build();
  }

  static Progress toModel(MirrorProgressProto from) {
    return new Progress(from.getValue(), from.getPinnedList());
  }
}
