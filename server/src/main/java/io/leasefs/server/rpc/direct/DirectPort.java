package io.leasefs.server.rpc.direct;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.data.DataFormat;
import io.leasefs.common.rpc.data.DirectReadFormat;
import io.leasefs.proto.v1.DirectCallServiceGrpc;
import io.leasefs.proto.v1.DirectReadOffer;
import io.leasefs.proto.v1.DirectReadOfferRequest;
import io.leasefs.proto.v1.DirectReadServiceGrpc;
import io.leasefs.server.rpc.DataServer;
import io.leasefs.server.rpc.RpcService;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A server's port for traffic that bypasses gRPC. Clients learn the port and its token over gRPC,
 * and use gRPC if they are refused. With {@link DirectReadSecurity}, it accepts only mutual TLS.
 *
 * <p>A connection's first byte selects its protocol. The data protocol is handed to a {@link
 * DataServer}. {@link DirectReads} get one thread per connection, so that a read needs no hand-off
 * and a slow disk blocks only its readers.
 */
public final class DirectPort implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(DirectPort.class);

  /** A connection that completes no request for this long is closed. */
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** At the limit, a connection that has been idle for this long gives way to a new one. */
  private static final long EVICT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final int SWEEP_MILLIS = 1_000;

  private static final int MAX_MASTER_HANDSHAKES = 32;

  /** Null on a master. */
  private final DirectReads.@Nullable Provider provider;

  private final int maxConnections;
  private final @Nullable DirectReadSecurity security;
  private final ServerSocketChannel listener;
  private final byte[] token = new byte[DirectReadFormat.TOKEN_BYTES];
  private final Set<Client> clients = ConcurrentHashMap.newKeySet();
  private final ThreadFactory threads = new DefaultThreadFactory("direct-read", /* daemon= */ true);
  private final LongAdder bytesSent = new LongAdder();
  private volatile @Nullable DataServer data;

  /** Measures idleness for eviction. Tests replace it. */
  public volatile LongSupplier clock = System::nanoTime;

  /** Starts listening, in plaintext if {@code security} is null. */
  public DirectPort(
      ServerAddress at,
      int maxConnections,
      DirectReads.@Nullable Provider provider,
      @Nullable DirectReadSecurity security)
      throws IOException {
    this.provider = provider;
    this.security = security;
    this.maxConnections =
        security == null ? maxConnections : Math.min(maxConnections, security.maxConnections());
    new SecureRandom().nextBytes(token);
    // A read starts with the token, which must not look like the preface.
    token[0] &= Byte.MAX_VALUE;
    InetSocketAddress address = new InetSocketAddress(at.host(), at.port());
    if (address.isUnresolved()) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT, "cannot listen on " + at.host() + ": unknown host");
    }
    listener = ServerSocketChannel.open();
    try {
      listener.socket().bind(address, maxConnections);
      listener.socket().setSoTimeout(SWEEP_MILLIS);
    } catch (IOException e) {
      listener.close();
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          "cannot listen on the direct port " + at + ": " + e.getMessage(),
          "choose another port, or stop what listens there",
          e);
    }
    log.info("direct port is open port={}", listener.socket().getLocalPort());
    threads.newThread(this::acceptAll).start();
  }

  /** Starts listening for a master, which has no chunks to read. */
  public static DirectPort forMaster(ServerAddress at, DataServer batches) throws IOException {
    return new DirectPort(at, MAX_MASTER_HANDSHAKES, null, null).serving(batches);
  }

  /** Returns how many bytes of chunks have been sent. */
  public long bytesSent() {
    return bytesSent.sum();
  }

  /** Accepts the data protocol too. Call it before {@link #offeredBy}. */
  public DirectPort serving(DataServer server) {
    data = server;
    return this;
  }

  /** Returns the endpoint together with the gRPC methods that offer this port. */
  public RpcService offeredBy(RpcService endpoint) {
    return endpoint.with(offerService());
  }

  /** The services differ, so that nobody takes a master's port for a chunkserver's. */
  private ServerServiceDefinition offerService() {
    DataServer server = data;
    if (provider == null) {
      return ServerServiceDefinition.builder(DirectCallServiceGrpc.getServiceDescriptor())
          .addMethod(
              DirectCallServiceGrpc.getOfferCallsMethod(),
              offers(() -> server != null && server.hasRoom()))
          .build();
    }
    return ServerServiceDefinition.builder(DirectReadServiceGrpc.getServiceDescriptor())
        .addMethod(DirectReadServiceGrpc.getOfferMethod(), offers(() -> true))
        .addMethod(DirectReadServiceGrpc.getOfferDataMethod(), offers(() -> server != null))
        .build();
  }

  private ServerCallHandler<DirectReadOfferRequest, DirectReadOffer> offers(
      BooleanSupplier available) {
    return (call, headers) ->
        ServerCalls.<DirectReadOfferRequest, DirectReadOffer>asyncUnaryCall(
                (request, reply) -> {
                  reply.onNext(
                      available.getAsBoolean()
                          ? offer(call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR))
                          : DirectReadOffer.getDefaultInstance());
                  reply.onCompleted();
                })
            .startCall(call, headers);
  }

  private DirectReadOffer offer(@Nullable SocketAddress local) {
    InetAddress bound = listener.socket().getInetAddress();
    if (!(local instanceof InetSocketAddress called)
        || !(bound.isAnyLocalAddress() || bound.equals(called.getAddress()))) {
      return DirectReadOffer.getDefaultInstance();
    }
    return DirectReadOffer.newBuilder()
        .setPort(listener.socket().getLocalPort())
        .setToken(ByteString.copyFrom(token))
        .setCalledIp(ByteString.copyFrom(called.getAddress().getAddress()))
        .setCalledPort(called.getPort())
        .build();
  }

  private void acceptAll() {
    while (listener.isOpen()) {
      try {
        SocketChannel socket = listener.socket().accept().getChannel();
        if (clients.size() < maxConnections || evictIdle(clock.getAsLong())) {
          Client client = new Client(socket);
          clients.add(client);
          threads.newThread(client::serveAll).start();
        } else {
          socket.close();
        }
      } catch (SocketTimeoutException quiet) {
        // The timeout only triggers the sweep below.
      } catch (IOException e) {
        if (listener.isOpen()) {
          log.warn("cannot accept a direct read reason=\"{}\"", e.toString());
          LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
        }
      }
      disconnectOverdue(System.nanoTime());
    }
  }

  /** Disconnects the client that has been idle the longest, and returns whether there was one. */
  private boolean evictIdle(long now) {
    Client oldest = null;
    for (Client client : clients) {
      if (!client.serving && (oldest == null || client.idleSince - oldest.idleSince < 0)) {
        oldest = client;
      }
    }
    if (oldest == null || now - oldest.idleSince < EVICT_NANOS) {
      return false;
    }
    clients.remove(oldest);
    oldest.disconnect();
    return true;
  }

  public void disconnectOverdue(long now) {
    for (Client client : clients) {
      if (client.deadline - now < 0 || !listener.isOpen()) {
        client.disconnect();
      }
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
    clients.forEach(Client::disconnect);
  }

  private final class Client {
    private final SocketChannel socket;
    private volatile long deadline = System.nanoTime() + DirectReadFormat.HANDSHAKE_NANOS;
    private volatile long idleSince = clock.getAsLong();
    private volatile boolean serving;

    Client(SocketChannel socket) {
      this.socket = socket;
    }

    void serveAll() {
      boolean handedOver = false;
      try {
        ByteBuffer first = ByteBuffer.allocate(1);
        DataServer server = data;
        if (socket.read(first) < 0) {
          return;
        }
        if (first.get(0) == DataFormat.PREFACE && server != null) {
          server.accept(socket, token);
          handedOver = true;
        } else if (provider != null) {
          serveReads(first.get(0), provider);
        }
      } catch (IOException e) {
        log.debug("direct connection ended reason=\"{}\"", e.toString());
      } catch (RuntimeException e) {
        log.error("direct connection failed", e);
      } finally {
        clients.remove(this);
        if (!handedOver) {
          closeSocket();
        }
      }
    }

    private void serveReads(byte first, DirectReads.Provider chunks) throws IOException {
      try (DirectReadTransport transport =
          security == null
              ? new PlainReadTransport(socket, token)
              : security.transport(socket, token, this::disconnect)) {
        socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
        transport.open(first);
        RequestQueue requests = new RequestQueue(transport);
        while (true) {
          deadline = System.nanoTime() + IDLE_NANOS;
          idleSince = clock.getAsLong();
          serving = false;
          DirectReadTransport.Request request = requests.next();
          serving = true;
          Reply reply = new Reply(transport, request.range(), requests.upcoming());
          if (!request.allowed() || !chunks.serve(request.range(), reply)) {
            reply.refuse();
          }
        }
      }
    }

    private void closeSocket() {
      try {
        socket.close();
      } catch (IOException e) {
        log.debug("cannot close a direct connection reason=\"{}\"", e.toString());
      }
    }

    /** Unlike closing the socket, this wakes a thread that is blocked in sendfile. */
    void disconnect() {
      try {
        socket.shutdownOutput().shutdownInput();
      } catch (IOException alreadyClosed) {
        // Its thread is ending.
      }
    }
  }

  private final class Reply implements DirectReads.RangeReply {
    private final DirectReadTransport transport;
    private final long offset;
    private final int length;
    private final Optional<DataRange> upcoming;

    Reply(
        DirectReadTransport transport, DirectReads.ChunkRange range, Optional<DataRange> upcoming) {
      this.upcoming = upcoming;
      this.transport = transport;
      this.offset = range.offset();
      this.length = (int) (range.end() - offset);
    }

    @Override
    public Optional<DataRange> upcoming() {
      return upcoming;
    }

    void refuse() throws IOException {
      transport.send(header(0, Checksums.NONE), ByteBuffer.allocate(0));
    }

    @Override
    public void send(Checksums checksums, ByteBuffer bytes) throws IOException {
      transport.send(header(length, checksums), bytes);
    }

    @Override
    public void send(Checksums checksums, DiskFile file) throws IOException {
      transport.send(header(length, checksums), file, offset, length);
    }

    private ByteBuffer header(int bytes, Checksums checksums) {
      bytesSent.add(bytes);
      ByteBuffer header = ByteBuffer.allocate(DirectReadFormat.HEADER_BYTES);
      DirectReadFormat.putHeader(header, bytes, checksums);
      return header.flip();
    }
  }
}
