package io.leasefs.server.rpc.direct;

import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.server.security.AccessControl;
import io.leasefs.server.security.TokenVerifier;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.util.internal.PlatformDependent;
import java.nio.channels.SocketChannel;
import javax.net.ssl.SSLEngine;

/** Makes a {@link DirectPort} require mutual TLS and access tokens. Thread-safe. */
public final class DirectReadSecurity {
  private final SslContext context;
  private final AccessControl access;
  private final TokenVerifier tokens;
  private final SecureReadBuffers buffers;

  /** The port's buffers take at most an eighth of direct memory. */
  public DirectReadSecurity(Tls tls, AccessControl access, TokenVerifier tokens) {
    this(tls, access, tokens, PlatformDependent.maxDirectMemory() / 8);
  }

  public DirectReadSecurity(Tls tls, AccessControl access, TokenVerifier tokens, long bufferBytes) {
    this.buffers = new SecureReadBuffers(bufferBytes);
    this.context = tls.socketServerContext();
    this.access = access;
    this.tokens = tokens;
  }

  int maxConnections() {
    return buffers.maxConnections();
  }

  /** {@code disconnect} ends the connection from any thread. */
  DirectReadTransport transport(SocketChannel socket, byte[] token, Runnable disconnect) {
    String address = socket.socket().getInetAddress().getHostAddress();
    DirectReadCaller caller = new DirectReadCaller(access, tokens, address, disconnect);
    return new SecureReadTransport(socket, newEngine(), buffers, caller, token);
  }

  /** Engines created at the same time could resume each other's sessions; see {@link Tls}. */
  private synchronized SSLEngine newEngine() {
    return context.newEngine(ByteBufAllocator.DEFAULT);
  }
}
