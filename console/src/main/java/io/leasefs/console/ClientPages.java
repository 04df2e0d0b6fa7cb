package io.leasefs.console;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.Activity;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Clients;
import io.leasefs.common.api.Wait;
import io.leasefs.server.admin.AdminRequest;
import java.util.List;
import java.util.Optional;

/**
 * Shows the cluster's clients and their activity. Each method asks through the viewer's own client,
 * so that the master leaves out the clients of other users.
 */
final class ClientPages {
  private static final int BUSIEST_ROWS = 10;

  /**
   * @param masterWait see {@link Activity.TimeSpent#master}
   */
  record View(
      Clients.Status status,
      List<Clients.Holding> holdings,
      Activity.Sample activity,
      Optional<Wait> masterWait) {}

  private ClientPages() {}

  /** Parameters: a {@code filter}, a {@code cursor}, and {@code all} to include recent clients. */
  static ClientScan.Result list(LeaseFs viewer, AdminRequest request) {
    boolean all = request.number("all", 0, 1) == 1;
    ClientScan scan =
        new ClientScan(
            from -> LeaseFs.join(viewer.admin().listClients(new Clients.Query("", all, from))),
            request.parameter("filter").orElse(""));
    return scan.from(request.parameter("cursor").map(ClientPages::key));
  }

  /** Parameter: the client's {@code id}. */
  static View one(LeaseFs viewer, AdminRequest request) {
    ClientKey client = key(request.required("id"));
    Clients.Details details = LeaseFs.join(viewer.admin().getClient(client));
    // Another user may have sent reports under the same id.
    Optional<String> user = Optional.of(details.status().identity()).filter(id -> !id.isEmpty());
    var query = new Activity.Query(Activity.Order.LOAD, BUSIEST_ROWS, user, Optional.of(client));
    Activity.Sample sample = LeaseFs.join(viewer.admin().activity(query));
    return new View(
        details.status(),
        details.holdings(),
        sample,
        sample.timeSpent().map(Activity.TimeSpent::master));
  }

  /** The busiest clients, users, directories and access keys. Parameter: {@code sort}. */
  static Activity.Sample activity(LeaseFs viewer, AdminRequest request) {
    Activity.Order order =
        switch (request.parameter("sort").orElse("load")) {
          case "load" -> Activity.Order.LOAD;
          case "operations" -> Activity.Order.OPERATIONS;
          case "bytes" -> Activity.Order.BYTES;
          case "latency" -> Activity.Order.LATENCY;
          default ->
              throw new IllegalArgumentException("sort must be load, operations, bytes or latency");
        };
    var query = new Activity.Query(order, BUSIEST_ROWS, Optional.empty(), Optional.empty());
    return LeaseFs.join(viewer.admin().activity(query));
  }

  private static ClientKey key(String id) {
    if (!id.matches("\\p{XDigit}{" + ClientKey.DIGITS + "}")) {
      throw invalid(
          "a client's id has " + ClientKey.DIGITS + " hexadecimal digits",
          "choose one from the list of clients");
    }
    return ClientKey.first(id);
  }
}
