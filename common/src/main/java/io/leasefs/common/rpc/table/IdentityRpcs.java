package io.leasefs.common.rpc.table;

import io.leasefs.common.api.IdentityApi;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.common.rpc.codec.IdentityCodec;
import io.leasefs.common.security.Identity;
import io.leasefs.proto.v1.IdentityServiceGrpc;
import io.leasefs.proto.v1.ListRevokedRequest;
import io.leasefs.proto.v1.SetRevokedRequest;
import io.leasefs.proto.v1.WhoAmIRequest;
import io.leasefs.proto.v1.WhoAmIResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Both ends of each method of {@link IdentityApi}; see {@link MethodTable}. */
public final class IdentityRpcs implements IdentityApi {
  public static final MethodTable<IdentityApi> TABLE =
      new MethodTable<>(IdentityServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ false);

  private final RemoteCalls calls;

  IdentityRpcs(RemoteCalls calls) {
    this.calls = calls;
  }

  private static final MethodTable.Rpc<WhoAmIRequest, Optional<Identity>> WHO_AM_I =
      TABLE.add(
          IdentityServiceGrpc.getWhoAmIMethod(),
          Access.EVERYONE,
          (api, request) -> api.whoAmI(),
          caller -> {
            WhoAmIResponse.Builder response = WhoAmIResponse.newBuilder();
            caller.ifPresent(identity -> response.setIdentity(IdentityCodec.toProto(identity)));
            return response.build();
          },
          response -> IdentityCodec.toModel(response.getIdentity()));

  @Override
  public CompletableFuture<Optional<Identity>> whoAmI() {
    return WHO_AM_I.call(calls, WhoAmIRequest.getDefaultInstance());
  }

  private static final MethodTable.Rpc<SetRevokedRequest, Void> SET_REVOKED =
      TABLE.addVoid(
          IdentityServiceGrpc.getSetRevokedMethod(),
          Access.ADMINS.withAudit(),
          (api, request) -> api.setRevoked(request.getName(), request.getRevoked()));

  @Override
  public CompletableFuture<Void> setRevoked(String name, boolean revoked) {
    return SET_REVOKED.call(
        calls, SetRevokedRequest.newBuilder().setName(name).setRevoked(revoked).build());
  }

  private static final MethodTable.Rpc<ListRevokedRequest, RevocationList> LIST_REVOKED =
      TABLE.add(
          IdentityServiceGrpc.getListRevokedMethod(),
          Access.ADMINS_AND_SERVERS,
          (api, request) ->
              request.hasHeld()
                  ? api.offer(IdentityCodec.toModel(request.getHeld()))
                  : api.revoked(request.getKnownVersion()),
          IdentityCodec::toProto,
          IdentityCodec::toModel);

  @Override
  public CompletableFuture<RevocationList> revoked(long knownVersion) {
    return LIST_REVOKED.call(
        calls, ListRevokedRequest.newBuilder().setKnownVersion(knownVersion).build());
  }

  @Override
  public CompletableFuture<RevocationList> offer(RevocationList held) {
    return LIST_REVOKED.call(
        calls,
        ListRevokedRequest.newBuilder()
            .setKnownVersion(held.version())
            .setHeld(IdentityCodec.toProto(held))
            .build());
  }
}
