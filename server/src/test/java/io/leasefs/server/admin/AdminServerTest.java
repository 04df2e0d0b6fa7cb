package io.leasefs.server.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class AdminServerTest {
  private static final ServerAddress ANY = new ServerAddress("127.0.0.1", 0);

  private final PrometheusMeterRegistry metrics =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private volatile Health health = new Health(true, "serving", Map.of("chunks", 3));
  private final AdminServer admin = AdminServer.start(ANY, () -> health, metrics);

  @AfterEach
  void stop() {
    admin.close();
  }

  @Test
  void healthIsTwoHundredOrFiveHundredAndThree() throws IOException {
    assertThat(get("/health"))
        .startsWith("HTTP/1.1 200 ")
        .endsWith("\r\n\r\n{\"serving\":true,\"state\":\"serving\",\"chunks\":3}\n");
    health = new Health(false, "starting", Map.of());
    assertThat(get("/health"))
        .startsWith("HTTP/1.1 503 ")
        .endsWith("\r\n\r\n{\"serving\":false,\"state\":\"starting\"}\n");
  }

  @Test
  void livenessFailsOnlyIfARestartIsNeeded() throws IOException {
    health = Health.STARTING;
    assertThat(get("/live")).startsWith("HTTP/1.1 200 ");
    admin.failLivenessWhen(() -> true);
    assertThat(get("/live")).startsWith("HTTP/1.1 503 ").endsWith("{\"live\":false}\n");
  }

  @Test
  void metricsAreInPrometheusText() throws IOException {
    metrics.counter("leasefs.grants").increment(2);
    assertThat(get("/metrics")).startsWith("HTTP/1.1 200 ").contains("leasefs_grants_total 2.0");
  }

  @Test
  void manyMetricsAreWrittenWithLittleGarbage() throws IOException {
    for (int i = 0; i < 300; i++) {
      metrics.counter("leasefs.grants", "chunk", "chunk-" + i).increment();
    }
    String first = get("/metrics"); // classes are loaded
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getTotalThreadAllocatedBytes();
    assertThat(get("/metrics")).hasSameSizeAs(first);
    assertThat(threads.getTotalThreadAllocatedBytes() - before).isLessThan(100L * first.length());
  }

  @Test
  void pageSeesPathQueryAndBody() throws IOException {
    admin.add(
        "/leases",
        Audience.ANYONE,
        request -> AdminAnswer.text(200, request.path() + " " + request.query() + request.body()));
    assertThat(
            exchange(
                "POST /leases/7?a=1%202&b HTTP/1.1\r\nHost: localhost\r\nContent-Length: 3\r\n"
                    + "Connection: close\r\n\r\nxyz"))
        .endsWith("\r\n\r\n/leases/7 {a=1 2, b=}xyz");
  }

  @Test
  void theLongestRouteAndTheLastValueWin() throws IOException {
    admin.add("/a", Audience.ANYONE, _ -> AdminAnswer.text(200, "short"));
    admin.add(
        "/a/b",
        Audience.ANYONE,
        request -> AdminAnswer.text(200, request.path() + request.query()));
    assertThat(get("/a/c")).endsWith("short");
    assertThat(get("/a/b/%C3%A9?z=1&A=x+y%2B&a=&z=2")).endsWith("/a/b/é{z=2, A=x y+, a=}");
    assertThatThrownBy(() -> admin.add("/a", Audience.ANYONE, _ -> AdminAnswer.text(200, "")))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void badRequestsAreRefusedInPlainText() throws IOException {
    assertThat(get("/health?a=%zz")).startsWith("HTTP/1.1 400 ").contains("text/plain");
    assertThat(get("/%zz"))
        .startsWith("HTTP/1.1 400 ")
        .contains("text/plain", "nosniff")
        .doesNotContain("Jetty");
    assertThat(get("/health?a=" + "x".repeat(60_000))).startsWith("HTTP/1.1 200 ");
    assertThat(get("/health?a=" + "x".repeat(66_000))).startsWith("HTTP/1.1 414 ");
  }

  @Test
  void aDownloadThatEndsEarlyIsShorterThanItsContentLength() throws IOException {
    admin.add(
        "/file",
        Audience.ANYONE,
        request ->
            AdminAnswer.download(
                "image/png",
                new AdminAnswer.Download(
                    "a b",
                    request.number("length", 3, 9),
                    new ByteArrayInputStream("abc".getBytes(UTF_8)))));
    assertThat(get("/file"))
        .contains("sandbox", "filename*=UTF-8''a%20b", "Content-Length: 3")
        .endsWith("\r\nabc");
    assertThat(get("/file?length=9")).contains("Content-Length: 9").endsWith("\r\nabc");
    assertThat(exchange("HEAD /file HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"))
        .startsWith("HTTP/1.1 200 ")
        .contains("Content-Length: 3")
        .endsWith("\r\n\r\n");
  }

  @Test
  void anAnswerBeforeTheBodyAnnouncesThatTheConnectionEnds() throws IOException {
    assertThat(exchange("POST / HTTP/1.1\r\nHost: a.example\r\nContent-Length: 3\r\n\r\n"))
        .startsWith("HTTP/1.1 403 ")
        .contains("Connection: close");
  }

  @Test
  void failuresOfAPageAreAnswered() throws IOException {
    admin.add(
        "/bad",
        Audience.ANYONE,
        request -> {
          throw new IllegalArgumentException("no such chunk");
        });
    admin.add(
        "/broken",
        Audience.ANYONE,
        request -> {
          throw new IOException("disk is gone");
        });
    assertThat(get("/bad")).startsWith("HTTP/1.1 400 ").endsWith("no such chunk\n");
    assertThat(get("/broken")).startsWith("HTTP/1.1 500 ").contains("disk is gone");
    assertThat(get("/none")).startsWith("HTTP/1.1 404 ");
  }

  @Test
  void requestsOfWebPagesAreRefused() throws IOException {
    String end = "Connection: close\r\n\r\n";
    String line = "GET /health HTTP/1.1\r\n";
    assertThat(exchange(line + "Host: evil.example\r\n" + end)).startsWith("HTTP/1.1 403 ");
    assertThat(exchange(line + "Host: localhost\r\nOrigin: http://evil.example\r\n" + end))
        .startsWith("HTTP/1.1 403 ");
    assertThat(exchange(line + "Host: cs1:9901\r\nOrigin: http://cs1:9901\r\n" + end))
        .startsWith("HTTP/1.1 200 ");
    assertThat(exchange(line + "Host: [::1]:9901\r\n" + end)).startsWith("HTTP/1.1 200 ");
  }

  @Test
  void dottedNamesAreServedOnceAllowed() throws IOException {
    assertThat(metricsOf("master.leasefs.svc"))
        .startsWith("HTTP/1.1 403 ")
        .contains("--admin-hosts");
    admin.allowHosts(AdminServer.parseHosts("*.leasefs.svc, M1.example"));
    assertThat(metricsOf("master.leasefs.svc:21001")).startsWith("HTTP/1.1 200 ");
    assertThat(metricsOf("m1.example.:1")).startsWith("HTTP/1.1 200 ");
    assertThat(metricsOf("m.leasefs.svc.example")).startsWith("HTTP/1.1 403 ");
    assertThatThrownBy(() -> AdminServer.parseHosts("a.b:1"))
        .hasMessageContaining("not a host name");
    assertThat(get("/")).startsWith("HTTP/1.1 200 ").contains("/metrics");
  }

  private String metricsOf(String host) throws IOException {
    return exchange("GET /metrics HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n");
  }

  @Test
  void bodyOverTheBoundIsRefused() throws IOException {
    assertThat(
            exchange(
                "POST /health HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1048577\r\n"
                    + "Connection: close\r\n\r\n"
                    + "x".repeat(1_048_577)))
        .startsWith("HTTP/1.1 413 ");
  }

  @Test
  void portInUseIsSaidInOneLine() {
    ServerAddress taken = admin.address();
    assertThatThrownBy(() -> AdminServer.start(taken, () -> health, metrics))
        .isInstanceOf(LeaseFsException.class)
        .hasMessage(taken + ": the admin port cannot be opened: Address already in use");
  }

  private String get(String path) throws IOException {
    return exchange("GET " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
  }

  /** Sends a request as it stands; headers such as Host cannot be set by the JDK's client. */
  private String exchange(String request) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), admin.address().port())) {
      socket.setSoTimeout(10_000);
      socket.getOutputStream().write(request.getBytes(UTF_8));
      socket.getOutputStream().flush();
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }
}
