package io.leasefs.common.rpc.codec;

import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import io.leasefs.common.api.DirectoryComparison;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.api.SnapshotApi.DiffPage;
import io.leasefs.common.api.SnapshotApi.Difference;
import io.leasefs.common.api.SnapshotApi.SharerPage;
import io.leasefs.common.api.SnapshotApi.SnapshotStatus;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.model.SnapshotTiers;
import io.leasefs.proto.v1.ChangeScheduleRequest;
import io.leasefs.proto.v1.CloneModeProto;
import io.leasefs.proto.v1.CompareDirectoriesResponse;
import io.leasefs.proto.v1.DiffSnapshotsResponse;
import io.leasefs.proto.v1.DifferenceKindProto;
import io.leasefs.proto.v1.DifferenceProto;
import io.leasefs.proto.v1.FindSharersResponse;
import io.leasefs.proto.v1.ListSchedulesResponse;
import io.leasefs.proto.v1.ListSnapshotSchedulesResponse;
import io.leasefs.proto.v1.ListSnapshotsResponse;
import io.leasefs.proto.v1.SnapshotRequest;
import io.leasefs.proto.v1.SnapshotScheduleProto;
import io.leasefs.proto.v1.SnapshotStatusProto;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Converts the values of {@code SnapshotApi} to and from their messages. */
public final class SnapshotsCodec {
  public static final EnumTable<CloneMode, CloneModeProto> CLONE_MODE =
      new EnumTable<>(CloneMode.class, CloneModeProto.class, "CLONE_MODE_");
  private static final EnumTable<Difference.Kind, DifferenceKindProto> DIFFERENCE_KIND =
      new EnumTable<>(Difference.Kind.class, DifferenceKindProto.class, "DIFFERENCE_KIND_");

  private SnapshotsCodec() {}

  public static SnapshotRequest request(RequestId id, FilePath directory, String name) {
    return SnapshotRequest.newBuilder()
        .setId(ProtoCodec.toProto(id))
        .setDirectory(directory.text())
        .setName(name)
        .build();
  }

  public static ListSnapshotsResponse toProto(List<SnapshotStatus> snapshots) {
    ListSnapshotsResponse.Builder to = ListSnapshotsResponse.newBuilder();
    for (SnapshotStatus one : snapshots) {
      to.addSnapshots(
          SnapshotStatusProto.newBuilder()
              .setDirectory(one.directory().text())
              .setName(one.name())
              .setCreatedMillis(one.createdMillis())
              .setFiles(one.files())
              .setDirectories(one.directories())
              .setLengthBytes(one.lengthBytes())
              .setStoredBytes(one.storedBytes())
              .setLockedMillis(one.lockedMillis()));
    }
    return to.build();
  }

  public static List<SnapshotStatus> toModel(ListSnapshotsResponse from) {
    return ProtoCodec.each(
        from.getSnapshotsList(),
        one ->
            new SnapshotStatus(
                new FilePath(one.getDirectory()),
                one.getName(),
                one.getCreatedMillis(),
                one.getFiles(),
                one.getDirectories(),
                one.getLengthBytes(),
                one.getStoredBytes(),
                one.getLockedMillis()));
  }

  public static DiffSnapshotsResponse toProto(DiffPage page) {
    DiffSnapshotsResponse.Builder to = DiffSnapshotsResponse.newBuilder();
    for (Difference one : page.entries()) {
      to.addEntries(
          DifferenceProto.newBuilder()
              .setKind(DIFFERENCE_KIND.toProto(one.kind()))
              .setPath(one.path())
              .setDirectory(one.directory()));
    }
    page.next().ifPresent(to::setNext);
    return to.build();
  }

  public static DiffPage toModel(DiffSnapshotsResponse from) {
    return new DiffPage(
        ProtoCodec.each(
            from.getEntriesList(),
            one ->
                new Difference(
                    DIFFERENCE_KIND.toModel(one.getKind()), one.getPath(), one.getDirectory())),
        from.hasNext() ? Optional.of(from.getNext()) : Optional.empty());
  }

  public static CompareDirectoriesResponse toProto(DirectoryComparison page) {
    var to = CompareDirectoriesResponse.newBuilder();
    for (DirectoryComparison.Pair one : page.pairs()) {
      var pair = to.addPairsBuilder().setName(one.name());
      one.before().ifPresent(side -> pair.setBefore(fromSide(side)));
      one.after().ifPresent(side -> pair.setAfter(fromSide(side)));
    }
    page.next().ifPresent(to::setNext);
    return to.build();
  }

  public static DirectoryComparison toModel(CompareDirectoriesResponse from) {
    return new DirectoryComparison(
        ProtoCodec.each(
            from.getPairsList(),
            one ->
                new DirectoryComparison.Pair(
                    one.getName(),
                    optional(one.hasBefore(), one.getBefore(), SnapshotsCodec::toSide),
                    optional(one.hasAfter(), one.getAfter(), SnapshotsCodec::toSide))),
        from.hasNext() ? Optional.of(from.getNext()) : Optional.empty());
  }

  private static CompareDirectoriesResponse.Side fromSide(DirectoryComparison.Side side) {
    var to =
        CompareDirectoriesResponse.Side.newBuilder()
            .setStatus(ProtoCodec.toProto(side.status()))
            .setOrigin(side.origin())
            .setSameChunks(side.sameChunks());
    side.counterpart().ifPresent(other -> to.setCounterpart(ProtoCodec.toProto(other)));
    return to.build();
  }

  private static DirectoryComparison.Side toSide(CompareDirectoriesResponse.Side from) {
    return new DirectoryComparison.Side(
        ProtoCodec.toModel(from.getStatus()),
        from.getOrigin(),
        optional(from.hasCounterpart(), from.getCounterpart(), ProtoCodec::toModel),
        from.getSameChunks());
  }

  public static FindSharersResponse fromSharers(SharerPage page) {
    return FindSharersResponse.newBuilder()
        .addAllFiles(page.files().stream().map(FilePath::text).toList())
        .setNamedByOthers(page.namedByOthers())
        .setNextIndex(page.nextIndex())
        .build();
  }

  public static SharerPage toSharers(FindSharersResponse from) {
    return new SharerPage(
        ProtoCodec.each(from.getFilesList(), FilePath::new),
        from.getNamedByOthers(),
        from.getNextIndex());
  }

  public static SnapshotScheduleProto fromSchedule(SnapshotSchedule schedule) {
    return SnapshotScheduleProto.newBuilder()
        .setIntervalMillis(schedule.intervalMillis())
        .setExpiryMillis(schedule.expiryMillis())
        .build();
  }

  public static SnapshotSchedule toSchedule(SnapshotScheduleProto from) {
    return new SnapshotSchedule(from.getIntervalMillis(), from.getExpiryMillis());
  }

  public static List<SnapshotScheduleProto> fromTiers(SnapshotTiers tiers) {
    return tiers.tiers().stream().map(SnapshotsCodec::fromSchedule).toList();
  }

  public static SnapshotTiers toTiers(List<SnapshotScheduleProto> from) {
    return new SnapshotTiers(ProtoCodec.each(from, SnapshotsCodec::toSchedule));
  }

  public static ChangeScheduleRequest fromChange(SnapshotApi.ScheduleChange change) {
    var to =
        ChangeScheduleRequest.newBuilder()
            .setId(ProtoCodec.toProto(change.id()))
            .setDirectory(change.directory().text())
            .addAllTiers(fromTiers(change.tiers()))
            .setShorten(change.shorten());
    change.lockMillis().ifPresent(to::setLockMillis);
    return to.build();
  }

  public static SnapshotApi.ScheduleChange toChange(ChangeScheduleRequest from) {
    return new SnapshotApi.ScheduleChange(
        ProtoCodec.toModel(from.getId()),
        new FilePath(from.getDirectory()),
        toTiers(from.getTiersList()),
        from.hasLockMillis() ? OptionalLong.of(from.getLockMillis()) : OptionalLong.empty(),
        from.getShorten());
  }

  public static ListSnapshotSchedulesResponse fromSchedules(
      List<SnapshotApi.ScheduleStatus> schedules) {
    return ListSnapshotSchedulesResponse.newBuilder()
        .addAllEntries(schedules.stream().map(SnapshotsCodec::fromStatus).toList())
        .build();
  }

  public static List<SnapshotApi.ScheduleStatus> toSchedules(ListSnapshotSchedulesResponse from) {
    return ProtoCodec.each(from.getEntriesList(), SnapshotsCodec::toStatus);
  }

  public static ListSchedulesResponse fromPage(SnapshotApi.SchedulePage page) {
    return ListSchedulesResponse.newBuilder()
        .addAllEntries(page.entries().stream().map(SnapshotsCodec::fromStatus).toList())
        .setNext(page.next())
        .build();
  }

  public static SnapshotApi.SchedulePage toPage(ListSchedulesResponse from) {
    return new SnapshotApi.SchedulePage(
        ProtoCodec.each(from.getEntriesList(), SnapshotsCodec::toStatus), from.getNext());
  }

  private static ListSnapshotSchedulesResponse.Entry fromStatus(SnapshotApi.ScheduleStatus one) {
    var to =
        ListSnapshotSchedulesResponse.Entry.newBuilder()
            .setDirectory(one.directory().text())
            .setSchedule(fromSchedule(one.schedule()))
            .setSnapshots(one.snapshots())
            .setLastMillis(one.lastMillis())
            .setLockedMillis(one.lockedMillis())
            .setSnapshotLockMillis(one.snapshotLockMillis())
            .addAllTiers(fromTiers(one.tiers()));
    one.formerPath().ifPresent(path -> to.setFormerPath(path.text()));
    return to.build();
  }

  private static SnapshotApi.ScheduleStatus toStatus(ListSnapshotSchedulesResponse.Entry one) {
    return new SnapshotApi.ScheduleStatus(
        new FilePath(one.getDirectory()),
        toSchedule(one.getSchedule()),
        one.getSnapshots(),
        one.getLastMillis(),
        one.getLockedMillis(),
        one.getSnapshotLockMillis(),
        toTiers(one.getTiersCount() == 0 ? List.of(one.getSchedule()) : one.getTiersList()),
        optional(one.hasFormerPath(), one.getFormerPath(), FilePath::new));
  }
}
