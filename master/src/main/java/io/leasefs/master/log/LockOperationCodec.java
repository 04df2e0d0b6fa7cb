package io.leasefs.master.log;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.rpc.codec.LockCodec;
import io.leasefs.common.rpc.codec.RangeLockCodec;
import io.leasefs.common.security.Identity;
import io.leasefs.proto.v1.ChangeLocksProto;
import io.leasefs.proto.v1.LockChangeProto;
import io.leasefs.proto.v1.OpenLockSessionRequest;
import java.util.Optional;

/** The lock operations of {@link OperationCodec}. */
final class LockOperationCodec {
  private LockOperationCodec() {}

  static OpenLockSessionRequest toProto(Operation.OpenLockSession operation) {
    return LockCodec.open(
        operation.owner(), operation.ttlNanos(), operation.detached(), operation.client());
  }

  static ChangeLocksProto toProto(Operation.UpdateLocks operation) {
    ChangeLocksProto.Builder to =
        ChangeLocksProto.newBuilder()
            .setTerm(operation.term())
            .setWallMillis(operation.wallMillis());
    operation.updates().forEach(update -> to.addChanges(toProto(update)));
    return to.build();
  }

  private static LockChangeProto.Builder toProto(LockUpdate update) {
    LockChangeProto.Builder to = LockChangeProto.newBuilder();
    return switch (update) {
      case LockUpdate.Acquire c -> to.setAcquire(LockCodec.toProto(c.request()));
      case LockUpdate.Release c -> to.setRelease(LockCodec.release(c.name(), c.claim()));
      case LockUpdate.Revoke c -> to.setRevoke(LockCodec.revoke(c.name(), c.token()));
      case LockUpdate.SetRange c -> to.setSetRange(RangeLockCodec.toProto(c.request()));
      case LockUpdate.EndSession c -> to.setEndSession(c.session().value());
      case LockUpdate.SetClient c ->
          to.setSetClient(LockCodec.renewal(c.session(), Optional.of(c.client())));
      case LockUpdate.Elapsed c ->
          to.setElapsed(
              LockChangeProto.Elapsed.newBuilder()
                  .setSession(c.session().value())
                  .setNanos(c.nanos()));
    };
  }

  static Operation toModel(OpenLockSessionRequest from, Optional<Identity> creator) {
    return new Operation.OpenLockSession(
        from.getOwner(),
        from.getTtlNanos(),
        from.getDetached(),
        creator,
        LockCodec.client(from.getClient()));
  }

  static Operation toModel(ChangeLocksProto from) {
    return new Operation.UpdateLocks(
        from.getTerm(),
        from.getChangesList().stream().map(LockOperationCodec::toModel).toList(),
        from.getWallMillis());
  }

  private static LockUpdate toModel(LockChangeProto from) {
    return switch (from.getChangeCase()) {
      case ACQUIRE -> new LockUpdate.Acquire(LockCodec.toModel(from.getAcquire()));
      case RELEASE ->
          new LockUpdate.Release(
              from.getRelease().getName(), LockCodec.toModel(from.getRelease().getClaim()));
      case REVOKE -> new LockUpdate.Revoke(from.getRevoke().getName(), from.getRevoke().getToken());
      case SET_RANGE -> new LockUpdate.SetRange(RangeLockCodec.toModel(from.getSetRange()));
      case END_SESSION -> new LockUpdate.EndSession(new SessionId(from.getEndSession()));
      case SET_CLIENT ->
          new LockUpdate.SetClient(
              LockCodec.toModel(from.getSetClient()),
              new ClientKey(from.getSetClient().getClient()));
      case ELAPSED ->
          new LockUpdate.Elapsed(
              new SessionId(from.getElapsed().getSession()), from.getElapsed().getNanos());
      case CHANGE_NOT_SET -> throw new IllegalArgumentException("unknown kind of lock change");
    };
  }
}
