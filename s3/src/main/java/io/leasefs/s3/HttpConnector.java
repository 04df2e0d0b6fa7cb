package io.leasefs.s3;

import java.io.IOException;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.jspecify.annotations.Nullable;

/**
 * Accepts connections that are not idle while their request waits for a thread.
 *
 * <p>Such a request stays in its socket. Jetty's QoSHandler would hold an input buffer for each.
 */
final class HttpConnector extends ServerConnector {
  HttpConnector(Server server, SslContextFactory.@Nullable Server tls, ConnectionFactory http) {
    super(server, tls, http);
  }

  @Override
  protected SocketChannelEndPoint newEndPoint(
      SocketChannel channel, ManagedSelector selector, SelectionKey key) {
    SocketChannelEndPoint endPoint =
        new SocketChannelEndPoint(channel, selector, key, getScheduler()) {
          @Override
          protected void onIdleExpired(TimeoutException timeout) {
            boolean waitsForThread = isFillInterested() && hasInput(channel);
            if (!waitsForThread) {
              super.onIdleExpired(timeout);
            }
          }
        };
    endPoint.setIdleTimeout(getIdleTimeout());
    return endPoint;
  }

  private static boolean hasInput(SocketChannel channel) {
    try {
      return channel.socket().getInputStream().available() > 0;
    } catch (IOException closed) {
      return false;
    }
  }
}
