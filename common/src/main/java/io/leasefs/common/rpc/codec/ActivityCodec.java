package io.leasefs.common.rpc.codec;

import com.google.common.collect.Iterables;
import io.leasefs.common.api.Activity;
import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.ClientKey;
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
import io.leasefs.proto.v1.ClientActivityProto;
import io.leasefs.proto.v1.ClientWaitsProto;
import io.leasefs.proto.v1.GetActivityRequest;
import io.leasefs.proto.v1.GetActivityResponse;
import io.leasefs.proto.v1.LoadProto;
import io.leasefs.proto.v1.NamedLoadProto;
import io.leasefs.proto.v1.ReportedActivityProto;
import io.leasefs.proto.v1.ServerWaitProto;
import io.leasefs.proto.v1.TimeSpentProto;
import io.leasefs.proto.v1.WaitTimeProto;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Converts the clients' reports, and the samples that the leader makes of them. */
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

  /** The report of a renewal, which has one only now and then. */
  public static Optional<ActivityReport> toModel(boolean present, ActivityReportProto proto) {
    return present ? Optional.of(toModel(proto)) : Optional.empty();
  }

  public static GetActivityRequest toProto(Activity.Query query) {
    GetActivityRequest.Builder proto =
        GetActivityRequest.newBuilder()
            .setOrder(ORDER.toProto(query.order()))
            .setLimit(query.limit());
    query.user().ifPresent(proto::setUser);
    query.client().ifPresent(client -> proto.setClient(client.value()));
    return proto.build();
  }

  public static Activity.Query toModel(GetActivityRequest proto) {
    return new Activity.Query(
        proto.getOrder() == ActivityOrderProto.ACTIVITY_ORDER_UNSPECIFIED
            ? Activity.Order.LOAD
            : ORDER.toModel(proto.getOrder()),
        proto.getLimit(),
        proto.hasUser() ? Optional.of(proto.getUser()) : Optional.empty(),
        proto.hasClient() ? Optional.of(new ClientKey(proto.getClient())) : Optional.empty());
  }

  public static GetActivityResponse toProto(Activity.Sample sample) {
    GetActivityResponse.Builder proto =
        GetActivityResponse.newBuilder()
            .setActiveClients(sample.activeClients())
            .setUnreportedClients(sample.unreportedClients())
            .setTotal(toProto(sample.total()));
    sample.clients().forEach(row -> proto.addClients(toProto(row)));
    for (Activity.UserRow row : sample.users()) {
      proto.addUsers(
          named(row.user(), row.load()).setAccount(row.account()).setClients(row.clients()));
    }
    for (Activity.DirectoryRow row : sample.directories()) {
      proto.addDirectories(named(row.directory().text(), row.load()));
    }
    for (Activity.AccessKeyRow row : sample.accessKeys()) {
      proto.addAccessKeys(named(row.accessKey(), row.load()).setUser(row.user()));
    }
    sample.timeSpent().ifPresent(time -> proto.setTimeSpent(toProto(time)));
    return proto.build();
  }

  public static Activity.Sample toModel(GetActivityResponse proto) {
    return new Activity.Sample(
        proto.getActiveClients(),
        proto.getUnreportedClients(),
        toModel(proto.getTotal()),
        proto.getClientsList().stream().map(ActivityCodec::toModel).toList(),
        proto.getUsersList().stream()
            .map(row ->
                new Activity.UserRow(row.getName(), row.getAccount(), row.getClients(), load(row)))
            .toList(),
        proto.getDirectoriesList().stream()
            .map(row -> new Activity.DirectoryRow(new FilePath(row.getName()), load(row)))
            .toList(),
        proto.getAccessKeysList().stream()
            .map(row -> new Activity.AccessKeyRow(row.getName(), row.getUser(), load(row)))
            .toList(),
        proto.hasTimeSpent() ? Optional.of(toModel(proto.getTimeSpent())) : Optional.empty());
  }

  private static ClientActivityProto toProto(Activity.ClientRow row) {
    ClientActivityProto.Builder proto =
        ClientActivityProto.newBuilder()
            .setClient(row.client().value())
            .setUser(row.user())
            .setRequests(toProto(row.requests()));
    row.status().ifPresent(status -> proto.setStatus(ClientsCodec.toProto(status)));
    row.reported().ifPresent(reported -> proto.setReported(toProto(reported)));
    return proto.build();
  }

  private static Activity.ClientRow toModel(ClientActivityProto proto) {
    return new Activity.ClientRow(
        new ClientKey(proto.getClient()),
        proto.getUser(),
        proto.hasStatus() ? Optional.of(ClientsCodec.toModel(proto.getStatus())) : Optional.empty(),
        toModel(proto.getRequests()),
        proto.hasReported() ? Optional.of(toModel(proto.getReported())) : Optional.empty());
  }

  private static ReportedActivityProto toProto(Activity.Reported reported) {
    ReportedActivityProto.Builder proto =
        ReportedActivityProto.newBuilder()
            .setLoad(toProto(reported.load()))
            .setTotal(toProto(reported.total()));
    reported.directory().ifPresent(path -> proto.setDirectory(path.text()));
    return proto.build();
  }

  private static Activity.Reported toModel(ReportedActivityProto proto) {
    return new Activity.Reported(
        toModel(proto.getLoad()),
        toModel(proto.getTotal()),
        proto.hasDirectory() ? Optional.of(new FilePath(proto.getDirectory())) : Optional.empty());
  }

  private static TimeSpentProto toProto(Activity.TimeSpent time) {
    TimeSpentProto.Builder proto =
        TimeSpentProto.newBuilder()
            .setSpanNanos(time.spanNanos())
            .setRequests(toProto(time.requests()))
            .setRecalls(toProto(time.recalls()));
    time.reported().ifPresent(waits -> proto.setReported(toProto(waits)));
    return proto.build();
  }

  private static Activity.TimeSpent toModel(TimeSpentProto proto) {
    return new Activity.TimeSpent(
        proto.getSpanNanos(),
        toModel(proto.getRequests()),
        toModel(proto.getRecalls()),
        proto.hasReported() ? Optional.of(toModel(proto.getReported())) : Optional.empty());
  }

  private static ClientWaitsProto toProto(ClientWaits waits) {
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

  private static ClientWaits toModel(ClientWaitsProto proto) {
    Map<ServerAddress, Wait> servers = new LinkedHashMap<>();
    for (var row : Iterables.limit(proto.getChunkServersList(), ClientWaits.MAX_SERVERS)) {
      if (row.getAddress().length() <= MAX_ADDRESS_CHARS) {
        Tolerated.get(() -> ServerAddress.parse(row.getAddress()), ErrorCode.INVALID_ARGUMENT)
            .ifPresent(server -> servers.put(server, toModel(row.getWaited())));
      }
    }
    return new ClientWaits(toModel(proto.getMaster()), toModel(proto.getLocks()), servers);
  }

  private static WaitTimeProto toProto(Wait wait) {
    return WaitTimeProto.newBuilder().setCalls(wait.calls()).setNanos(wait.nanos()).build();
  }

  private static Wait toModel(WaitTimeProto proto) {
    return new Wait(proto.getCalls(), proto.getNanos());
  }

  private static LoadProto toProto(Load load) {
    return LoadProto.newBuilder()
        .setOperations(load.operations())
        .setReadBytes(load.readBytes())
        .setWrittenBytes(load.writtenBytes())
        .setNanos(load.nanos())
        .build();
  }

  private static Load toModel(LoadProto proto) {
    return new Load(
        proto.getOperations(), proto.getReadBytes(), proto.getWrittenBytes(), proto.getNanos());
  }

  private static NamedLoadProto.Builder named(String name, Load load) {
    return NamedLoadProto.newBuilder().setName(name).setLoad(toProto(load));
  }

  private static Load load(NamedLoadProto row) {
    return toModel(row.getLoad());
  }
}
