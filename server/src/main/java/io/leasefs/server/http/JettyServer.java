package io.leasefs.server.http;

import com.google.common.base.Throwables;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import java.nio.channels.ServerSocketChannel;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.io.ByteBufferPool;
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
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A Jetty server on one port, for handlers that block. */
public final class JettyServer implements AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(JettyServer.class);
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(60);

  /**
   * What a server may use.
   *
   * @param selectors how many of the threads wait for sockets
   * @param connections further ones wait in the kernel's queue
   * @param stopTimeout how long {@link #close} waits for requests in progress
   */
  public record Limits(
      QueuedThreadPool threads,
      int selectors,
      ByteBufferPool buffers,
      int connections,
      Duration stopTimeout) {}

  private final Server server;
  private final ServerConnector connector;
  private final GracefulHandler requests = new GracefulHandler();
  private final Duration stopTimeout;

  public JettyServer(
      Limits limits, HttpConnectionFactory http, Optional<SslContextFactory.Server> tls) {
    HttpConfiguration configuration = http.getHttpConfiguration();
    // Jetty would otherwise change the case of common values, which breaks their S3 signature.
    configuration.setHeaderCacheCaseSensitive(true);
    configuration.setHeaderCacheSize(0);
    configuration.setSendServerVersion(false);
    if (tls.isPresent()) {
      configuration.addCustomizer(new SecureRequestCustomizer(/* sniHostCheck= */ false));
    }
    server = new Server(limits.threads(), null, limits.buffers());
    connector = new HttpConnector(server, limits.selectors(), tls.orElse(null), http);
    connector.setAcceptQueueSize(1024);
    connector.setIdleTimeout(IDLE_TIMEOUT.toMillis());
    connector.setShutdownIdleTimeout(IDLE_TIMEOUT.toMillis());
    server.addConnector(connector);
    server.addBean(new NetworkConnectionLimit(limits.connections(), server));
    server.setHandler(requests);
    stopTimeout = limits.stopTimeout();
  }

  /**
   * Starts to serve, and returns the address with the port that was bound.
   *
   * @param name what a message calls the port, such as "admin"
   * @param flag the flag that sets {@code listen}
   * @param refusals answers the requests that Jetty has refused
   * @throws LeaseFsException if the port is in use or the host is not an address of this machine
   */
  public ServerAddress start(
      ServerAddress listen, String name, String flag, Handler handler, Request.Handler refusals) {
    connector.setHost(listen.host());
    connector.setPort(listen.port());
    requests.setHandler(ignoringOwnDelays(handler));
    server.setErrorHandler(refusals);
    try {
      server.start();
    } catch (Exception e) {
      close();
      // UnresolvedAddressException has no message.
      String reason =
          Objects.requireNonNullElse(Throwables.getRootCause(e).getMessage(), "Unresolved address");
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          listen + ": the " + name + " port cannot be opened: " + reason,
          "choose a free address of this host with " + flag + ", or port 0 for any",
          e);
    }
    return new ServerAddress(listen.host(), connector.getLocalPort());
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

  /** Whether only this host can connect. The server must be running. */
  public boolean isLoopback() {
    return ((ServerSocketChannel) connector.getTransport())
        .socket()
        .getInetAddress()
        .isLoopbackAddress();
  }

  /** Lets requests in progress finish, for a limited time. */
  @Override
  public void close() {
    try {
      try {
        // Jetty's own graceful stop would also wait for connections that have no request.
        var _ = connector.shutdown();
        requests.shutdown().get(stopTimeout.toMillis(), TimeUnit.MILLISECONDS);
      } finally {
        server.stop();
      }
    } catch (Exception e) {
      logger.warn("requests were cut off at shutdown: {}", e.toString());
    }
  }
}
