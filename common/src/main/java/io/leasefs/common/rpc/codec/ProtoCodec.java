package io.leasefs.common.rpc.codec;

import com.google.protobuf.ByteString;
import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.api.MastersApi.BackupStatus;
import io.leasefs.common.api.MastersApi.Vitals;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkOrigin;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.Lineage;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.proto.v1.BackupStatusProto;
import io.leasefs.proto.v1.ChunkLayoutProto;
import io.leasefs.proto.v1.ChunkSealProto;
import io.leasefs.proto.v1.ChunkSpecProto;
import io.leasefs.proto.v1.ClientIdProto;
import io.leasefs.proto.v1.ClusterEventProto;
import io.leasefs.proto.v1.ConfigurationProto;
import io.leasefs.proto.v1.DurabilityProto;
import io.leasefs.proto.v1.EndpointsProto;
import io.leasefs.proto.v1.ErrorCodeProto;
import io.leasefs.proto.v1.EventFieldProto;
import io.leasefs.proto.v1.EventKindProto;
import io.leasefs.proto.v1.FileLayoutProto;
import io.leasefs.proto.v1.FileStatusProto;
import io.leasefs.proto.v1.LeaseGrantProto;
import io.leasefs.proto.v1.LineageProto;
import io.leasefs.proto.v1.LocalityProto;
import io.leasefs.proto.v1.LocationProto;
import io.leasefs.proto.v1.MasterVitalsProto;
import io.leasefs.proto.v1.MemberProto;
import io.leasefs.proto.v1.PeerAddressProto;
import io.leasefs.proto.v1.PublicationProto;
import io.leasefs.proto.v1.QuotaProto;
import io.leasefs.proto.v1.ReleaseProto;
import io.leasefs.proto.v1.RenameModeProto;
import io.leasefs.proto.v1.RequestIdProto;
import io.leasefs.proto.v1.ServerAddressProto;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Converts the values of {@code common.model}. For an invalid value, {@code toModel} throws {@link
 * IllegalArgumentException}, or a {@code LeaseFsException} with INVALID_ARGUMENT or INVALID_PATH.
 */
public final class ProtoCodec {

  static final EnumTable<EventKind, EventKindProto> EVENT_KIND =
      new EnumTable<>(EventKind.class, EventKindProto.class, "EVENT_KIND_");
  private static final EnumTable<ErrorCode, ErrorCodeProto> ERROR_CODE =
      new EnumTable<>(ErrorCode.class, ErrorCodeProto.class, "ERROR_CODE_");

  private static final EnumTable<RenameMode, RenameModeProto> RENAME_MODE =
      new EnumTable<>(RenameMode.class, RenameModeProto.class, "RENAME_MODE_");

  private ProtoCodec() {}

  public static RenameModeProto toProto(RenameMode value) {
    return RENAME_MODE.toProto(value);
  }

  public static RenameMode toModel(RenameModeProto from) {
    return RENAME_MODE.toModel(from);
  }

  public static <A, B> List<B> each(List<A> values, Function<? super A, ? extends B> translation) {
    List<B> result = new ArrayList<>(values.size());
    for (A value : values) {
      result.add(translation.apply(value));
    }
    return result;
  }

  /** Translates an optional field, given the results of its {@code has} and {@code get} methods. */
  public static <A, B> Optional<B> optional(
      boolean present, A value, Function<? super A, ? extends B> translation) {
    return present ? Optional.of(translation.apply(value)) : Optional.empty();
  }

  /** A message that can hold ON_CLOSE has a flag for it, which older peers ignore. */
  public static DurabilityProto toProto(Durability value) {
    return value == Durability.SYNCED
        ? DurabilityProto.DURABILITY_SYNCED
        : DurabilityProto.DURABILITY_REPLICATED;
  }

  public static Durability toModel(DurabilityProto value) {
    return switch (value) {
      case DURABILITY_REPLICATED -> Durability.REPLICATED;
      case DURABILITY_SYNCED -> Durability.SYNCED;
      case DURABILITY_UNSPECIFIED, UNRECOGNIZED ->
          throw LeaseFsException.invalid("unknown or missing Durability in a message");
    };
  }

  /** ON_CLOSE travels as REPLICATED, with a flag that distinguishes the two. */
  public static Durability toModel(DurabilityProto value, boolean onClose) {
    Durability durability = toModel(value);
    return onClose && durability == Durability.REPLICATED ? Durability.ON_CLOSE : durability;
  }

  public static ErrorCodeProto toProto(ErrorCode value) {
    return ERROR_CODE.toProto(value);
  }

  public static ErrorCode toModel(ErrorCodeProto value) {
    return ERROR_CODE.toModel(value);
  }

  public static ServerAddressProto toProto(ServerAddress value) {
    return ServerAddressProto.newBuilder().setHost(value.host()).setPort(value.port()).build();
  }

  public static ServerAddress toModel(ServerAddressProto value) {
    return new ServerAddress(value.getHost(), value.getPort());
  }

  public static LineageProto toProto(Lineage lineage) {
    return LineageProto.newBuilder()
        .setConfirmed(lineage.confirmed())
        .setMark(lineage.mark())
        .setRestored(lineage.restored())
        .build();
  }

  public static Lineage toModel(LineageProto lineage) {
    return new Lineage(lineage.getConfirmed(), lineage.getMark(), lineage.getRestored());
  }

  public static EndpointsProto toProto(Endpoints value) {
    return EndpointsProto.newBuilder()
        .setInternal(toProto(value.internal()))
        .setExternal(toProto(value.external()))
        .build();
  }

  public static Endpoints toModel(EndpointsProto value) {
    return new Endpoints(toModel(value.getInternal()), toModel(value.getExternal()));
  }

  public static ClientIdProto toProto(ClientId value) {
    return ClientIdProto.newBuilder().setHigh(value.high()).setLow(value.low()).build();
  }

  public static ClientId toModel(ClientIdProto value) {
    return new ClientId(value.getHigh(), value.getLow());
  }

  public static RequestIdProto toProto(RequestId value) {
    return RequestIdProto.newBuilder()
        .setClient(toProto(value.client()))
        .setSequence(value.sequence())
        .setFloor(value.floor())
        .setNewestForgetting(value.newestForgetting())
        .build();
  }

  public static PublicationProto toProto(Publication value) {
    PublicationProto.Builder builder =
        PublicationProto.newBuilder().setTarget(value.target().text()).setReplace(value.replace());
    value.modifiedMillis().ifPresent(builder::setModifiedMillis);
    if (!value.options().isNone()) {
      builder.setOptions(DetailsCodec.toProto(value.options()));
    }
    return builder.build();
  }

  public static Publication toModel(PublicationProto value) {
    return new Publication(
        new FilePath(value.getTarget()),
        value.getReplace(),
        value.hasModifiedMillis() ? Optional.of(value.getModifiedMillis()) : Optional.empty(),
        DetailsCodec.toModel(value.getOptions()));
  }

  public static RequestId toModel(RequestIdProto value) {
    return new RequestId(
        toModel(value.getClient()),
        value.getSequence(),
        value.getFloor(),
        value.getNewestForgetting());
  }

  public static ChunkSpecProto toProto(ChunkSpec value) {
    return ChunkSpecProto.newBuilder()
        .setHandle(value.handle().value())
        .setFile(value.file().value())
        .setCapacityBytes(Math.max(ChunkSpec.MIN_CAPACITY, value.capacityBytes()))
        .setSmallCapacityBytes(
            value.capacityBytes() < ChunkSpec.MIN_CAPACITY ? value.capacityBytes() : 0)
        .setOrigin(
            value.origin().isEmpty()
                ? ByteString.EMPTY
                : ByteString.copyFrom(value.origin().toBytes()))
        .setDurability(toProto(value.durability()))
        .build();
  }

  public static ChunkSpec toModel(ChunkSpecProto value) {
    return new ChunkSpec(
        new ChunkHandle(value.getHandle()),
        new FileId(value.getFile()),
        value.getSmallCapacityBytes() != 0
            ? value.getSmallCapacityBytes()
            : value.getCapacityBytes(),
        toModel(value.getDurability()),
        ChunkOrigin.of(value.getOrigin().toByteArray()));
  }

  public static ChunkSealProto toProto(ChunkSeal value) {
    return ChunkSealProto.newBuilder()
        .setSerial(value.serial())
        .setLengthBytes(value.lengthBytes())
        .setChecksum(value.checksum())
        .build();
  }

  public static ChunkSeal toModel(ChunkSealProto value) {
    return new ChunkSeal(value.getSerial(), value.getLengthBytes(), value.getChecksum());
  }

  public static MemberProto toProto(Member value) {
    return MemberProto.newBuilder()
        .setServer(value.server().name())
        .setDisk(value.disk().text())
        .setReplica(value.replica().value())
        .build();
  }

  public static Member toModel(MemberProto value) {
    return new Member(
        new ServerId(value.getServer()),
        new DiskId(value.getDisk()),
        new ReplicaId(value.getReplica()));
  }

  public static ConfigurationProto toProto(Configuration value) {
    ConfigurationProto.Builder builder =
        ConfigurationProto.newBuilder()
            .setVersion(value.version())
            .addAllMembers(each(value.members(), ProtoCodec::toProto))
            .setFirstSerial(value.firstSerial());
    value.primary().ifPresent(primary -> builder.setPrimary(primary.name()));
    return builder.build();
  }

  public static Configuration toModel(ConfigurationProto value) {
    return new Configuration(
        value.getVersion(),
        optional(value.hasPrimary(), value.getPrimary(), ServerId::new),
        each(value.getMembersList(), ProtoCodec::toModel),
        value.getFirstSerial());
  }

  public static LocationProto toProto(Location value) {
    return LocationProto.newBuilder()
        .setMember(toProto(value.member()))
        .setAddress(toProto(value.address()))
        .setRack(value.rack())
        .setSlow(value.slow())
        .build();
  }

  public static Location toModel(LocationProto value) {
    return new Location(
        toModel(value.getMember()), toModel(value.getAddress()), value.getRack(), value.getSlow());
  }

  public static LocalityProto toProto(Locality value) {
    return LocalityProto.newBuilder()
        .addAllHostNames(value.hostNames())
        .setRack(value.rack())
        .build();
  }

  public static Locality toModel(LocalityProto value) {
    return new Locality(value.getHostNamesList(), value.getRack());
  }

  public static ChunkLayoutProto toProto(ChunkLayout value) {
    ChunkLayoutProto.Builder builder =
        ChunkLayoutProto.newBuilder()
            .setSpec(toProto(value.spec()))
            .setIndex(value.index())
            .setFileOffset(value.fileOffset())
            .setConfiguration(toProto(value.configuration()))
            .addAllLocations(each(value.locations(), ProtoCodec::toProto))
            .setRecovering(value.recovering())
            .addAllFallbacks(each(value.fallbacks(), ProtoCodec::toProto))
            .setToken(value.token());
    value.seal().ifPresent(seal -> builder.setSeal(toProto(seal)));
    return builder.build();
  }

  public static ChunkLayout toModel(ChunkLayoutProto value) {
    return new ChunkLayout(
        toModel(value.getSpec()),
        value.getIndex(),
        value.getFileOffset(),
        toModel(value.getConfiguration()),
        each(value.getLocationsList(), ProtoCodec::toModel),
        optional(value.hasSeal(), value.getSeal(), ProtoCodec::toModel),
        value.getToken(),
        value.getRecovering(),
        each(value.getFallbacksList(), ProtoCodec::toModel));
  }

  public static LeaseGrantProto toProto(LeaseGrant value) {
    return LeaseGrantProto.newBuilder()
        .setSpec(toProto(value.spec()))
        .setFenceFloor(value.fenceFloor())
        .setFixedLength(value.fixedLength())
        .setToken(value.token())
        .setConfiguration(toProto(value.configuration()))
        .addAllPeers(fromPeers(value.peers()))
        .build();
  }

  public static LeaseGrant toModel(LeaseGrantProto value) {
    return new LeaseGrant(
        toModel(value.getSpec()),
        value.getToken(),
        toModel(value.getConfiguration()),
        toPeers(value.getPeersList()),
        value.getFenceFloor(),
        value.getFixedLength());
  }

  static List<PeerAddressProto> fromPeers(Map<ServerId, ServerAddress> peers) {
    List<PeerAddressProto> result = new ArrayList<>(peers.size());
    peers.forEach((server, address) ->
        result.add(
            PeerAddressProto.newBuilder()
                .setServer(server.name())
                .setAddress(toProto(address))
                .build()));
    return result;
  }

  static Map<ServerId, ServerAddress> toPeers(List<PeerAddressProto> peers) {
    Map<ServerId, ServerAddress> result = new TreeMap<>();
    for (PeerAddressProto peer : peers) {
      result.put(new ServerId(peer.getServer()), toModel(peer.getAddress()));
    }
    return result;
  }

  public static FileStatusProto toProto(FileStatus value) {
    return FileStatusProto.newBuilder()
        .setPath(value.path().text())
        .setId(value.id().value())
        .setFolder(value.folder())
        .setLengthBytes(value.lengthBytes())
        .setReplication(value.replication())
        .setChunkBytes(value.chunkBytes())
        .setDurability(toProto(value.durability()))
        .setSyncOnClose(!value.folder() && value.durability() == Durability.ON_CLOSE)
        .setReplicatedByChoice(value.folder() && value.durability() == Durability.REPLICATED)
        .setMode(value.acl().narrow(value.mode()))
        .setModifiedMillis(value.modifiedMillis())
        .setCreatedMillis(value.createdMillis())
        .setOpenWriters(value.openWriters())
        .setChunkCount(value.chunkCount())
        .setOwner(value.owner())
        .setGroup(value.group())
        .setLengthIncomplete(value.lengthIncomplete())
        .setDetails(DetailsCodec.toProto(value.details()))
        .build();
  }

  public static FileStatus toModel(FileStatusProto value) {
    FileDetails details =
        value.hasDetails() ? DetailsCodec.toModel(value.getDetails()) : FileDetails.UNKNOWN;
    return new FileStatus(
        new FilePath(value.getPath()),
        new FileId(value.getId()),
        value.getFolder(),
        value.getLengthBytes(),
        value.getReplication(),
        value.getChunkBytes(),
        toModel(
            value.getDurability(),
            value.getFolder() ? !value.getReplicatedByChoice() : value.getSyncOnClose()),
        details.acl().applyTo(value.getMode()),
        value.getModifiedMillis(),
        value.getCreatedMillis(),
        value.getOpenWriters(),
        value.getChunkCount(),
        value.getOwner(),
        value.getGroup(),
        value.getLengthIncomplete(),
        details);
  }

  public static QuotaProto toProto(Quota value) {
    QuotaProto.Builder to =
        QuotaProto.newBuilder().setMaxBytes(value.maxBytes()).setMaxFiles(value.maxFiles());
    if (value.maxRetainedBytes() != Quota.UNLIMITED) {
      to.setMaxRetainedBytes(value.maxRetainedBytes());
    }
    return to.build();
  }

  public static Quota toModel(QuotaProto value) {
    return new Quota(
        value.getMaxBytes(),
        value.getMaxFiles(),
        value.hasMaxRetainedBytes() ? value.getMaxRetainedBytes() : Quota.UNLIMITED);
  }

  public static FileLayoutProto toProto(FileLayout value) {
    return FileLayoutProto.newBuilder()
        .setFile(value.file().value())
        .setStatus(toProto(value.status()))
        .addAllChunks(each(value.chunks(), ProtoCodec::toProto))
        .setComplete(value.complete())
        .build();
  }

  public static FileLayout toModel(FileLayoutProto value) {
    return new FileLayout(
        new FileId(value.getFile()),
        toModel(value.getStatus()),
        each(value.getChunksList(), ProtoCodec::toModel),
        value.getComplete());
  }

  public static ClusterEventProto toProto(ClusterEvent value) {
    ClusterEventProto.Builder builder =
        ClusterEventProto.newBuilder()
            .setNumber(value.number())
            .setRecorder(value.recorder().name())
            .setWallMillis(value.wallMillis())
            .setMonotonicNanos(value.monotonicNanos())
            .setKind(EVENT_KIND.toProto(value.kind()))
            .setVersion(value.version());
    value.subject().ifPresent(subject -> builder.setSubject(subject.name()));
    value.chunk().ifPresent(chunk -> builder.setChunk(chunk.value()));
    value
        .fields()
        .forEach((name, text) ->
            builder.addFields(EventFieldProto.newBuilder().setName(name).setValue(text)));
    return builder.build();
  }

  public static ClusterEvent toModel(ClusterEventProto value) {
    Map<String, String> fields = new TreeMap<>();
    for (EventFieldProto field : value.getFieldsList()) {
      fields.put(field.getName(), field.getValue());
    }
    return new ClusterEvent(
        value.getNumber(),
        new ServerId(value.getRecorder()),
        value.getWallMillis(),
        value.getMonotonicNanos(),
        EVENT_KIND.toModel(value.getKind()),
        optional(value.hasSubject(), value.getSubject(), ServerId::new),
        optional(value.hasChunk(), value.getChunk(), ChunkHandle::new),
        value.getVersion(),
        fields);
  }

  public static ReleaseProto toProto(Release value) {
    return ReleaseProto.newBuilder()
        .setVersion(value.version())
        .setMaxFeatureLevel(value.maxLevel().number())
        .build();
  }

  public static BackupStatusProto toProto(BackupStatus status) {
    return BackupStatusProto.newBuilder()
        .setIntervalMillis(status.intervalMillis())
        .setNewestMillis(status.newestMillis())
        .setFailure(status.failure())
        .build();
  }

  public static MasterVitalsProto toProto(Vitals vitals) {
    return MasterVitalsProto.newBuilder()
        .setFreeBytes(vitals.freeBytes())
        .setTotalBytes(vitals.totalBytes())
        .setElectionsLastHour(vitals.electionsLastHour())
        .setEventsFailing(vitals.eventsFailing())
        .build();
  }

  public static Release toModel(ReleaseProto value) {
    return new Release(value.getVersion(), new FeatureLevel(value.getMaxFeatureLevel()));
  }

  public static BackupStatus toModel(BackupStatusProto from) {
    return new BackupStatus(from.getIntervalMillis(), from.getNewestMillis(), from.getFailure());
  }

  public static Vitals toModel(MasterVitalsProto from) {
    return new Vitals(
        from.getFreeBytes(),
        from.getTotalBytes(),
        from.getElectionsLastHour(),
        from.getEventsFailing());
  }
}
