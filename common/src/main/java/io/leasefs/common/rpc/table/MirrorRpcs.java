package io.leasefs.common.rpc.table;

import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorApi.Report;
import io.leasefs.common.api.MirrorApi.Status;
import io.leasefs.common.api.MirrorApi.Ticket;
import io.leasefs.common.api.MirrorApi.Transition;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.common.rpc.codec.MirrorCodec;
import io.leasefs.common.rpc.codec.MirrorStepCodec;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.common.rpc.table.MethodTable.Rpc;
import io.leasefs.proto.v1.ChangeMirrorRequest;
import io.leasefs.proto.v1.ChangeMirrorResponse;
import io.leasefs.proto.v1.ListMirrorsRequest;
import io.leasefs.proto.v1.ListMirrorsResponse;
import io.leasefs.proto.v1.MirrorServiceGrpc;
import io.leasefs.proto.v1.ReportMirrorRequest;
import io.leasefs.proto.v1.TakeTicketRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Both ends of each method of {@link MirrorApi}; see {@link MethodTable}. */
public interface MirrorRpcs extends MirrorApi {
  MethodTable<MirrorApi> TABLE =
      new MethodTable<>(MirrorServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ false);

  RemoteCalls calls();

  Rpc<ChangeMirrorRequest, Long> CHANGE_MIRROR =
      TABLE.add(
          MirrorServiceGrpc.getChangeMirrorMethod(),
          Access.ADMINS.withAudit(),
          (api, request) ->
              api.changeMirror(
                  ProtoCodec.toModel(request.getId()),
                  new Transition(
                      new FilePath(request.getDirectory()),
                      request.getEpoch(),
                      request.getToken(),
                      MirrorStepCodec.toModel(request.getStep()))),
          token -> ChangeMirrorResponse.newBuilder().setToken(token).build(),
          ChangeMirrorResponse::getToken);

  @Override
  default CompletableFuture<Long> changeMirror(RequestId id, Transition transition) {
    return CHANGE_MIRROR.call(
        calls(),
        ChangeMirrorRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setDirectory(transition.directory().text())
            .setEpoch(transition.epoch())
            .setToken(transition.token())
            .setStep(MirrorStepCodec.toProto(transition.step()))
            .build());
  }

  Rpc<ListMirrorsRequest, List<Status>> LIST_MIRRORS =
      TABLE.add(
          MirrorServiceGrpc.getListMirrorsMethod(),
          Access.CLIENTS,
          (api, request) -> api.listMirrors(),
          all ->
              ListMirrorsResponse.newBuilder()
                  .addAllMirrors(all.stream().map(MirrorCodec::toProto).toList())
                  .build(),
          response -> response.getMirrorsList().stream().map(MirrorCodec::toModel).toList());

  @Override
  default CompletableFuture<List<Status>> listMirrors() {
    return LIST_MIRRORS.call(calls(), ListMirrorsRequest.getDefaultInstance());
  }

  Rpc<ReportMirrorRequest, Void> REPORT_MIRROR =
      TABLE.addVoid(
          MirrorServiceGrpc.getReportMirrorMethod(),
          Access.ADMINS,
          (api, request) ->
              api.reportMirror(
                  new FilePath(request.getDirectory()),
                  request.getToken(),
                  MirrorCodec.toModel(request.getReport())));

  @Override
  default CompletableFuture<Void> reportMirror(FilePath directory, long token, Report report) {
    return REPORT_MIRROR.call(
        calls(),
        ReportMirrorRequest.newBuilder()
            .setDirectory(directory.text())
            .setToken(token)
            .setReport(MirrorCodec.toProto(report))
            .build());
  }

  Rpc<TakeTicketRequest, Ticket> TAKE_TICKET =
      TABLE.add(
          MirrorServiceGrpc.getTakeTicketMethod(),
          Access.ADMINS,
          (api, request) -> api.takeTicket(),
          MirrorCodec::toProto,
          MirrorCodec::toModel);

  @Override
  default CompletableFuture<Ticket> takeTicket() {
    return TAKE_TICKET.call(calls(), TakeTicketRequest.getDefaultInstance());
  }
}
