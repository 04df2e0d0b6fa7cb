package io.leasefs.common.rpc.codec;

import com.google.common.collect.Iterables;
import io.leasefs.common.api.Activity;
import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.ClientWaits;
import io.leasefs.common.api.DirectoryLoads;
import io.leasefs.common.api.Load;
import io.leasefs.common.api.Wait;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.proto.v1.ActivityOrderProto;
import io.leasefs.proto.v1.ActivityReportProto;
import io.leasefs.proto.v1.ClientWaitsProto;
import io.leasefs.proto.v1.LoadProto;
import io.leasefs.proto.v1.NamedLoadProto;
import io.leasefs.proto.v1.ServerWaitProto;
import io.leasefs.proto.v1.WaitTimeProto;
import java.util.LinkedHashMap;
import java.util.Map;

/** Converts the clients' reports, and the figures in them. */
public final class ActivityCodec {
  private static final int MAX_ADDRESS_CHARS = 261;

  private static final EnumTable<Activity.Order, ActivityOrderProto> ORDER =
      new EnumTable<>(Activity.Order.class, ActivityOrderProto.class, "ACTIVITY_ORDER_");

  private ActivityCodec() {}

  public static ActivityReportProto toProto(ActivityReport report) {
    ActivityReportProto.Builder proto =
        ActivityReportProto.newBuilder()
            .setNumber(report.number())
            .setSpanNanos(report.spanNanos())
            .setClosing(report.closing())
            .setTotal(toProto(report.total()))
            .setWaits(toProto(report.waits()));
    report.directories().forEach((path, load) -> proto.addDirectories(named(path.text(), load)));
    report.accessKeys().forEach((key, load) -> proto.addAccessKeys(named(key, load)));
    return proto.build();
  }

  /** Never fails, so that no report can fail its renewal. Leaves out what exceeds the limits. */
  public static ActivityReport toModel(ActivityReportProto proto) {
    Map<FilePath, Load> directories = new LinkedHashMap<>();
    for (var row : Iterables.limit(proto.getDirectoriesList(), ActivityReport.MAX_DIRECTORIES)) {
      directories.merge(DirectoryLoads.parse(row.getName()), toModel(row.getLoad()), Load::plus);
    }
    Map<String, Load> accessKeys = new LinkedHashMap<>();
    for (var row : Iterables.limit(proto.getAccessKeysList(), ActivityReport.MAX_ACCESS_KEYS)) {
      if (row.getName().length() <= ActivityReport.MAX_ACCESS_KEY_CHARS) {
        accessKeys.put(row.getName(), toModel(row.getLoad()));
      }
    }
    return new ActivityReport(
        proto.getNumber(),
        proto.getSpanNanos(),
        proto.getClosing(),
        toModel(proto.getTotal()),
        directories,
        accessKeys,
        toModel(proto.getWaits()));
  }

  public static ActivityOrderProto toProto(Activity.Order order) {
    return ORDER.toProto(order);
  }

  public static Activity.Order toModel(ActivityOrderProto proto) {
    return proto == ActivityOrderProto.ACTIVITY_ORDER_UNSPECIFIED
        ? Activity.Order.LOAD
        : ORDER.toModel(proto);
  }

  public static ClientWaitsProto toProto(ClientWaits waits) {
    ClientWaitsProto.Builder proto =
        ClientWaitsProto.newBuilder()
            .setMaster(toProto(waits.master()))
            .setLocks(toProto(waits.locks()));
    waits
        .chunkServers()
        .forEach((server, wait) ->
            proto.addChunkServers(
                ServerWaitProto.newBuilder()
                    .setAddress(server.toString())
                    .setWaited(toProto(wait))));
    return proto.build();
  }

  public static ClientWaits toModel(ClientWaitsProto proto) {
    Map<ServerAddress, Wait> servers = new LinkedHashMap<>();
    for (var row : Iterables.limit(proto.getChunkServersList(), ClientWaits.MAX_SERVERS)) {
      if (row.getAddress().length() <= MAX_ADDRESS_CHARS) {
        Tolerated.get(() -> ServerAddress.parse(row.getAddress()), ErrorCode.INVALID_ARGUMENT)
            .ifPresent(server -> servers.put(server, toModel(row.getWaited())));
      }
    }
    return new ClientWaits(toModel(proto.getMaster()), toModel(proto.getLocks()), servers);
  }

  public static WaitTimeProto toProto(Wait wait) {
    return WaitTimeProto.newBuilder().setCalls(wait.calls()).setNanos(wait.nanos()).build();
  }

  public static Wait toModel(WaitTimeProto proto) {
    return new Wait(proto.getCalls(), proto.getNanos());
  }

  public static LoadProto toProto(Load load) {
    return LoadProto.newBuilder()
        .setOperations(load.operations())
        .setReadBytes(load.readBytes())
        .setWrittenBytes(load.writtenBytes())
        .setNanos(load.nanos())
        .build();
  }

  public static Load toModel(LoadProto proto) {
    return new Load(
        proto.getOperations(), proto.getReadBytes(), proto.getWrittenBytes(), proto.getNanos());
  }

  public static NamedLoadProto.Builder named(String name, Load load) {
    return NamedLoadProto.newBuilder().setName(name).setLoad(toProto(load));
  }
}
