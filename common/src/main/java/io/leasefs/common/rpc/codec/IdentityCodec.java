package io.leasefs.common.rpc.codec;

import io.leasefs.common.api.IdentityApi.Revocation;
import io.leasefs.common.api.IdentityApi.RevocationList;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.proto.v1.IdentityProto;
import io.leasefs.proto.v1.ListRevokedResponse;
import io.leasefs.proto.v1.RevocationProto;
import java.util.Optional;

/** Converts the messages of {@code identities.proto}. */
public final class IdentityCodec {
  private IdentityCodec() {}

  public static IdentityProto toProto(Identity identity) {
    return IdentityProto.newBuilder()
        .setName(identity.name())
        .setRole(identity.role().toString())
        .addAllGroups(identity.groups())
        .build();
  }

  public static ListRevokedResponse toProto(RevocationList list) {
    ListRevokedResponse.Builder to = ListRevokedResponse.newBuilder().setVersion(list.version());
    for (Revocation entry : list.entries()) {
      to.addEntries(
          RevocationProto.newBuilder()
              .setName(entry.name())
              .setRevokedMillis(entry.revokedMillis()));
    }
    return to.build();
  }

  /** Empty for a field that is not set. */
  public static Optional<Identity> toModel(IdentityProto from) {
    return from.getName().isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Identity(from.getName(), Role.parse(from.getRole()), from.getGroupsList()));
  }

  public static RevocationList toModel(ListRevokedResponse from) {
    return new RevocationList(
        from.getVersion(),
        ProtoCodec.each(
            from.getEntriesList(),
            entry -> new Revocation(entry.getName(), entry.getRevokedMillis())));
  }
}
