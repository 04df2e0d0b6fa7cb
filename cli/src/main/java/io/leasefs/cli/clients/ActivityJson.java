package io.leasefs.cli.clients;

import io.leasefs.cli.clients.ActivityTables.Table;
import io.leasefs.cli.output.Json;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.rpc.codec.ActivityCodec;
import io.leasefs.proto.v1.ClientActivityProto;
import io.leasefs.proto.v1.GetActivityResponse;
import io.leasefs.proto.v1.LoadProto;
import io.leasefs.proto.v1.NamedLoadProto;
import io.leasefs.proto.v1.ReportedActivityProto;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Turns a sample of the clients' activity into JSON. What clients say is under {@code reported},
 * and what is unknown is left out.
 */
final class ActivityJson {
  private ActivityJson() {}

  static Map<String, Object> of(GetActivityResponse sample, Set<Table> tables) {
    Map<String, Object> json =
        Json.object(
            "activeClients", sample.getActiveClients(),
            "unreportedClients", sample.getUnreportedClients(),
            "reported", rates(sample.getTotal()));
    if (tables.contains(Table.CLIENT)) {
      json.put("clients", sample.getClientsList().stream().map(ActivityJson::described).toList());
    }
    if (tables.contains(Table.USER)) {
      json.put("users", sample.getUsersList().stream().map(ActivityJson::user).toList());
    }
    if (tables.contains(Table.DIRECTORY)) {
      json.put(
          "directories",
          sample.getDirectoriesList().stream().map(ActivityJson::directory).toList());
    }
    if (tables.contains(Table.KEY)) {
      json.put(
          "accessKeys", sample.getAccessKeysList().stream().map(ActivityJson::accessKey).toList());
    }
    return json;
  }

  /** The figures of a client, with its id and what it says about itself. */
  private static Map<String, Object> described(ClientActivityProto row) {
    Map<String, Object> json =
        Json.object(
            "id", new ClientKey(row.getClient()).toString(), "identity", known(row.getUser()));
    json.putAll(of(row));
    Map<String, Object> reported = new LinkedHashMap<>();
    if (row.hasStatus()) {
      reported.putAll(ClientText.reported(row.getStatus()));
    }
    if (row.hasReported()) {
      reported.putAll(of(row.getReported()));
    }
    json.put("reported", reported);
    return json;
  }

  static Map<String, Object> of(ClientActivityProto row) {
    return Json.object(
        "requestsPerSecond", rounded(row.getRequests().getOperations()),
        "requestLatencyNanos", latency(row.getRequests()),
        "reported", row.hasReported() ? of(row.getReported()) : null);
  }

  private static Map<String, Object> of(ReportedActivityProto reported) {
    Map<String, Object> json = rates(reported.getLoad());
    json.putAll(
        Json.object(
            "directory", reported.hasDirectory() ? reported.getDirectory() : null,
            "operations", Math.round(reported.getTotal().getOperations()),
            "readBytes", Math.round(reported.getTotal().getReadBytes()),
            "writtenBytes", Math.round(reported.getTotal().getWrittenBytes())));
    return json;
  }

  private static Map<String, Object> user(NamedLoadProto row) {
    Map<String, Object> reported = Json.object("user", known(row.getAccount()));
    reported.putAll(rates(row.getLoad()));
    return Json.object(
        "identity", known(row.getName()), "clients", row.getClients(), "reported", reported);
  }

  static Map<String, Object> directory(NamedLoadProto row) {
    return Json.object("directory", row.getName(), "reported", rates(row.getLoad()));
  }

  static Map<String, Object> accessKey(NamedLoadProto row) {
    return Json.object(
        "accessKey",
        row.getName(),
        "identity",
        known(row.getUser()),
        "reported",
        rates(row.getLoad()));
  }

  private static Map<String, Object> rates(LoadProto load) {
    return Json.object(
        "operationsPerSecond", rounded(load.getOperations()),
        "readBytesPerSecond", Math.round(load.getReadBytes()),
        "writtenBytesPerSecond", Math.round(load.getWrittenBytes()),
        "latencyNanos", latency(load));
  }

  private static @Nullable Long latency(LoadProto load) {
    return load.getOperations() == 0
        ? null
        : Math.round(ActivityCodec.toModel(load).latencyNanos());
  }

  private static double rounded(double rate) {
    return Math.rint(rate * 100) / 100;
  }

  private static @Nullable String known(String text) {
    return text.isEmpty() ? null : text;
  }
}
