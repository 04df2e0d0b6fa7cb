package io.leasefs.server.admin;

import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.server.http.JettyServer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.ByteBufferPool;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/** Configures Jetty for the admin port, which every server has and which is mostly idle. */
final class AdminPort {
  private static final int MAX_CONNECTIONS = 256;
  private static final int MAX_HEADER_BYTES = 64 << 10;
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(1);

  /** One accepts connections, one waits for their sockets, and one waits for a request. */
  private static final int MIN_THREADS = 3;

  private AdminPort() {}

  static JettyServer create(Optional<Tls> tls, ClientDeadline.Limits deadlines) {
    HttpConfiguration configuration = new HttpConfiguration();
    configuration.setRequestHeaderSize(MAX_HEADER_BYTES);
    // Requests are rare, so their buffers are garbage on the heap, and an idle port holds none.
    configuration.setUseInputDirectByteBuffers(false);
    configuration.setUseOutputDirectByteBuffers(false);
    HttpConnectionFactory http = new HttpConnectionFactory(configuration);
    http.addEventListener(ClientDeadline.forEachConnection(deadlines));
    return new JettyServer(
        new JettyServer.Limits(
            threads(),
            /* selectors= */ 1,
            ByteBufferPool.NON_POOLING,
            MAX_CONNECTIONS,
            STOP_TIMEOUT),
        http,
        tls.map(AdminPort::https));
  }

  /**
   * Each connection can get a thread, so that slow pages do not delay {@code /live}. They are
   * platform threads: on virtual ones, JDK 25's BufferedWriter starts small and copies its buffer
   * on each write, which turns an 8 KB response into 20 MB of garbage.
   */
  private static QueuedThreadPool threads() {
    // Jetty's own queue would start the JMX server, which is a third of the cost of this port. The
    // limit of connections bounds the queue.
    QueuedThreadPool threads =
        new QueuedThreadPool(
            MAX_CONNECTIONS + MIN_THREADS, MIN_THREADS, new LinkedBlockingQueue<>());
    threads.setName("admin");
    threads.setReservedThreads(0);
    threads.setMaxEvictCount(MAX_CONNECTIONS);
    threads.setStopTimeout(STOP_TIMEOUT.toMillis());
    return threads;
  }

  /** The context follows the reloads of the certificate and of the authorities. */
  private static SslContextFactory.Server https(Tls tls) {
    SslContextFactory.Server factory = new SslContextFactory.Server();
    factory.setSslContext(tls.jdkContext());
    factory.setIncludeProtocols(Tls.PROTOCOL);
    factory.setWantClientAuth(true);
    return factory;
  }

  /** Answers a request that Jetty has refused, in plain text. */
  static boolean refuse(Request request, Response response, Callback callback) {
    int status = response.getStatus();
    AdminAnswer answer = AdminAnswer.text(status, HttpStatus.getMessage(status) + "\n");
    response.write(/* last= */ true, AdminExchange.prepare(response, answer), callback);
    return true;
  }
}
