package io.leasefs.common.rpc.codec;

import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.ClientLease;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.proto.v1.AllowanceProto;
import io.leasefs.proto.v1.CacheHolderProto;
import io.leasefs.proto.v1.CacheListingProto;
import io.leasefs.proto.v1.CacheLookupProto;
import io.leasefs.proto.v1.CacheReleaseProto;
import io.leasefs.proto.v1.CacheRenewalProto;
import io.leasefs.proto.v1.CacheSessionProto;
import io.leasefs.proto.v1.CacheWriteFilesResponse;
import io.leasefs.proto.v1.ClientLeaseKindProto;
import io.leasefs.proto.v1.ClientLeaseProto;
import io.leasefs.proto.v1.ClientLeaseStateProto;
import io.leasefs.proto.v1.DelegationConditionProto;
import io.leasefs.proto.v1.DelegationSessionProto;
import io.leasefs.proto.v1.DemandProto;
import java.util.Optional;

/** Converts the messages of {@link Caching}. */
public final class CachingCodec {
  public static final EnumTable<ClientLease.Kind, ClientLeaseKindProto> KIND =
      new EnumTable<>(ClientLease.Kind.class, ClientLeaseKindProto.class, "CLIENT_LEASE_KIND_");
  private static final EnumTable<ClientLease.State, ClientLeaseStateProto> STATE =
      new EnumTable<>(ClientLease.State.class, ClientLeaseStateProto.class, "CLIENT_LEASE_STATE_");

  private static final EnumTable<Delegating.Demand, DemandProto> DEMAND =
      new EnumTable<>(Delegating.Demand.class, DemandProto.class, "DEMAND_");
  private static final EnumTable<Delegating.Condition, DelegationConditionProto> CONDITION =
      new EnumTable<>(
          Delegating.Condition.class, DelegationConditionProto.class, "DELEGATION_CONDITION_");

  private CachingCodec() {}

  public static CacheSessionProto toProto(Caching.Session from) {
    return CacheSessionProto.newBuilder()
        .setId(from.id().value())
        .setClient(ProtoCodec.toProto(from.client()))
        .setTtlNanos(from.ttlNanos())
        .setReleases(from.releases())
        .setCooperative(from.cooperative())
        .setKnowsAcls(from.knowsAcls())
        .build();
  }

  public static Caching.Session toModel(CacheSessionProto from) {
    return new Caching.Session(
        new SessionId(from.getId()),
        ProtoCodec.toModel(from.getClient()),
        from.getTtlNanos(),
        from.getReleases(),
        from.getCooperative(),
        from.getKnowsAcls());
  }

  public static CacheRenewalProto toProto(Caching.Renewal from) {
    return CacheRenewalProto.newBuilder()
        .setEnded(from.ended())
        .setRenewed(from.renewed())
        .addAllRevoked(ProtoCodec.each(from.revoked(), FilePath::text))
        .addAllDemands(ProtoCodec.each(from.demands(), DEMAND::toProto))
        .setAskedMillis(from.time().askedMillis())
        .setAnsweredMillis(from.time().answeredMillis())
        .build();
  }

  public static Caching.Renewal toModel(CacheRenewalProto from) {
    return new Caching.Renewal(
        from.getEnded(),
        from.getRenewed(),
        ProtoCodec.each(from.getRevokedList(), FilePath::new),
        ProtoCodec.each(from.getDemandsList(), DEMAND::toModel),
        new Delegating.LeaderTime(from.getAskedMillis(), from.getAnsweredMillis()));
  }

  public static CacheHolderProto toProto(Caching.Holder from) {
    return CacheHolderProto.newBuilder()
        .setClient(ProtoCodec.toProto(from.client()))
        .setName(from.name())
        .setLeases(from.leases())
        .setRevoked(from.revoked())
        .setInherited(from.inherited())
        .setRemainingNanos(from.remainingNanos())
        .setDelegates(from.delegates())
        .setDirectory(from.directory().map(FilePath::text).orElse(""))
        .build();
  }

  public static Caching.Holder toModel(CacheHolderProto from) {
    return new Caching.Holder(
        ProtoCodec.toModel(from.getClient()),
        from.getName(),
        from.getLeases(),
        from.getRevoked(),
        from.getInherited(),
        from.getRemainingNanos(),
        from.getDelegates(),
        optionalPath(from.getDirectory()));
  }

  public static ClientLeaseProto toProto(ClientLease from) {
    return ClientLeaseProto.newBuilder()
        .setKind(KIND.toProto(from.kind()))
        .setName(from.name())
        .setPath(from.path().map(FilePath::text).orElse(""))
        .setHolder(from.holder())
        .setSession(from.session().value())
        .setCount(from.count())
        .setState(STATE.toProto(from.state()))
        .setRemainingNanos(from.remainingNanos())
        .build();
  }

  public static ClientLease toModel(ClientLeaseProto from) {
    return new ClientLease(
        KIND.toModel(from.getKind()),
        from.getName(),
        optionalPath(from.getPath()),
        from.getHolder(),
        new SessionId(from.getSession()),
        from.getCount(),
        STATE.toModel(from.getState()),
        from.getRemainingNanos());
  }

  private static Optional<FilePath> optionalPath(String text) {
    return text.isEmpty() ? Optional.empty() : Optional.of(new FilePath(text));
  }

  public static DelegationSessionProto toProto(Delegating.Session from) {
    return DelegationSessionProto.newBuilder()
        .setLeases(toProto(from.leases()))
        .setFirstId(from.firstId().value())
        .setAskedMillis(from.time().askedMillis())
        .setAnsweredMillis(from.time().answeredMillis())
        .build();
  }

  public static Delegating.Session toModel(DelegationSessionProto from) {
    return new Delegating.Session(
        toModel(from.getLeases()),
        new FileId(from.getFirstId()),
        new Delegating.LeaderTime(from.getAskedMillis(), from.getAnsweredMillis()));
  }

  public static CacheListingProto toProto(Caching.Listing from) {
    return CacheListingProto.newBuilder()
        .setDirectory(toProto(from.directory()))
        .addAllEntries(ProtoCodec.each(from.entries(), CachingCodec::toProto))
        .build();
  }

  public static Caching.Listing toModel(CacheListingProto from) {
    return new Caching.Listing(
        toModel(from.getDirectory()),
        ProtoCodec.each(from.getEntriesList(), CachingCodec::toModel));
  }

  public static CacheReleaseProto toProto(Caching.Release from) {
    return CacheReleaseProto.newBuilder()
        .setSession(toProto(from.session()))
        .addAllReleased(ProtoCodec.each(from.released(), FilePath::text))
        .addAllWanted(ProtoCodec.each(from.wanted(), FilePath::text))
        .build();
  }

  public static Caching.Release toModel(CacheReleaseProto from) {
    return new Caching.Release(
        toModel(from.getSession()),
        ProtoCodec.each(from.getReleasedList(), FilePath::new),
        ProtoCodec.each(from.getWantedList(), FilePath::new));
  }

  public static CacheWriteFilesResponse toProto(Caching.FilesWritten from) {
    return CacheWriteFilesResponse.newBuilder()
        .setResult(SmallFilesCodec.toProto(from.result()))
        .addAllLookups(ProtoCodec.each(from.lookups(), CachingCodec::toProto))
        .build();
  }

  public static Caching.FilesWritten toModel(CacheWriteFilesResponse from) {
    return new Caching.FilesWritten(
        SmallFilesCodec.toModel(from.getResult()),
        ProtoCodec.each(from.getLookupsList(), CachingCodec::toModel));
  }

  public static CacheLookupProto toProto(Caching.Lookup from) {
    CacheLookupProto.Builder to =
        CacheLookupProto.newBuilder()
            .setLeased(from.leased())
            .setRevocations(from.revocations())
            .addAllConditions(ProtoCodec.each(from.conditions(), CONDITION::toProto));
    from.found().ifPresent(layout -> to.setFound(ProtoCodec.toProto(layout)));
    from.readToken().ifPresent(token -> to.setReadToken(TokenCodec.toProto(token)));
    return to.build();
  }

  public static Caching.Lookup toModel(CacheLookupProto from) {
    return new Caching.Lookup(
        optional(from.hasFound(), from.getFound(), ProtoCodec::toModel),
        from.getLeased(),
        from.getRevocations(),
        ProtoCodec.each(from.getConditionsList(), CONDITION::toModel),
        optional(from.hasReadToken(), from.getReadToken(), TokenCodec::toModel));
  }

  public static AllowanceProto toProto(Delegating.Allowance from) {
    return AllowanceProto.newBuilder().setBytes(from.bytes()).setFiles(from.files()).build();
  }

  public static Delegating.Allowance toModel(AllowanceProto from) {
    return new Delegating.Allowance(from.getBytes(), from.getFiles());
  }
}
