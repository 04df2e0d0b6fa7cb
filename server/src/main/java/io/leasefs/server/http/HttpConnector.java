package io.leasefs.server.http;

import java.io.IOException;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.AbstractConnectionFactory;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * Accepts connections that are not idle while their request waits for a thread, or while their
 * client reads slowly.
 *
 * <p>A waiting request stays in its socket. Jetty's QoSHandler would hold an input buffer for each.
 */
final class HttpConnector extends ServerConnector {
  HttpConnector(
      Server server,
      int selectors,
      SslContextFactory.@Nullable Server tls,
      ConnectionFactory http) {
    super(server, /* acceptors= */ 1, selectors, AbstractConnectionFactory.getFactories(tls, http));
  }

  @Override
  protected SocketChannelEndPoint newEndPoint(
      SocketChannel channel, ManagedSelector selector, SelectionKey key) {
    SocketChannelEndPoint endPoint = new ClientEndPoint(channel, selector, key, getScheduler());
    endPoint.setIdleTimeout(getIdleTimeout());
    return endPoint;
  }

  static class ClientEndPoint extends SocketChannelEndPoint {
    private volatile boolean progressed;

    ClientEndPoint(
        SocketChannel channel, ManagedSelector selector, SelectionKey key, Scheduler scheduler) {
      super(channel, selector, key, scheduler);
    }

    @Override
    public void notIdle() {
      progressed = true;
      super.notIdle();
    }

    @Override
    protected void onIdleExpired(TimeoutException timeout) {
      boolean waitsForThread = isFillInterested() && hasInput();
      if (!waitsForThread && !continuesWrite()) {
        super.onIdleExpired(timeout);
      }
    }

    /**
     * Linux reports a socket as writable only when a third of its buffer of up to 4 MiB is free. A
     * slow client needs minutes for that, but a write succeeds as soon as it has taken anything.
     */
    private boolean continuesWrite() {
      progressed = false;
      getWriteFlusher().completeWrite();
      return progressed;
    }

    private boolean hasInput() {
      try {
        return getChannel().socket().getInputStream().available() > 0;
      } catch (IOException closed) {
        return false;
      }
    }
  }
}
