package io.leasefs.common.rpc.table;

import static io.leasefs.common.rpc.codec.ProtoCodec.each;
import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.DiskChange;
import io.leasefs.common.api.ProbeAnswer;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.peer.FailureDetector;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.common.rpc.codec.ChunkCodec;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.common.rpc.codec.SmallFilesCodec;
import io.leasefs.common.rpc.table.MethodTable.Rpc;
import io.leasefs.proto.v1.ChangeDiskRequest;
import io.leasefs.proto.v1.ChunkServiceGrpc;
import io.leasefs.proto.v1.DiskChangeProto;
import io.leasefs.proto.v1.EventsRequest;
import io.leasefs.proto.v1.EventsResponse;
import io.leasefs.proto.v1.FaultRequest;
import io.leasefs.proto.v1.FaultResponse;
import io.leasefs.proto.v1.InspectRequest;
import io.leasefs.proto.v1.ProbeRequest;
import io.leasefs.proto.v1.ProbeResponse;
import io.leasefs.proto.v1.ScrubRequest;
import io.leasefs.proto.v1.StoreChunksRequest;
import io.leasefs.proto.v1.SyncRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Both ends of each unary method of {@link ChunkApi}; see {@link MethodTable}. */
public interface ChunkRpcs extends ChunkApi {
  MethodTable<ChunkApi> TABLE =
      new MethodTable<>(ChunkServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ false);

  RemoteCalls calls();

  /** Returns the token sent with each call, or an empty string. */
  String accessToken();

  long VERIFY_NANOS = TimeUnit.SECONDS.toNanos(60);

  Rpc<SyncRequest, Void> SYNC =
      TABLE.addVoid(
          ChunkServiceGrpc.getSyncMethod(),
          Access.EVERYONE,
          (chunks, request) -> {
            ChunkHandle chunk = new ChunkHandle(request.getChunk());
            Optional<ChunkSeal> seal =
                optional(request.hasSeal(), request.getSeal(), ProtoCodec::toModel);
            return request.getForPeer()
                ? chunks.syncForPeer(chunk, request.getVersion(), seal)
                : chunks.sync(
                    chunk, request.getVersion(), seal, ChunkCodec.toModel(request.getFollows()));
          });

  @Override
  default CompletableFuture<Void> sync(
      ChunkHandle chunk, long version, Optional<ChunkSeal> seal, ChunkPosition follows) {
    return callSync(chunk, version, seal, follows, /* forPeer= */ false);
  }

  @Override
  default CompletableFuture<Void> syncForPeer(
      ChunkHandle chunk, long version, Optional<ChunkSeal> seal) {
    return callSync(chunk, version, seal, ChunkPosition.NONE, /* forPeer= */ true);
  }

  private CompletableFuture<Void> callSync(
      ChunkHandle chunk,
      long version,
      Optional<ChunkSeal> seal,
      ChunkPosition follows,
      boolean forPeer) {
    SyncRequest.Builder request =
        SyncRequest.newBuilder()
            .setAccessToken(accessToken())
            .setChunk(chunk.value())
            .setVersion(version)
            .setFollows(ChunkCodec.toProto(follows))
            .setForPeer(forPeer);
    seal.ifPresent(known -> request.setSeal(ProtoCodec.toProto(known)));
    return SYNC.call(calls(), request.build(), FailureDetector.MAX_WAIT_NANOS);
  }

  Rpc<InspectRequest, ReplicaStatus> INSPECT =
      TABLE.add(
          ChunkServiceGrpc.getInspectMethod(),
          Access.CLIENTS,
          (chunks, request) ->
              chunks.inspect(new ChunkHandle(request.getChunk()), request.getVerify()),
          ChunkCodec::toProto,
          ChunkCodec::toModel);

  @Override
  default CompletableFuture<ReplicaStatus> inspect(ChunkHandle chunk, boolean verify) {
    return INSPECT.call(
        calls(),
        InspectRequest.newBuilder()
            .setAccessToken(accessToken())
            .setChunk(chunk.value())
            .setVerify(verify)
            .build(),
        verify ? VERIFY_NANOS : 0);
  }

  Rpc<EventsRequest, List<ClusterEvent>> SERVER_EVENTS =
      TABLE.add(
          ChunkServiceGrpc.getServerEventsMethod(),
          Access.ADMINS,
          (chunks, request) -> chunks.events(request.getAfter(), request.getLimit()),
          events ->
              EventsResponse.newBuilder().addAllEvents(each(events, ProtoCodec::toProto)).build(),
          response -> each(response.getEventsList(), ProtoCodec::toModel));

  @Override
  default CompletableFuture<List<ClusterEvent>> events(long after, int limit) {
    return SERVER_EVENTS.call(
        calls(),
        EventsRequest.newBuilder().setAfter(after).setLimit(limit).setRemovalEvents(true).build());
  }

  Rpc<FaultRequest, List<String>> FAULT =
      TABLE.add(
          ChunkServiceGrpc.getFaultMethod(),
          Access.ADMINS.withAudit(),
          (chunks, request) ->
              chunks.fault(request.getCommand(), List.copyOf(request.getArgumentsList())),
          on -> FaultResponse.newBuilder().addAllOn(on).build(),
          response -> List.copyOf(response.getOnList()));

  @Override
  default CompletableFuture<List<String>> fault(String command, List<String> arguments) {
    return FAULT.call(
        calls(), FaultRequest.newBuilder().setCommand(command).addAllArguments(arguments).build());
  }

  Rpc<StoreChunksRequest, Void> STORE_CHUNKS =
      TABLE.addVoid(
          ChunkServiceGrpc.getStoreChunksMethod(),
          Access.EVERYONE,
          (chunks, request) ->
              chunks.storeChunks(
                  new DiskId(request.getDisk()),
                  ProtoCodec.each(request.getChunksList(), SmallFilesCodec::toModel),
                  each(request.getChainList(), ServerId::new)));

  @Override
  default CompletableFuture<Void> storeChunks(
      DiskId disk, List<SmallFiles.Chunk> chunks, List<ServerId> chain) {
    return STORE_CHUNKS.call(
        calls(),
        StoreChunksRequest.newBuilder()
            .setAccessToken(accessToken())
            .setDisk(disk.text())
            .addAllChunks(each(chunks, SmallFilesCodec::toProto))
            .addAllChain(each(chain, ServerId::name))
            .build(),
        FailureDetector.MAX_WAIT_NANOS);
  }

  Rpc<ScrubRequest, Void> SCRUB =
      TABLE.addVoid(
          ChunkServiceGrpc.getScrubMethod(),
          Access.ADMINS.withAudit(),
          (chunks, request) -> chunks.scrub(new DiskId(request.getDisk())));

  @Override
  default CompletableFuture<Void> scrub(DiskId disk) {
    return SCRUB.call(calls(), ScrubRequest.newBuilder().setDisk(disk.text()).build());
  }

  Rpc<ChangeDiskRequest, Void> CHANGE_DISK =
      TABLE.addVoid(
          ChunkServiceGrpc.getChangeDiskMethod(),
          Access.ADMINS.withAudit(),
          (chunks, request) ->
              chunks.changeDisk(diskChange(request.getChange()), request.getDisk()));

  @Override
  default CompletableFuture<Void> changeDisk(DiskChange change, String disk) {
    return CHANGE_DISK.call(
        calls(),
        ChangeDiskRequest.newBuilder()
            .setChange(DiskChangeProto.valueOf("DISK_CHANGE_" + change.name()))
            .setDisk(disk)
            .build());
  }

  private static DiskChange diskChange(DiskChangeProto change) {
    return switch (change) {
      case DISK_CHANGE_ADD -> DiskChange.ADD;
      case DISK_CHANGE_DRAIN -> DiskChange.DRAIN;
      case DISK_CHANGE_UNDRAIN -> DiskChange.UNDRAIN;
      case DISK_CHANGE_REMOVE -> DiskChange.REMOVE;
      case DISK_CHANGE_PURGE -> DiskChange.PURGE;
      case DISK_CHANGE_UNSPECIFIED, UNRECOGNIZED ->
          throw LeaseFsException.invalid("unknown change of a disk");
    };
  }

  Rpc<ProbeRequest, ProbeAnswer> PROBE =
      TABLE.add(
          ChunkServiceGrpc.getProbeMethod(),
          Access.EVERYONE,
          (chunks, request) ->
              chunks.probe(
                  Optional.of(request.getFrom())
                      .filter(name -> !name.isEmpty())
                      .map(ServerId::new)),
          answer ->
              answer == ProbeAnswer.UNKNOWN
                  ? ProbeResponse.getDefaultInstance()
                  : ProbeResponse.newBuilder()
                      .setDiskStalled(answer == ProbeAnswer.DISK_STALLED)
                      .build(),
          response ->
              !response.hasDiskStalled()
                  ? ProbeAnswer.UNKNOWN
                  : response.getDiskStalled() ? ProbeAnswer.DISK_STALLED : ProbeAnswer.WORKING);

  @Override
  default CompletableFuture<ProbeAnswer> probe(Optional<ServerId> from) {
    return PROBE.call(
        calls(), ProbeRequest.newBuilder().setFrom(from.map(ServerId::name).orElse("")).build());
  }
}
