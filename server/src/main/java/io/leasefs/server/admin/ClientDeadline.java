package io.leasefs.server.admin;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.CyclicTimeout;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Request;

/**
 * Closes a connection whose client is too slow. Jetty's idle timeout is not enough, because a
 * client that sends a byte now and then would keep one of the few connections forever.
 */
final class ClientDeadline extends CyclicTimeout {
  /**
   * How long a client may take.
   *
   * @param request for the TLS handshake, the headers and a body that is not streamed
   * @param block for a response that is not streamed, and for each block of a stream
   * @param pause between a response and the next request
   */
  record Limits(Duration request, Duration block, Duration pause) {
    static final Limits DEFAULT =
        new Limits(Duration.ofSeconds(10), Duration.ofSeconds(60), Duration.ofSeconds(30));
  }

  private static final String ATTRIBUTE = ClientDeadline.class.getName();

  private final Connection connection;
  private final Limits limits;

  private ClientDeadline(Connection connection, Limits limits) {
    super(((ConnectionMetaData) connection).getConnector().getScheduler());
    this.connection = connection;
    this.limits = limits;
  }

  /** Gives each HTTP connection a deadline, at first that of its first request. */
  static Connection.Listener forEachConnection(Limits limits) {
    return new Connection.Listener() {
      @Override
      public void onOpened(Connection connection) {
        ClientDeadline deadline = new ClientDeadline(connection, limits);
        ((ConnectionMetaData) connection).setAttribute(ATTRIBUTE, deadline);
        deadline.expireIn(limits.request());
      }

      @Override
      public void onClosed(Connection connection) {
        of((ConnectionMetaData) connection).destroy();
      }
    };
  }

  static ClientDeadline of(ConnectionMetaData connection) {
    return (ClientDeadline) connection.getAttribute(ATTRIBUTE);
  }

  void awaitRestOf(Request request) {
    expireIn(limits.request().minusNanos(System.nanoTime() - request.getBeginNanoTime()));
  }

  void awaitBlock() {
    expireIn(limits.block());
  }

  void awaitNextRequest() {
    expireIn(limits.pause().plus(limits.request()));
  }

  private void expireIn(Duration time) {
    schedule(time.toNanos(), TimeUnit.NANOSECONDS);
    if (!connection.getEndPoint().isOpen()) {
      destroy(); // The timer would keep the closed connection in memory.
    }
  }

  @Override
  public void onTimeoutExpired() {
    connection.getEndPoint().close(new TimeoutException("the client is too slow"));
  }
}
