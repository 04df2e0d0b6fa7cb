package io.leasefs.master.activity;

import com.google.common.collect.Comparators;
import io.leasefs.common.api.Activity;
import io.leasefs.common.api.Activity.AccessKeyRow;
import io.leasefs.common.api.Activity.ClientRow;
import io.leasefs.common.api.Activity.DirectoryRow;
import io.leasefs.common.api.Activity.Reported;
import io.leasefs.common.api.Activity.UserRow;
import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Clients;
import io.leasefs.common.api.DirectoryLoads;
import io.leasefs.common.api.Load;
import io.leasefs.common.api.Ranking;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.security.Identity;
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

  private final Activity.Order order;
  private final int limit;
  private final boolean single;
  private final Function<ClientKey, String> accounts;
  private final Optional<String> wantedAccount;
  private final Iterator<ClientActivity> remaining;
  private final Comparator<ClientRow> busier;
  private final Queue<ClientRow> clients;
  private Map<String, UserRow> users = new HashMap<>();
  private Map<FilePath, Load> directories = new HashMap<>();
  private Map<UserKey, Load> accessKeys = new HashMap<>();
  private Optional<Activity.TimeSpent> timeSpent = Optional.empty();
  private Load total = Load.NONE;
  private int active;
  private int unreported;

  /**
   * @param accounts tells as whom a client claims to run, which stands in for its user without TLS
   */
  public ActivitySurvey(
      ActivityTable table,
      Activity.Query query,
      Optional<Identity> caller,
      Function<ClientKey, String> accounts) {
    this.accounts = caller.isEmpty() ? accounts : _ -> "";
    this.wantedAccount = caller.isEmpty() ? query.user() : Optional.empty();
    this.order = query.order();
    this.limit = Math.clamp(query.limit(), 1, Activity.Query.MAX_ROWS);
    this.single = query.client().isPresent();
    Optional<String> own = caller.filter(one -> !one.isSuperuser()).map(Identity::name);
    this.remaining =
        own.isPresent() && query.user().isPresent() && !own.equals(query.user())
            ? Collections.emptyIterator()
            : table.clients(own.or(() -> caller.flatMap(_ -> query.user())), query.client());
    // A client cannot hide its requests by reporting less.
    this.busier =
        Comparator.<ClientRow>comparingDouble(
                row -> Math.max(order.of(row.load()), order.of(row.requests())))
            .thenComparing(ClientRow::client);
    this.clients = new PriorityQueue<>(busier);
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
    ClientRow row =
        new ClientRow(
            client.client, client.user, Optional.empty(), requests, reported(client, now));
    clients.add(row);
    if (clients.size() > limit) {
      clients.remove();
    }
    if (single) {
      timeSpent = Optional.of(client.timeSpent(now));
    }
    if (isActive) {
      active++;
      unreported += row.reported().isEmpty() ? 1 : 0;
      total = total.plus(row.load());
      users.merge(
          client.user + account,
          new UserRow(client.user, account, 1, row.load()),
          (sum, one) ->
              new UserRow(sum.user(), account, sum.clients() + 1, sum.load().plus(one.load())));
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
  private Optional<Reported> reported(ClientActivity client, long now) {
    ClientActivity.Shown shown = client.shown(now);
    Optional<ActivityReport> latest = client.latestReport();
    if (shown == null) {
      return latest
          .filter(report -> report.isEmpty() || report.closing())
          .map(report -> new Reported(Load.NONE, report.total(), Optional.empty()));
    }
    return latest.map(report ->
        new Reported(
            shown.report().load().perSecond(shown.spanNanos()),
            report.total(),
            shown.report().directories().entrySet().stream()
                .max(Comparator.comparingDouble(row -> size(row.getValue())))
                .map(Map.Entry::getKey)));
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
  public Activity.Sample finish(
      Predicate<FilePath> mayList, Function<ClientKey, Optional<Clients.Status>> statuses) {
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
    return new Activity.Sample(
        active,
        unreported,
        total,
        clients.stream()
            .sorted(busier.reversed())
            .map(row -> described(row, statuses.apply(row.client()), shown))
            .toList(),
        first(users.values().stream(), UserRow::load),
        first(
            visible.entrySet().stream().map(row -> new DirectoryRow(row.getKey(), row.getValue())),
            DirectoryRow::load),
        first(
            accessKeys.entrySet().stream()
                .map(r -> new AccessKeyRow(r.getKey().accessKey, r.getKey().user, r.getValue())),
            AccessKeyRow::load),
        timeSpent);
  }

  /** A report under the key of another user's client does not get that client's description. */
  private static ClientRow described(
      ClientRow row,
      Optional<Clients.Status> status,
      Function<FilePath, Optional<FilePath>> shown) {
    return new ClientRow(
        row.client(),
        row.user(),
        status.filter(one -> one.identity().equals(row.user())),
        row.requests(),
        row.reported()
            .map(one -> new Reported(one.load(), one.total(), one.directory().flatMap(shown))));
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
