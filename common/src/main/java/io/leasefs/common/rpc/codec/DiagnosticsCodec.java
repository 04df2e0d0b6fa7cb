package io.leasefs.common.rpc.codec;

import io.leasefs.common.api.DiagnosticsApi.ClockReading;
import io.leasefs.common.api.DiagnosticsApi.HostReport;
import io.leasefs.common.api.DiagnosticsApi.Limits;
import io.leasefs.common.api.DiagnosticsApi.Link;
import io.leasefs.common.api.DiagnosticsApi.LinkState;
import io.leasefs.common.api.DiagnosticsApi.Mount;
import io.leasefs.common.api.DiagnosticsApi.Target;
import io.leasefs.proto.v1.DataMountProto;
import io.leasefs.proto.v1.DescribeHostResponse;
import io.leasefs.proto.v1.LinkResultProto;
import io.leasefs.proto.v1.LinkStateProto;
import io.leasefs.proto.v1.LinkTargetProto;
import io.leasefs.proto.v1.LinksResponse;
import io.leasefs.proto.v1.ReadClockResponse;
import java.util.List;
import java.util.Optional;

/** Converts the messages of diagnostics.proto. */
public final class DiagnosticsCodec {
  private static final EnumTable<LinkState, LinkStateProto> STATES =
      new EnumTable<>(LinkState.class, LinkStateProto.class, "LINK_STATE_");

  private DiagnosticsCodec() {}

  public static DescribeHostResponse toProto(HostReport host) {
    Limits limits = host.limits();
    DescribeHostResponse.Builder out =
        DescribeHostResponse.newBuilder()
            .setCertificateExpiryMillis(host.certificateExpiryMillis())
            .putAllClientExpiryMillis(host.clientExpiryMillis())
            .setReloadProblem(host.reloadProblem())
            .setOpenFiles(limits.openFiles())
            .setMaxOpenFiles(limits.maxOpenFiles())
            .setLiveHeapPercent(limits.liveHeapPercent())
            .setMaxHeapBytes(limits.maxHeapBytes())
            .setMemoryBytes(limits.memoryBytes());
    host.admin().ifPresent(admin -> out.setAdmin(ProtoCodec.toProto(admin)));
    host.mounts().forEach(mount -> out.addMounts(toProto(mount)));
    return out.build();
  }

  public static HostReport toModel(DescribeHostResponse host) {
    return new HostReport(
        host.hasAdmin() ? Optional.of(ProtoCodec.toModel(host.getAdmin())) : Optional.empty(),
        host.getCertificateExpiryMillis(),
        host.getReloadProblem(),
        new Limits(
            host.getOpenFiles(),
            host.getMaxOpenFiles(),
            host.getLiveHeapPercent(),
            host.getMaxHeapBytes(),
            host.getMemoryBytes()),
        host.getMountsList().stream().map(DiagnosticsCodec::toModel).toList(),
        host.getClientExpiryMillisMap());
  }

  private static DataMountProto toProto(Mount mount) {
    return DataMountProto.newBuilder()
        .setPath(mount.path())
        .setId(mount.id())
        .setType(mount.type())
        .addAllOptions(mount.options())
        .setFreeBytes(mount.freeBytes())
        .setTotalBytes(mount.totalBytes())
        .setFailure(mount.failure())
        .build();
  }

  private static Mount toModel(DataMountProto mount) {
    return new Mount(
        mount.getPath(),
        mount.getId(),
        mount.getType(),
        List.copyOf(mount.getOptionsList()),
        mount.getFreeBytes(),
        mount.getTotalBytes(),
        mount.getFailure());
  }

  public static ReadClockResponse toProto(ClockReading clock) {
    return ReadClockResponse.newBuilder()
        .setProcess(clock.process())
        .setNanos(clock.nanos())
        .setWallMillis(clock.wallMillis())
        .build();
  }

  public static ClockReading toModel(ReadClockResponse clock) {
    return new ClockReading(clock.getProcess(), clock.getNanos(), clock.getWallMillis());
  }

  public static LinkTargetProto toProto(Target target) {
    return LinkTargetProto.newBuilder()
        .setName(target.name())
        .setMaster(target.master())
        .setAddress(ProtoCodec.toProto(target.address()))
        .build();
  }

  public static Target toModel(LinkTargetProto target) {
    return new Target(
        target.getName(), target.getMaster(), ProtoCodec.toModel(target.getAddress()));
  }

  public static LinksResponse toProto(List<Link> links) {
    LinksResponse.Builder out = LinksResponse.newBuilder();
    for (Link link : links) {
      out.addLinks(
          LinkResultProto.newBuilder()
              .setTarget(toProto(link.target()))
              .setState(STATES.toProto(link.state()))
              .setDetail(link.detail()));
    }
    return out.build();
  }

  public static List<Link> toModel(LinksResponse links) {
    return links.getLinksList().stream()
        .map(link ->
            new Link(toModel(link.getTarget()), STATES.toModel(link.getState()), link.getDetail()))
        .toList();
  }
}
