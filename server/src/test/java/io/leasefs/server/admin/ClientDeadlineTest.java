package io.leasefs.server.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.common.model.ServerAddress;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Each test shortens one limit. The timeout is below the others, and below the idle timeout. */
@Timeout(value = 50, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClientDeadlineTest {
  private static final Duration SHORT = Duration.ofSeconds(1);
  private static final Duration LONG = Duration.ofMinutes(5);
  private static final String HEADERS = " HTTP/1.1\r\nHost: localhost\r\n";
  private static final String LONG_BODY = HEADERS + "Content-Length: 100000\r\n\r\n";

  private AdminServer admin;

  @AfterEach
  void stop() {
    admin.close();
  }

  @Test
  void headersOrABodyThatTrickleInAreCutOff() {
    start(SHORT, LONG, LONG);
    assertTrickleIsCutOff("GET /live" + HEADERS + "Long: ");
    assertTrickleIsCutOff("POST /live" + LONG_BODY);
  }

  @Test
  void aConnectionWithoutAFurtherRequestIsClosed() {
    start(SHORT, LONG, SHORT);
    assertTrickleIsCutOff("GET /live" + HEADERS + "\r\nGET /");
  }

  @Test
  void anUploadThatTricklesInIsCutOff() {
    start(LONG, SHORT, LONG);
    admin.addUpload(
        "/upload", Audience.ANYONE, (_, body) -> AdminAnswer.json(body.readAllBytes().length));
    assertTrickleIsCutOff("POST /upload" + LONG_BODY);
  }

  @Test
  void aDownloadThatIsNotReadIsClosed() throws Exception {
    start(LONG, SHORT, LONG);
    CountDownLatch closed = new CountDownLatch(1);
    int length = 32 << 20;
    InputStream content =
        new ByteArrayInputStream(new byte[length]) {
          @Override
          public void close() {
            closed.countDown();
          }
        };
    admin.add(
        "/file",
        Audience.ANYONE,
        _ -> AdminAnswer.download("image/png", new AdminAnswer.Download("a", length, content)));
    try (Socket client = send("GET /file" + HEADERS + "\r\n")) {
      closed.await();
      assertThat(client.getInputStream().readAllBytes().length).isLessThan(length);
    }
  }

  @Test
  void aPageAndTheSourceOfADownloadMayBeSlow() throws IOException {
    Duration limit = SHORT.multipliedBy(2);
    start(limit, limit, limit);
    InputStream content =
        new ByteArrayInputStream("abc".getBytes(UTF_8)) {
          @Override
          public synchronized int read(byte[] bytes, int offset, int length) {
            Uninterruptibles.sleepUninterruptibly(limit.plusMillis(200));
            return super.read(bytes, offset, length);
          }
        };
    admin.add(
        "/file",
        Audience.ANYONE,
        _ -> {
          Thread.sleep(limit.plusMillis(200));
          return AdminAnswer.download("image/png", new AdminAnswer.Download("a", 3, content));
        });
    try (Socket client = send("GET /file" + HEADERS + "Connection: close\r\n\r\n")) {
      assertThat(client.getInputStream().readAllBytes()).asString(UTF_8).endsWith("\r\nabc");
    }
  }

  private void start(Duration request, Duration block, Duration pause) {
    admin =
        new AdminServer(
            new ServerAddress("127.0.0.1", 0),
            () -> Health.STARTING,
            new PrometheusMeterRegistry(PrometheusConfig.DEFAULT),
            Optional.empty(),
            new ClientDeadline.Limits(request, block, pause));
  }

  private Socket send(String text) throws IOException {
    Socket client = new Socket(admin.address().host(), admin.address().port());
    client.getOutputStream().write(text.getBytes(UTF_8));
    return client;
  }

  private void assertTrickleIsCutOff(String beginning) {
    assertThatThrownBy(
            () -> {
              try (Socket client = send(beginning)) {
                while (true) {
                  client.getOutputStream().write('x');
                  Thread.sleep(50);
                }
              }
            })
        .isInstanceOf(IOException.class);
  }
}
