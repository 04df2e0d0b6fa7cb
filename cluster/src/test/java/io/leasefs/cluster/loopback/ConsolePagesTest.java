package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.master.MasterMain;
import io.leasefs.server.start.ServerProcess;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The console's HTTP interface, on a master that does not allow faults. */
class ConsolePagesTest {
  private static ServerProcess master;
  private static HttpClient http;

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    master = MasterMain.within(List.of("--data", data.toString(), "--listen", "127.0.0.1:0"));
    http = HttpClient.newHttpClient();
  }

  @AfterAll
  static void stop() {
    http.close();
    master.close();
  }

  @ParameterizedTest
  @CsvSource({
    "GET, /, 200, LeaseFS console",
    "GET, /preact.js, 200, export",
    "GET, /%2e%2e/Console.class, 400, Bad Request",
    "GET, /missing.js, 404, no such page",
    "GET, /console/overview?path=/missing, 200, master1",
    "GET, /console/overview?seconds=-1, 400, seconds must be a whole number",
    "GET, /console/overview?seconds=9999999999, 400, from 0 to 3600",
    "GET, /console/masters, 200, LEADER",
    "GET, /console/cache, 200, []",
    "GET, /console/clients?all=1&filter=nobody, 200, '{\"entries\":[],\"partial\":false}'",
    "GET, /console/clients?cursor=x, 400, 16 hexadecimal digits",
    "GET, /console/client, 400, id is missing",
    "GET, /console/client?id=3fa9, 400, 16 hexadecimal digits",
    "GET, /console/client?id=ffffffffffffffff, 404, no client ffffffffffffffff",
    "GET, /console/activity?sort=bytes, 200, activeClients",
    "GET, /console/activity?sort=name, 400, sort must be",
    "GET, /console/files, 200, entries",
    "GET, /console/files?path=/missing, 404, /missing",
    "GET, /console/action?name=start, 405, needs POST",
    "POST, /console/action?name=start, 403, --allow-faults",
    "GET, /console/files?sort=owner, 400, sort must be",
    "GET, /console/session, 200, READ",
    "GET, /console/trash, 200, entries",
    "GET, /console/space?path=/, 200, overheadBytes",
    "GET, /console/space?path=/missing, 404, /missing",
    "GET, /console/space?path=/&cursor=gone, 404, refresh the page",
    "GET, /console/versions?path=/, 200, CURRENT",
    "GET, /console/restore?path=/a, 405, needs POST",
    "POST, /console/restore?path=/a, 403, --console-access write",
    "GET, /console/snapshots?path=/, 200, '{\"entries\":[],\"partial\":false,\"problems\":[]}'",
    "GET, /console/problems, 200, findings",
    "GET, /console/history?seconds=3601, 400, from 0 to 3600",
    "GET, /console/download, 400, path is missing",
    "GET, /console/download?path=/, 400, is a directory",
    "GET, /console/change?action=mkdir&path=/a, 405, needs POST",
    "POST, /console/change?action=mkdir&path=/a, 403, --console-access write",
    "POST, /console/upload?path=/a&size=0, 403, --console-access write",
    "GET, /metrics, 200, leasefs_cluster_chunks_unavailable 0.0",
  })
  void answers(String method, String path, int status, String text) throws Exception {
    HttpResponse<String> response = send(method, path, "Sec-Fetch-Site", "same-origin");
    assertThat(response.body()).contains(text);
    assertThat(response.statusCode()).isEqualTo(status);
    assertThat(response.headers().firstValue("Content-Security-Policy").orElseThrow())
        .contains("default-src 'self'", "frame-ancestors 'none'");
  }

  @ParameterizedTest
  @CsvSource({"Origin, http://other.example", "Origin, null", "Sec-Fetch-Site, same-site"})
  void refusesActionsFromOtherSites(String header, String value) throws Exception {
    for (String route : List.of("action?name=start", "change?action=delete&path=/a", "upload")) {
      HttpResponse<String> response = send("POST", "/console/" + route, header, value);
      assertThat(response.statusCode()).isEqualTo(403);
      assertThat(response.body()).contains("other web sites");
    }
  }

  @Test
  void aSymbolicLinkIsShownButNotFollowed() throws Exception {
    try (LeaseFs files =
        LeaseFs.connect(LeaseFsConfig.of(master.facts().get("address").toString()))) {
      files.createSymlink("/link", "../target");
    }
    for (String path : List.of("/", "/link")) {
      assertThat(send("GET", "/console/files?path=" + path, "Sec-Fetch-Site", "none").body())
          .contains("\"linkTarget\":\"../target\"");
    }
    assertThat(send("GET", "/console/download?path=/link", "Sec-Fetch-Site", "none").body())
        .contains("symbolic link");
  }

  @Test
  void theReportOnSpaceContinuesWithACursorAndAbandonedOnesAreDropped() throws Exception {
    String first = space("").get("next").getAsString();
    for (int i = 0; i < 4; i++) {
      space("");
    }
    assertThat(
            send("GET", "/console/space?path=/&cursor=" + first, "Sec-Fetch-Site", "none")
                .statusCode())
        .isEqualTo(404);

    JsonObject page = space("");
    assertThat(page.has("report")).isFalse();
    while (page.has("next")) {
      page = space("&cursor=" + page.get("next").getAsString());
    }
    assertThat(page.get("report").toString()).contains("overheadBytes");
  }

  /** Each such request does the least amount of work. */
  private static JsonObject space(String more) throws Exception {
    String path = "/console/space?path=/&seconds=0" + more;
    return JsonParser.parseString(send("GET", path, "Sec-Fetch-Site", "none").body())
        .getAsJsonObject();
  }

  @Test
  void otherSitesMayLinkToTheConsole() throws Exception {
    assertThat(send("GET", "/", "Sec-Fetch-Site", "cross-site").statusCode()).isEqualTo(200);
  }

  private static HttpResponse<String> send(String method, String path, String header, String value)
      throws Exception {
    URI uri = URI.create("http://" + master.facts().get("admin") + path);
    HttpRequest request =
        HttpRequest.newBuilder(uri)
            .method(method, HttpRequest.BodyPublishers.noBody())
            .header(header, value)
            .build();
    return http.send(request, HttpResponse.BodyHandlers.ofString());
  }
}
