package io.leasefs.common.rpc.codec;

import io.leasefs.common.api.SpaceUsage;
import io.leasefs.common.api.SpaceUsage.DiskCursor;
import io.leasefs.common.api.SpaceUsage.DiskPage;
import io.leasefs.common.api.SpaceUsage.Extent;
import io.leasefs.common.api.SpaceUsage.Freed;
import io.leasefs.common.api.SpaceUsage.Measured;
import io.leasefs.common.api.SpaceUsage.Overhead;
import io.leasefs.common.api.SpaceUsage.Page;
import io.leasefs.common.api.SpaceUsage.Request;
import io.leasefs.common.api.SpaceUsage.Share;
import io.leasefs.common.api.SpaceUsage.Stored;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.proto.v1.CountSpaceRequest;
import io.leasefs.proto.v1.CountSpaceResponse;
import io.leasefs.proto.v1.DiskCursorProto;
import io.leasefs.proto.v1.DiskExtentProto;
import io.leasefs.proto.v1.ExtentsProto;
import io.leasefs.proto.v1.FreedBytesProto;
import io.leasefs.proto.v1.MeasureDisksResponse;
import io.leasefs.proto.v1.MeasuredReplicasProto;
import io.leasefs.proto.v1.SpaceShareProto;
import io.leasefs.proto.v1.StoredBytesProto;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Translates the messages of {@link SpaceUsage}. */
public final class SpaceCodec {
  private SpaceCodec() {}

  public static CountSpaceRequest toProto(Request request) {
    CountSpaceRequest.Builder proto =
        CountSpaceRequest.newBuilder()
            .setDirectory(request.directory().text())
            .setAfter(request.after().value());
    request
        .measured()
        .forEach((chunk, measured) ->
            proto.putMeasured(
                chunk.value(),
                MeasuredReplicasProto.newBuilder()
                    .setReplicas(measured.replicas())
                    .setBytes(measured.bytes())
                    .setSharedBytes(measured.sharedBytes())
                    .setSharedWith(measured.sharedWith().value())
                    .build()));
    return proto.build();
  }

  public static Request toModel(CountSpaceRequest proto) {
    Map<ChunkHandle, Measured> measured = new HashMap<>();
    proto
        .getMeasuredMap()
        .forEach((chunk, one) ->
            measured.put(
                new ChunkHandle(chunk),
                new Measured(
                    one.getReplicas(),
                    one.getBytes(),
                    one.getSharedBytes(),
                    new ChunkHandle(one.getSharedWith()))));
    return new Request(
        new FilePath(proto.getDirectory()), new ChunkHandle(proto.getAfter()), measured);
  }

  public static CountSpaceResponse toProto(Page page) {
    CountSpaceResponse.Builder proto =
        CountSpaceResponse.newBuilder()
            .setTotal(toProto(page.total()))
            .setUnmeasuredChunks(page.unmeasuredChunks());
    page.directories().forEach((name, share) -> proto.putDirectories(name, toProto(share)));
    page.owners().forEach((name, share) -> proto.putOwners(name, toProto(share)));
    page.overhead().forEach((part, bytes) -> proto.putOverhead(part.text(), bytes));
    page.next().ifPresent(next -> proto.setNext(next.value()));
    return proto.build();
  }

  public static Page toModel(CountSpaceResponse proto) {
    return new Page(
        toModel(proto.getTotal()),
        shares(proto.getDirectoriesMap()),
        shares(proto.getOwnersMap()),
        overhead(proto.getOverheadMap()),
        proto.getUnmeasuredChunks(),
        proto.hasNext() ? Optional.of(new ChunkHandle(proto.getNext())) : Optional.empty());
  }

  public static DiskCursorProto toProto(DiskCursor cursor) {
    return DiskCursorProto.newBuilder()
        .setDisk(cursor.disk())
        .setFolder(cursor.folder())
        .setAfter(cursor.after())
        .build();
  }

  public static DiskCursor toModel(DiskCursorProto proto) {
    return new DiskCursor(proto.getDisk(), proto.getFolder(), proto.getAfter());
  }

  public static MeasureDisksResponse toProto(DiskPage page) {
    MeasureDisksResponse.Builder proto =
        MeasureDisksResponse.newBuilder()
            .setFileSystem(page.fileSystem())
            .setFileSystemUsedBytes(page.fileSystemUsedBytes())
            .setStoredBytes(page.storedBytes());
    page.overhead().forEach((part, bytes) -> proto.putOverhead(part.text(), bytes));
    page.replicaBytes().forEach((chunk, bytes) -> proto.putReplicaBytes(chunk.value(), bytes));
    page.sharedExtents()
        .forEach((chunk, all) -> proto.putSharedExtents(chunk.value(), toProto(all)));
    page.next().ifPresent(next -> proto.setNext(toProto(next)));
    return proto.build();
  }

  private static ExtentsProto toProto(List<Extent> extents) {
    ExtentsProto.Builder proto = ExtentsProto.newBuilder();
    for (Extent extent : extents) {
      proto.addExtents(
          DiskExtentProto.newBuilder()
              .setStart(extent.start())
              .setLengthBytes(extent.lengthBytes()));
    }
    return proto.build();
  }

  private static List<Extent> toModel(ExtentsProto proto) {
    return proto.getExtentsList().stream()
        .map(one -> new Extent(one.getStart(), one.getLengthBytes()))
        .toList();
  }

  public static DiskPage toModel(MeasureDisksResponse proto) {
    Map<ChunkHandle, Long> replicas = new HashMap<>();
    proto
        .getReplicaBytesMap()
        .forEach((chunk, bytes) -> replicas.put(new ChunkHandle(chunk), bytes));
    Map<ChunkHandle, List<Extent>> shared = new HashMap<>();
    proto
        .getSharedExtentsMap()
        .forEach((chunk, all) -> shared.put(new ChunkHandle(chunk), toModel(all)));
    return new DiskPage(
        proto.getFileSystem(),
        proto.getFileSystemUsedBytes(),
        proto.getStoredBytes(),
        overhead(proto.getOverheadMap()),
        replicas,
        shared,
        proto.hasNext() ? Optional.of(toModel(proto.getNext())) : Optional.empty());
  }

  private static SpaceShareProto toProto(Share share) {
    Stored stored = share.stored();
    Freed freed = share.freed();
    return SpaceShareProto.newBuilder()
        .setStored(
            StoredBytesProto.newBuilder()
                .setFiles(stored.files())
                .setSnapshots(stored.snapshots())
                .setTrash(stored.trash())
                .setOpen(stored.open()))
        .setFreed(
            FreedBytesProto.newBuilder()
                .setFiles(freed.files())
                .setSnapshots(freed.snapshots())
                .setTrash(freed.trash())
                .setAll(freed.all()))
        .build();
  }

  private static Share toModel(SpaceShareProto proto) {
    StoredBytesProto stored = proto.getStored();
    FreedBytesProto freed = proto.getFreed();
    return new Share(
        new Stored(stored.getFiles(), stored.getSnapshots(), stored.getTrash(), stored.getOpen()),
        new Freed(freed.getFiles(), freed.getSnapshots(), freed.getTrash(), freed.getAll()));
  }

  private static Map<String, Share> shares(Map<String, SpaceShareProto> protos) {
    Map<String, Share> shares = new HashMap<>();
    protos.forEach((name, proto) -> shares.put(name, toModel(proto)));
    return shares;
  }

  /** Leaves out the parts that only a newer release knows. */
  private static Map<Overhead, Long> overhead(Map<String, Long> byName) {
    Map<Overhead, Long> parts = new EnumMap<>(Overhead.class);
    for (Overhead part : Overhead.values()) {
      Long bytes = byName.get(part.text());
      if (bytes != null) {
        parts.put(part, bytes);
      }
    }
    return parts;
  }
}
