package io.leasefs.common.rpc;

import com.google.common.primitives.Ints;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.common.rpc.channel.ConnectionPool;
import io.leasefs.common.rpc.channel.DirectOffer;
import io.leasefs.proto.v1.DirectReadServiceGrpc;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedSelectorException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Negotiates {@link DirectReads} with chunkservers and pools the connections. Unused connections
 * are closed, including those of readers that were never closed. They use TLS if the channels do.
 * Thread-safe.
 */
public final class DirectReadClient implements DirectReads, AutoCloseable {
  /** To one server. */
  public static final int MAX_CONNECTIONS = 32;

  /**
   * To all servers. A pool with fewer connections than its busy servers need together keeps
   * replacing them. Their buffers take about a 32nd of the heap's size.
   */
  private static final int MAX_TOTAL =
      Ints.constrainToRange((int) (Runtime.getRuntime().maxMemory() >> 23), MAX_CONNECTIONS, 128);

  private static final int MAX_SERVERS = 4_096;

  /** After this long, the read continues over gRPC, where the failure detector decides. */
  private static final long BACKGROUND_SILENCE_NANOS = 2_000_000_000L;

  private static final AccessTokens NO_TOKENS = chunk -> CompletableFuture.completedFuture("");

  private final Channels channels;
  private final Function<ServerAddress, RemoteChunkServer> servers;
  private final BufferPool buffers;
  private final Map<ServerAddress, Negotiation> negotiations;
  private final ConnectionPool<DirectOffer, DirectReadConnection> pool;
  private final AtomicLong roundTripNanos;
  private final BackgroundReads background;
  private final AccessTokens tokens;

  public DirectReadClient(Channels channels, Function<ServerAddress, RemoteChunkServer> servers) {
    this.channels = channels;
    this.servers = servers;
    this.buffers = BufferPool.direct(DirectReadConnection.BUFFER_BYTES, MAX_TOTAL);
    this.negotiations = new ConcurrentHashMap<>();
    this.pool = new ConnectionPool<>(channels, MAX_CONNECTIONS, MAX_TOTAL);
    this.roundTripNanos = new AtomicLong();
    this.background = new BackgroundReads(this);
    this.tokens = NO_TOKENS;
  }

  /** Shares everything but the tokens. */
  private DirectReadClient(DirectReadClient shared, AccessTokens tokens) {
    this.channels = shared.channels;
    this.servers = shared.servers;
    this.buffers = shared.buffers;
    this.negotiations = shared.negotiations;
    this.pool = shared.pool;
    this.roundTripNanos = shared.roundTripNanos;
    this.background = shared.background;
    this.tokens = tokens;
  }

  @Override
  public boolean isOffered(ServerAddress server) {
    return negotiation(server).offer() != null;
  }

  @Override
  public long roundTripNanos() {
    return roundTripNanos.get();
  }

  private Negotiation negotiation(ServerAddress server) {
    if (negotiations.size() > MAX_SERVERS) {
      negotiations.clear();
    }
    return negotiations.computeIfAbsent(server, Negotiation::new);
  }

  @Override
  public @Nullable RangeReader open(ServerAddress server, ChunkRange range, long timeoutNanos) {
    return borrow(server, range, timeoutNanos);
  }

  @Override
  public void readBatch(
      ServerAddress server,
      List<ChunkRange> ranges,
      long timeoutNanos,
      BiConsumer<ChunkRange, byte[]> receiver)
      throws IOException {
    try (Loan loan = ranges.isEmpty() ? null : borrow(server, ranges.get(0), timeoutNanos)) {
      if (loan != null) {
        loan.use(connection -> connection.readBatch(ranges, tokens, receiver));
      }
    }
  }

  @Override
  public @Nullable CompletableFuture<Boolean> readInBackground(
      ServerAddress server, ChunkRange range, Predicate<ByteBuffer> receiver) {
    return isOffered(server) ? background.start(server, range, tokens, receiver) : null;
  }

  /** Runs a transfer on a connection to the server, if one is available. */
  void lend(ServerAddress server, ChunkRange first, Transfer transfer) throws IOException {
    try (Loan loan = borrow(server, first, BACKGROUND_SILENCE_NANOS)) {
      if (loan != null) {
        LongAdder received = servers.apply(server).calls().receivedBytes();
        loan.use(connection -> {
          connection.onProgress(bytes -> {
            received.add(bytes);
            loan.slot.markUsed();
          });
          transfer.run(connection);
        });
      }
    }
  }

  @Override
  public DirectReads withAccessTokens(AccessTokens others) {
    return new DirectReadClient(this, others);
  }

  private @Nullable Loan borrow(ServerAddress server, ChunkRange range, long timeoutNanos) {
    Negotiation negotiation = negotiation(server);
    DirectOffer offer = negotiation.offer();
    if (offer == null) {
      return null;
    }
    var idle = pool.takeIdle(offer);
    var slot = idle != null ? idle : pool.reserve(offer, MAX_CONNECTIONS);
    if (slot == null) {
      return null;
    }
    try {
      if (idle == null) {
        slot.fill(
            new DirectReadConnection(
                offer.token().toByteArray(), buffers, offer.newEngine(channels.tls())));
      }
      slot.connection().begin(offer.address(), range, timeoutNanos);
      if (idle == null) {
        roundTripNanos.accumulateAndGet(
            slot.connection().connectNanos(),
            (least, next) -> least == 0 ? next : Math.min(least, next));
      }
      return new Loan(negotiation, offer, range, slot);
    } catch (IOException | ClosedSelectorException e) {
      long pauseNanos = offer.failed(e);
      if (!(e instanceof DirectReadConnection.RangeException)) {
        negotiation.withdraw(pauseNanos);
      }
      slot.discard();
      return null;
    } catch (RuntimeException | Error e) {
      slot.discard();
      throw e;
    }
  }

  /** Closes the connections that were not used since the last sweep. */
  public void sweep() {
    pool.sweep();
  }

  /** Must be called before the channels are closed. */
  @Override
  public void close() {
    background.close();
    pool.close();
  }

  interface Transfer {
    void run(DirectReadConnection connection) throws IOException;
  }

  /** A connection, lent for one range or one batch. */
  private final class Loan implements RangeReader {
    private final Negotiation negotiation;
    private final DirectOffer offer;
    private final ChunkRange range;
    private final ConnectionPool<DirectOffer, DirectReadConnection>.Slot slot;
    private boolean failed;
    private boolean closed;

    Loan(
        Negotiation negotiation,
        DirectOffer offer,
        ChunkRange range,
        ConnectionPool<DirectOffer, DirectReadConnection>.Slot slot) {
      this.negotiation = negotiation;
      this.offer = offer;
      this.range = range;
      this.slot = slot;
    }

    @Override
    public void read(ByteBuffer target, long readAheadBytes) throws IOException {
      readFor(target, readAheadBytes, Long.MAX_VALUE);
    }

    @Override
    public void readFor(ByteBuffer target, long readAheadBytes, long nanos) throws IOException {
      use(connection -> connection.read(range, tokens, target, readAheadBytes, nanos));
    }

    void use(Transfer transfer) throws IOException {
      slot.markUsed();
      failed = true;
      try {
        transfer.run(slot.connection());
        failed = false;
      } catch (DirectReadConnection.RangeException | SocketTimeoutException e) {
        throw e;
      } catch (IOException | ClosedSelectorException e) {
        if (!slot.isReleased()) {
          negotiation.withdraw(DirectOffer.RETRY_NANOS);
        }
        throw new IOException("lost the connection to " + offer.address(), e);
      }
    }

    @Override
    public int buffered() {
      return slot.connection().buffered();
    }

    @Override
    public synchronized void close() {
      if (closed) {
        return;
      }
      closed = true;
      if (!failed && slot.connection().isReusable()) {
        slot.giveBack();
      } else {
        slot.discard();
      }
    }
  }

  /** One server's current offer, or when to ask for one. */
  private final class Negotiation {
    private final ServerAddress server;
    private final AtomicLong askAt = new AtomicLong(System.nanoTime());
    private volatile @Nullable DirectOffer current;

    Negotiation(ServerAddress server) {
      this.server = server;
    }

    @Nullable DirectOffer offer() {
      DirectOffer known = current;
      if (known == null) {
        long due = askAt.get();
        long now = System.nanoTime();
        if (now - due >= 0 && askAt.compareAndSet(due, now + DirectOffer.UNAVAILABLE_NANOS)) {
          ask();
        }
      }
      return known;
    }

    void withdraw(long forNanos) {
      askAt.set(System.nanoTime() + forNanos);
      current = null;
    }

    private void ask() {
      DirectOffer.request(
          servers.apply(server).calls(),
          DirectReadServiceGrpc.getOfferMethod(),
          (offer, status, trailers) -> {
            if (offer != null) {
              current = offer;
            } else {
              withdraw(DirectOffer.pauseNanos(status));
            }
          });
    }
  }
}
