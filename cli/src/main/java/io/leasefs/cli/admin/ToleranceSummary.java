package io.leasefs.cli.admin;

import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.api.Tolerance;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What {@code status} says about further losses. What the master has not told is null in JSON. */
record ToleranceSummary(Optional<Tolerance> data, List<MasterStatus> masters) {
  Map<String, Object> json() {
    return Json.object(
        "disks", data.map(Tolerance::disks).orElse(null),
        "servers", data.map(Tolerance::servers).orElse(null),
        "racks", data.map(Tolerance::racks).orElse(null),
        "masters", masters.isEmpty() ? null : Tolerance.ofMasters(masters));
  }

  String text() {
    return "can lose "
        + data.map(ToleranceSummary::text).orElse("an unknown number of nodes")
        + (masters.isEmpty()
            ? ""
            : ", and " + Quantities.count(Tolerance.ofMasters(masters), "master", "masters"));
  }

  private static String text(Tolerance data) {
    return String.format(
        "%s, %s or %s",
        Quantities.count(data.disks(), "disk", "disks"),
        Quantities.count(data.servers(), "node", "nodes"),
        Quantities.count(data.racks(), "rack", "racks"));
  }
}
