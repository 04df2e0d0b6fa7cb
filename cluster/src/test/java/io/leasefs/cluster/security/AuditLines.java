package io.leasefs.cluster.security;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Reads the audit logs of a mini-cluster. */
final class AuditLines {
  private AuditLines() {}

  /** Waits for a matching line whose request contains {@code text}, and returns that request. */
  static JsonObject await(
      MiniCluster cluster, String name, String action, String result, String text)
      throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    while (System.nanoTime() < deadline) {
      for (JsonObject line : read(cluster)) {
        if (Stream.of("name", "action", "result")
                .map(key -> line.has(key) ? line.get(key).getAsString() : "")
                .toList()
                .equals(List.of(name, action, result))
            && line.get("request").toString().contains(text)) {
          return line.getAsJsonObject("request");
        }
      }
      Thread.sleep(20);
    }
    throw new AssertionError("no " + List.of(name, action, result, text) + " in " + read(cluster));
  }

  static List<JsonObject> read(MiniCluster cluster) throws IOException {
    List<JsonObject> lines = new ArrayList<>();
    for (ServerChild server : cluster.servers()) {
      String text =
          Files.readString(cluster.folder().resolve(server.name()).resolve("audit.jsonl"));
      text.substring(0, text.lastIndexOf('\n') + 1)
          .lines()
          .forEach(line -> lines.add(JsonParser.parseString(line).getAsJsonObject()));
    }
    return lines;
  }
}
