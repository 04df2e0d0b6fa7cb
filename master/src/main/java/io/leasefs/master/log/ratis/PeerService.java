package io.leasefs.master.log.ratis;

import io.leasefs.common.model.ServerId;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.thirdparty.com.google.protobuf.BoolValue;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.BytesValue;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallExecutorSupplier;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.protobuf.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * LeaseFS's additions to the Raft port: the status stream, and a check of each request's addressee.
 */
final class PeerService {
  private static final String NAME = "leasefs.v1.MasterPeerService";

  /** Answers each request, in order, with a {@link PeerStatus}. True asks to include addresses. */
  static final MethodDescriptor<BoolValue, BytesValue> STATUS =
      MethodDescriptor.newBuilder(
              ProtoUtils.marshaller(BoolValue.getDefaultInstance()),
              ProtoUtils.marshaller(BytesValue.getDefaultInstance()))
          .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
          .setFullMethodName(NAME + "/Status")
          .build();

  /** Must not block. */
  interface StatusSource {
    PeerStatus status(boolean withAddresses);
  }

  private final ServerId self;
  private volatile StatusSource source;

  PeerService(ServerId self, StatusSource source) {
    this.self = self;
    this.source = source;
  }

  void answerFrom(StatusSource next) {
    source = next;
  }

  NettyServerBuilder addTo(NettyServerBuilder server) {
    return server
        .addService(
            ServerServiceDefinition.builder(NAME)
                .addMethod(STATUS, (call, _) -> serve(call))
                .build())
        .intercept(this::checkAddressee)
        .keepAliveTime(1, TimeUnit.MINUTES)
        .callExecutor(
            new ServerCallExecutorSupplier() {
              @Override
              public <Q, R> @Nullable Executor getExecutor(
                  ServerCall<Q, R> call, Metadata headers) {
                // Lookups wait for status answers, so these skip the thread pool. Ratis' handlers
                // block.
                return NAME.equals(call.getMethodDescriptor().getServiceName())
                    ? Runnable::run
                    : null;
              }
            });
  }

  private ServerCall.Listener<BoolValue> serve(ServerCall<BoolValue, BytesValue> call) {
    call.sendHeaders(new Metadata());
    call.request(1);
    return new ServerCall.Listener<>() {
      private boolean paused;

      @Override
      public void onMessage(BoolValue request) {
        call.sendMessage(
            BytesValue.of(
                ByteString.copyFrom(PeerStatusCodec.encode(source.status(request.getValue())))));
        paused = true;
        onReady();
      }

      @Override
      public void onReady() {
        if (paused && call.isReady()) {
          paused = false;
          call.request(1);
        }
      }

      @Override
      public void onHalfClose() {
        call.close(Status.OK, new Metadata());
      }
    };
  }

  /** Ratis does not check this, so a master that took over another's address would count twice. */
  private <Q, R> ServerCall.Listener<Q> checkAddressee(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return new RefusingListener<>(next.startCall(call, headers)) {
      @Override
      boolean refuse(Q message) {
        String meant = addressee(message);
        if (meant.equals(self.name())) {
          return false;
        }
        call.close(
            Status.UNAVAILABLE.withDescription(self + " answered instead of " + meant),
            new Metadata());
        return true;
      }
    };
  }

  private String addressee(Object message) {
    RaftProtos.RaftRpcRequestProto header =
        switch (message) {
          case RaftProtos.AppendEntriesRequestProto request -> request.getServerRequest();
          case RaftProtos.RequestVoteRequestProto request -> request.getServerRequest();
          case RaftProtos.InstallSnapshotRequestProto request -> request.getServerRequest();
          case RaftProtos.StartLeaderElectionRequestProto request -> request.getServerRequest();
          default -> null;
        };
    return header == null ? self.name() : header.getReplyId().toStringUtf8();
  }
}
