package io.leasefs.s3;

import io.leasefs.common.model.ServerAddress;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.server.http.JettyServer;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.io.ArrayByteBufferPool;
import org.eclipse.jetty.io.ByteBufferPool;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/** The S3 port, with its limits. */
final class HttpListener implements AutoCloseable {
  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  /** A request holds up to half a MiB of buffers. Larger ones have a limit of their own. */
  private static final int MAX_THREADS = Math.clamp(HEAP_BYTES / (3 << 19), 32, 256);

  /** A client that listens for events keeps its thread. */
  static final int MAX_LISTENERS = MAX_THREADS / 4;

  private static final int SELECTORS =
      Math.clamp(Runtime.getRuntime().availableProcessors() / 2, 1, MAX_THREADS / 16);
  private static final int MAX_CONNECTIONS = 4096;
  private static final int MAX_HEADER_BYTES = 16 << 10;
  private static final long MAX_POOLED_BYTES = Math.min(64 << 20, HEAP_BYTES / 6);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  private final JettyServer server;
  private final URI endpoint;
  private final Optional<HttpsContext> https;

  HttpListener(GatewayConfig config, Handler handler) {
    QueuedThreadPool threads = new QueuedThreadPool(MAX_THREADS);
    threads.setName("s3");
    ByteBufferPool buffers =
        new ArrayByteBufferPool.Quadratic(
            0, HttpExchange.BUFFER_BYTES, MAX_THREADS, MAX_POOLED_BYTES, MAX_POOLED_BYTES);
    https = config.https().map(HttpsContext::new);
    server =
        new JettyServer(
            new JettyServer.Limits(threads, SELECTORS, buffers, MAX_CONNECTIONS, STOP_TIMEOUT),
            new HttpConnectionFactory(httpConfiguration()),
            https.map(HttpsContext::factory));
    ServerAddress address =
        server.start(config.listen(), "S3", "--listen", handler, HttpListener::refuse);
    endpoint = URI.create((https.isPresent() ? "https://" : "http://") + address);
  }

  private static HttpConfiguration httpConfiguration() {
    HttpConfiguration http = new HttpConfiguration();
    // A path is a key, which ObjectKey validates. Jetty must neither refuse nor normalize it.
    http.setUriCompliance(UriCompliance.UNSAFE);
    http.setRequestHeaderSize(MAX_HEADER_BYTES);
    http.setMaxResponseHeaderSize(2 * MAX_HEADER_BYTES);
    http.setInputBufferSize(64 << 10);
    return http;
  }

  /** Reports a request that Jetty has refused in S3's format. */
  private static boolean refuse(Request request, Response response, Callback callback) {
    S3Exception error =
        switch (response.getStatus()) {
          case 414, 431 ->
              S3Error.REQUEST_HEADER_SECTION_TOO_LARGE.exception(
                  "The request line and headers have at most " + MAX_HEADER_BYTES + " bytes.");
          case 500, 503 ->
              S3Error.SERVICE_UNAVAILABLE.exception("The gateway cannot serve the request now.");
          default ->
              S3Error.INVALID_REQUEST.exception("The HTTP request or its path is not valid.");
        };
    S3Response answer = S3Response.of(error, "", "");
    ByteBuffer document = ByteBuffer.allocate((int) answer.length());
    answer.body().fill(document);
    response.setStatus(answer.status());
    answer.headers().forEach(response.getHeaders()::put);
    response.write(/* last= */ true, document.flip(), callback);
    return true;
  }

  void reloadCertificate() {
    https.ifPresent(HttpsContext::reload);
  }

  Optional<String> certificateExpiry() {
    return https.flatMap(HttpsContext::expiry);
  }

  URI endpoint() {
    return endpoint;
  }

  /** Lets requests in progress finish, for a limited time. */
  @Override
  public void close() {
    server.close();
  }
}
