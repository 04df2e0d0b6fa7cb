package io.leasefs.common.rpc.channel;

import com.google.common.net.InetAddresses;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.codec.CallHeaders;
import io.leasefs.common.rpc.codec.StatusMapper;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.rpc.tls.TlsFailures;
import io.leasefs.proto.v1.BatchServiceGrpc;
import io.leasefs.proto.v1.ChunkServiceGrpc;
import io.leasefs.proto.v1.DiagnosticsServiceGrpc;
import io.leasefs.proto.v1.DirectCallServiceGrpc;
import io.leasefs.proto.v1.DirectReadServiceGrpc;
import io.leasefs.proto.v1.MirrorServiceGrpc;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The channel to one address. It is replaced, and its host name resolved again, after a failed
 * attempt, a lost connection, a new certificate or an answer from the wrong server. Thread-safe;
 * never blocks.
 */
public final class Connection extends Channel {
  /** Headers that say which server a call is meant for; see {@code ServerIdentity}. */
  static final CallOptions.Key<Metadata> CALLEE = CallOptions.Key.create("callee");

  /** The right server may lack these, because it is older or has them disabled. */
  private static final Set<String> OPTIONAL_SERVICES =
      Set.of(
          BatchServiceGrpc.SERVICE_NAME,
          DirectCallServiceGrpc.SERVICE_NAME,
          DirectReadServiceGrpc.SERVICE_NAME,
          DiagnosticsServiceGrpc.SERVICE_NAME,
          MirrorServiceGrpc.SERVICE_NAME);

  private static final Logger log = LoggerFactory.getLogger(Connection.class);

  private final ServerAddress address;
  private final boolean byName;
  private final @Nullable Tls tls;
  private final Supplier<ManagedChannel> opener;
  private final AtomicBoolean warned = new AtomicBoolean();

  /** Services that have answered here: if one disappears, the address was not mistyped. */
  private final Set<String> servicesSeen = ConcurrentHashMap.newKeySet();

  // Guarded by this.
  private ManagedChannel channel;
  private long tlsVersion;
  private boolean used;
  private boolean stale;
  private boolean failing;
  private boolean closed;

  Connection(ServerAddress address, @Nullable Tls tls, Supplier<ManagedChannel> opener) {
    this.tls = tls;
    this.tlsVersion = tls == null ? 0 : tls.version();
    this.address = address;
    this.byName = !InetAddresses.isInetAddress(address.host());
    this.opener = opener;
    this.channel = opener.get();
  }

  @Override
  public String authority() {
    return address.toString();
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    ManagedChannel current = current();
    return new SimpleForwardingClientCall<>(current.newCall(method, options)) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        Metadata callee = options.getOption(CALLEE);
        if (callee != null) {
          headers.merge(callee);
        }
        super.start(new Outcome<>(listener, current, method, callee != null), headers);
      }
    };
  }

  private ManagedChannel current() {
    ManagedChannel old;
    ManagedChannel fresh;
    synchronized (this) {
      ConnectivityState state = channel.getState(false);
      boolean moved = byName && (stale || (used && state == ConnectivityState.IDLE));
      boolean failed = failing || state == ConnectivityState.TRANSIENT_FAILURE;
      long newestTls = tls == null ? 0 : tls.version();
      if (closed || !(moved || failed || newestTls != tlsVersion)) {
        return channel;
      }
      old = channel;
      fresh = opener.get();
      channel = fresh;
      tlsVersion = newestTls;
      used = false;
      stale = false;
      failing = false;
    }
    old.shutdown(); // outside the lock: it may run callbacks
    return fresh;
  }

  /** Makes the next call resolve the host name again. Calls in progress continue. */
  public synchronized void resolveAgain() {
    stale = true;
  }

  private synchronized void callEnded(ManagedChannel on, boolean suspect) {
    if (on.equals(channel)) {
      used = true;
      stale |= suspect;
    }
  }

  /**
   * When an attempt to connect fails, gRPC first fails the waiting calls, and only then changes the
   * channel's state. A call in between would get the old error without a new attempt.
   */
  private synchronized void callWasUnavailable(ManagedChannel on) {
    failing |= on.equals(channel) && channel.getState(false) == ConnectivityState.CONNECTING;
  }

  synchronized boolean isDisconnected() {
    ConnectivityState state = channel.getState(false);
    return used
        && (state == ConnectivityState.IDLE || state == ConnectivityState.TRANSIENT_FAILURE);
  }

  void close() {
    ManagedChannel last;
    synchronized (this) {
      closed = true;
      last = channel;
    }
    last.shutdownNow();
  }

  private final class Outcome<R> extends SimpleForwardingClientCallListener<R> {
    private final ManagedChannel on;
    private final String service;
    private final boolean optional;
    private final boolean namesCallee;

    Outcome(
        ClientCall.Listener<R> listener,
        ManagedChannel on,
        MethodDescriptor<?, ?> method,
        boolean namesCallee) {
      super(listener);
      this.on = on;
      this.service = String.valueOf(method.getServiceName());
      this.optional =
          OPTIONAL_SERVICES.contains(service) || method.equals(ChunkServiceGrpc.getProbeMethod());
      this.namesCallee = namesCallee;
    }

    @Override
    public void onHeaders(Metadata headers) {
      servicesSeen.add(service);
      warned.set(false);
      super.onHeaders(headers);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (status.getCode() == Status.Code.UNAVAILABLE) {
        callWasUnavailable(on);
      }
      if (status.getCode() == Status.Code.UNIMPLEMENTED && optional) {
        callEnded(on, false);
        super.onClose(status, trailers);
        return;
      }
      LeaseFsException refusal =
          status.isOk() || !trailers.keys().isEmpty()
              ? null
              : TlsFailures.explain(tls, status.getDescription(), status.getCause()).orElse(null);
      if (refusal != null) {
        // Retriable, because another master or replica may have a valid certificate.
        callEnded(on, true);
        super.onClose(Status.UNAVAILABLE.withCause(refusal), trailers);
        return;
      }
      boolean misdirected = trailers.containsKey(CallHeaders.MISDIRECTED);
      callEnded(on, misdirected || StatusMapper.suggestsWrongServer(status, trailers));
      if (misdirected && (namesCallee || servicesSeen.contains(service))) {
        if (!warned.getAndSet(true)) {
          log.warn("wrong server at address={} reason=\"{}\"", address, status.getDescription());
        }
        super.onClose(Status.UNAVAILABLE.withDescription(status.getDescription()), trailers);
      } else {
        super.onClose(status, trailers);
      }
    }
  }
}
