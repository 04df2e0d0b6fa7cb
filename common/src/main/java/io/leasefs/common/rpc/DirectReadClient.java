package io.leasefs.common.rpc;

import io.grpc.Status;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.common.rpc.channel.DirectOffer;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.proto.v1.DirectReadServiceGrpc;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedSelectorException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Negotiates {@link DirectReads} with chunkservers and pools the connections. Unused connections
 * are closed, including those of readers that were never closed. They use TLS if the channels do.
 * Thread-safe.
 */
public final class DirectReadClient implements DirectReads, AutoCloseable {
  public static final int MAX_CONNECTIONS = 32;

  private static final Logger log = LoggerFactory.getLogger(DirectReadClient.class);

  private static final int MAX_SERVERS = 4_096;
  private static final long IDLE_NANOS = 10_000_000_000L;

  /** When to ask for a new offer after a broken connection. */
  private static final long RETRY_NANOS = 1_000_000_000L;

  /** When to ask again if there is no usable offer, or a firewall drops connections. */
  private static final long UNAVAILABLE_NANOS = 60_000_000_000L;

  private static final AccessTokens NO_TOKENS = chunk -> CompletableFuture.completedFuture("");

  private final Channels channels;
  private final Function<ServerAddress, RemoteChunkServer> servers;
  private final BufferPool buffers =
      BufferPool.direct(DirectReadConnection.BUFFER_BYTES, MAX_CONNECTIONS);
  private final Map<ServerAddress, Negotiation> negotiations = new ConcurrentHashMap<>();

  // Guarded by this.
  private final Set<Loan> active = new HashSet<>();
  private final List<Loan> returned = new ArrayList<>();
  private boolean sweepScheduled;
  private boolean closed;

  public DirectReadClient(Channels channels, Function<ServerAddress, RemoteChunkServer> servers) {
    this.channels = channels;
    this.servers = servers;
  }

  @Override
  public boolean isOffered(ServerAddress server) {
    return negotiation(server).offer() != null;
  }

  private Negotiation negotiation(ServerAddress server) {
    if (negotiations.size() > MAX_SERVERS) {
      negotiations.clear();
    }
    return negotiations.computeIfAbsent(server, Negotiation::new);
  }

  @Override
  public @Nullable RangeReader open(ServerAddress server, ChunkRange range, long timeoutNanos) {
    return open(server, range, NO_TOKENS, timeoutNanos);
  }

  @Override
  public DirectReads withAccessTokens(AccessTokens tokens) {
    return new DirectReads() {
      @Override
      public boolean isOffered(ServerAddress server) {
        return DirectReadClient.this.isOffered(server);
      }

      @Override
      public @Nullable RangeReader open(ServerAddress server, ChunkRange range, long timeoutNanos) {
        return DirectReadClient.this.open(server, range, tokens, timeoutNanos);
      }

      @Override
      public DirectReads withAccessTokens(AccessTokens others) {
        return DirectReadClient.this.withAccessTokens(others);
      }
    };
  }

  private @Nullable RangeReader open(
      ServerAddress server, ChunkRange range, AccessTokens tokens, long timeoutNanos) {
    Negotiation negotiation = negotiation(server);
    DirectOffer offer = negotiation.offer();
    if (offer == null) {
      return null;
    }
    Loan loan = null;
    try {
      loan = borrow(negotiation, offer, range, tokens);
      if (loan != null) {
        loan.connection.begin(offer.address(), range, timeoutNanos);
      }
      return loan;
    } catch (IOException | ClosedSelectorException e) {
      log.debug("cannot use direct reads address={} reason=\"{}\"", offer.address(), e.toString());
      if (!(e instanceof DirectReadConnection.RangeException)) {
        negotiation.withdraw(e instanceof SocketTimeoutException ? UNAVAILABLE_NANOS : RETRY_NANOS);
      }
      if (loan != null) {
        giveBack(loan, false);
      }
      return null;
    }
  }

  private synchronized @Nullable Loan borrow(
      Negotiation negotiation, DirectOffer offer, ChunkRange range, AccessTokens tokens)
      throws IOException {
    if (closed || active.size() >= MAX_CONNECTIONS) {
      return null;
    }
    Tls tls = channels.tls();
    long tlsVersion = tls == null ? 0 : tls.version();
    Loan loan =
        new Loan(negotiation, offer, tlsVersion, range, tokens, connection(offer, tlsVersion));
    active.add(loan);
    scheduleSweep();
    return loan;
  }

  /** A connection that was made with a replaced certificate is not reused. */
  private DirectReadConnection connection(DirectOffer offer, long tlsVersion) throws IOException {
    for (int i = returned.size() - 1; i >= 0; i--) {
      if (returned.get(i).offer.equals(offer) && returned.get(i).tlsVersion == tlsVersion) {
        return returned.remove(i).connection;
      }
    }
    if (active.size() + returned.size() >= MAX_CONNECTIONS) {
      discard(returned.remove(0));
    }
    return new DirectReadConnection(
        offer.token().toByteArray(), buffers.take(), offer.newEngine(channels.tls()));
  }

  private synchronized void giveBack(Loan loan, boolean reusable) {
    if (!active.remove(loan)) {
      return;
    }
    if (reusable) {
      returned.add(loan);
    } else {
      discard(loan);
    }
  }

  private synchronized boolean wasReclaimed(Loan loan) {
    return !active.contains(loan);
  }

  private void discard(Loan loan) {
    loan.connection.close();
    buffers.give(loan.connection.buffer());
  }

  private void scheduleSweep() {
    if (!sweepScheduled && !(active.isEmpty() && returned.isEmpty())) {
      sweepScheduled = true;
      var unused = channels.timers().schedule(this::sweep, IDLE_NANOS, TimeUnit.NANOSECONDS);
    }
  }

  /** Closes the connections that were not used since the last sweep. */
  public synchronized void sweep() {
    sweepScheduled = false;
    for (Loan loan : Stream.concat(active.stream(), returned.stream()).toList()) {
      if (loan.used && !closed) {
        loan.used = false;
      } else if (returned.remove(loan)) {
        discard(loan);
      } else {
        active.remove(loan);
        loan.connection.close(); // Its reader may still use the buffer.
      }
    }
    scheduleSweep();
  }

  /** Must be called before the channels are closed. */
  @Override
  public synchronized void close() {
    closed = true;
    sweep();
  }

  /** A connection, lent for one range. */
  private final class Loan implements RangeReader {
    private final Negotiation negotiation;
    private final DirectOffer offer;
    private final long tlsVersion;
    private final ChunkRange range;
    private final AccessTokens tokens;
    private final DirectReadConnection connection;
    private volatile boolean used = true;
    private boolean failed;

    Loan(
        Negotiation negotiation,
        DirectOffer offer,
        long tlsVersion,
        ChunkRange range,
        AccessTokens tokens,
        DirectReadConnection connection) {
      this.negotiation = negotiation;
      this.offer = offer;
      this.tlsVersion = tlsVersion;
      this.range = range;
      this.tokens = tokens;
      this.connection = connection;
    }

    @Override
    public void read(ByteBuffer target, long readAheadBytes) throws IOException {
      used = true;
      failed = true;
      try {
        connection.read(range, tokens, target, readAheadBytes);
        failed = false;
      } catch (DirectReadConnection.RangeException | SocketTimeoutException e) {
        throw e;
      } catch (IOException | ClosedSelectorException e) {
        if (!wasReclaimed(this)) {
          negotiation.withdraw(RETRY_NANOS);
        }
        throw new IOException("lost the connection to " + offer.address(), e);
      }
    }

    @Override
    public int buffered() {
      return connection.buffered();
    }

    @Override
    public void close() {
      giveBack(this, !failed && connection.isReusable());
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
        if (now - due >= 0 && askAt.compareAndSet(due, now + UNAVAILABLE_NANOS)) {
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
            if (status.isOk()) {
              current = offer;
            } else if (status.getCode() != Status.Code.UNIMPLEMENTED) {
              withdraw(RETRY_NANOS);
            }
          });
    }
  }
}
