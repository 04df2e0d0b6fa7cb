package io.leasefs.common.rpc.codec;

import io.grpc.MethodDescriptor;
import io.leasefs.common.rpc.data.PayloadPool;
import io.leasefs.proto.v1.ChunkServiceGrpc;
import io.leasefs.proto.v1.CopyHeaderProto;
import io.leasefs.proto.v1.CopyRequestProto;
import io.leasefs.proto.v1.FrameHeaderProto;
import io.leasefs.proto.v1.NamedAnswerProto;
import io.leasefs.proto.v1.PeerHeaderProto;
import io.leasefs.proto.v1.ReadHeaderProto;
import io.leasefs.proto.v1.ReadRequestProto;

/**
 * The generated methods of the data path, with payloads marshalled by {@link EnvelopeMarshaller}.
 */
public final class ChunkMethods {
  private static final EnvelopeMarshaller<PeerHeaderProto> PEER_MESSAGES =
      new EnvelopeMarshaller<>(PeerHeaderProto.parser(), PayloadPool.SHARED);

  public static final MethodDescriptor<Envelope<FrameHeaderProto>, NamedAnswerProto> MUTATE =
      ChunkServiceGrpc.getMutateMethod().toBuilder(
              new EnvelopeMarshaller<>(FrameHeaderProto.parser(), PayloadPool.SHARED),
              ChunkServiceGrpc.getMutateMethod().getResponseMarshaller())
          .build();

  public static final MethodDescriptor<ReadRequestProto, Envelope<ReadHeaderProto>> READ =
      ChunkServiceGrpc.getReadMethod().toBuilder(
              ChunkServiceGrpc.getReadMethod().getRequestMarshaller(),
              new EnvelopeMarshaller<>(ReadHeaderProto.parser(), PayloadPool.SHARED))
          .build();

  public static final MethodDescriptor<Envelope<PeerHeaderProto>, Envelope<PeerHeaderProto>> PEER =
      ChunkServiceGrpc.getPeerMethod().toBuilder(PEER_MESSAGES, PEER_MESSAGES).build();

  public static final MethodDescriptor<CopyRequestProto, Envelope<CopyHeaderProto>> COPY =
      ChunkServiceGrpc.getCopyMethod().toBuilder(
              ChunkServiceGrpc.getCopyMethod().getRequestMarshaller(),
              new EnvelopeMarshaller<>(CopyHeaderProto.parser(), PayloadPool.SHARED))
          .build();

  private ChunkMethods() {}
}
