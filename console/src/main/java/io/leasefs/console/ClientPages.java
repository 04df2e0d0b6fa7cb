package io.leasefs.console;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.Activity;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Wait;
import io.leasefs.common.rpc.codec.ActivityCodec;
import io.leasefs.proto.v1.ClientStatusProto;
import io.leasefs.proto.v1.GetActivityRequest;
import io.leasefs.proto.v1.GetActivityResponse;
import io.leasefs.proto.v1.GetClientResponse;
import io.leasefs.proto.v1.HoldingProto;
import io.leasefs.proto.v1.ListClientsRequest;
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
   * @param masterWait see {@link Activity#masterWait}
   */
  record View(
      ClientStatusProto status,
      List<HoldingProto> holdings,
      GetActivityResponse activity,
      Optional<Wait> masterWait) {}

  private ClientPages() {}

  /** Parameters: a {@code filter}, a {@code cursor}, and {@code all} to include recent clients. */
  static ClientScan.Result list(LeaseFs viewer, AdminRequest request) {
    boolean all = request.number("all", 0, 1) == 1;
    ClientScan scan =
        new ClientScan(
            from -> {
              var query = ListClientsRequest.newBuilder().setAll(all);
              from.ifPresent(key -> query.setFrom(key.value()));
              return LeaseFs.join(viewer.admin().listClients(query.build()));
            },
            request.parameter("filter").orElse(""));
    return scan.from(request.parameter("cursor").map(ClientPages::key));
  }

  /** Parameter: the client's {@code id}. */
  static View one(LeaseFs viewer, AdminRequest request) {
    ClientKey client = key(request.required("id"));
    GetClientResponse details = LeaseFs.join(viewer.admin().getClient(client));
    var query = Activity.about(details.getStatus(), BUSIEST_ROWS);
    GetActivityResponse sample = LeaseFs.join(viewer.admin().activity(query));
    return new View(
        details.getStatus(),
        details.getHoldingsList(),
        sample,
        sample.hasTimeSpent()
            ? Optional.of(Activity.masterWait(sample.getTimeSpent()))
            : Optional.empty());
  }

  /** The busiest clients, users, directories and access keys. Parameter: {@code sort}. */
  static GetActivityResponse activity(LeaseFs viewer, AdminRequest request) {
    Activity.Order order =
        switch (request.parameter("sort").orElse("load")) {
          case "load" -> Activity.Order.LOAD;
          case "operations" -> Activity.Order.OPERATIONS;
          case "bytes" -> Activity.Order.BYTES;
          case "latency" -> Activity.Order.LATENCY;
          default ->
              throw new IllegalArgumentException("sort must be load, operations, bytes or latency");
        };
    var query =
        GetActivityRequest.newBuilder()
            .setOrder(ActivityCodec.toProto(order))
            .setLimit(BUSIEST_ROWS)
            .build();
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
