package io.leasefs.master.log.ratis;

import com.google.common.util.concurrent.MoreExecutors;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.rpc.tls.TlsFailures;
import java.io.IOException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.ratis.thirdparty.com.google.protobuf.BoolValue;
import org.apache.ratis.thirdparty.com.google.protobuf.BytesValue;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/** A status stream to one peer, reopened on demand. Thread-safe; never blocks. */
final class PeerLink implements AutoCloseable {
  static final long TIMEOUT_NANOS = 2_000_000_000L;
  private static final int MAX_PENDING = 256;

  private record Pending(CompletableFuture<PeerStatus> reply, long sentNanos) {}

  private final ServerId peer;
  private final ServerAddress address;
  private final @Nullable Tls tls;
  private final ManagedChannel channel;

  /** Serializes all state and calls without a lock, because gRPC calls back on any thread. */
  private final Executor serial = MoreExecutors.newSequentialExecutor(Runnable::run);

  private final Deque<Pending> pending = new ArrayDeque<>();
  private @Nullable ClientCall<BoolValue, BytesValue> stream;
  private long polledNanos;
  private volatile boolean closedByPeer;

  PeerLink(ServerId peer, ServerAddress address, Optional<Tls> tls) {
    this.tls = tls.orElse(null);
    this.peer = peer;
    this.address = address;
    this.channel =
        RaftTls.channel(peer, address, tls)
            .directExecutor()
            .disableRetry()
            .proxyDetector(_ -> null)
            .build();
  }

  /** The peer's status at some time after this call. */
  CompletableFuture<PeerStatus> ask(boolean withAddresses) {
    CompletableFuture<PeerStatus> reply = new CompletableFuture<>();
    serial.execute(() -> {
      if (pending.size() >= MAX_PENDING) {
        fail("too many unanswered requests");
      }
      if (stream == null) {
        stream = open();
      }
      pending.add(new Pending(reply, polledNanos));
      stream.sendMessage(BoolValue.of(withAddresses));
    });
    return reply;
  }

  /** Whether the connection was closed or refused after the last answer. A timeout is neither. */
  boolean isClosedByPeer() {
    return closedByPeer;
  }

  /**
   * Fails overdue requests. The owner calls this periodically. The intervals are added up instead
   * of reading a clock, so that a pause of this process does not make the peer seem unreachable.
   */
  void expire(Duration interval) {
    serial.execute(() -> {
      polledNanos += interval.toNanos();
      if (!pending.isEmpty() && polledNanos - pending.getFirst().sentNanos > TIMEOUT_NANOS) {
        fail("no answer");
      }
    });
  }

  private ClientCall<BoolValue, BytesValue> open() {
    ClientCall<BoolValue, BytesValue> call =
        channel.newCall(PeerService.STATUS, CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(BytesValue message) {
            PeerStatus status = PeerStatusCodec.decode(message.getValue().toByteArray());
            call.request(1);
            ifCurrent(() -> answered(status));
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            ifCurrent(() -> {
              closedByPeer = true;
              fail(explain(status));
            });
          }

          private void ifCurrent(Runnable task) {
            serial.execute(() -> {
              if (call.equals(stream)) {
                task.run();
              }
            });
          }
        },
        new Metadata());
    call.request(1);
    return call;
  }

  private String explain(Status status) {
    if (status.getCode() == Status.Code.UNIMPLEMENTED) {
      return "not the Raft port of a master";
    }
    if (status.getCause() instanceof UnknownHostException) {
      return "unknown host";
    }
    return TlsFailures.explain(tls, status.getDescription(), status.getCause())
        .map(Throwable::getMessage)
        .orElse("no connection");
  }

  private void answered(PeerStatus status) {
    if (status.id().equals(peer)) {
      closedByPeer = false;
      pending.removeFirst().reply.complete(status);
    } else {
      fail(status.id() + " answered instead");
    }
  }

  private void fail(String why) {
    if (stream != null) {
      stream.cancel(why, null);
      stream = null;
    }
    channel.enterIdle(); // the next request resolves the name and connects without a back-off
    IOException failure = new IOException("cannot reach " + peer + " at " + address + ": " + why);
    while (!pending.isEmpty()) {
      pending.removeFirst().reply.completeExceptionally(failure);
    }
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
