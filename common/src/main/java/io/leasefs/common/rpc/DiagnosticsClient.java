package io.leasefs.common.rpc;

import static io.leasefs.proto.v1.LinkStateProto.LINK_STATE_DIRECT_BLOCKED;
import static io.leasefs.proto.v1.LinkStateProto.LINK_STATE_DIRECT_NOT_OFFERED;
import static io.leasefs.proto.v1.LinkStateProto.LINK_STATE_OPEN;
import static io.leasefs.proto.v1.LinkStateProto.LINK_STATE_REFUSED;
import static io.leasefs.proto.v1.LinkStateProto.LINK_STATE_STARTING;
import static io.leasefs.proto.v1.LinkStateProto.LINK_STATE_UNREACHABLE;

import io.leasefs.common.api.DiagnosticsApi;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.common.rpc.channel.DirectOffer;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.common.rpc.codec.StatusMapper;
import io.leasefs.common.rpc.table.DiagnosticsRpcs;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.proto.v1.DirectReadServiceGrpc;
import io.leasefs.proto.v1.LinkResultProto;
import io.leasefs.proto.v1.LinkStateProto;
import io.leasefs.proto.v1.LinkTargetProto;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * Tests and questions servers over new connections, because an established one may outlive a change
 * of the firewall or of a certificate. Thread-safe.
 */
public final class DiagnosticsClient implements AutoCloseable {
  private static final long CALL_NANOS = 10_000_000_000L;
  private static final int CONNECT_MILLIS = 3_000;

  private final Channels channels;

  public DiagnosticsClient(Optional<Tls> tls) {
    channels = new Channels("diagnostics", 1).secure(tls.orElse(null));
  }

  /** Creates a client that reads these files once. */
  public static DiagnosticsClient open(Optional<Credentials> credentials) {
    Optional<Tls> tls = credentials.map(Tls::load);
    tls.ifPresent(Tls::stopReloading);
    return new DiagnosticsClient(tls);
  }

  public Optional<Tls> tls() {
    return Optional.ofNullable(channels.tls());
  }

  public DiagnosticsApi diagnostics(LinkTargetProto target) {
    return new DiagnosticsRpcs(calls(target));
  }

  public RemoteMaster master(ServerAddress address) {
    return new RemoteMaster(channels, address, CALL_NANOS);
  }

  private RemoteCalls calls(LinkTargetProto target) {
    return target.getMaster()
        ? master(Links.address(target)).calls()
        : new RemoteChunkServer(
                channels, Links.address(target), CALL_NANOS, new ServerId(target.getName()), "")
            .calls();
  }

  /** Connects to a server of any release, and to its direct port. Blocks for up to 13 s. */
  public LinkResultProto probe(LinkTargetProto target) {
    // Setting up the channel must not count against the deadline.
    var unusedConnection = calls(target).connection();
    try {
      if (!target.getMaster()) {
        return probeChunkserver(target);
      }
      var unused = await(master(Links.address(target)).identities().whoAmI());
      return Links.result(target, LINK_STATE_OPEN, "");
    } catch (LeaseFsException e) {
      return Links.result(target, stateAfter(e), String.valueOf(e.getMessage()));
    }
  }

  private LinkResultProto probeChunkserver(LinkTargetProto target) {
    CompletableFuture<Optional<DirectOffer>> answer = new CompletableFuture<>();
    DirectOffer.request(
        calls(target),
        DirectReadServiceGrpc.getOfferMethod(),
        (offer, status, trailers) -> {
          if (status.isOk()) {
            answer.complete(Optional.ofNullable(offer));
          } else {
            answer.completeExceptionally(
                StatusMapper.toModel(status, trailers, Links.address(target), "test", CALL_NANOS));
          }
        });
    Optional<DirectOffer> offer = await(answer);
    if (offer.isEmpty()) {
      return Links.result(target, LINK_STATE_DIRECT_NOT_OFFERED, "");
    }
    return connect(offer.get().address())
        .map(failure -> Links.result(target, LINK_STATE_DIRECT_BLOCKED, failure))
        .orElse(Links.result(target, LINK_STATE_OPEN, ""));
  }

  private static LinkStateProto stateAfter(LeaseFsException failure) {
    if (failure.reason() == ErrorReason.UNSUPPORTED) {
      return LINK_STATE_OPEN;
    }
    // A failed handshake is UNREACHABLE, with the refusal as its cause.
    LeaseFsException cause = failure.getCause() instanceof LeaseFsException inner ? inner : failure;
    return switch (cause.code()) {
      case PERMISSION -> LINK_STATE_REFUSED;
      case STARTING -> LINK_STATE_STARTING;
      case NOT_LEADER, BUSY -> LINK_STATE_OPEN;
      default -> LINK_STATE_UNREACHABLE;
    };
  }

  /** Opens and closes a TCP connection, and returns why that failed. Blocks for up to 3 s. */
  public static Optional<String> connect(InetSocketAddress address) {
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(address, CONNECT_MILLIS);
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(
          "cannot reach "
              + new ServerAddress(address.getHostString(), address.getPort())
              + ": "
              + e.getMessage());
    }
  }

  /** Waits for a call of this client, all of which have deadlines, and throws its failure. */
  public static <T> T await(CompletableFuture<T> call) {
    try {
      return call.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof LeaseFsException known ? known : new IllegalStateException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new LeaseFsException(
          ErrorCode.TIMED_OUT, "interrupted while waiting for an answer", null, e);
    }
  }

  @Override
  public void close() {
    channels.close();
  }
}
