package io.leasefs.common.rpc.codec;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.Heartbeat.PageRequest;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.api.Heartbeat.ReportPage;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.proto.v1.PageRequestProto;
import io.leasefs.proto.v1.ReportPageProto;
import io.leasefs.proto.v1.SealedReplicasProto;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/** Converts report pages. A sealed replica takes about 15 bytes. */
public final class ReportPageCodec {
  private record Group(DiskId disk, long capacityBytes, Durability durability) {}

  private ReportPageCodec() {}

  public static PageRequestProto toProto(PageRequest request) {
    return PageRequestProto.newBuilder()
        .setAfter(request.after().value())
        .setLimit(request.limit())
        .build();
  }

  public static ReportPageProto toProto(ReportPage page) {
    ReportPageProto.Builder builder =
        ReportPageProto.newBuilder()
            .setAfter(page.after().value())
            .setThrough(page.through().value());
    Map<Group, List<ReplicaReport>> groups = new LinkedHashMap<>();
    for (ReplicaReport report : page.replicas()) {
      if (fitsColumns(report)) {
        Group group =
            new Group(report.disk(), report.spec().capacityBytes(), report.spec().durability());
        groups.computeIfAbsent(group, key -> new ArrayList<>()).add(report);
      } else {
        builder.addOthers(ClusterCodec.toProto(report));
      }
    }
    groups.forEach((group, reports) -> builder.addSealed(toColumns(group, reports)));
    return builder.build();
  }

  public static PageRequest toModel(PageRequestProto request) {
    return new PageRequest(new ChunkHandle(request.getAfter()), request.getLimit());
  }

  public static ReportPage toModel(ReportPageProto page) {
    List<ReplicaReport> reports = new ArrayList<>();
    page.getSealedList().forEach(columns -> readColumns(columns, reports));
    page.getOthersList().forEach(other -> reports.add(ClusterCodec.toModel(other)));
    return new ReportPage(
        new ChunkHandle(page.getAfter()), new ChunkHandle(page.getThrough()), reports);
  }

  private static boolean fitsColumns(ReplicaReport report) {
    return report.state() == ReplicaState.SEALED
        && report.seal().isPresent()
        && report.seal().get().lengthBytes() == report.lengthBytes()
        && report.lastSerial() == report.committedSerial()
        && report.spec().origin().isEmpty()
        && !report.mendable()
        && !report.condemned();
  }

  private static SealedReplicasProto toColumns(Group group, List<ReplicaReport> reports) {
    SealedReplicasProto.Builder columns =
        SealedReplicasProto.newBuilder()
            .setDisk(group.disk.text())
            .setCapacityBytes(group.capacityBytes)
            .setDurability(ProtoCodec.toProto(group.durability));
    long previous = 0;
    for (ReplicaReport report : reports) {
      long handle = report.spec().handle().value();
      ChunkSeal seal = report.seal().orElseThrow();
      columns
          .addHandleDeltas(handle - previous)
          .addFileDeltas(report.spec().file().value() - handle)
          .addReplicaDeltas(report.replica().value() - handle)
          .addPromised(report.promised())
          .addAccepted(report.accepted())
          .addSerials(report.lastSerial())
          .addSealSerials(seal.serial())
          .addLengths(seal.lengthBytes())
          .addChecksums(seal.checksum());
      previous = handle;
    }
    return columns.build();
  }

  private static void readColumns(SealedReplicasProto columns, List<ReplicaReport> into) {
    int rows = columns.getHandleDeltasCount();
    if (IntStream.of(
            columns.getFileDeltasCount(),
            columns.getReplicaDeltasCount(),
            columns.getPromisedCount(),
            columns.getAcceptedCount(),
            columns.getSerialsCount(),
            columns.getSealSerialsCount(),
            columns.getLengthsCount(),
            columns.getChecksumsCount())
        .anyMatch(count -> count != rows)) {
      throw invalid("the columns of a report page differ in length");
    }
    DiskId disk = new DiskId(columns.getDisk());
    Durability durability = ProtoCodec.toModel(columns.getDurability());
    long handle = 0;
    for (int row = 0; row < rows; row++) {
      handle += columns.getHandleDeltas(row);
      FileId file = new FileId(handle + columns.getFileDeltas(row));
      ChunkSeal seal =
          new ChunkSeal(
              columns.getSealSerials(row), columns.getLengths(row), columns.getChecksums(row));
      into.add(
          new ReplicaReport(
              new ChunkSpec(new ChunkHandle(handle), file, columns.getCapacityBytes(), durability),
              new ReplicaId(handle + columns.getReplicaDeltas(row)),
              disk,
              ReplicaState.SEALED,
              columns.getPromised(row),
              columns.getAccepted(row),
              columns.getSerials(row),
              columns.getSerials(row),
              seal.lengthBytes(),
              Optional.of(seal),
              false,
              false));
    }
  }
}
