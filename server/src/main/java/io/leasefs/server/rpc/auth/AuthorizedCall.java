package io.leasefs.server.rpc.auth;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.rpc.codec.Envelope;
import io.leasefs.common.rpc.codec.Methods;
import io.leasefs.common.rpc.codec.StatusMapper;
import io.leasefs.common.rpc.data.PayloadPool;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.server.security.AccessControl;
import java.util.Optional;

/**
 * A call from a known identity. It reaches its handler only if {@link AccessPolicy} and {@link
 * AccessControl} admit it, and ends early if the identity is revoked or its certificate expires.
 */
final class AuthorizedCall<Q, R> extends SimpleForwardingServerCall<Q, R>
    implements AccessControl.OpenCall {

  private final AccessInterceptor.Peer peer;
  private final Optional<Identity> caller;
  private final Optional<Identity> via;
  private final AccessControl access;
  private final CallAudit audit;
  private boolean ended; // guarded by this, because a revocation comes from another thread
  private volatile boolean aborted;

  AuthorizedCall(ServerCall<Q, R> call, AccessInterceptor.Peer peer, AccessControl access) {
    super(call);
    this.peer = peer;
    this.caller = Optional.of(peer.identity());
    this.via = peer.via();
    this.access = access;
    this.audit = new CallAudit(access, caller, via, call);
  }

  Listener<Q> start(ServerCallHandler<Q, R> handler, Metadata headers) {
    try {
      AccessPolicy.check(peer.identity(), getMethodDescriptor());
      via.ifPresent(access::check);
      access.admit(peer.identity(), this);
    } catch (LeaseFsException refusal) {
      abort(refusal);
    }
    if (!mayContinue()) {
      return new Listener<>() {};
    }
    try {
      return new CallerListener(Caller.callAs(caller, via, () -> handler.startCall(this, headers)));
    } catch (RuntimeException e) {
      end(Status.INTERNAL, new Metadata());
      throw e;
    }
  }

  private boolean mayContinue() {
    if (peer.hasExpired()) {
      abort(peer.expiredError());
    }
    return !aborted;
  }

  @Override
  public void abort(LeaseFsException reason) {
    aborted = true;
    StatusMapper.Closing closing =
        StatusMapper.toStatus(reason, Methods.name(getMethodDescriptor()));
    close(closing.status(), closing.trailers());
  }

  @Override
  public synchronized void sendHeaders(Metadata headers) {
    if (!ended) {
      super.sendHeaders(headers);
    }
  }

  @Override
  public synchronized void sendMessage(R message) {
    if (!ended) {
      audit.sent(message);
      super.sendMessage(message);
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (end(status, trailers)) {
      super.close(status, trailers);
    }
  }

  /** Returns false if the call had already ended. */
  private boolean end(Status status, Metadata trailers) {
    synchronized (this) {
      if (ended) {
        return false;
      }
      ended = true;
    }
    access.release(peer.identity(), this);
    audit.ended(status, trailers, aborted);
    return true;
  }

  /**
   * Runs the handler with {@link Caller} set. To the handler, an aborted call is a cancelled one.
   */
  private final class CallerListener extends Listener<Q> {
    private final Listener<Q> handler;

    CallerListener(Listener<Q> handler) {
      this.handler = handler;
    }

    @Override
    public void onMessage(Q message) {
      if (mayContinue()) {
        audit.received(message);
        Caller.runAs(caller, via, () -> handler.onMessage(message));
      } else if (message instanceof Envelope<?> envelope) {
        PayloadPool.release(envelope.payload());
      }
    }

    @Override
    public void onHalfClose() {
      if (mayContinue()) {
        Caller.runAs(caller, via, handler::onHalfClose);
      }
    }

    @Override
    public void onReady() {
      if (mayContinue()) {
        Caller.runAs(caller, via, handler::onReady);
      }
    }

    @Override
    public void onCancel() {
      end(Status.CANCELLED, new Metadata());
      handler.onCancel();
    }

    @Override
    public void onComplete() {
      // gRPC closes a call by itself if its message is malformed or too large.
      if (end(Status.CANCELLED, new Metadata()) || aborted) {
        handler.onCancel();
      } else {
        handler.onComplete();
      }
    }
  }
}
