package io.leasefs.server.rpc.direct;

import io.leasefs.common.api.ChunkTokens;
import io.leasefs.common.api.DirectReads.ChunkRange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.proto.v1.DirectReadServiceGrpc;
import io.leasefs.server.rpc.auth.AccessInterceptor;
import io.leasefs.server.rpc.auth.AccessPolicy;
import io.leasefs.server.security.AccessControl;
import io.leasefs.server.security.AuditEvent;
import io.leasefs.server.security.TokenVerifier;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes one secure direct-read connection and audits its refusals, as {@code AuthorizedCall}
 * and {@code TokenCheck} do for a gRPC read. The connection counts as one open call.
 */
final class DirectReadCaller implements AccessControl.OpenCall {
  private static final String ACTION = "DirectRead";

  private final AccessControl access;
  private final TokenVerifier tokens;
  private final String address;
  private final Runnable disconnect;
  private final AtomicBoolean aborted = new AtomicBoolean();
  private volatile AccessInterceptor.@Nullable Peer peer;

  DirectReadCaller(
      AccessControl access, TokenVerifier tokens, String address, Runnable disconnect) {
    this.access = access;
    this.tokens = tokens;
    this.address = address;
    this.disconnect = disconnect;
  }

  /** Fails unless the holder of this verified certificate may use the port. */
  void admit(X509Certificate certificate) throws IOException {
    try {
      AccessInterceptor.Peer known = AccessInterceptor.Peer.of(certificate);
      peer = known;
      AccessPolicy.check(known.identity(), DirectReadServiceGrpc.getOfferMethod());
      access.admit(known.identity(), this);
    } catch (LeaseFsException refusal) {
      abort(refusal);
    }
    checkStillAdmitted();
  }

  /** Whether the token allows this read. Fails if the caller may no longer use the port. */
  boolean mayRead(ChunkRange range, String accessToken) throws IOException {
    Identity caller = checkStillAdmitted();
    if (caller.role() == Role.CHUNKSERVER) {
      return true; // Peers hold the signing keys, so a token would prove nothing.
    }
    long length = range.end() - range.offset();
    try {
      // Even an empty range needs READ, because the reply confirms the checksum.
      tokens.verify(
          caller.name(),
          accessToken,
          List.of(new ChunkTokens.Request(ChunkTokens.Access.READ, range.chunk())));
      return true;
    } catch (LeaseFsException refusal) {
      if (refusal.reason() != ErrorReason.STALE_TOKEN) {
        audit(
            Map.of("chunk", range.chunk().value(), "offset", range.offset(), "lengthBytes", length),
            refusal);
      }
      return false;
    }
  }

  private Identity checkStillAdmitted() throws IOException {
    AccessInterceptor.Peer known = peer;
    if (known != null && known.hasExpired()) {
      abort(known.expiredError());
    }
    if (known == null || aborted.get()) {
      throw new IOException("the caller was refused");
    }
    return known.identity();
  }

  @Override
  public void abort(LeaseFsException reason) {
    if (aborted.compareAndSet(false, true)) {
      if (reason.code() != ErrorCode.STARTING) {
        audit(Map.of(), reason);
      }
      disconnect.run();
    }
  }

  /** Ends the open call. */
  void release() {
    identity().ifPresent(caller -> access.release(caller, this));
  }

  private Optional<Identity> identity() {
    return Optional.ofNullable(peer).map(AccessInterceptor.Peer::identity);
  }

  private void audit(Map<String, ?> request, LeaseFsException refusal) {
    String reason = Objects.requireNonNullElse(refusal.getMessage(), "");
    access.audit(
        new AuditEvent(identity(), address, ACTION, request, refusal.code().name(), reason));
  }
}
