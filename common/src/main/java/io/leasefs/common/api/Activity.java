package io.leasefs.common.api;

import io.leasefs.common.model.FilePath;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The messages that tell which clients load the cluster. Every {@link Load} here is a rate per
 * second, except {@link Reported#total}. A user is the name in a certificate, and is empty without
 * TLS.
 *
 * <p>The master measures only {@link ClientRow#requests} and two parts of {@link TimeSpent}. All
 * other figures come from the clients' reports, and must be labelled so.
 */
@Internal
public final class Activity {
  private Activity() {}

  /** What makes a row come first. */
  public enum Order {
    /** See {@link Load#weight}. */
    LOAD,
    OPERATIONS,
    BYTES,
    LATENCY;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }

    public double of(Load load) {
      return switch (this) {
        case LOAD -> load.weight();
        case OPERATIONS -> load.operations();
        case BYTES -> load.bytes();
        case LATENCY -> load.latencyNanos();
      };
    }
  }

  /**
   * Asks for a sample. A caller who is no administrator gets only that caller's clients.
   *
   * @param limit the most rows in each table, of which the master allows {@link #MAX_ROWS}
   * @param user counts only this user's clients, or without TLS those that claim this account
   * @param client counts only this client, and lists it even if it has become idle
   */
  public record Query(Order order, int limit, Optional<String> user, Optional<ClientKey> client) {
    public static final int MAX_ROWS = 200;

    /** The busiest of all clients that the caller may see. */
    public static Query busiest(int limit) {
      return new Query(Order.LOAD, limit, Optional.empty(), Optional.empty());
    }
  }

  /**
   * The load of the last few seconds. The totals include the rows beyond the limit.
   *
   * @param unreportedClients those active clients that send no reports, such as older releases.
   *     Their requests to the master count as their operations; their bytes and directories are
   *     unknown.
   * @param directories each includes the directories below it that are too small to be counted by
   *     themselves, or that the caller may not list
   * @param timeSpent present if the query names a client that has been active in the last minute
   */
  public record Sample(
      int activeClients,
      int unreportedClients,
      Load total,
      List<ClientRow> clients,
      List<UserRow> users,
      List<DirectoryRow> directories,
      List<AccessKeyRow> accessKeys,
      Optional<TimeSpent> timeSpent) {}

  /**
   * One client.
   *
   * @param status empty if the leader does not list such a client of this user
   * @param requests the changes and cached lookups that the master has answered, with its own time
   *     for them. Other requests do not name their client.
   */
  public record ClientRow(
      ClientKey client,
      String user,
      Optional<Clients.Status> status,
      Load requests,
      Optional<Reported> reported) {

    /** What the client reports, or else what the master knows. */
    public Load load() {
      return reported.map(Reported::load).orElse(requests);
    }
  }

  /**
   * A client's latest report.
   *
   * @param total the counts since the client began
   * @param directory its busiest one, or the nearest above it that the caller may list
   */
  public record Reported(Load load, Load total, Optional<FilePath> directory) {}

  /**
   * The active clients of one user.
   *
   * @param account without TLS, the account of the operating system that they claim to run as
   */
  public record UserRow(String user, String account, int clients, Load load) {}

  /** The work in one directory. */
  public record DirectoryRow(FilePath directory, Load load) {}

  /** The requests with one S3 access key at the gateways of one user. Anonymous ones have none. */
  public record AccessKeyRow(String accessKey, String user, Load load) {}

  /**
   * Where a client's calls have spent their time in the last half minute to minute.
   *
   * @param requests the time from their arrival at the master to its answer
   * @param recalls the part of that for which the master waited for other clients' cache leases and
   *     delegations
   */
  public record TimeSpent(
      long spanNanos, Wait requests, Wait recalls, Optional<ClientWaits> reported) {

    /** The waits for the master without the recalls, by the client's clock if it reports. */
    public Wait master() {
      Wait all = reported.map(ClientWaits::master).orElse(requests);
      return new Wait(all.calls(), all.nanos() - recalls.nanos());
    }
  }
}
