package io.leasefs.s3;

import com.google.common.base.Throwables;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Response;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.io.ArrayByteBufferPool;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.handler.GracefulHandler;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The Jetty server, with its limits. */
final class HttpListener implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HttpListener.class);
  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  /** A request holds up to half a MiB of buffers. */
  private static final int MAX_THREADS = Math.clamp(HEAP_BYTES / (3 << 19), 32, 256);

  private static final int MAX_CONNECTIONS = 4096;
  private static final int MAX_HEADER_BYTES = 16 << 10;
  private static final long MAX_POOLED_BYTES = Math.min(64 << 20, HEAP_BYTES / 6);
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  private final Server server;
  private final ServerConnector connector;
  private final GracefulHandler requests;
  private final URI endpoint;
  private final Optional<HttpsContext> https;

  HttpListener(GatewayConfig config, Handler handler) {
    QueuedThreadPool threads = new QueuedThreadPool(MAX_THREADS);
    threads.setName("s3");
    server =
        new Server(
            threads,
            null,
            new ArrayByteBufferPool.Quadratic(
                0, HttpExchange.BUFFER_BYTES, MAX_THREADS, MAX_POOLED_BYTES, MAX_POOLED_BYTES));
    HttpConnectionFactory http = new HttpConnectionFactory(httpConfiguration(config));
    https = config.https().map(HttpsContext::new);
    connector = new HttpConnector(server, https.map(HttpsContext::factory).orElse(null), http);
    connector.setHost(config.listen().host());
    connector.setPort(config.listen().port());
    connector.setAcceptQueueSize(1024);
    connector.setIdleTimeout(IDLE_TIMEOUT.toMillis());
    connector.setShutdownIdleTimeout(IDLE_TIMEOUT.toMillis());
    server.addConnector(connector);
    server.addBean(new NetworkConnectionLimit(MAX_CONNECTIONS, server));
    requests = new GracefulHandler(ignoringOwnDelays(handler));
    server.setHandler(requests);
    server.setErrorHandler(HttpListener::refuse);
    try {
      server.start();
    } catch (Exception e) {
      close();
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          config.listen()
              + ": the S3 port cannot be opened: "
              + Throwables.getRootCause(e).getMessage(),
          "choose a free address of this host with --listen, or port 0 for any",
          e);
    }
    endpoint =
        URI.create(
            (config.https().isPresent() ? "https://" : "http://")
                + new ServerAddress(config.listen().host(), connector.getLocalPort()));
  }

  /** The idle timeout then fails only a read or write that waits for the client. */
  private static Handler ignoringOwnDelays(Handler handler) {
    return new Handler.Wrapper(handler) {
      @Override
      public boolean handle(Request request, Response response, Callback callback)
          throws Exception {
        request.addIdleTimeoutListener(_ -> false);
        return super.handle(request, response, callback);
      }
    };
  }

  private static HttpConfiguration httpConfiguration(GatewayConfig config) {
    HttpConfiguration http = new HttpConfiguration();
    // A path is a key, which ObjectKey validates. Jetty must neither refuse nor normalize it.
    http.setUriCompliance(UriCompliance.UNSAFE);
    // Jetty would otherwise change the case of common values, which breaks their signature.
    http.setHeaderCacheCaseSensitive(true);
    http.setHeaderCacheSize(0);
    http.setRequestHeaderSize(MAX_HEADER_BYTES);
    http.setMaxResponseHeaderSize(2 * MAX_HEADER_BYTES);
    http.setInputBufferSize(64 << 10);
    http.setSendServerVersion(false);
    config.https().ifPresent(_ -> http.addCustomizer(new SecureRequestCustomizer(false)));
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
    response.write(true, document.flip(), callback);
    return true;
  }

  void reloadCertificate() {
    https.ifPresent(HttpsContext::reload);
  }

  URI endpoint() {
    return endpoint;
  }

  /** Lets requests in progress finish, for a limited time. */
  @Override
  public void close() {
    try {
      try {
        // Jetty's own graceful stop would also wait for connections that have no request.
        var _ = connector.shutdown();
        requests.shutdown().get(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      } finally {
        server.stop();
      }
    } catch (Exception e) {
      LOG.warn("requests were cut off at shutdown: {}", e.toString());
    }
  }
}
