package io.leasefs.common.rpc.table;

import static io.leasefs.common.rpc.codec.ProtoCodec.each;
import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Changes;
import io.leasefs.common.api.Checksums;
import io.leasefs.common.api.ChunkTokens;
import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.Following;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.Versions;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SealedChunk;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.common.rpc.codec.ActivityCodec;
import io.leasefs.common.rpc.codec.CachingCodec;
import io.leasefs.common.rpc.codec.ChangesCodec;
import io.leasefs.common.rpc.codec.ChecksumsCodec;
import io.leasefs.common.rpc.codec.ClientsCodec;
import io.leasefs.common.rpc.codec.DetailsCodec;
import io.leasefs.common.rpc.codec.FollowingCodec;
import io.leasefs.common.rpc.codec.KeyVersionsCodec;
import io.leasefs.common.rpc.codec.MasterCodec;
import io.leasefs.common.rpc.codec.PathChangeCodec;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.common.rpc.codec.SmallFilesCodec;
import io.leasefs.common.rpc.codec.TokenCodec;
import io.leasefs.common.rpc.codec.VersionsCodec;
import io.leasefs.common.rpc.table.MethodTable.Rpc;
import io.leasefs.proto.v1.AddChunkRequest;
import io.leasefs.proto.v1.AllocateSpareRequest;
import io.leasefs.proto.v1.AnnounceRequest;
import io.leasefs.proto.v1.AnnounceResponse;
import io.leasefs.proto.v1.AttachSpareRequest;
import io.leasefs.proto.v1.AttachSpareResponse;
import io.leasefs.proto.v1.CacheListRequest;
import io.leasefs.proto.v1.CacheLookupRequest;
import io.leasefs.proto.v1.CacheSessionProto;
import io.leasefs.proto.v1.CacheWriteFilesRequest;
import io.leasefs.proto.v1.ChangePathRequest;
import io.leasefs.proto.v1.ChangePathResponse;
import io.leasefs.proto.v1.CheckAccessRequest;
import io.leasefs.proto.v1.ChunkLayoutRequest;
import io.leasefs.proto.v1.ChunkTokenRequest;
import io.leasefs.proto.v1.CloseRequest;
import io.leasefs.proto.v1.ConcatRequest;
import io.leasefs.proto.v1.CreateRequest;
import io.leasefs.proto.v1.DelegateRequest;
import io.leasefs.proto.v1.DeleteRequest;
import io.leasefs.proto.v1.EmptyTrashRequest;
import io.leasefs.proto.v1.EmptyTrashResponse;
import io.leasefs.proto.v1.FileClosedResponse;
import io.leasefs.proto.v1.FollowChangesRequest;
import io.leasefs.proto.v1.GetChecksumsRequest;
import io.leasefs.proto.v1.GetOpeningRequest;
import io.leasefs.proto.v1.GetQuotaRequest;
import io.leasefs.proto.v1.GreetRequest;
import io.leasefs.proto.v1.LayoutRequest;
import io.leasefs.proto.v1.ListChangesRequest;
import io.leasefs.proto.v1.ListKeyVersionsRequest;
import io.leasefs.proto.v1.ListRequest;
import io.leasefs.proto.v1.ListResponse;
import io.leasefs.proto.v1.ListTrashRequest;
import io.leasefs.proto.v1.ListTrashResponse;
import io.leasefs.proto.v1.ListVersionsRequest;
import io.leasefs.proto.v1.LocateWriteRequest;
import io.leasefs.proto.v1.MakeHoleRequest;
import io.leasefs.proto.v1.MasterServiceGrpc;
import io.leasefs.proto.v1.MkdirRequest;
import io.leasefs.proto.v1.MoveRequest;
import io.leasefs.proto.v1.OpenCacheSessionRequest;
import io.leasefs.proto.v1.OpenDelegationSessionRequest;
import io.leasefs.proto.v1.OpenForWriteRequest;
import io.leasefs.proto.v1.PathChangeRequest;
import io.leasefs.proto.v1.RenameRequest;
import io.leasefs.proto.v1.RenewCacheSessionRequest;
import io.leasefs.proto.v1.RenewRequest;
import io.leasefs.proto.v1.RenewResponse;
import io.leasefs.proto.v1.ReportActivityRequest;
import io.leasefs.proto.v1.ReportDamagedRequest;
import io.leasefs.proto.v1.ReportSilentRequest;
import io.leasefs.proto.v1.ReserveChunksRequest;
import io.leasefs.proto.v1.RestoreRequest;
import io.leasefs.proto.v1.SetAttributesRequest;
import io.leasefs.proto.v1.SetOwnerRequest;
import io.leasefs.proto.v1.SetQuotaRequest;
import io.leasefs.proto.v1.StatRequest;
import io.leasefs.proto.v1.TruncateRequest;
import io.leasefs.proto.v1.UsageRequest;
import io.leasefs.proto.v1.WriteFilesRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Both ends of each unary method of {@link MasterApi}; see {@link MethodTable}. */
public interface MasterRpcs extends MasterApi {
  MethodTable<MasterApi> TABLE =
      new MethodTable<>(MasterServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ true);

  RemoteCalls calls();

  Rpc<GreetRequest, Greeting> GREET =
      TABLE.add(
          MasterServiceGrpc.getGreetMethod(),
          Access.CLIENTS,
          MasterRpcs::serveGreet,
          MasterCodec::toProto,
          MasterCodec::toModel);

  private static CompletableFuture<Greeting> serveGreet(MasterApi master, GreetRequest request) {
    if (!request.hasDescription()) {
      throw clientTooOld();
    }
    return master.greet(
        ProtoCodec.toModel(request.getClient()),
        ProtoCodec.toModel(request.getLocality()),
        ClientsCodec.toModel(request.getDescription()));
  }

  /** Every release knows this code, does not retry it, and shows the message with its hint. */
  private static LeaseFsException clientTooOld() {
    return LeaseFsException.invalid(
        "this client is of LeaseFS 0.6 or older, which the cluster no longer serves",
        "upgrade it to 0.7 or later");
  }

  @Override
  default CompletableFuture<Greeting> greet(
      ClientId client, Locality locality, ClientDescription description) {
    return GREET.call(
        calls(),
        GreetRequest.newBuilder()
            .setDescription(ClientsCodec.toProto(description))
            .setLocality(ProtoCodec.toProto(locality))
            .setClient(ProtoCodec.toProto(client))
            .build());
  }

  Rpc<AnnounceRequest, AnnounceResponse> ANNOUNCE =
      TABLE.add(MasterServiceGrpc.getAnnounceMethod(), Access.CLIENTS, MasterApi::announce);

  @Override
  default CompletableFuture<AnnounceResponse> announce(AnnounceRequest announcement) {
    return ANNOUNCE.call(calls(), announcement);
  }

  Rpc<CreateRequest, OpenFile> CREATE =
      TABLE.add(
          MasterServiceGrpc.getCreateMethod(),
          Access.CLIENTS.withAudit(),
          (master, request) ->
              master.create(
                  ProtoCodec.toModel(request.getId()),
                  MasterCodec.toModel(request),
                  ProtoCodec.toModel(request.getLocality())),
          MasterCodec::toProto,
          MasterCodec::toModel);

  @Override
  default CompletableFuture<OpenFile> create(RequestId id, CreateFile request, Locality writer) {
    return CREATE.call(
        calls(),
        MasterCodec.toProto(request)
            .setLocality(ProtoCodec.toProto(writer))
            .setId(ProtoCodec.toProto(id))
            .build());
  }

  Rpc<ReserveChunksRequest, SmallFiles.Reservation> RESERVE_CHUNKS =
      TABLE.add(
          MasterServiceGrpc.getReserveChunksMethod(),
          Access.CLIENTS,
          (master, request) ->
              master.reserveChunks(
                  ProtoCodec.toModel(request.getId()),
                  request.getCount(),
                  request.getReplication(),
                  ProtoCodec.each(request.getAvoidList(), ServerId::new),
                  ProtoCodec.toModel(request.getLocality())),
          SmallFilesCodec::toProto,
          SmallFilesCodec::toModel);

  @Override
  default CompletableFuture<SmallFiles.Reservation> reserveChunks(
      RequestId id, int count, int replication, List<ServerId> avoid, Locality writer) {
    return RESERVE_CHUNKS.call(
        calls(),
        ReserveChunksRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setCount(count)
            .setReplication(replication)
            .setLocality(ProtoCodec.toProto(writer))
            .addAllAvoid(ProtoCodec.each(avoid, ServerId::name))
            .build());
  }

  Rpc<WriteFilesRequest, SmallFiles.BatchResult> WRITE_FILES =
      TABLE.add(
          MasterServiceGrpc.getWriteFilesMethod(),
          Access.CLIENTS.withAudit(),
          (master, request) ->
              master.writeFiles(
                  ProtoCodec.toModel(request.getId()), SmallFilesCodec.toModel(request.getBatch())),
          SmallFilesCodec::toProto,
          SmallFilesCodec::toModel);

  @Override
  default CompletableFuture<SmallFiles.BatchResult> writeFiles(
      RequestId id, SmallFiles.Batch batch) {
    return WRITE_FILES.call(
        calls(),
        WriteFilesRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setBatch(SmallFilesCodec.toProto(batch))
            .build());
  }

  Rpc<OpenForWriteRequest, OpenFile> OPEN_FOR_WRITE =
      TABLE.add(
          MasterServiceGrpc.getOpenForWriteMethod(),
          Access.CLIENTS.withAudit(),
          (master, request) -> {
            RequestId id = ProtoCodec.toModel(request.getId());
            FilePath path = new FilePath(request.getPath());
            return request.hasExpectedFile()
                ? master.reopenForWrite(
                    id, path, request.getToken(), new FileId(request.getExpectedFile()))
                : master.openForWrite(id, path, request.getToken());
          },
          MasterCodec::toProto,
          MasterCodec::toModel);

  @Override
  default CompletableFuture<OpenFile> openForWrite(RequestId id, FilePath path, long token) {
    return OPEN_FOR_WRITE.call(calls(), openRequest(id, path, token).build());
  }

  @Override
  default CompletableFuture<OpenFile> reopenForWrite(
      RequestId id, FilePath path, long token, FileId file) {
    return OPEN_FOR_WRITE.call(
        calls(), openRequest(id, path, token).setExpectedFile(file.value()).build());
  }

  private static OpenForWriteRequest.Builder openRequest(RequestId id, FilePath path, long token) {
    return OpenForWriteRequest.newBuilder()
        .setId(ProtoCodec.toProto(id))
        .setPath(path.text())
        .setToken(token);
  }

  Rpc<AddChunkRequest, AddedChunk> ADD_CHUNK =
      TABLE.add(
          MasterServiceGrpc.getAddChunkMethod(),
          Access.CLIENTS,
          (master, request) -> {
            RequestId id = ProtoCodec.toModel(request.getId());
            FileId file = new FileId(request.getFile());
            Optional<ChunkSeal> seal =
                optional(request.hasSeal(), request.getSeal(), ProtoCodec::toModel);
            return master.addChunk(
                id,
                file,
                request.getAfterIndex(),
                seal,
                request.getNeededBytes(),
                ProtoCodec.toModel(request.getLocality()));
          },
          MasterCodec::toProto,
          MasterCodec::toModel);

  @Override
  default CompletableFuture<AddedChunk> addChunk(
      RequestId id,
      FileId file,
      int afterIndex,
      Optional<ChunkSeal> seal,
      int neededBytes,
      Locality writer) {
    AddChunkRequest.Builder request =
        AddChunkRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setFile(file.value())
            .setAfterIndex(afterIndex)
            .setNeededBytes(neededBytes)
            .setLocality(ProtoCodec.toProto(writer));
    seal.ifPresent(value -> request.setSeal(ProtoCodec.toProto(value)));
    return ADD_CHUNK.call(calls(), request.build());
  }

  Rpc<AllocateSpareRequest, AddedChunk> ALLOCATE_SPARE =
      TABLE.add(
          MasterServiceGrpc.getAllocateSpareMethod(),
          Access.CLIENTS,
          (master, request) ->
              master.allocateSpare(
                  ProtoCodec.toModel(request.getId()),
                  new FileId(request.getFile()),
                  new ChunkHandle(request.getPredecessor()),
                  ProtoCodec.toModel(request.getLocality())),
          MasterCodec::toProto,
          MasterCodec::toModel);

  @Override
  default CompletableFuture<AddedChunk> allocateSpare(
      RequestId id, FileId file, ChunkHandle predecessor, Locality writer) {
    return ALLOCATE_SPARE.call(
        calls(),
        AllocateSpareRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setFile(file.value())
            .setPredecessor(predecessor.value())
            .setLocality(ProtoCodec.toProto(writer))
            .build());
  }

  Rpc<AttachSpareRequest, Optional<ChunkLayout>> ATTACH_SPARE =
      TABLE.add(
          MasterServiceGrpc.getAttachSpareMethod(),
          Access.CLIENTS,
          (master, request) ->
              master.attachSpare(
                  ProtoCodec.toModel(request.getId()),
                  new FileId(request.getFile()),
                  new ChunkHandle(request.getSpare()),
                  ProtoCodec.toModel(request.getPredecessorSeal())),
          layout -> {
            AttachSpareResponse.Builder response = AttachSpareResponse.newBuilder();
            layout.ifPresent(value -> response.setLayout(ProtoCodec.toProto(value)));
            return response.build();
          },
          response -> optional(response.hasLayout(), response.getLayout(), ProtoCodec::toModel));

  @Override
  default CompletableFuture<Optional<ChunkLayout>> attachSpare(
      RequestId id, FileId file, ChunkHandle spare, ChunkSeal predecessorSeal) {
    return ATTACH_SPARE.call(
        calls(),
        AttachSpareRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setFile(file.value())
            .setSpare(spare.value())
            .setPredecessorSeal(ProtoCodec.toProto(predecessorSeal))
            .build());
  }

  Rpc<CloseRequest, FileStatus> CLOSE =
      TABLE.addStatus(
          MasterServiceGrpc.getCloseMethod(), Access.CLIENTS.withAudit(), MasterRpcs::serveClose);

  private static CompletableFuture<FileStatus> serveClose(MasterApi master, CloseRequest request) {
    RequestId id = ProtoCodec.toModel(request.getId());
    FileId file = new FileId(request.getFile());
    Optional<SealedChunk> sealed =
        optional(
            request.hasSeal(),
            request.getSeal(),
            seal ->
                new SealedChunk(
                    new ChunkHandle(request.getSealedChunk()), ProtoCodec.toModel(seal)));
    if (request.hasWrittenMillis() && !request.hasPublication()) {
      long written = request.getWrittenMillis();
      return master.closeWritten(
          id, file, request.getOpenNumber(), sealed, written, request.getEndSession());
    }
    Optional<Publication> publication =
        optional(request.hasPublication(), request.getPublication(), ProtoCodec::toModel);
    return master.close(
        id, file, request.getOpenNumber(), sealed, publication, request.getEndSession());
  }

  @Override
  default CompletableFuture<FileStatus> close(
      RequestId id,
      FileId file,
      long openNumber,
      Optional<SealedChunk> sealed,
      Optional<Publication> publication,
      boolean endSession) {
    CloseRequest.Builder request = closeRequest(id, file, openNumber, sealed, endSession);
    publication.ifPresent(it -> request.setPublication(ProtoCodec.toProto(it)));
    return CLOSE.call(calls(), request.build());
  }

  @Override
  default CompletableFuture<FileStatus> closeWritten(
      RequestId id,
      FileId file,
      long openNumber,
      Optional<SealedChunk> sealed,
      long writtenMillis,
      boolean endSession) {
    CloseRequest.Builder request = closeRequest(id, file, openNumber, sealed, endSession);
    return CLOSE.call(calls(), request.setWrittenMillis(writtenMillis).build());
  }

  private static CloseRequest.Builder closeRequest(
      RequestId id,
      FileId file,
      long openNumber,
      Optional<SealedChunk> sealed,
      boolean endSession) {
    CloseRequest.Builder request =
        CloseRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setFile(file.value())
            .setOpenNumber(openNumber)
            .setEndSession(endSession);
    sealed.ifPresent(
        it -> request.setSealedChunk(it.chunk().value()).setSeal(ProtoCodec.toProto(it.seal())));
    return request;
  }

  @Override
  default CompletableFuture<FileLayout> layout(FilePath path, int fromIndex, int limit) {
    return layout(LayoutRequest.newBuilder().setPath(path.text()), fromIndex, limit);
  }

  @Override
  default CompletableFuture<FileLayout> layout(FileId file, int fromIndex, int limit) {
    return layout(LayoutRequest.newBuilder().setFile(file.value()), fromIndex, limit);
  }

  Rpc<LayoutRequest, FileLayout> LAYOUT =
      TABLE.add(
          MasterServiceGrpc.getLayoutMethod(),
          Access.CLIENTS,
          MasterRpcs::serveLayout,
          ProtoCodec::toProto,
          ProtoCodec::toModel);

  private CompletableFuture<FileLayout> layout(
      LayoutRequest.Builder request, int fromIndex, int limit) {
    return LAYOUT.call(
        calls(), request.setFromIndex(fromIndex).setLimit(limit).setReadsHoles(true).build());
  }

  private static CompletableFuture<FileLayout> serveLayout(
      MasterApi master, LayoutRequest request) {
    // A lookup needs no greeting, and a client before 0.4 would misread a hole.
    if (!request.getReadsHoles()) {
      throw clientTooOld();
    }
    return request.hasPath()
        ? master.layout(new FilePath(request.getPath()), request.getFromIndex(), request.getLimit())
        : master.layout(new FileId(request.getFile()), request.getFromIndex(), request.getLimit());
  }

  Rpc<ChunkLayoutRequest, ChunkLayout> CHUNK_LAYOUT =
      TABLE.add(
          MasterServiceGrpc.getChunkLayoutMethod(),
          Access.CLIENTS,
          (master, request) ->
              master.chunkLayout(
                  new ChunkHandle(request.getChunk()),
                  request.getKnownVersion(),
                  request.getWaitNanos()),
          ProtoCodec::toProto,
          ProtoCodec::toModel);

  @Override
  default CompletableFuture<ChunkLayout> chunkLayout(
      ChunkHandle chunk, long knownVersion, long waitNanos) {
    return CHUNK_LAYOUT.call(
        calls(),
        ChunkLayoutRequest.newBuilder()
            .setChunk(chunk.value())
            .setKnownVersion(knownVersion)
            .setWaitNanos(waitNanos)
            .build(),
        waitNanos);
  }

  Rpc<ChunkTokenRequest, ChunkTokens.Token> GET_CHUNK_TOKEN =
      TABLE.add(
          MasterServiceGrpc.getGetChunkTokenMethod(),
          Access.CLIENTS,
          (master, request) -> master.chunkToken(TokenCodec.toModel(request)),
          TokenCodec::toProto,
          TokenCodec::toModel);

  @Override
  default CompletableFuture<ChunkTokens.Token> chunkToken(ChunkTokens.Request request) {
    return GET_CHUNK_TOKEN.call(calls(), TokenCodec.toProto(request));
  }

  Rpc<ReportSilentRequest, Void> REPORT_SILENT =
      TABLE.addVoid(
          MasterServiceGrpc.getReportSilentMethod(),
          Access.CLIENTS,
          (master, request) ->
              master.reportSilent(
                  new ChunkHandle(request.getChunk()),
                  request.getVersion(),
                  request.getConnectionReset()));

  @Override
  default CompletableFuture<Void> reportSilent(
      ChunkHandle chunk, long version, boolean connectionReset) {
    return REPORT_SILENT.call(
        calls(),
        ReportSilentRequest.newBuilder()
            .setChunk(chunk.value())
            .setVersion(version)
            .setConnectionReset(connectionReset)
            .build());
  }

  Rpc<ReportDamagedRequest, Void> REPORT_DAMAGED =
      TABLE.addVoid(
          MasterServiceGrpc.getReportDamagedMethod(),
          Access.CLIENTS,
          (master, request) ->
              master.reportDamaged(
                  new ChunkHandle(request.getChunk()),
                  new ServerId(request.getServer()),
                  request.getBlock()));

  @Override
  default CompletableFuture<Void> reportDamaged(ChunkHandle chunk, ServerId server, long block) {
    return REPORT_DAMAGED.call(
        calls(),
        ReportDamagedRequest.newBuilder()
            .setChunk(chunk.value())
            .setServer(server.name())
            .setBlock(block)
            .build());
  }

  Rpc<RenewRequest, Long> RENEW =
      TABLE.add(
          MasterServiceGrpc.getRenewMethod(),
          Access.CLIENTS,
          (master, request) ->
              master.renew(
                  ProtoCodec.toModel(request.getClient()),
                  new SessionId(request.getSession()),
                  optional(request.hasActivity(), request.getActivity(), ActivityCodec::toModel)),
          ttl -> RenewResponse.newBuilder().setTtlNanos(ttl).build(),
          RenewResponse::getTtlNanos);

  @Override
  default CompletableFuture<Long> renew(
      ClientId client, SessionId session, Optional<ActivityReport> activity) {
    RenewRequest.Builder request =
        RenewRequest.newBuilder().setClient(ProtoCodec.toProto(client)).setSession(session.value());
    activity.ifPresent(report -> request.setActivity(ActivityCodec.toProto(report)));
    return RENEW.call(calls(), request.build());
  }

  Rpc<ReportActivityRequest, Void> REPORT_ACTIVITY =
      TABLE.addVoid(
          MasterServiceGrpc.getReportActivityMethod(),
          Access.CLIENTS,
          (master, request) ->
              master.reportActivity(
                  ProtoCodec.toModel(request.getClient()),
                  ActivityCodec.toModel(request.getReport())));

  @Override
  default CompletableFuture<Void> reportActivity(ClientId client, ActivityReport report) {
    return REPORT_ACTIVITY.call(
        calls(),
        ReportActivityRequest.newBuilder()
            .setClient(ProtoCodec.toProto(client))
            .setReport(ActivityCodec.toProto(report))
            .build());
  }

  Rpc<StatRequest, FileStatus> STAT =
      TABLE.addStatus(
          MasterServiceGrpc.getStatMethod(),
          Access.CLIENTS,
          (master, request) -> master.stat(new FilePath(request.getPath())));

  @Override
  default CompletableFuture<FileStatus> stat(FilePath path) {
    return STAT.call(calls(), StatRequest.newBuilder().setPath(path.text()).build());
  }

  Rpc<ListRequest, List<FileStatus>> LIST =
      TABLE.add(
          MasterServiceGrpc.getListMethod(),
          Access.CLIENTS,
          (master, request) ->
              master.list(new FilePath(request.getPath()), request.getAfter(), request.getLimit()),
          entries ->
              ListResponse.newBuilder().addAllEntries(each(entries, ProtoCodec::toProto)).build(),
          response -> each(response.getEntriesList(), ProtoCodec::toModel));

  @Override
  default CompletableFuture<List<FileStatus>> list(FilePath path, String after, int limit) {
    return LIST.call(
        calls(),
        ListRequest.newBuilder().setPath(path.text()).setAfter(after).setLimit(limit).build());
  }

  Rpc<MkdirRequest, FileStatus> MKDIR =
      TABLE.addStatus(
          MasterServiceGrpc.getMkdirMethod(),
          Access.CLIENTS.withAudit(),
          (master, request) ->
              master.mkdir(
                  ProtoCodec.toModel(request.getId()),
                  new FilePath(request.getPath()),
                  request.getParents(),
                  request.getMode()));

  @Override
  default CompletableFuture<FileStatus> mkdir(
      RequestId id, FilePath path, boolean parents, int mode) {
    return MKDIR.call(
        calls(),
        MkdirRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setPath(path.text())
            .setParents(parents)
            .setMode(mode)
            .build());
  }

  Rpc<RenameRequest, FileStatus> RENAME =
      TABLE.addStatus(
          MasterServiceGrpc.getRenameMethod(),
          Access.CLIENTS.withAudit(),
          (master, request) ->
              master.rename(
                  ProtoCodec.toModel(request.getId()),
                  new FilePath(request.getFrom()),
                  new FilePath(request.getTo()),
                  request.getReplace()));

  @Override
  default CompletableFuture<FileStatus> rename(
      RequestId id, FilePath from, FilePath to, boolean replace) {
    return RENAME.call(
        calls(),
        RenameRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setFrom(from.text())
            .setTo(to.text())
            .setReplace(replace)
            .build());
  }

  Rpc<DeleteRequest, Void> DELETE =
      TABLE.addVoid(
          MasterServiceGrpc.getDeleteMethod(),
          Access.CLIENTS.withAudit(),
          (master, request) ->
              request.getExpendable() && !request.getRecursive() && !request.getSkipTrash()
                  ? master.deleteExpendable(
                      ProtoCodec.toModel(request.getId()), new FilePath(request.getPath()))
                  : master.delete(
                      ProtoCodec.toModel(request.getId()),
                      new FilePath(request.getPath()),
                      request.getRecursive(),
                      request.getSkipTrash()));

  @Override
  default CompletableFuture<Void> delete(
      RequestId id, FilePath path, boolean recursive, boolean skipTrash) {
    return DELETE.call(
        calls(),
        DeleteRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setPath(path.text())
            .setRecursive(recursive)
            .setSkipTrash(skipTrash)
            .build());
  }

  @Override
  default CompletableFuture<Void> deleteExpendable(RequestId id, FilePath path) {
    return DELETE.call(
        calls(),
        DeleteRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setPath(path.text())
            .setExpendable(true)
            .build());
  }

  Rpc<RestoreRequest, FileStatus> RESTORE =
      TABLE.addStatus(
          MasterServiceGrpc.getRestoreMethod(),
          Access.CLIENTS.withAudit(),
          (master, request) ->
              master.restore(ProtoCodec.toModel(request.getId()), new FilePath(request.getPath())));

  @Override
  default CompletableFuture<FileStatus> restore(RequestId id, FilePath path) {
    return RESTORE.call(
        calls(),
        RestoreRequest.newBuilder().setId(ProtoCodec.toProto(id)).setPath(path.text()).build());
  }

  Rpc<SetAttributesRequest, FileStatus> SET_ATTRIBUTES =
      TABLE.addStatus(
          MasterServiceGrpc.getSetAttributesMethod(),
          Access.CLIENTS.withAudit(),
          (master, request) ->
              master.setAttributes(
                  ProtoCodec.toModel(request.getId()),
                  new FilePath(request.getPath()),
                  MasterCodec.toModel(request)));

  @Override
  default CompletableFuture<FileStatus> setAttributes(
      RequestId id, FilePath path, Attributes attributes) {
    return SET_ATTRIBUTES.call(
        calls(),
        MasterCodec.toProto(attributes).setId(ProtoCodec.toProto(id)).setPath(path.text()).build());
  }

  Rpc<LocateWriteRequest, FileLayout> LOCATE_WRITE =
      TABLE.add(
          MasterServiceGrpc.getLocateWriteMethod(),
          Access.CLIENTS,
          (master, request) ->
              master.locateWrite(
                  new FileId(request.getFile()), request.getOpenNumber(), request.getOffset()),
          ProtoCodec::toProto,
          ProtoCodec::toModel);

  @Override
  default CompletableFuture<FileLayout> locateWrite(FileId file, long openNumber, long offset) {
    return LOCATE_WRITE.call(
        calls(),
        LocateWriteRequest.newBuilder()
            .setFile(file.value())
            .setOpenNumber(openNumber)
            .setOffset(offset)
            .build());
  }

  Rpc<TruncateRequest, Void> TRUNCATE =
      TABLE.addVoid(
          MasterServiceGrpc.getTruncateMethod(),
          Access.CLIENTS.withAudit(),
          (master, request) ->
              master.truncate(
                  ProtoCodec.toModel(request.getId()),
                  new FileId(request.getFile()),
                  request.getLengthBytes(),
                  request.getSkipTrash()));

  @Override
  default CompletableFuture<Void> truncate(
      RequestId id, FileId file, long lengthBytes, boolean skipTrash) {
    return TRUNCATE.call(
        calls(),
        TruncateRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setFile(file.value())
            .setLengthBytes(lengthBytes)
            .setSkipTrash(skipTrash)
            .build());
  }

  Rpc<MakeHoleRequest, Void> MAKE_HOLE =
      TABLE.addVoid(
          MasterServiceGrpc.getMakeHoleMethod(),
          Access.CLIENTS.withAudit(),
          (master, request) ->
              master.makeHole(
                  ProtoCodec.toModel(request.getId()),
                  new FileId(request.getFile()),
                  DetailsCodec.toModel(request.getChange())));

  @Override
  default CompletableFuture<Void> makeHole(RequestId id, FileId file, HoleChange change) {
    return MAKE_HOLE.call(
        calls(),
        MakeHoleRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setFile(file.value())
            .setChange(DetailsCodec.toProto(change))
            .build());
  }

  Rpc<PathChangeRequest, OpenFile> OPEN_EXCLUSIVE =
      TABLE.add(
          MasterServiceGrpc.getOpenExclusiveMethod(),
          Access.CLIENTS.withAudit(),
          (master, request) ->
              master.openExclusive(
                  ProtoCodec.toModel(request.getId()), new FilePath(request.getPath())),
          MasterCodec::toProto,
          MasterCodec::toModel);

  @Override
  default CompletableFuture<OpenFile> openExclusive(RequestId id, FilePath path) {
    return OPEN_EXCLUSIVE.call(
        calls(),
        PathChangeRequest.newBuilder().setId(ProtoCodec.toProto(id)).setPath(path.text()).build());
  }

  Rpc<GetOpeningRequest, OpenFile> GET_OPENING =
      TABLE.add(
          MasterServiceGrpc.getGetOpeningMethod(),
          Access.CLIENTS,
          (master, request) ->
              master.getOpening(new FileId(request.getFile()), request.getOpenNumber()),
          MasterCodec::toProto,
          MasterCodec::toModel);

  @Override
  default CompletableFuture<OpenFile> getOpening(FileId file, long openNumber) {
    return GET_OPENING.call(
        calls(),
        GetOpeningRequest.newBuilder().setFile(file.value()).setOpenNumber(openNumber).build());
  }

  Rpc<PathChangeRequest, Boolean> RECOVER_LEASE =
      TABLE.add(
          MasterServiceGrpc.getRecoverLeaseMethod(),
          Access.CLIENTS.withAudit(),
          (master, request) ->
              master.recoverLease(
                  ProtoCodec.toModel(request.getId()), new FilePath(request.getPath())),
          closed -> FileClosedResponse.newBuilder().setClosed(closed).build(),
          FileClosedResponse::getClosed);

  @Override
  default CompletableFuture<Boolean> recoverLease(RequestId id, FilePath path) {
    return RECOVER_LEASE.call(
        calls(),
        PathChangeRequest.newBuilder().setId(ProtoCodec.toProto(id)).setPath(path.text()).build());
  }

  Rpc<StatRequest, Boolean> IS_FILE_CLOSED =
      TABLE.add(
          MasterServiceGrpc.getIsFileClosedMethod(),
          Access.CLIENTS,
          (master, request) -> master.isFileClosed(new FilePath(request.getPath())),
          closed -> FileClosedResponse.newBuilder().setClosed(closed).build(),
          FileClosedResponse::getClosed);

  @Override
  default CompletableFuture<Boolean> isFileClosed(FilePath path) {
    return IS_FILE_CLOSED.call(calls(), StatRequest.newBuilder().setPath(path.text()).build());
  }

  Rpc<ConcatRequest, FileStatus> CONCAT =
      TABLE.addStatus(
          MasterServiceGrpc.getConcatMethod(),
          Access.CLIENTS.withAudit(),
          (master, request) ->
              master.concat(
                  ProtoCodec.toModel(request.getId()),
                  new FilePath(request.getTarget()),
                  request.getSourcesList().stream().map(FilePath::new).toList()));

  @Override
  default CompletableFuture<FileStatus> concat(
      RequestId id, FilePath target, List<FilePath> sources) {
    return CONCAT.call(
        calls(),
        ConcatRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setTarget(target.text())
            .addAllSources(sources.stream().map(FilePath::text).toList())
            .build());
  }

  Rpc<MoveRequest, FileStatus> MOVE =
      TABLE.addStatus(
          MasterServiceGrpc.getMoveMethod(),
          Access.CLIENTS.withAudit(),
          (master, request) ->
              master.move(
                  ProtoCodec.toModel(request.getId()),
                  new FilePath(request.getFrom()),
                  new FilePath(request.getTo()),
                  ProtoCodec.toModel(request.getMode())));

  @Override
  default CompletableFuture<FileStatus> move(
      RequestId id, FilePath from, FilePath to, RenameMode mode) {
    return MOVE.call(
        calls(),
        MoveRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setFrom(from.text())
            .setTo(to.text())
            .setMode(ProtoCodec.toProto(mode))
            .build());
  }

  Rpc<ListTrashRequest, TrashPage> LIST_TRASH =
      TABLE.add(
          MasterServiceGrpc.getListTrashMethod(),
          Access.CLIENTS,
          (master, request) -> master.listTrash(request.getCursor()),
          page ->
              ListTrashResponse.newBuilder()
                  .addAllEntries(each(page.entries(), MasterCodec::toProto))
                  .setNextCursor(page.nextCursor())
                  .build(),
          response ->
              new TrashPage(
                  each(response.getEntriesList(), MasterCodec::toModel), response.getNextCursor()));

  @Override
  default CompletableFuture<TrashPage> listTrash(long cursor) {
    return LIST_TRASH.call(calls(), ListTrashRequest.newBuilder().setCursor(cursor).build());
  }

  Rpc<ListVersionsRequest, Versions.Page> LIST_VERSIONS =
      TABLE.add(
          MasterServiceGrpc.getListVersionsMethod(),
          Access.CLIENTS,
          (master, request) -> master.listVersions(VersionsCodec.toModel(request)),
          VersionsCodec::toProto,
          VersionsCodec::toModel);

  @Override
  default CompletableFuture<Versions.Page> listVersions(Versions.Query query) {
    return LIST_VERSIONS.call(calls(), VersionsCodec.toProto(query));
  }

  Rpc<ListChangesRequest, Changes.Page> LIST_CHANGES =
      TABLE.add(
          MasterServiceGrpc.getListChangesMethod(),
          Access.CLIENTS,
          (master, request) -> master.listChanges(ChangesCodec.toModel(request)),
          ChangesCodec::toProto,
          ChangesCodec::toModel);

  @Override
  default CompletableFuture<Changes.Page> listChanges(Changes.Query query) {
    return LIST_CHANGES.call(calls(), ChangesCodec.toProto(query));
  }

  Rpc<FollowChangesRequest, Following.Page> FOLLOW_CHANGES =
      TABLE.add(
          MasterServiceGrpc.getFollowChangesMethod(),
          Access.CLIENTS,
          (master, request) -> master.followChanges(FollowingCodec.toModel(request)),
          FollowingCodec::toProto,
          FollowingCodec::toModel);

  @Override
  default CompletableFuture<Following.Page> followChanges(Following.Query query) {
    return FOLLOW_CHANGES.call(calls(), FollowingCodec.toProto(query), query.waitNanos());
  }

  Rpc<ListKeyVersionsRequest, KeyVersions.Page> LIST_KEY_VERSIONS =
      TABLE.add(
          MasterServiceGrpc.getListKeyVersionsMethod(),
          Access.CLIENTS,
          (master, request) -> master.listKeyVersions(KeyVersionsCodec.toModel(request)),
          KeyVersionsCodec::toProto,
          KeyVersionsCodec::toModel);

  @Override
  default CompletableFuture<KeyVersions.Page> listKeyVersions(KeyVersions.Query query) {
    return LIST_KEY_VERSIONS.call(calls(), KeyVersionsCodec.toProto(query));
  }

  Rpc<GetChecksumsRequest, Checksums.Page> GET_CHECKSUMS =
      TABLE.add(
          MasterServiceGrpc.getGetChecksumsMethod(),
          Access.CLIENTS,
          (master, request) -> master.checksums(ChecksumsCodec.toModel(request)),
          ChecksumsCodec::toProto,
          ChecksumsCodec::toModel);

  @Override
  default CompletableFuture<Checksums.Page> checksums(Checksums.Request request) {
    return GET_CHECKSUMS.call(calls(), ChecksumsCodec.toProto(request));
  }

  Rpc<EmptyTrashRequest, Integer> EMPTY_TRASH =
      TABLE.add(
          MasterServiceGrpc.getEmptyTrashMethod(),
          Access.CLIENTS.withAudit(),
          (master, request) ->
              master.emptyTrash(ProtoCodec.toModel(request.getId()), request.getOlderThanMillis()),
          count -> EmptyTrashResponse.newBuilder().setCount(count).build(),
          EmptyTrashResponse::getCount);

  @Override
  default CompletableFuture<Integer> emptyTrash(RequestId id, long olderThanMillis) {
    return EMPTY_TRASH.call(
        calls(),
        EmptyTrashRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setOlderThanMillis(olderThanMillis)
            .build());
  }

  Rpc<SetOwnerRequest, FileStatus> SET_OWNER =
      TABLE.addStatus(
          MasterServiceGrpc.getSetOwnerMethod(),
          Access.CLIENTS.withAudit(),
          (master, request) ->
              master.setOwner(
                  ProtoCodec.toModel(request.getId()),
                  new FilePath(request.getPath()),
                  request.hasOwner() ? Optional.of(request.getOwner()) : Optional.empty(),
                  request.hasGroup() ? Optional.of(request.getGroup()) : Optional.empty()));

  @Override
  default CompletableFuture<FileStatus> setOwner(
      RequestId id, FilePath path, Optional<String> owner, Optional<String> group) {
    SetOwnerRequest.Builder request =
        SetOwnerRequest.newBuilder().setId(ProtoCodec.toProto(id)).setPath(path.text());
    owner.ifPresent(request::setOwner);
    group.ifPresent(request::setGroup);
    return SET_OWNER.call(calls(), request.build());
  }

  Rpc<CheckAccessRequest, Void> CHECK_ACCESS =
      TABLE.addVoid(
          MasterServiceGrpc.getCheckAccessMethod(),
          Access.CLIENTS,
          (master, request) ->
              request.getDelete()
                  ? master.checkDelete(new FilePath(request.getPath()))
                  : master.checkAccess(new FilePath(request.getPath()), request.getAccess()));

  @Override
  default CompletableFuture<Void> checkAccess(FilePath path, int access) {
    return CHECK_ACCESS.call(
        calls(), CheckAccessRequest.newBuilder().setPath(path.text()).setAccess(access).build());
  }

  @Override
  default CompletableFuture<Void> checkDelete(FilePath path) {
    return CHECK_ACCESS.call(
        calls(), CheckAccessRequest.newBuilder().setPath(path.text()).setDelete(true).build());
  }

  Rpc<ChangePathRequest, PathChange.Result> CHANGE_PATH =
      TABLE.add(
          MasterServiceGrpc.getChangePathMethod(),
          Access.CLIENTS.withAudit(),
          (master, request) ->
              master.changePath(
                  ProtoCodec.toModel(request.getId()),
                  new FilePath(request.getPath()),
                  PathChangeCodec.toModel(request.getChange())),
          result -> {
            var to = ChangePathResponse.newBuilder().setStatus(ProtoCodec.toProto(result.status()));
            result.session().ifPresent(session -> to.setSession(session.value()));
            return to.build();
          },
          from ->
              new PathChange.Result(
                  ProtoCodec.toModel(from.getStatus()),
                  optional(from.hasSession(), from.getSession(), SessionId::new)));

  @Override
  default CompletableFuture<PathChange.Result> changePath(
      RequestId id, FilePath path, PathChange change) {
    return CHANGE_PATH.call(
        calls(),
        ChangePathRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setPath(path.text())
            .setChange(PathChangeCodec.toProto(change))
            .build());
  }

  Rpc<SetQuotaRequest, Void> SET_QUOTA =
      TABLE.addVoid(
          MasterServiceGrpc.getSetQuotaMethod(),
          Access.ADMINS.withAudit(),
          (master, request) ->
              master.setQuota(
                  ProtoCodec.toModel(request.getId()),
                  new FilePath(request.getPath()),
                  ProtoCodec.toModel(request.getQuota())));

  @Override
  default CompletableFuture<Void> setQuota(RequestId id, FilePath path, Quota quota) {
    return SET_QUOTA.call(
        calls(),
        SetQuotaRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setPath(path.text())
            .setQuota(ProtoCodec.toProto(quota))
            .build());
  }

  Rpc<GetQuotaRequest, QuotaUsage> GET_QUOTA =
      TABLE.add(
          MasterServiceGrpc.getGetQuotaMethod(),
          Access.CLIENTS,
          (master, request) -> master.quota(new FilePath(request.getPath())),
          MasterCodec::toProto,
          MasterCodec::toModel);

  @Override
  default CompletableFuture<QuotaUsage> quota(FilePath path) {
    return GET_QUOTA.call(calls(), GetQuotaRequest.newBuilder().setPath(path.text()).build());
  }

  Rpc<UsageRequest, Usage> USAGE =
      TABLE.add(
          MasterServiceGrpc.getUsageMethod(),
          Access.CLIENTS,
          (master, request) -> master.usage(new FilePath(request.getPath())),
          MasterCodec::toProto,
          MasterCodec::toModel);

  @Override
  default CompletableFuture<Usage> usage(FilePath path) {
    return USAGE.call(calls(), UsageRequest.newBuilder().setPath(path.text()).build());
  }

  Rpc<OpenCacheSessionRequest, Caching.Session> OPEN_CACHE_SESSION =
      TABLE.add(
          MasterServiceGrpc.getOpenCacheSessionMethod(),
          Access.CLIENTS,
          (master, request) ->
              master.openCacheSession(
                  ProtoCodec.toModel(request.getClient()),
                  request.getName(),
                  request.getMaxLeases()),
          CachingCodec::toProto,
          CachingCodec::toModel);

  @Override
  default CompletableFuture<Caching.Session> openCacheSession(
      ClientId client, String name, int maxLeases) {
    return OPEN_CACHE_SESSION.call(
        calls(),
        OpenCacheSessionRequest.newBuilder()
            .setClient(ProtoCodec.toProto(client))
            .setName(name)
            .setMaxLeases(maxLeases)
            .build());
  }

  Rpc<RenewCacheSessionRequest, Caching.Renewal> RENEW_CACHE_SESSION =
      TABLE.add(
          MasterServiceGrpc.getRenewCacheSessionMethod(),
          Access.CLIENTS,
          (master, request) ->
              master.renewCacheSession(
                  CachingCodec.toModel(request.getSession()),
                  request.getAcknowledged(),
                  optional(request.hasActivity(), request.getActivity(), ActivityCodec::toModel)),
          CachingCodec::toProto,
          CachingCodec::toModel);

  @Override
  default CompletableFuture<Caching.Renewal> renewCacheSession(
      Caching.Session session, long acknowledged, Optional<ActivityReport> activity) {
    RenewCacheSessionRequest.Builder request =
        RenewCacheSessionRequest.newBuilder()
            .setSession(CachingCodec.toProto(session))
            .setAcknowledged(acknowledged);
    activity.ifPresent(report -> request.setActivity(ActivityCodec.toProto(report)));
    return RENEW_CACHE_SESSION.call(calls(), request.build(), session.pollNanos());
  }

  Rpc<CacheSessionProto, Void> CLOSE_CACHE_SESSION =
      TABLE.addVoid(
          MasterServiceGrpc.getCloseCacheSessionMethod(),
          Access.CLIENTS,
          (master, request) -> master.closeCacheSession(CachingCodec.toModel(request)));

  @Override
  default CompletableFuture<Void> closeCacheSession(Caching.Session session) {
    return CLOSE_CACHE_SESSION.call(calls(), CachingCodec.toProto(session));
  }

  Rpc<CacheLookupRequest, Caching.Lookup> CACHE_LOOKUP =
      TABLE.add(
          MasterServiceGrpc.getCacheLookupMethod(),
          Access.CLIENTS,
          (master, request) ->
              master.cacheLookup(
                  CachingCodec.toModel(request.getSession()),
                  new FilePath(request.getPath()),
                  request.getMaxChunks()),
          CachingCodec::toProto,
          CachingCodec::toModel);

  @Override
  default CompletableFuture<Caching.Lookup> cacheLookup(
      Caching.Session session, FilePath path, int maxChunks) {
    return CACHE_LOOKUP.call(
        calls(),
        CacheLookupRequest.newBuilder()
            .setSession(CachingCodec.toProto(session))
            .setPath(path.text())
            .setMaxChunks(maxChunks)
            .build());
  }

  Rpc<CacheListRequest, Caching.Listing> CACHE_LIST =
      TABLE.add(
          MasterServiceGrpc.getCacheListMethod(),
          Access.CLIENTS,
          (master, request) ->
              master.cacheList(
                  CachingCodec.toModel(request.getSession()),
                  new FilePath(request.getPath()),
                  request.getAfter(),
                  request.getLimit()),
          CachingCodec::toProto,
          CachingCodec::toModel);

  @Override
  default CompletableFuture<Caching.Listing> cacheList(
      Caching.Session session, FilePath directory, String after, int limit) {
    return CACHE_LIST.call(
        calls(),
        CacheListRequest.newBuilder()
            .setSession(CachingCodec.toProto(session))
            .setPath(directory.text())
            .setAfter(after)
            .setLimit(limit)
            .build());
  }

  Rpc<CacheWriteFilesRequest, Caching.FilesWritten> CACHE_WRITE_FILES =
      TABLE.add(
          MasterServiceGrpc.getCacheWriteFilesMethod(),
          Access.CLIENTS.withAudit(),
          (master, request) ->
              master.cacheWriteFiles(
                  ProtoCodec.toModel(request.getWrite().getId()),
                  SmallFilesCodec.toModel(request.getWrite().getBatch()),
                  CachingCodec.toModel(request.getRelease())),
          CachingCodec::toProto,
          CachingCodec::toModel);

  @Override
  default CompletableFuture<Caching.FilesWritten> cacheWriteFiles(
      RequestId id, SmallFiles.Batch batch, Caching.Release release) {
    return CACHE_WRITE_FILES.call(
        calls(),
        CacheWriteFilesRequest.newBuilder()
            .setWrite(
                WriteFilesRequest.newBuilder()
                    .setId(ProtoCodec.toProto(id))
                    .setBatch(SmallFilesCodec.toProto(batch)))
            .setRelease(CachingCodec.toProto(release))
            .build());
  }

  Rpc<OpenDelegationSessionRequest, Delegating.Session> OPEN_DELEGATION_SESSION =
      TABLE.add(
          MasterServiceGrpc.getOpenDelegationSessionMethod(),
          Access.CLIENTS,
          (master, request) ->
              master.openDelegationSession(
                  ProtoCodec.toModel(request.getClient()), request.getName()),
          CachingCodec::toProto,
          CachingCodec::toModel);

  @Override
  default CompletableFuture<Delegating.Session> openDelegationSession(
      ClientId client, String name) {
    return OPEN_DELEGATION_SESSION.call(
        calls(),
        OpenDelegationSessionRequest.newBuilder()
            .setClient(ProtoCodec.toProto(client))
            .setName(name)
            .build());
  }

  Rpc<DelegateRequest, Caching.Lookup> DELEGATE =
      TABLE.add(
          MasterServiceGrpc.getDelegateMethod(),
          Access.CLIENTS,
          (master, request) ->
              master.delegate(
                  CachingCodec.toModel(request.getSession()), new FilePath(request.getDirectory())),
          CachingCodec::toProto,
          CachingCodec::toModel);

  @Override
  default CompletableFuture<Caching.Lookup> delegate(Caching.Session session, FilePath directory) {
    return DELEGATE.call(
        calls(),
        DelegateRequest.newBuilder()
            .setSession(CachingCodec.toProto(session))
            .setDirectory(directory.text())
            .build());
  }

  Rpc<DelegateRequest, Delegating.Allowance> REQUEST_ALLOWANCE =
      TABLE.add(
          MasterServiceGrpc.getRequestAllowanceMethod(),
          Access.CLIENTS,
          (master, request) ->
              master.requestAllowance(
                  CachingCodec.toModel(request.getSession()), new FilePath(request.getDirectory())),
          CachingCodec::toProto,
          CachingCodec::toModel);

  @Override
  default CompletableFuture<Delegating.Allowance> requestAllowance(
      Caching.Session session, FilePath directory) {
    return REQUEST_ALLOWANCE.call(
        calls(),
        DelegateRequest.newBuilder()
            .setSession(CachingCodec.toProto(session))
            .setDirectory(directory.text())
            .build());
  }
}
