package io.leasefs.common.rpc.table;

import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import io.leasefs.common.api.DirectoryComparison;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.common.rpc.codec.SnapshotsCodec;
import io.leasefs.common.rpc.table.MethodTable.Rpc;
import io.leasefs.proto.v1.AcknowledgeScheduleMoveRequest;
import io.leasefs.proto.v1.ChangeScheduleRequest;
import io.leasefs.proto.v1.CloneRequest;
import io.leasefs.proto.v1.CompareDirectoriesRequest;
import io.leasefs.proto.v1.DiffSnapshotsRequest;
import io.leasefs.proto.v1.FindSharersRequest;
import io.leasefs.proto.v1.ListSchedulesRequest;
import io.leasefs.proto.v1.ListSnapshotSchedulesRequest;
import io.leasefs.proto.v1.ListSnapshotsRequest;
import io.leasefs.proto.v1.LockSnapshotRequest;
import io.leasefs.proto.v1.LockSnapshotScheduleRequest;
import io.leasefs.proto.v1.RenameSnapshotRequest;
import io.leasefs.proto.v1.SetSnapshotScheduleRequest;
import io.leasefs.proto.v1.SnapshotRequest;
import io.leasefs.proto.v1.SnapshotServiceGrpc;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Both ends of each method of {@link SnapshotApi}; see {@link MethodTable}. */
public interface SnapshotRpcs extends SnapshotApi {
  MethodTable<SnapshotApi> TABLE =
      new MethodTable<>(SnapshotServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ false);

  RemoteCalls calls();

  Rpc<SnapshotRequest, FileStatus> CREATE_SNAPSHOT =
      TABLE.addStatus(
          SnapshotServiceGrpc.getCreateSnapshotMethod(),
          Access.CLIENTS.withAudit(),
          (api, request) ->
              api.createSnapshot(
                  ProtoCodec.toModel(request.getId()),
                  new FilePath(request.getDirectory()),
                  request.getName()));

  @Override
  default CompletableFuture<FileStatus> createSnapshot(
      RequestId id, FilePath directory, String name) {
    return CREATE_SNAPSHOT.call(calls(), SnapshotsCodec.request(id, directory, name));
  }

  Rpc<SnapshotRequest, Void> DELETE_SNAPSHOT =
      TABLE.addVoid(
          SnapshotServiceGrpc.getDeleteSnapshotMethod(),
          Access.CLIENTS.withAudit(),
          (api, request) ->
              api.deleteSnapshot(
                  ProtoCodec.toModel(request.getId()),
                  new FilePath(request.getDirectory()),
                  request.getName()));

  @Override
  default CompletableFuture<Void> deleteSnapshot(RequestId id, FilePath directory, String name) {
    return DELETE_SNAPSHOT.call(calls(), SnapshotsCodec.request(id, directory, name));
  }

  Rpc<SnapshotRequest, FileStatus> RESTORE_SNAPSHOT =
      TABLE.addStatus(
          SnapshotServiceGrpc.getRestoreSnapshotMethod(),
          Access.CLIENTS.withAudit(),
          (api, request) ->
              api.restoreSnapshot(
                  ProtoCodec.toModel(request.getId()),
                  new FilePath(request.getDirectory()),
                  request.getName()));

  @Override
  default CompletableFuture<FileStatus> restoreSnapshot(
      RequestId id, FilePath directory, String name) {
    return RESTORE_SNAPSHOT.call(calls(), SnapshotsCodec.request(id, directory, name));
  }

  Rpc<RenameSnapshotRequest, FileStatus> RENAME_SNAPSHOT =
      TABLE.addStatus(
          SnapshotServiceGrpc.getRenameSnapshotMethod(),
          Access.CLIENTS.withAudit(),
          (api, request) ->
              api.renameSnapshot(
                  ProtoCodec.toModel(request.getId()),
                  new FilePath(request.getDirectory()),
                  request.getFrom(),
                  request.getTo()));

  @Override
  default CompletableFuture<FileStatus> renameSnapshot(
      RequestId id, FilePath directory, String from, String to) {
    return RENAME_SNAPSHOT.call(
        calls(),
        RenameSnapshotRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setDirectory(directory.text())
            .setFrom(from)
            .setTo(to)
            .build());
  }

  Rpc<ListSnapshotsRequest, List<SnapshotStatus>> LIST_SNAPSHOTS =
      TABLE.add(
          SnapshotServiceGrpc.getListSnapshotsMethod(),
          Access.CLIENTS,
          (api, request) ->
              api.listSnapshots(
                  new FilePath(request.getDirectory()),
                  request.getRecursive(),
                  request.getAfter(),
                  request.getLimit()),
          SnapshotsCodec::toProto,
          SnapshotsCodec::toModel);

  @Override
  default CompletableFuture<List<SnapshotStatus>> listSnapshots(
      FilePath directory, boolean recursive, String after, int limit) {
    return LIST_SNAPSHOTS.call(
        calls(),
        ListSnapshotsRequest.newBuilder()
            .setDirectory(directory.text())
            .setRecursive(recursive)
            .setAfter(after)
            .setLimit(limit)
            .build());
  }

  Rpc<DiffSnapshotsRequest, DiffPage> DIFF_SNAPSHOTS =
      TABLE.add(
          SnapshotServiceGrpc.getDiffSnapshotsMethod(),
          Access.CLIENTS,
          (api, request) ->
              api.diffSnapshots(
                  new FilePath(request.getDirectory()),
                  request.getFrom(),
                  request.hasTo() ? Optional.of(request.getTo()) : Optional.empty(),
                  request.hasCursor() ? Optional.of(request.getCursor()) : Optional.empty()),
          SnapshotsCodec::toProto,
          SnapshotsCodec::toModel);

  @Override
  default CompletableFuture<DiffPage> diffSnapshots(
      FilePath directory, String from, Optional<String> to, Optional<String> cursor) {
    DiffSnapshotsRequest.Builder request =
        DiffSnapshotsRequest.newBuilder().setDirectory(directory.text()).setFrom(from);
    to.ifPresent(request::setTo);
    cursor.ifPresent(request::setCursor);
    return DIFF_SNAPSHOTS.call(calls(), request.build());
  }

  Rpc<CompareDirectoriesRequest, DirectoryComparison> COMPARE_DIRECTORIES =
      TABLE.add(
          SnapshotServiceGrpc.getCompareDirectoriesMethod(),
          Access.CLIENTS,
          (api, request) ->
              api.compareDirectories(
                  new FilePath(request.getDirectory()),
                  request.getFrom(),
                  request.hasTo() ? Optional.of(request.getTo()) : Optional.empty(),
                  request.getPath(),
                  request.getAfter()),
          SnapshotsCodec::toProto,
          SnapshotsCodec::toModel);

  @Override
  default CompletableFuture<DirectoryComparison> compareDirectories(
      FilePath directory, String from, Optional<String> to, String path, String after) {
    var request =
        CompareDirectoriesRequest.newBuilder()
            .setDirectory(directory.text())
            .setFrom(from)
            .setPath(path)
            .setAfter(after);
    to.ifPresent(request::setTo);
    return COMPARE_DIRECTORIES.call(calls(), request.build());
  }

  Rpc<CompareDirectoriesRequest, DirectoryComparison> MATCH_DIRECTORIES =
      TABLE.add(
          SnapshotServiceGrpc.getMatchDirectoriesMethod(),
          Access.ADMINS,
          (api, request) ->
              api.matchDirectories(
                  new MatchQuery(
                      new FilePath(request.getDirectory()),
                      request.getFrom(),
                      request.getTo(),
                      request.getPath(),
                      request.getAfter())),
          SnapshotsCodec::toProto,
          SnapshotsCodec::toModel);

  @Override
  default CompletableFuture<DirectoryComparison> matchDirectories(MatchQuery request) {
    return MATCH_DIRECTORIES.call(
        calls(),
        CompareDirectoriesRequest.newBuilder()
            .setDirectory(request.directory().text())
            .setFrom(request.from())
            .setTo(request.to())
            .setPath(request.path())
            .setAfter(request.after())
            .build());
  }

  Rpc<FindSharersRequest, SharerPage> FIND_SHARERS =
      TABLE.add(
          SnapshotServiceGrpc.getFindSharersMethod(),
          Access.ADMINS,
          (api, request) ->
              api.findSharers(
                  new SharerQuery(
                      new FilePath(request.getDirectory()),
                      request.hasFrom() ? Optional.of(request.getFrom()) : Optional.empty(),
                      request.getTo(),
                      request.getPath(),
                      request.getFirstIndex(),
                      request.getExcludedList().stream().map(FilePath::new).toList())),
          SnapshotsCodec::fromSharers,
          SnapshotsCodec::toSharers);

  @Override
  default CompletableFuture<SharerPage> findSharers(SharerQuery request) {
    var proto =
        FindSharersRequest.newBuilder()
            .setDirectory(request.directory().text())
            .setTo(request.to())
            .setPath(request.path())
            .setFirstIndex(request.firstIndex());
    request.from().ifPresent(proto::setFrom);
    request.excluded().forEach(file -> proto.addExcluded(file.text()));
    return FIND_SHARERS.call(calls(), proto.build());
  }

  Rpc<CloneRequest, FileStatus> CLONE =
      TABLE.addStatus(
          SnapshotServiceGrpc.getCloneMethod(),
          Access.CLIENTS.withAudit(),
          (api, request) ->
              api.cloneTree(
                  ProtoCodec.toModel(request.getId()),
                  new FilePath(request.getSource()),
                  new FilePath(request.getTarget()),
                  SnapshotsCodec.CLONE_MODE.toModel(request.getMode())));

  @Override
  default CompletableFuture<FileStatus> cloneTree(
      RequestId id, FilePath source, FilePath target, CloneMode mode) {
    return CLONE.call(
        calls(),
        CloneRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setSource(source.text())
            .setTarget(target.text())
            .setMode(SnapshotsCodec.CLONE_MODE.toProto(mode))
            .build());
  }

  Rpc<SetSnapshotScheduleRequest, FileStatus> SET_SNAPSHOT_SCHEDULE =
      TABLE.addStatus(
          SnapshotServiceGrpc.getSetSnapshotScheduleMethod(),
          Access.CLIENTS.withAudit(),
          (api, request) ->
              api.setSnapshotSchedule(
                  ProtoCodec.toModel(request.getId()),
                  new FilePath(request.getDirectory()),
                  optional(
                      request.hasSchedule(), request.getSchedule(), SnapshotsCodec::toSchedule)));

  @Override
  default CompletableFuture<FileStatus> setSnapshotSchedule(
      RequestId id, FilePath directory, Optional<SnapshotSchedule> schedule) {
    var request =
        SetSnapshotScheduleRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setDirectory(directory.text());
    schedule.ifPresent(one -> request.setSchedule(SnapshotsCodec.fromSchedule(one)));
    return SET_SNAPSHOT_SCHEDULE.call(calls(), request.build());
  }

  Rpc<LockSnapshotRequest, FileStatus> LOCK_SNAPSHOT =
      TABLE.addStatus(
          SnapshotServiceGrpc.getLockSnapshotMethod(),
          Access.CLIENTS.withAudit(),
          (api, request) ->
              api.lockSnapshot(
                  ProtoCodec.toModel(request.getId()),
                  new FilePath(request.getDirectory()),
                  request.getName(),
                  request.getMillis()));

  @Override
  default CompletableFuture<FileStatus> lockSnapshot(
      RequestId id, FilePath directory, String name, long millis) {
    return LOCK_SNAPSHOT.call(
        calls(),
        LockSnapshotRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setDirectory(directory.text())
            .setName(name)
            .setMillis(millis)
            .build());
  }

  Rpc<LockSnapshotScheduleRequest, FileStatus> LOCK_SNAPSHOT_SCHEDULE =
      TABLE.addStatus(
          SnapshotServiceGrpc.getLockSnapshotScheduleMethod(),
          Access.CLIENTS.withAudit(),
          (api, request) ->
              api.lockSnapshotSchedule(
                  ProtoCodec.toModel(request.getId()),
                  new FilePath(request.getDirectory()),
                  SnapshotsCodec.toSchedule(request.getSchedule()),
                  request.getMillis()));

  @Override
  default CompletableFuture<FileStatus> lockSnapshotSchedule(
      RequestId id, FilePath directory, SnapshotSchedule schedule, long millis) {
    return LOCK_SNAPSHOT_SCHEDULE.call(
        calls(),
        LockSnapshotScheduleRequest.newBuilder()
            .setId(ProtoCodec.toProto(id))
            .setDirectory(directory.text())
            .setSchedule(SnapshotsCodec.fromSchedule(schedule))
            .setMillis(millis)
            .build());
  }

  Rpc<ListSnapshotSchedulesRequest, List<ScheduleStatus>> LIST_SNAPSHOT_SCHEDULES =
      TABLE.add(
          SnapshotServiceGrpc.getListSnapshotSchedulesMethod(),
          Access.CLIENTS,
          (api, request) -> api.listSnapshotSchedules(new FilePath(request.getDirectory())),
          SnapshotsCodec::fromSchedules,
          SnapshotsCodec::toSchedules);

  @Override
  default CompletableFuture<List<ScheduleStatus>> listSnapshotSchedules(FilePath directory) {
    return LIST_SNAPSHOT_SCHEDULES.call(
        calls(), ListSnapshotSchedulesRequest.newBuilder().setDirectory(directory.text()).build());
  }

  Rpc<ChangeScheduleRequest, FileStatus> CHANGE_SCHEDULE =
      TABLE.addStatus(
          SnapshotServiceGrpc.getChangeScheduleMethod(),
          Access.CLIENTS.withAudit(),
          (api, request) -> api.changeSchedule(SnapshotsCodec.toChange(request)));

  @Override
  default CompletableFuture<FileStatus> changeSchedule(ScheduleChange request) {
    return CHANGE_SCHEDULE.call(calls(), SnapshotsCodec.fromChange(request));
  }

  Rpc<AcknowledgeScheduleMoveRequest, FileStatus> ACKNOWLEDGE_SCHEDULE_MOVE =
      TABLE.addStatus(
          SnapshotServiceGrpc.getAcknowledgeScheduleMoveMethod(),
          Access.CLIENTS.withAudit(),
          (api, request) ->
              api.acknowledgeScheduleMove(
                  new ScheduleMove(
                      ProtoCodec.toModel(request.getId()), new FilePath(request.getDirectory()))));

  @Override
  default CompletableFuture<FileStatus> acknowledgeScheduleMove(ScheduleMove request) {
    return ACKNOWLEDGE_SCHEDULE_MOVE.call(
        calls(),
        AcknowledgeScheduleMoveRequest.newBuilder()
            .setId(ProtoCodec.toProto(request.id()))
            .setDirectory(request.directory().text())
            .build());
  }

  Rpc<ListSchedulesRequest, SchedulePage> LIST_SCHEDULES =
      TABLE.add(
          SnapshotServiceGrpc.getListSchedulesMethod(),
          Access.CLIENTS,
          (api, request) ->
              api.listSchedules(
                  new ScheduleQuery(
                      new FilePath(request.getDirectory()),
                      request.getRecursive(),
                      request.getAfter())),
          SnapshotsCodec::fromPage,
          SnapshotsCodec::toPage);

  @Override
  default CompletableFuture<SchedulePage> listSchedules(ScheduleQuery request) {
    return LIST_SCHEDULES.call(
        calls(),
        ListSchedulesRequest.newBuilder()
            .setDirectory(request.directory().text())
            .setRecursive(request.recursive())
            .setAfter(request.after())
            .build());
  }
}
