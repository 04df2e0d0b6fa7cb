package io.leasefs.common.rpc.codec;

import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.LockApi.ClaimId;
import io.leasefs.common.api.LockApi.LockRequest;
import io.leasefs.common.api.LockApi.LockStatus;
import io.leasefs.common.model.SessionId;
import io.leasefs.proto.v1.ClaimIdProto;
import io.leasefs.proto.v1.GetLockResponse;
import io.leasefs.proto.v1.LockRequestProto;
import io.leasefs.proto.v1.LockSessionProto;
import io.leasefs.proto.v1.LockStatusProto;
import io.leasefs.proto.v1.OpenLockSessionRequest;
import io.leasefs.proto.v1.ReleaseLockRequest;
import io.leasefs.proto.v1.RevokeLockRequest;
import java.util.Optional;

/** Converts the lock messages, for RPCs and for the master's log. */
public final class LockCodec {
  private LockCodec() {}

  public static OpenLockSessionRequest open(
      String owner, long ttlNanos, boolean detached, Optional<ClientKey> client) {
    return OpenLockSessionRequest.newBuilder()
        .setOwner(owner)
        .setTtlNanos(ttlNanos)
        .setDetached(detached)
        .setClient(client.map(ClientKey::value).orElse(0L))
        .build();
  }

  public static LockSessionProto renewal(SessionId session, Optional<ClientKey> client) {
    return LockSessionProto.newBuilder()
        .setSession(session.value())
        .setClient(client.map(ClientKey::value).orElse(0L))
        .build();
  }

  public static Optional<ClientKey> client(long value) {
    return value == 0 ? Optional.empty() : Optional.of(new ClientKey(value));
  }

  public static ReleaseLockRequest release(String name, ClaimId claim) {
    return ReleaseLockRequest.newBuilder().setName(name).setClaim(toProto(claim)).build();
  }

  public static RevokeLockRequest revoke(String name, long token) {
    return RevokeLockRequest.newBuilder().setName(name).setToken(token).build();
  }

  public static LockSessionProto toProto(SessionId session) {
    return LockSessionProto.newBuilder().setSession(session.value()).build();
  }

  public static ClaimIdProto toProto(ClaimId claim) {
    return ClaimIdProto.newBuilder()
        .setSession(claim.session().value())
        .setNumber(claim.number())
        .build();
  }

  public static LockRequestProto toProto(LockRequest request) {
    return LockRequestProto.newBuilder()
        .setClaim(toProto(request.claim()))
        .setName(request.name())
        .setValue(request.value())
        .setQueue(request.queue())
        .build();
  }

  public static LockStatusProto toProto(LockStatus lock) {
    return LockStatusProto.newBuilder()
        .setName(lock.name())
        .setToken(lock.token())
        .setOwner(lock.owner())
        .setValue(lock.value())
        .setTtlNanos(lock.ttlNanos())
        .setRemainingNanos(lock.remainingNanos())
        .setAcquiredMillis(lock.acquiredMillis())
        .setWaiters(lock.waiters())
        .build();
  }

  public static GetLockResponse toProto(Optional<LockStatus> lock) {
    GetLockResponse.Builder response = GetLockResponse.newBuilder();
    lock.ifPresent(held -> response.setLock(toProto(held)));
    return response.build();
  }

  public static SessionId toModel(LockSessionProto from) {
    return new SessionId(from.getSession());
  }

  public static ClaimId toModel(ClaimIdProto from) {
    return new ClaimId(new SessionId(from.getSession()), from.getNumber());
  }

  public static LockRequest toModel(LockRequestProto from) {
    return new LockRequest(
        toModel(from.getClaim()), from.getName(), from.getValue(), from.getQueue());
  }

  public static LockStatus toModel(LockStatusProto from) {
    return new LockStatus(
        from.getName(),
        from.getToken(),
        from.getOwner(),
        from.getValue(),
        from.getTtlNanos(),
        from.getRemainingNanos(),
        from.getAcquiredMillis(),
        from.getWaiters());
  }

  public static Optional<LockStatus> toModel(GetLockResponse from) {
    return optional(from.hasLock(), from.getLock(), LockCodec::toModel);
  }
}
