package io.leasefs.cli.chunk;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Output;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.ClientLease;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.model.FilePath;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Fetches and prints the delegations, locks and cache leases that clients hold. */
final class ClientLeaseRows {
  private ClientLeaseRows() {}

  static List<ClientLease> fetch(BaseCommand command, ClientLease.Kind... kinds) {
    List<ClientLease> all = new ArrayList<>();
    for (ClientLease.Kind kind : kinds) {
      String after = "";
      do {
        List<ClientLease> page = command.await(command.client().admin().clientLeases(kind, after));
        all.addAll(page);
        after = page.size() < ClientLease.PAGE ? "" : page.getLast().name();
      } while (!after.isEmpty());
    }
    return all;
  }

  static void print(Output out, List<ClientLease> leases) {
    Listing listing = out.listing("KIND", "HOLDER", "STATE", ">LEFT", "ON", "+SESSION");
    for (ClientLease lease : leases) {
      String kind = word(lease.kind());
      listing.add(
          lease.name().isEmpty() ? lease.session().toString() : lease.name(),
          Json.object(
              "kind", kind,
              "name", lease.name().isEmpty() ? null : lease.name(),
              "path", lease.path().map(FilePath::text).orElse(null),
              "holder", lease.holder(),
              "session", lease.session().toString(),
              "count", lease.count(),
              "state", word(lease.state()),
              "grantorLeftNanos", lease.remainingNanos()),
          kind,
          lease.holder().isEmpty() ? "-" : lease.holder(),
          word(lease.state()),
          DurationText.approximate(lease.remainingNanos()),
          subject(lease),
          lease.session().toString());
    }
    listing.finish();
  }

  private static String subject(ClientLease lease) {
    if (lease.state() == ClientLease.State.INHERITED) {
      return "any path";
    }
    return switch (lease.kind()) {
      case DELEGATION, LOCK -> lease.name();
      case RANGE_LOCK ->
          Quantities.count(lease.count(), "range", "ranges")
              + " of "
              + lease.path().map(FilePath::text).orElse(lease.name());
      case CACHE -> Quantities.count(lease.count(), "path", "paths");
    };
  }

  private static String word(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
