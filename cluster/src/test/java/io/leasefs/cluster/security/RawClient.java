package io.leasefs.cluster.security;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.model.ServerAddress;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A plain gRPC client that shares no code with the product's. */
final class RawClient implements AutoCloseable {
  private static final MethodDescriptor.Marshaller<byte[]> BYTES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] value) {
          return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
          try {
            return stream.readAllBytes();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        }
      };

  private final ManagedChannel channel;

  /** Trusts {@code ca}, and presents {@code own} if there is one. */
  RawClient(ServerAddress server, Path ca, @Nullable Credentials own) throws IOException {
    SslContextBuilder tls = GrpcSslContexts.forClient().trustManager(ca.toFile());
    if (own != null) {
      tls.keyManager(own.cert().toFile(), own.key().toFile());
    }
    channel =
        NettyChannelBuilder.forAddress(new InetSocketAddress(server.host(), server.port()))
            .sslContext(tls.build())
            .build();
  }

  RawClient(ServerAddress server, Credentials own) throws IOException {
    this(server, own.ca(), own);
  }

  Call open(String method) {
    Call started =
        new Call(
            channel.newCall(
                MethodDescriptor.newBuilder(BYTES, BYTES)
                    .setType(MethodDescriptor.MethodType.UNKNOWN)
                    .setFullMethodName(method)
                    .build(),
                CallOptions.DEFAULT.withDeadlineAfter(60, TimeUnit.SECONDS)));
    started.call.start(started, new Metadata());
    started.call.request(Integer.MAX_VALUE);
    return started;
  }

  /** Sends one message and waits for the end of the call. */
  Status call(String method, MessageLite request) {
    Call started = open(method).send(request);
    started.call.halfClose();
    return started.closed.join();
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }

  static final class Call extends ClientCall.Listener<byte[]> {
    final ClientCall<byte[], byte[]> call;

    /** OK once the server has sent headers, or else the status with which the call ended. */
    final CompletableFuture<Status> accepted = new CompletableFuture<>();

    final CompletableFuture<Status> closed = new CompletableFuture<>();
    final CompletableFuture<byte[]> firstMessage = new CompletableFuture<>();
    volatile boolean serverAnswered;

    private Call(ClientCall<byte[], byte[]> call) {
      this.call = call;
    }

    Call send(MessageLite message) {
      call.sendMessage(message.toByteArray());
      return this;
    }

    @Override
    public void onHeaders(Metadata headers) {
      serverAnswered = true;
      accepted.complete(Status.OK);
    }

    @Override
    public void onMessage(byte[] message) {
      firstMessage.complete(message);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (!trailers.keys().isEmpty()) {
        serverAnswered = true;
      }
      accepted.complete(status);
      closed.complete(status);
      firstMessage.completeExceptionally(status.asException());
    }
  }
}
