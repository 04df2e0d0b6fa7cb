package io.leasefs.common.rpc.tls;

import com.google.common.base.Throwables;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.util.ReferenceCountUtil;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;

/**
 * Mutual TLS handshakes in memory, with the same certificate at both ends. HTTPS and clients
 * without netty-tcnative use the JDK's TLS, and other connections use BoringSSL, which accepts
 * fewer signature algorithms. Either may be at each end.
 */
final class TrialHandshake {
  /** Each step moves at most one record in each direction. A handshake takes about ten. */
  private static final int MAX_STEPS = 100;

  private TrialHandshake() {}

  /** Returns why some caller cannot complete a handshake with a server at one of these hosts. */
  static Optional<String> failure(Tls tls, List<String> hosts) {
    String subject = "the certificate " + tls.credentials().cert();
    for (String host : hosts) {
      Optional<String> why = failure(jdkClient(tls, host), jdkServer(tls));
      if (why.isPresent()) {
        return Optional.of(
            subject + " is not accepted for the advertised host " + host + ": " + why.get());
      }
      why =
          failure(nettyClient(tls, host), jdkServer(tls))
              .or(() -> failure(jdkClient(tls, host), nettyServer(tls)))
              .or(() -> failure(nettyClient(tls, host), nettyServer(tls)));
      if (why.isPresent()) {
        return Optional.of(subject + " does not work with " + Tls.provider() + ": " + why.get());
      }
    }
    return Optional.empty();
  }

  private static SSLEngine jdkClient(Tls tls, String host) {
    SSLEngine client = tls.jdkContext().createSSLEngine(host, 0);
    client.setUseClientMode(true);
    SSLParameters parameters = client.getSSLParameters();
    parameters.setProtocols(new String[] {Tls.PROTOCOL});
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    client.setSSLParameters(parameters);
    return client;
  }

  private static SSLEngine jdkServer(Tls tls) {
    SSLEngine server = tls.jdkContext().createSSLEngine();
    server.setUseClientMode(false);
    server.setNeedClientAuth(true);
    return server;
  }

  private static SSLEngine nettyClient(Tls tls, String host) {
    return tls.socketClientEngine(ExpectedPeer.ANY, host, 0, UnpooledByteBufAllocator.DEFAULT);
  }

  private static SSLEngine nettyServer(Tls tls) {
    return tls.socketServerContext().newEngine(UnpooledByteBufAllocator.DEFAULT);
  }

  private static Optional<String> failure(SSLEngine client, SSLEngine server) {
    try {
      run(client, server);
      return Optional.empty();
    } catch (SSLException e) {
      return Optional.of(String.valueOf(Throwables.getRootCause(e).getMessage()));
    } finally {
      ReferenceCountUtil.release(client);
      ReferenceCountUtil.release(server);
    }
  }

  private static void run(SSLEngine client, SSLEngine server) throws SSLException {
    int capacity = 4 * client.getSession().getPacketBufferSize();
    ByteBuffer toServer = ByteBuffer.allocate(capacity);
    ByteBuffer toClient = ByteBuffer.allocate(capacity);
    ByteBuffer plaintext = ByteBuffer.allocate(capacity);
    client.beginHandshake();
    server.beginHandshake();
    for (int i = 0; i < MAX_STEPS; i++) {
      step(client, toClient, toServer, plaintext);
      step(server, toServer, toClient, plaintext);
      if (client.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING
          && server.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING) {
        return;
      }
    }
    throw new SSLException("the handshake does not finish");
  }

  /** The failure of a delegated task is thrown by the next wrap or unwrap. */
  private static void step(SSLEngine engine, ByteBuffer in, ByteBuffer out, ByteBuffer plaintext)
      throws SSLException {
    engine.unwrap(in.flip(), plaintext);
    in.compact();
    for (Runnable task; (task = engine.getDelegatedTask()) != null; ) {
      task.run();
    }
    engine.wrap(ByteBuffer.allocate(0), out);
  }
}
