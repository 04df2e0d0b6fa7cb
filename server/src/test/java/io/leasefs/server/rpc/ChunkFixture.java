package io.leasefs.server.rpc;

import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.rpc.RemoteChunkServer;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.common.rpc.data.DataLoops;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.proto.v1.DirectReadOffer;
import io.leasefs.proto.v1.DirectReadOfferRequest;
import io.leasefs.server.rpc.direct.DirectPort;
import io.leasefs.server.security.AccessControl;
import io.leasefs.server.security.TokenVerifier;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** A client, and chunkserver endpoints on loopback that are wired as in a real server. */
final class ChunkFixture implements AutoCloseable {
  static final ServerAddress ANY = new ServerAddress("127.0.0.1", 0);
  static final long PATIENT = TimeUnit.SECONDS.toNanos(60);
  static final ChunkHandle CHUNK = new ChunkHandle(8);
  static final ChunkApi.CopyRequest COPY =
      new ChunkApi.CopyRequest(
          CHUNK, 2, new ReplicaId(3), 4, /* omitsZeros= */ false, 0, 0, /* partial= */ false);

  final boolean direct;
  final Channels channels;
  final List<Server> started = new ArrayList<>();
  private final String name;
  private final DataLoops clientLoops;
  private final @Nullable Tls serverTls;

  // These apply to servers that start later.
  ServerAddress listenAt = ANY;
  int maxConnections = 64;
  @Nullable AccessControl access;
  Optional<TokenVerifier> tokens = Optional.empty();
  BiFunction<DirectPort, Server, RpcService> service =
      (port, server) -> port.serving(server.data).offeredBy(server.endpoint);

  /** The client uses the data protocol if {@code direct} is set. */
  ChunkFixture(String name, boolean direct, @Nullable Tls serverTls, @Nullable Tls clientTls) {
    this.name = name;
    this.direct = direct;
    this.serverTls = serverTls;
    clientLoops = new DataLoops(name + "-client-data", 1);
    channels = new Channels(name + "-client", 1).secure(clientTls);
    if (direct) {
      channels.withDataProtocol(clientLoops);
    }
  }

  final class Server {
    final Servers servers = new Servers(name + "-server", 1).secure(serverTls);
    final DataLoops loops = new DataLoops(name + "-server-data", 1);
    final ChunkServerEndpoint endpoint;
    final DataServer data;
    final DirectPort port;
    final ServerAddress address;

    private Server(ChunkApi chunks) throws IOException {
      if (access != null) {
        servers.restrict(access);
      }
      endpoint = new ChunkServerEndpoint(chunks, tokens);
      data = new DataServer(servers, endpoint, loops, maxConnections);
      port = new DirectPort(ANY, 64, (range, reply) -> false, null);
      address = servers.listen(listenAt, service.apply(port, this));
    }

    void kill() {
      servers.close();
      loops.close();
      try {
        port.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  Server start(ChunkApi chunks) {
    try {
      Server server = new Server(chunks);
      started.add(server);
      return server;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  RemoteChunkServer remote(Server server) {
    return new RemoteChunkServer(channels, server.address, PATIENT);
  }

  void killServers() {
    started.forEach(Server::kill);
  }

  void killClient() {
    channels.close();
    clientLoops.close();
  }

  @Override
  public void close() {
    killClient();
    killServers();
  }

  static DirectReadOffer offer(
      Channels channels,
      ServerAddress at,
      MethodDescriptor<DirectReadOfferRequest, DirectReadOffer> method) {
    return ClientCalls.blockingUnaryCall(
        new RemoteChunkServer(channels, at, PATIENT).calls().call(method, CallOptions.DEFAULT),
        DirectReadOfferRequest.getDefaultInstance());
  }

  /** Waits for a call to fail, and returns its error. */
  static LeaseFsException failure(CompletableFuture<?> call) {
    return (LeaseFsException)
        catchThrowableOfType(
                ExecutionException.class, () -> call.get(PATIENT, TimeUnit.NANOSECONDS))
            .getCause();
  }

  static ByteBuffer bytes(int length, long seed) {
    byte[] content = new byte[length];
    new Random(seed).nextBytes(content);
    return ByteBuffer.allocateDirect(length).put(content).flip();
  }

  static Frame frame(long sequence, ByteBuffer payload) {
    return new Frame(
        new FileId(7),
        CHUNK,
        1,
        0,
        new SessionId(9),
        sequence,
        1,
        sequence - 1,
        MutationKind.APPEND,
        0,
        false,
        Checksums.of(payload, Frame.PIECE),
        payload,
        Optional.empty());
  }
}
