package io.leasefs.master.log;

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
    return LockCodec.open(operation.owner(), operation.ttlNanos(), operation.detached());
  }

  static ChangeLocksProto toProto(Operation.ChangeLocks operation) {
    ChangeLocksProto.Builder to =
        ChangeLocksProto.newBuilder()
            .setTerm(operation.term())
            .setWallMillis(operation.wallMillis());
    operation.changes().forEach(change -> to.addChanges(toProto(change)));
    return to.build();
  }

  private static LockChangeProto.Builder toProto(LockChange change) {
    LockChangeProto.Builder to = LockChangeProto.newBuilder();
    return switch (change) {
      case LockChange.Acquire c -> to.setAcquire(LockCodec.toProto(c.request()));
      case LockChange.Release c -> to.setRelease(LockCodec.release(c.name(), c.claim()));
      case LockChange.Revoke c -> to.setRevoke(LockCodec.revoke(c.name(), c.token()));
      case LockChange.SetRange c -> to.setSetRange(RangeLockCodec.toProto(c.request()));
      case LockChange.EndSession c -> to.setEndSession(c.session().value());
      case LockChange.Elapsed c ->
          to.setElapsed(
              LockChangeProto.Elapsed.newBuilder()
                  .setSession(c.session().value())
                  .setNanos(c.nanos()));
    };
  }

  static Operation toModel(OpenLockSessionRequest from, Optional<Identity> creator) {
    return new Operation.OpenLockSession(
        from.getOwner(), from.getTtlNanos(), from.getDetached(), creator);
  }

  static Operation toModel(ChangeLocksProto from) {
    return new Operation.ChangeLocks(
        from.getTerm(),
        from.getChangesList().stream().map(LockOperationCodec::toModel).toList(),
        from.getWallMillis());
  }

  private static LockChange toModel(LockChangeProto from) {
    return switch (from.getChangeCase()) {
      case ACQUIRE -> new LockChange.Acquire(LockCodec.toModel(from.getAcquire()));
      case RELEASE ->
          new LockChange.Release(
              from.getRelease().getName(), LockCodec.toModel(from.getRelease().getClaim()));
      case REVOKE -> new LockChange.Revoke(from.getRevoke().getName(), from.getRevoke().getToken());
      case SET_RANGE -> new LockChange.SetRange(RangeLockCodec.toModel(from.getSetRange()));
      case END_SESSION -> new LockChange.EndSession(new SessionId(from.getEndSession()));
      case ELAPSED ->
          new LockChange.Elapsed(
              new SessionId(from.getElapsed().getSession()), from.getElapsed().getNanos());
      case CHANGE_NOT_SET -> throw new IllegalArgumentException("unknown kind of lock change");
    };
  }
}
