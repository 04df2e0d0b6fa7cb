package io.leasefs.common.rpc.table;

import static io.leasefs.common.rpc.codec.ProtoCodec.each;

import io.leasefs.common.api.DiagnosticsApi;
import io.leasefs.common.api.SmallFiles.Target;
import io.leasefs.common.api.SpaceUsage;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.common.rpc.codec.DiagnosticsCodec;
import io.leasefs.common.rpc.codec.SpaceCodec;
import io.leasefs.proto.v1.CheckLinksRequest;
import io.leasefs.proto.v1.DescribeHostRequest;
import io.leasefs.proto.v1.DiagnosticsServiceGrpc;
import io.leasefs.proto.v1.DiskCursorProto;
import io.leasefs.proto.v1.ListRegisteredRequest;
import io.leasefs.proto.v1.ListRegisteredResponse;
import io.leasefs.proto.v1.ProbeLinksRequest;
import io.leasefs.proto.v1.ReadClockRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Both ends of {@link DiagnosticsApi}; see {@link MethodTable}. */
public record DiagnosticsRpcs(RemoteCalls calls) implements DiagnosticsApi {
  public static final MethodTable<DiagnosticsApi> TABLE =
      new MethodTable<>(DiagnosticsServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ false);

  /** Each hop waits this much longer than the next, so that the innermost failure is reported. */
  private static final long HOP_NANOS = 7_000_000_000L;

  private static final MethodTable.Rpc<DescribeHostRequest, HostReport> DESCRIBE_HOST =
      TABLE.add(
          DiagnosticsServiceGrpc.getDescribeHostMethod(),
          Access.ADMINS,
          (api, request) -> api.describeHost(),
          DiagnosticsCodec::toProto,
          DiagnosticsCodec::toModel);

  @Override
  public CompletableFuture<HostReport> describeHost() {
    return DESCRIBE_HOST.call(calls, DescribeHostRequest.getDefaultInstance());
  }

  private static final MethodTable.Rpc<ReadClockRequest, ClockReading> READ_CLOCK =
      TABLE.add(
          DiagnosticsServiceGrpc.getReadClockMethod(),
          Access.ADMINS,
          (api, request) -> api.readClock(),
          DiagnosticsCodec::toProto,
          DiagnosticsCodec::toModel);

  @Override
  public CompletableFuture<ClockReading> readClock() {
    return READ_CLOCK.call(calls, ReadClockRequest.getDefaultInstance());
  }

  private static final MethodTable.Rpc<ListRegisteredRequest, List<Target>> LIST_REGISTERED =
      TABLE.add(
          DiagnosticsServiceGrpc.getListRegisteredMethod(),
          Access.ADMINS,
          (api, request) -> api.listRegistered(),
          all ->
              ListRegisteredResponse.newBuilder()
                  .addAllChunkservers(each(all, DiagnosticsCodec::toProto))
                  .build(),
          response -> each(response.getChunkserversList(), DiagnosticsCodec::toModel));

  @Override
  public CompletableFuture<List<Target>> listRegistered() {
    return LIST_REGISTERED.call(calls, ListRegisteredRequest.getDefaultInstance());
  }

  private static final MethodTable.Rpc<CheckLinksRequest, List<Link>> CHECK_LINKS =
      TABLE.add(
          DiagnosticsServiceGrpc.getCheckLinksMethod(),
          Access.ADMINS,
          (api, request) ->
              api.checkLinks(
                  new ServerId(request.getFrom()), each(request.getPeersList(), ServerId::new)),
          DiagnosticsCodec::toProto,
          DiagnosticsCodec::toModel);

  @Override
  public CompletableFuture<List<Link>> checkLinks(ServerId from, List<ServerId> peers) {
    return CHECK_LINKS.call(
        calls,
        CheckLinksRequest.newBuilder()
            .setFrom(from.name())
            .addAllPeers(each(peers, ServerId::name))
            .build(),
        2 * HOP_NANOS);
  }

  private static final MethodTable.Rpc<ProbeLinksRequest, List<Link>> PROBE_LINKS =
      TABLE.add(
          DiagnosticsServiceGrpc.getProbeLinksMethod(),
          Access.MASTERS,
          (api, request) ->
              api.probeLinks(each(request.getTargetsList(), DiagnosticsCodec::toModel)),
          DiagnosticsCodec::toProto,
          DiagnosticsCodec::toModel);

  @Override
  public CompletableFuture<List<Link>> probeLinks(List<Target> targets) {
    return PROBE_LINKS.call(
        calls,
        ProbeLinksRequest.newBuilder()
            .addAllTargets(each(targets, DiagnosticsCodec::toProto))
            .build(),
        HOP_NANOS);
  }

  private static final MethodTable.Rpc<DiskCursorProto, SpaceUsage.DiskPage> MEASURE_DISKS =
      TABLE.add(
          DiagnosticsServiceGrpc.getMeasureDisksMethod(),
          Access.ADMINS,
          (api, request) -> api.measureDisks(SpaceCodec.toModel(request)),
          SpaceCodec::toProto,
          SpaceCodec::toModel);

  @Override
  public CompletableFuture<SpaceUsage.DiskPage> measureDisks(SpaceUsage.DiskCursor cursor) {
    return MEASURE_DISKS.call(calls, SpaceCodec.toProto(cursor), HOP_NANOS);
  }
}
