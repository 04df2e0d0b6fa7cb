package io.leasefs.cli.clients;

import io.leasefs.cli.clients.ActivityTables.Table;
import io.leasefs.cli.output.Json;
import io.leasefs.common.api.Activity;
import io.leasefs.common.api.Load;
import io.leasefs.common.model.FilePath;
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

  static Map<String, Object> of(Activity.Sample sample, Set<Table> tables) {
    Map<String, Object> json =
        Json.object(
            "activeClients", sample.activeClients(),
            "unreportedClients", sample.unreportedClients(),
            "reported", rates(sample.total()));
    if (tables.contains(Table.CLIENT)) {
      json.put("clients", sample.clients().stream().map(ActivityJson::described).toList());
    }
    if (tables.contains(Table.USER)) {
      json.put("users", sample.users().stream().map(ActivityJson::of).toList());
    }
    if (tables.contains(Table.DIRECTORY)) {
      json.put("directories", sample.directories().stream().map(ActivityJson::of).toList());
    }
    if (tables.contains(Table.KEY)) {
      json.put("accessKeys", sample.accessKeys().stream().map(ActivityJson::of).toList());
    }
    return json;
  }

  /** The figures of a client, with its id and what it says about itself. */
  private static Map<String, Object> described(Activity.ClientRow row) {
    Map<String, Object> json =
        Json.object("id", row.client().toString(), "identity", known(row.user()));
    json.putAll(of(row));
    Map<String, Object> reported = new LinkedHashMap<>();
    row.status().map(ClientText::reported).ifPresent(reported::putAll);
    row.reported().map(ActivityJson::of).ifPresent(reported::putAll);
    json.put("reported", reported);
    return json;
  }

  static Map<String, Object> of(Activity.ClientRow row) {
    return Json.object(
        "requestsPerSecond", rounded(row.requests().operations()),
        "requestLatencyNanos", latency(row.requests()),
        "reported", row.reported().map(ActivityJson::of).orElse(null));
  }

  private static Map<String, Object> of(Activity.Reported reported) {
    Map<String, Object> json = rates(reported.load());
    json.putAll(
        Json.object(
            "directory", reported.directory().map(FilePath::text).orElse(null),
            "operations", Math.round(reported.total().operations()),
            "readBytes", Math.round(reported.total().readBytes()),
            "writtenBytes", Math.round(reported.total().writtenBytes())));
    return json;
  }

  private static Map<String, Object> of(Activity.UserRow row) {
    Map<String, Object> reported = Json.object("user", known(row.account()));
    reported.putAll(rates(row.load()));
    return Json.object(
        "identity", known(row.user()), "clients", row.clients(), "reported", reported);
  }

  static Map<String, Object> of(Activity.DirectoryRow row) {
    return Json.object("directory", row.directory().text(), "reported", rates(row.load()));
  }

  static Map<String, Object> of(Activity.AccessKeyRow row) {
    return Json.object(
        "accessKey", row.accessKey(), "identity", known(row.user()), "reported", rates(row.load()));
  }

  private static Map<String, Object> rates(Load load) {
    return Json.object(
        "operationsPerSecond", rounded(load.operations()),
        "readBytesPerSecond", Math.round(load.readBytes()),
        "writtenBytesPerSecond", Math.round(load.writtenBytes()),
        "latencyNanos", latency(load));
  }

  private static @Nullable Long latency(Load load) {
    return load.operations() == 0 ? null : Math.round(load.latencyNanos());
  }

  private static double rounded(double rate) {
    return Math.rint(rate * 100) / 100;
  }

  private static @Nullable String known(String text) {
    return text.isEmpty() ? null : text;
  }
}
