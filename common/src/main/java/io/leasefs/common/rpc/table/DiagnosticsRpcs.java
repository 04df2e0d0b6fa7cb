package io.leasefs.common.rpc.table;

import static io.leasefs.common.rpc.codec.ProtoCodec.each;

import io.leasefs.common.api.DiagnosticsApi;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.common.rpc.codec.ProtoEnums;
import io.leasefs.proto.v1.CheckLinksRequest;
import io.leasefs.proto.v1.DescribeHostRequest;
import io.leasefs.proto.v1.DescribeHostResponse;
import io.leasefs.proto.v1.DiagnosticsServiceGrpc;
import io.leasefs.proto.v1.DiskCursorProto;
import io.leasefs.proto.v1.LinkResultProto;
import io.leasefs.proto.v1.LinkTargetProto;
import io.leasefs.proto.v1.LinksResponse;
import io.leasefs.proto.v1.ListRegisteredRequest;
import io.leasefs.proto.v1.ListRegisteredResponse;
import io.leasefs.proto.v1.MeasureDisksResponse;
import io.leasefs.proto.v1.ProbeLinksRequest;
import io.leasefs.proto.v1.ReadClockRequest;
import io.leasefs.proto.v1.ReadClockResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Both ends of {@link DiagnosticsApi}; see {@link MethodTable}. */
public record DiagnosticsRpcs(RemoteCalls calls) implements DiagnosticsApi {
  public static final MethodTable<DiagnosticsApi> TABLE =
      new MethodTable<>(DiagnosticsServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ false);

  /** Each hop waits this much longer than the next, so that the innermost failure is reported. */
  private static final long HOP_NANOS = 7_000_000_000L;

  private static final MethodTable.Rpc<DescribeHostRequest, DescribeHostResponse> DESCRIBE_HOST =
      TABLE.add(
          DiagnosticsServiceGrpc.getDescribeHostMethod(),
          Access.ADMINS,
          (api, request) -> api.describeHost());

  @Override
  public CompletableFuture<DescribeHostResponse> describeHost() {
    return DESCRIBE_HOST.call(calls, DescribeHostRequest.getDefaultInstance());
  }

  private static final MethodTable.Rpc<ReadClockRequest, ReadClockResponse> READ_CLOCK =
      TABLE.add(
          DiagnosticsServiceGrpc.getReadClockMethod(),
          Access.ADMINS,
          (api, request) -> api.readClock());

  @Override
  public CompletableFuture<ReadClockResponse> readClock() {
    return READ_CLOCK.call(calls, ReadClockRequest.getDefaultInstance());
  }

  private static final MethodTable.Rpc<ListRegisteredRequest, List<LinkTargetProto>>
      LIST_REGISTERED =
          TABLE.add(
              DiagnosticsServiceGrpc.getListRegisteredMethod(),
              Access.ADMINS,
              (api, request) -> api.listRegistered(),
              all -> ListRegisteredResponse.newBuilder().addAllChunkservers(all).build(),
              ListRegisteredResponse::getChunkserversList);

  @Override
  public CompletableFuture<List<LinkTargetProto>> listRegistered() {
    return LIST_REGISTERED.call(calls, ListRegisteredRequest.getDefaultInstance());
  }

  private static final MethodTable.Rpc<CheckLinksRequest, List<LinkResultProto>> CHECK_LINKS =
      TABLE.add(
          DiagnosticsServiceGrpc.getCheckLinksMethod(),
          Access.ADMINS,
          (api, request) ->
              api.checkLinks(
                  new ServerId(request.getFrom()), each(request.getPeersList(), ServerId::new)),
          DiagnosticsRpcs::response,
          DiagnosticsRpcs::links);

  @Override
  public CompletableFuture<List<LinkResultProto>> checkLinks(ServerId from, List<ServerId> peers) {
    return CHECK_LINKS.call(
        calls,
        CheckLinksRequest.newBuilder()
            .setFrom(from.name())
            .addAllPeers(each(peers, ServerId::name))
            .build(),
        2 * HOP_NANOS);
  }

  private static final MethodTable.Rpc<ProbeLinksRequest, List<LinkResultProto>> PROBE_LINKS =
      TABLE.add(
          DiagnosticsServiceGrpc.getProbeLinksMethod(),
          Access.MASTERS,
          (api, request) -> api.probeLinks(request.getTargetsList()),
          DiagnosticsRpcs::response,
          DiagnosticsRpcs::links);

  @Override
  public CompletableFuture<List<LinkResultProto>> probeLinks(List<LinkTargetProto> targets) {
    return PROBE_LINKS.call(
        calls, ProbeLinksRequest.newBuilder().addAllTargets(targets).build(), HOP_NANOS);
  }

  private static final MethodTable.Rpc<DiskCursorProto, MeasureDisksResponse> MEASURE_DISKS =
      TABLE.add(
          DiagnosticsServiceGrpc.getMeasureDisksMethod(),
          Access.ADMINS,
          DiagnosticsApi::measureDisks);

  @Override
  public CompletableFuture<MeasureDisksResponse> measureDisks(DiskCursorProto cursor) {
    return MEASURE_DISKS.call(calls, cursor, HOP_NANOS);
  }

  private static LinksResponse response(List<LinkResultProto> links) {
    return LinksResponse.newBuilder().addAllLinks(links).build();
  }

  private static List<LinkResultProto> links(LinksResponse response) {
    return ProtoEnums.requireKnown(response).getLinksList();
  }
}
