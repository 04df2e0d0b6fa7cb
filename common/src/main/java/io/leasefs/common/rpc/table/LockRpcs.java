package io.leasefs.common.rpc.table;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.LockApi;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.common.rpc.codec.LockCodec;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.common.rpc.codec.RangeLockCodec;
import io.leasefs.common.rpc.table.MethodTable.Rpc;
import io.leasefs.proto.v1.AcquireLockRequest;
import io.leasefs.proto.v1.AcquireLockResponse;
import io.leasefs.proto.v1.GetLockRequest;
import io.leasefs.proto.v1.ListLocksRequest;
import io.leasefs.proto.v1.ListLocksResponse;
import io.leasefs.proto.v1.LockServiceGrpc;
import io.leasefs.proto.v1.LockSessionProto;
import io.leasefs.proto.v1.OpenLockSessionRequest;
import io.leasefs.proto.v1.RangeRequestProto;
import io.leasefs.proto.v1.ReleaseLockRequest;
import io.leasefs.proto.v1.RenewLockSessionResponse;
import io.leasefs.proto.v1.RevokeLockRequest;
import io.leasefs.proto.v1.TestRangeLockRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Both ends of each method of {@link LockApi}; see {@link MethodTable}. */
public interface LockRpcs extends LockApi {
  MethodTable<LockApi> TABLE =
      new MethodTable<>(LockServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ true);

  RemoteCalls calls();

  Rpc<OpenLockSessionRequest, SessionId> OPEN_SESSION =
      TABLE.add(
          LockServiceGrpc.getOpenLockSessionMethod(),
          Access.CLIENTS,
          (locks, request) ->
              locks.openLockSession(
                  request.getOwner(),
                  request.getTtlNanos(),
                  request.getDetached(),
                  LockCodec.client(request.getClient())),
          LockCodec::toProto,
          LockCodec::toModel);

  @Override
  default CompletableFuture<SessionId> openLockSession(
      String owner, long ttlNanos, boolean detached, Optional<ClientKey> client) {
    return OPEN_SESSION.call(calls(), LockCodec.open(owner, ttlNanos, detached, client));
  }

  Rpc<LockSessionProto, List<Long>> RENEW_SESSION =
      TABLE.add(
          LockServiceGrpc.getRenewLockSessionMethod(),
          Access.CLIENTS,
          (locks, request) ->
              locks.renewLockSession(
                  LockCodec.toModel(request), LockCodec.client(request.getClient())),
          revoked -> RenewLockSessionResponse.newBuilder().addAllRevoked(revoked).build(),
          RenewLockSessionResponse::getRevokedList);

  @Override
  default CompletableFuture<List<Long>> renewLockSession(
      SessionId session, Optional<ClientKey> client) {
    return RENEW_SESSION.call(calls(), LockCodec.renewal(session, client));
  }

  Rpc<LockSessionProto, Void> CLOSE_SESSION =
      TABLE.addVoid(
          LockServiceGrpc.getCloseLockSessionMethod(),
          Access.CLIENTS,
          (locks, request) -> locks.closeLockSession(LockCodec.toModel(request)));

  @Override
  default CompletableFuture<Void> closeLockSession(SessionId session) {
    return CLOSE_SESSION.call(calls(), LockCodec.toProto(session));
  }

  Rpc<AcquireLockRequest, Long> ACQUIRE =
      TABLE.add(
          LockServiceGrpc.getAcquireLockMethod(),
          Access.CLIENTS,
          (locks, request) ->
              locks.acquireLock(LockCodec.toModel(request.getRequest()), request.getWaitNanos()),
          token -> AcquireLockResponse.newBuilder().setToken(token).build(),
          AcquireLockResponse::getToken);

  @Override
  default CompletableFuture<Long> acquireLock(LockRequest request, long waitNanos) {
    return ACQUIRE.call(
        calls(),
        AcquireLockRequest.newBuilder()
            .setRequest(LockCodec.toProto(request))
            .setWaitNanos(waitNanos)
            .build(),
        waitNanos);
  }

  Rpc<ReleaseLockRequest, Void> RELEASE =
      TABLE.addVoid(
          LockServiceGrpc.getReleaseLockMethod(),
          Access.CLIENTS,
          (locks, request) ->
              locks.releaseLock(request.getName(), LockCodec.toModel(request.getClaim())));

  @Override
  default CompletableFuture<Void> releaseLock(String name, ClaimId claim) {
    return RELEASE.call(calls(), LockCodec.release(name, claim));
  }

  Rpc<RevokeLockRequest, Void> REVOKE =
      TABLE.addVoid(
          LockServiceGrpc.getRevokeLockMethod(),
          Access.CLIENTS.withAudit(),
          (locks, request) -> locks.revokeLock(request.getName(), request.getToken()));

  @Override
  default CompletableFuture<Void> revokeLock(String name, long token) {
    return REVOKE.call(calls(), LockCodec.revoke(name, token));
  }

  Rpc<RangeRequestProto, Optional<LockRange>> SET_RANGE =
      TABLE.add(
          LockServiceGrpc.getSetRangeLockMethod(),
          Access.CLIENTS,
          (locks, request) ->
              request.getDelegationSession() == 0
                  ? locks.setRangeLock(RangeLockCodec.toModel(request))
                  : locks.setDelegatedRangeLock(
                      new SessionId(request.getDelegationSession()),
                      RangeLockCodec.toModel(request)),
          RangeLockCodec::toProto,
          RangeLockCodec::toModel);

  @Override
  default CompletableFuture<Optional<LockRange>> setRangeLock(RangeRequest request) {
    return SET_RANGE.call(calls(), RangeLockCodec.toProto(request));
  }

  Rpc<TestRangeLockRequest, Optional<LockRange>> TEST_RANGE =
      TABLE.add(
          LockServiceGrpc.getTestRangeLockMethod(),
          Access.CLIENTS,
          (locks, request) ->
              request.getDelegationSession() == 0
                  ? locks.testRangeLock(
                      new SessionId(request.getSession()),
                      request.getName(),
                      RangeLockCodec.toModel(request.getRange()),
                      request.getWaitNanos())
                  : locks.testDelegatedRangeLock(
                      new SessionId(request.getDelegationSession()),
                      new SessionId(request.getSession()),
                      request.getName(),
                      RangeLockCodec.toModel(request.getRange())),
          RangeLockCodec::toProto,
          RangeLockCodec::toModel);

  @Override
  default CompletableFuture<Optional<LockRange>> testRangeLock(
      SessionId session, String name, LockRange range, long waitNanos) {
    return TEST_RANGE.call(
        calls(),
        TestRangeLockRequest.newBuilder()
            .setSession(session.value())
            .setName(name)
            .setRange(RangeLockCodec.toProto(range))
            .setWaitNanos(waitNanos)
            .build(),
        waitNanos);
  }

  @Override
  default CompletableFuture<Optional<LockRange>> setDelegatedRangeLock(
      SessionId delegations, RangeRequest request) {
    return SET_RANGE.call(
        calls(),
        RangeLockCodec.toProto(request).toBuilder()
            .setDelegationSession(delegations.value())
            .build());
  }

  @Override
  default CompletableFuture<Optional<LockRange>> testDelegatedRangeLock(
      SessionId delegations, SessionId session, String name, LockRange range) {
    return TEST_RANGE.call(
        calls(),
        TestRangeLockRequest.newBuilder()
            .setDelegationSession(delegations.value())
            .setSession(session.value())
            .setName(name)
            .setRange(RangeLockCodec.toProto(range))
            .build());
  }

  Rpc<GetLockRequest, Optional<LockStatus>> GET =
      TABLE.add(
          LockServiceGrpc.getGetLockMethod(),
          Access.CLIENTS,
          (locks, request) ->
              locks.getLock(request.getName(), request.getKnownToken(), request.getWaitNanos()),
          LockCodec::toProto,
          LockCodec::toModel);

  @Override
  default CompletableFuture<Optional<LockStatus>> getLock(
      String name, long knownToken, long waitNanos) {
    return GET.call(
        calls(),
        GetLockRequest.newBuilder()
            .setName(name)
            .setKnownToken(knownToken)
            .setWaitNanos(waitNanos)
            .build(),
        waitNanos);
  }

  Rpc<ListLocksRequest, List<LockStatus>> LIST =
      TABLE.add(
          LockServiceGrpc.getListLocksMethod(),
          Access.CLIENTS,
          (locks, request) -> locks.listLocks(request.getAfter(), request.getLimit()),
          page ->
              ListLocksResponse.newBuilder()
                  .addAllLocks(ProtoCodec.each(page, LockCodec::toProto))
                  .build(),
          response -> ProtoCodec.each(response.getLocksList(), LockCodec::toModel));

  @Override
  default CompletableFuture<List<LockStatus>> listLocks(String after, int limit) {
    return LIST.call(
        calls(), ListLocksRequest.newBuilder().setAfter(after).setLimit(limit).build());
  }
}
