package io.leasefs.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Jetty's timers have no replaceable clock. A pause that lasts longer changes no result. */
@Timeout(60)
class HttpConnectorTest {
  private static final int THREADS = 16;

  @Test
  void aRequestThatWaitsForAThreadIsNotIdle() throws Exception {
    QueuedThreadPool threads = new QueuedThreadPool(THREADS);
    threads.setReservedThreads(0);
    Server server = new Server(threads);
    HttpConnector connector = new HttpConnector(server, 1, null, new HttpConnectionFactory());
    connector.setHost("127.0.0.1");
    connector.setIdleTimeout(0);
    server.addConnector(connector);
    // Without a handler that may block, the selector's thread would serve the request.
    server.setHandler(
        new Handler.Abstract() {
          @Override
          public boolean handle(Request request, Response response, Callback callback) {
            callback.succeeded();
            return true;
          }
        });
    server.start();
    Semaphore busy = new Semaphore(0);
    try (Socket client = new Socket(connector.getHost(), connector.getLocalPort())) {
      client.setSoTimeout(30_000);
      while (connector.getConnectedEndPoints().stream().noneMatch(EndPoint::isFillInterested)) {
        Thread.sleep(5);
      }
      EndPoint accepted = connector.getConnectedEndPoints().iterator().next();
      for (int i = 0; i < THREADS; i++) {
        threads.execute(busy::acquireUninterruptibly);
      }
      client.getOutputStream().write("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(UTF_8));
      while (((SocketChannel) accepted.getTransport()).socket().getInputStream().available() == 0) {
        Thread.sleep(5);
      }
      accepted.setIdleTimeout(20);
      Thread.sleep(200);
      accepted.setIdleTimeout(0);
      Thread.sleep(100); // Lets an expiry that has begun end before the read.
      assertThat(client.getInputStream().available()).as("answered early").isZero();
      busy.release(THREADS);
      assertThat(client.getInputStream().readNBytes(12)).asString(UTF_8).isEqualTo("HTTP/1.1 200");

      accepted.setIdleTimeout(20);
      client.getInputStream().transferTo(OutputStream.nullOutputStream());
      assertThat(accepted.isOutputShutdown()).as("closed once it is idle").isTrue();
    } finally {
      busy.release(THREADS);
      server.stop();
    }
  }

  @Test
  void aClientThatReadsSlowlyIsNotIdleUntilItStops() throws Exception {
    try (ServerSocketChannel listener = ServerSocketChannel.open();
        Socket client = new Socket()) {
      listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      client.setReceiveBufferSize(4_096);
      client.connect(listener.getLocalAddress());
      try (SocketChannel channel = listener.accept()) {
        channel.configureBlocking(false);
        channel.socket().setSendBufferSize(200_000);
        // As with a slow client, no selector reports that the socket is writable.
        HttpConnector.ClientEndPoint endPoint =
            new HttpConnector.ClientEndPoint(channel, null, null, null) {
              @Override
              protected void onIncompleteFlush() {}
            };
        ByteBuffer body = ByteBuffer.allocate(4 << 20);
        CompletableFuture<Void> sent = new CompletableFuture<>();
        endPoint.write(Callback.from(sent), body);
        int buffered = body.position();

        client.getInputStream().skipNBytes(buffered);
        endPoint.onIdleExpired(new TimeoutException());
        assertThat(sent).isNotDone();
        assertThat(body.position()).isGreaterThan(buffered);

        while (!sent.isDone()) {
          endPoint.onIdleExpired(new TimeoutException());
        }
        assertThat(sent).isCompletedExceptionally();
      }
    }
  }
}
