package io.leasefs.common.rpc.tls;

import com.google.common.cache.CacheBuilder;
import com.google.common.primitives.Longs;
import io.grpc.netty.GrpcSslContexts;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.security.Identity;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.DelegatingSslContext;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslServerSessionContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;

/**
 * The TLS contexts of one process. They follow changes of the files. gRPC and direct reads use
 * BoringSSL if netty-tcnative is on the class path, and the JDK otherwise. Thread-safe.
 */
public final class Tls {
  public static final String PROTOCOL = "TLSv1.3";

  /** The JDK would prefer AES-256, which is slower. BoringSSL has its own, equal preference. */
  private static final List<String> CIPHERS =
      List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384");

  /** A resumed session keeps its certificates, and the JDK has no switch to turn resumption off. */
  private static final int SESSION_SECONDS = 1;

  private static final int MAX_CLIENT_CONTEXTS = 1024;

  private final Credentials credentials;
  private final ReloadingKeyManager keys;
  private final Map<ExpectedPeer, SslContext> clientContexts = contextCache();
  private final Map<ExpectedPeer, SslContext> socketClientContexts = contextCache();

  Tls(Credentials credentials, ReloadingKeyManager keys) {
    this.credentials = credentials;
    this.keys = keys;
  }

  private static Map<ExpectedPeer, SslContext> contextCache() {
    return CacheBuilder.newBuilder()
        .maximumSize(MAX_CLIENT_CONTEXTS)
        .<ExpectedPeer, SslContext>build()
        .asMap();
  }

  /** Parses the files, or fails with INVALID_ARGUMENT. See also {@link #problem}. */
  public static Tls load(Credentials credentials) {
    return new Tls(credentials, new ReloadingKeyManager(credentials));
  }

  /** The name of the TLS implementation that gRPC connections use. */
  public static String provider() {
    return OpenSsl.isAvailable() ? OpenSsl.versionString() : "JDK";
  }

  public Credentials credentials() {
    return credentials;
  }

  public Identity identity() {
    return keys.current().identity;
  }

  /** The earliest expiry of the certificate, its intermediate CAs and the CA that issued them. */
  public Instant expiry() {
    return keys.current().expiry();
  }

  /** Counts the reloads. */
  public long version() {
    return keys.current().version;
  }

  /** Why a peer that trusts the same authorities would refuse this process's certificate now. */
  public Optional<String> problem() {
    return keys.current().problem();
  }

  /**
   * Tests the certificate with handshakes for each host by which others reach this server, and with
   * each TLS implementation. From now on, a replacement of the files must pass the same test.
   *
   * @return why a peer that trusts the same authorities would refuse the certificate
   */
  public Optional<String> serveAt(List<String> hosts) {
    return keys.serveAt(hosts);
  }

  /** Reads the files now, without waiting for the next poll. */
  public void reload() {
    keys.reloader.reload();
  }

  /** Why the files are not in use, if they were replaced by unusable ones. */
  public Optional<String> reloadProblem() {
    return keys.reloader.problem();
  }

  /** Stops watching the files. */
  public void stopReloading() {
    keys.reloader.close();
  }

  public KeyManager keyManager() {
    return keys;
  }

  public TrustManager trustManager(ExpectedPeer peer) {
    return new PeerTrustManager(keys::current, peer);
  }

  /** A new context for an HTTPS server or client. */
  public SSLContext jdkContext() {
    try {
      SSLContext context = SSLContext.getInstance(PROTOCOL);
      context.init(
          new KeyManager[] {keys}, new TrustManager[] {trustManager(ExpectedPeer.ANY)}, null);
      context.getServerSessionContext().setSessionTimeout(SESSION_SECONDS);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JVM does not support " + PROTOCOL, e);
    }
  }

  /** A new context for a gRPC listener that requires client certificates. */
  public SslContext serverContext() {
    return withoutResumption(build(GrpcSslContexts.configure(forServer()), ExpectedPeer.ANY));
  }

  /** Like {@link #serverContext}, for a {@link TlsChannel}. It does not offer HTTP/2. */
  public SslContext socketServerContext() {
    return withoutResumption(build(forServer(), ExpectedPeer.ANY));
  }

  /** The context for gRPC connections to this kind of server. */
  public SslContext clientContext(ExpectedPeer server) {
    return clientContexts.computeIfAbsent(
        server, peer -> build(GrpcSslContexts.configure(forClient()), peer));
  }

  /** A new engine for a {@link TlsChannel} to a server whose certificate must list this host. */
  public SSLEngine socketClientEngine(
      ExpectedPeer server, String host, int port, ByteBufAllocator allocator) {
    SSLEngine engine =
        socketClientContexts
            .computeIfAbsent(server, peer -> build(forClient(), peer))
            .newEngine(allocator, host, port);
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    engine.setSSLParameters(parameters);
    return engine;
  }

  private SslContextBuilder forServer() {
    return SslContextBuilder.forServer(keys).clientAuth(ClientAuth.REQUIRE);
  }

  private SslContextBuilder forClient() {
    return SslContextBuilder.forClient().keyManager(keys);
  }

  /**
   * Resuming a session skips the certificate checks, and BoringSSL's tickets last for days. A
   * ticket is valid only in its session id context, so each connection gets its own.
   */
  private static SslContext withoutResumption(SslContext context) {
    if (!(context.sessionContext() instanceof OpenSslServerSessionContext sessions)) {
      return context;
    }
    AtomicLong connections = new AtomicLong();
    return new DelegatingSslContext(context) {
      @Override
      protected void initEngine(SSLEngine engine) {
        sessions.setSessionIdContext(Longs.toByteArray(connections.incrementAndGet()));
      }
    };
  }

  private SslContext build(SslContextBuilder builder, ExpectedPeer peer) {
    try {
      return builder
          .trustManager(trustManager(peer))
          .protocols(PROTOCOL)
          .ciphers(CIPHERS)
          .sessionTimeout(SESSION_SECONDS)
          .build();
    } catch (SSLException e) {
      throw new IllegalStateException(provider() + " cannot set up " + PROTOCOL, e);
    }
  }
}
