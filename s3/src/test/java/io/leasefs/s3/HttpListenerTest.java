package io.leasefs.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFsConfig;
import java.io.IOException;
import java.net.Socket;
import java.util.concurrent.CountDownLatch;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.Test;

/** Jetty's timers have no replaceable clock. A pause that lasts longer changes no result. */
class HttpListenerTest {
  private final CountDownLatch reading = new CountDownLatch(1);

  @Test
  void waitingForTheClusterDoesNotMakeAConnectionIdle() throws Exception {
    try (HttpListener listener = start();
        Socket client = beginUpload(listener, "/slow-cluster")) {
      assertThat(finishUpload(client)).startsWith("HTTP/1.1 200").endsWith("abcd");
    }
  }

  @Test
  void aSlowUploadFinishesDuringShutdown() throws Exception {
    try (HttpListener listener = start();
        Socket client = beginUpload(listener, "/")) {
      Thread stopping = Thread.ofPlatform().start(listener::close);
      Thread.sleep(500);
      assertThat(finishUpload(client)).startsWith("HTTP/1.1 200").endsWith("abcd");
      stopping.join();
    }
  }

  private HttpListener start() {
    LeaseFsConfig cluster = LeaseFsConfig.of("127.0.0.1:1"); // The listener does not connect to it.
    return new HttpListener(GatewayConfig.onLoopback(cluster, AccessKey.random()), new Echo());
  }

  private Socket beginUpload(HttpListener listener, String path) throws Exception {
    Socket client = new Socket(listener.endpoint().getHost(), listener.endpoint().getPort());
    String head = " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: 4\r\n\r\n";
    client.getOutputStream().write(("PUT " + path + head + "ab").getBytes(UTF_8));
    reading.await();
    return client;
  }

  private static String finishUpload(Socket client) throws IOException {
    client.getOutputStream().write("cd".getBytes(UTF_8));
    return new String(client.getInputStream().readAllBytes(), UTF_8);
  }

  private final class Echo extends Handler.Abstract {
    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
      if (request.getHttpURI().getPath().equals("/slow-cluster")) {
        EndPoint connection = request.getConnectionMetaData().getConnection().getEndPoint();
        connection.setIdleTimeout(20);
        Thread.sleep(200);
        connection.setIdleTimeout(0);
        Thread.sleep(100); // Lets an expiry that has begun end before the read.
      }
      reading.countDown();
      Content.Sink.write(response, true, Content.Source.asString(request), callback);
      return true;
    }
  }
}
