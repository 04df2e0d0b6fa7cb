package io.leasefs.master.activity;

import com.google.common.collect.Comparators;
import io.leasefs.common.api.Activity;
import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.DirectoryLoads;
import io.leasefs.common.api.Load;
import io.leasefs.common.api.Ranking;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.rpc.codec.ActivityCodec;
import io.leasefs.common.security.Identity;
import io.leasefs.proto.v1.ClientActivityProto;
import io.leasefs.proto.v1.ClientStatusProto;
import io.leasefs.proto.v1.GetActivityRequest;
import io.leasefs.proto.v1.GetActivityResponse;
import io.leasefs.proto.v1.ReportedActivityProto;
import io.leasefs.proto.v1.TimeSpentProto;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Adds up the clients' activity for one query, a few clients at a time and in bounded memory. Not
 * thread-safe.
 */
public final class ActivitySurvey {
  /** How many clients and rows of their reports one step reads, at least. */
  static final int STEP_ROWS = 1_024;

  /** A table that outgrows this is cut to a quarter of it. */
  private static final int MAX_ROWS = 2_048;

  /** Beyond this many checks of permissions, a directory counts as one that may not be listed. */
  private static final int MAX_CHECKS = 1_500;

  private record UserKey(String accessKey, String user) {}

  private record UserLoad(String user, String account, int clients, Load load) {}

  private record Ranked(double rank, ClientKey client, ClientActivityProto row) {}

  private static final Comparator<Ranked> BUSIER =
      Comparator.comparingDouble(Ranked::rank).thenComparing(Ranked::client);

  private final Activity.Order order;
  private final int limit;
  private final boolean single;
  private final Function<ClientKey, String> accounts;
  private final Optional<String> wantedAccount;
  private final Iterator<ClientActivity> remaining;
  private final Queue<Ranked> clients = new PriorityQueue<>(BUSIER);
  private Map<String, UserLoad> users = new HashMap<>();
  private Map<FilePath, Load> directories = new HashMap<>();
  private Map<UserKey, Load> accessKeys = new HashMap<>();
  private Optional<TimeSpentProto> timeSpent = Optional.empty();
  private Load total = Load.NONE;
  private int active;
  private int unreported;

  /**
   * @param accounts tells as whom a client claims to run, which stands in for its user without TLS
   */
  public ActivitySurvey(
      ActivityTable table,
      GetActivityRequest query,
      Optional<Identity> caller,
      Function<ClientKey, String> accounts) {
    Optional<String> user = query.hasUser() ? Optional.of(query.getUser()) : Optional.empty();
    Optional<ClientKey> client =
        query.hasClient() ? Optional.of(new ClientKey(query.getClient())) : Optional.empty();
    this.accounts = caller.isEmpty() ? accounts : _ -> "";
    this.wantedAccount = caller.isEmpty() ? user : Optional.empty();
    this.order = ActivityCodec.toModel(query.getOrder());
    this.limit = Math.clamp(query.getLimit(), 1, Activity.MAX_ROWS);
    this.single = client.isPresent();
    Optional<String> own = caller.filter(one -> !one.isSuperuser()).map(Identity::name);
    this.remaining =
        own.isPresent() && user.isPresent() && !own.equals(user)
            ? Collections.emptyIterator()
            : table.clients(own.or(() -> caller.flatMap(_ -> user)), client);
  }

  /** Reads the next clients. */
  public void step(long now) {
    for (int rows = 0; rows < STEP_ROWS && remaining.hasNext(); ) {
      ClientActivity client = remaining.next();
      rows += client.isExpired(now) ? 1 : add(client, now);
    }
    if (directories.size() > MAX_ROWS) {
      directories = new HashMap<>(DirectoryLoads.fold(directories, MAX_ROWS / 4, this::size));
    }
    if (users.size() > MAX_ROWS) {
      users = new HashMap<>(Ranking.largest(users, MAX_ROWS / 4, row -> order.of(row.load())));
    }
    if (accessKeys.size() > MAX_ROWS) {
      accessKeys = new HashMap<>(Ranking.largest(accessKeys, MAX_ROWS / 4, order::of));
    }
  }

  public boolean isDone() {
    return !remaining.hasNext();
  }

  /** Returns the number of rows that it has read. */
  private int add(ClientActivity client, long now) {
    ClientActivity.Shown shown = client.shown(now);
    Load requests = client.requests(now);
    boolean isActive = !requests.isEmpty() || (shown != null && !shown.report().isEmpty());
    if (!isActive && !single) {
      return 1;
    }
    String account = accounts.apply(client.client);
    if (!wantedAccount.orElse(account).equals(account)) {
      return 1;
    }
    ClientActivityProto.Builder row =
        ClientActivityProto.newBuilder()
            .setClient(client.client.value())
            .setUser(client.user)
            .setRequests(ActivityCodec.toProto(requests));
    reported(client, now).ifPresent(row::setReported);
    Load load = row.hasReported() ? ActivityCodec.toModel(row.getReported().getLoad()) : requests;
    // A client cannot hide its requests by reporting less.
    clients.add(
        new Ranked(Math.max(order.of(load), order.of(requests)), client.client, row.build()));
    if (clients.size() > limit) {
      clients.remove();
    }
    if (single) {
      timeSpent = Optional.of(client.timeSpent(now));
    }
    if (isActive) {
      active++;
      unreported += row.hasReported() ? 0 : 1;
      total = total.plus(load);
      users.merge(
          client.user + account,
          new UserLoad(client.user, account, 1, load),
          (sum, one) ->
              new UserLoad(sum.user(), account, sum.clients() + 1, sum.load().plus(one.load())));
    }
    return shown == null ? 1 : 1 + addDetails(client.user, shown.report(), shown.spanNanos());
  }

  private int addDetails(String user, ActivityReport report, long spanNanos) {
    report
        .directories()
        .forEach((path, load) -> directories.merge(path, load.perSecond(spanNanos), Load::plus));
    report
        .accessKeys()
        .forEach((key, load) ->
            accessKeys.merge(new UserKey(key, user), load.perSecond(spanNanos), Load::plus));
    return report.directories().size() + report.accessKeys().size();
  }

  /**
   * Empty if the client has never reported, or if it has stopped without saying that it is idle.
   */
  private Optional<ReportedActivityProto> reported(ClientActivity client, long now) {
    ClientActivity.Shown shown = client.shown(now);
    Optional<ActivityReport> latest = client.latestReport();
    if (shown == null) {
      return latest
          .filter(report -> report.isEmpty() || report.closing())
          .map(report -> figures(Load.NONE, report).build());
    }
    return latest.map(report -> {
      ReportedActivityProto.Builder reported =
          figures(shown.report().load().perSecond(shown.spanNanos()), report);
      shown.report().directories().entrySet().stream()
          .max(Comparator.comparingDouble(row -> size(row.getValue())))
          .ifPresent(busiest -> reported.setDirectory(busiest.getKey().text()));
      return reported.build();
    });
  }

  private static ReportedActivityProto.Builder figures(Load load, ActivityReport latest) {
    return ReportedActivityProto.newBuilder()
        .setLoad(ActivityCodec.toProto(load))
        .setTotal(ActivityCodec.toProto(latest.total()));
  }

  /** Like the order, but additive. */
  private double size(Load load) {
    return order == Activity.Order.LATENCY ? load.nanos() : order.of(load);
  }

  /**
   * Returns the result, after the last step.
   *
   * @param mayList whether the caller may list a directory
   * @param statuses what the caller may know of a client
   */
  public GetActivityResponse finish(
      Predicate<FilePath> mayList, Function<ClientKey, Optional<ClientStatusProto>> statuses) {
    Map<FilePath, Boolean> checked = new HashMap<>();
    checked.put(FilePath.ROOT, mayList.test(FilePath.ROOT));
    Predicate<FilePath> listable =
        at ->
            checked.size() < MAX_CHECKS
                ? checked.computeIfAbsent(at, mayList::test)
                : checked.getOrDefault(at, false);
    Function<FilePath, Optional<FilePath>> shown = path -> nearest(path, listable);
    Map<FilePath, Load> visible = new HashMap<>();
    DirectoryLoads.fold(directories, MAX_ROWS / 4, this::size)
        .forEach(
            (path, load) -> shown.apply(path).ifPresent(at -> visible.merge(at, load, Load::plus)));
    GetActivityResponse.Builder sample =
        GetActivityResponse.newBuilder()
            .setActiveClients(active)
            .setUnreportedClients(unreported)
            .setTotal(ActivityCodec.toProto(total));
    clients.stream()
        .sorted(BUSIER.reversed())
        .forEach(
            one -> sample.addClients(described(one.row(), statuses.apply(one.client()), shown)));
    for (UserLoad row : first(users.values().stream(), UserLoad::load)) {
      sample.addUsers(
          ActivityCodec.named(row.user(), row.load())
              .setAccount(row.account())
              .setClients(row.clients()));
    }
    for (var row : first(visible.entrySet().stream(), Map.Entry::getValue)) {
      sample.addDirectories(ActivityCodec.named(row.getKey().text(), row.getValue()));
    }
    for (var row : first(accessKeys.entrySet().stream(), Map.Entry::getValue)) {
      UserKey key = row.getKey();
      sample.addAccessKeys(ActivityCodec.named(key.accessKey, row.getValue()).setUser(key.user));
    }
    timeSpent.ifPresent(sample::setTimeSpent);
    return sample.build();
  }

  /** A report under the key of another user's client does not get that client's description. */
  private static ClientActivityProto described(
      ClientActivityProto row,
      Optional<ClientStatusProto> status,
      Function<FilePath, Optional<FilePath>> shown) {
    ClientActivityProto.Builder described = row.toBuilder();
    status.filter(one -> one.getIdentity().equals(row.getUser())).ifPresent(described::setStatus);
    if (row.getReported().hasDirectory()) {
      ReportedActivityProto.Builder reported = described.getReportedBuilder().clearDirectory();
      shown
          .apply(new FilePath(row.getReported().getDirectory()))
          .ifPresent(listable -> reported.setDirectory(listable.text()));
    }
    return described.build();
  }

  private static Optional<FilePath> nearest(FilePath path, Predicate<FilePath> mayList) {
    FilePath at = path;
    while (!mayList.test(at)) {
      if (at.isRoot()) {
        return Optional.empty();
      }
      at = at.parent();
    }
    return Optional.of(at);
  }

  private <R> List<R> first(Stream<R> rows, Function<R, Load> load) {
    return rows.collect(
        Comparators.greatest(limit, Comparator.comparingDouble(row -> order.of(load.apply(row)))));
  }
}
