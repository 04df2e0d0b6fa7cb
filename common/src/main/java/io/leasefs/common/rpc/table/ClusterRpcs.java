package io.leasefs.common.rpc.table;

import io.leasefs.common.api.Acknowledgement;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Registration;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.common.rpc.codec.ClusterCodec;
import io.leasefs.common.rpc.codec.ErasureCodec;
import io.leasefs.common.rpc.codec.SmallFilesCodec;
import io.leasefs.common.rpc.table.MethodTable.Rpc;
import io.leasefs.common.security.Caller;
import io.leasefs.proto.v1.ClusterServiceGrpc;
import io.leasefs.proto.v1.FindReservationRequest;
import io.leasefs.proto.v1.PermitAcknowledgementRequest;
import io.leasefs.proto.v1.PermitAcknowledgementResponse;
import io.leasefs.proto.v1.ReconstructionRequest;
import io.leasefs.proto.v1.RegisterRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Both ends of each unary method of {@link ClusterApi}; see {@link MethodTable}. */
public interface ClusterRpcs extends ClusterApi {
  MethodTable<ClusterApi> TABLE =
      new MethodTable<>(ClusterServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ false);

  RemoteCalls calls();

  Rpc<RegisterRequest, Registration.Response> REGISTER =
      TABLE.add(
          ClusterServiceGrpc.getRegisterMethod(),
          Access.CHUNKSERVERS.withAudit(),
          (cluster, request) -> {
            Caller.checkSender(request.getServer());
            return cluster.register(ClusterCodec.toModel(request));
          },
          ClusterCodec::toProto,
          ClusterCodec::toModel);

  @Override
  default CompletableFuture<Registration.Response> register(Registration.Request request) {
    return REGISTER.call(calls(), ClusterCodec.toProto(request));
  }

  Rpc<ReconstructionRequest, Optional<Erasure.Reconstruction>> RECONSTRUCTION =
      TABLE.add(
          ClusterServiceGrpc.getReconstructionMethod(),
          Access.CHUNKSERVERS,
          (cluster, request) ->
              cluster.reconstruction(
                  new ChunkHandle(request.getChunk()), new ServerId(request.getServer())),
          ErasureCodec::toProto,
          ErasureCodec::toModel);

  @Override
  default CompletableFuture<Optional<Erasure.Reconstruction>> reconstruction(
      ChunkHandle chunk, ServerId server) {
    return RECONSTRUCTION.call(
        calls(),
        ReconstructionRequest.newBuilder()
            .setChunk(chunk.value())
            .setServer(server.name())
            .build());
  }

  Rpc<PermitAcknowledgementRequest, Long> PERMIT_ACKNOWLEDGEMENT =
      TABLE.add(
          ClusterServiceGrpc.getPermitAcknowledgementMethod(),
          Access.CHUNKSERVERS,
          (cluster, request) -> cluster.permit(ClusterCodec.toModel(request)),
          nanos -> PermitAcknowledgementResponse.newBuilder().setPermitNanos(nanos).build(),
          PermitAcknowledgementResponse::getPermitNanos);

  @Override
  default CompletableFuture<Long> permit(Acknowledgement acknowledgement) {
    return PERMIT_ACKNOWLEDGEMENT.call(calls(), ClusterCodec.toProto(acknowledgement));
  }

  Rpc<FindReservationRequest, SmallFiles.Reservation> FIND_RESERVATION =
      TABLE.add(
          ClusterServiceGrpc.getFindReservationMethod(),
          Access.CHUNKSERVERS,
          (cluster, request) -> cluster.findReservation(new ChunkHandle(request.getChunk())),
          SmallFilesCodec::toProto,
          SmallFilesCodec::toModel);

  @Override
  default CompletableFuture<SmallFiles.Reservation> findReservation(ChunkHandle chunk) {
    return FIND_RESERVATION.call(
        calls(), FindReservationRequest.newBuilder().setChunk(chunk.value()).build());
  }
}
