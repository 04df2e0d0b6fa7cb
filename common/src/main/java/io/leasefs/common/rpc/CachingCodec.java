package io.leasefs.common.rpc;

import io.leasefs.common.api.Caching;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.proto.v1.CacheHolderProto;
import io.leasefs.proto.v1.CacheLookupProto;
import io.leasefs.proto.v1.CacheRenewalProto;
import io.leasefs.proto.v1.CacheSessionProto;
import java.util.Optional;

/** Converts the messages of {@link Caching}. */
final class CachingCodec {
  private CachingCodec() {}

  static CacheSessionProto toProto(Caching.Session from) {
    return CacheSessionProto.newBuilder()
        .setId(from.id().value())
        .setClient(ProtoCodec.toProto(from.client()))
        .setTtlNanos(from.ttlNanos())
        .build();
  }

  static Caching.Session toModel(CacheSessionProto from) {
    return new Caching.Session(
        new SessionId(from.getId()), ProtoCodec.toModel(from.getClient()), from.getTtlNanos());
  }

  static CacheRenewalProto toProto(Caching.Renewal from) {
    return CacheRenewalProto.newBuilder()
        .setEnded(from.ended())
        .setRenewed(from.renewed())
        .addAllRevoked(ProtoCodec.each(from.revoked(), FilePath::text))
        .build();
  }

  static Caching.Renewal toModel(CacheRenewalProto from) {
    return new Caching.Renewal(
        from.getEnded(), from.getRenewed(), ProtoCodec.each(from.getRevokedList(), FilePath::new));
  }

  static CacheHolderProto toProto(Caching.Holder from) {
    return CacheHolderProto.newBuilder()
        .setClient(ProtoCodec.toProto(from.client()))
        .setName(from.name())
        .setLeases(from.leases())
        .setRevoked(from.revoked())
        .setInherited(from.inherited())
        .setRemainingNanos(from.remainingNanos())
        .build();
  }

  static Caching.Holder toModel(CacheHolderProto from) {
    return new Caching.Holder(
        ProtoCodec.toModel(from.getClient()),
        from.getName(),
        from.getLeases(),
        from.getRevoked(),
        from.getInherited(),
        from.getRemainingNanos());
  }

  static CacheLookupProto toProto(Caching.Lookup from) {
    CacheLookupProto.Builder to =
        CacheLookupProto.newBuilder().setLeased(from.leased()).setRevocations(from.revocations());
    from.found().ifPresent(layout -> to.setFound(ProtoCodec.toProto(layout)));
    return to.build();
  }

  static Caching.Lookup toModel(CacheLookupProto from) {
    return new Caching.Lookup(
        from.hasFound() ? Optional.of(ProtoCodec.toModel(from.getFound())) : Optional.empty(),
        from.getLeased(),
        from.getRevocations());
  }
}
