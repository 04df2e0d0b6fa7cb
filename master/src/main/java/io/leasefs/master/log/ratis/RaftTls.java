package io.leasefs.master.log.ratis;

import com.google.common.primitives.Longs;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.tls.ExpectedPeer;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Role;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLEngine;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.DelegatingSslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSslServerSessionContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;

/** TLS for Ratis' relocated gRPC. Both ends of a connection to a Raft port must be masters. */
final class RaftTls {
  private RaftTls() {}

  static void configure(Parameters ratis, Optional<Tls> tls) {
    tls.ifPresent(own -> GrpcConfigKeys.TLS.setConf(ratis, config(own, ExpectedPeer.MASTER)));
  }

  static NettyServerBuilder server(NettyServerBuilder server, Optional<Tls> tls) {
    return tls.isEmpty() ? server : server.sslContext(serverContext(tls.get()));
  }

  static NettyChannelBuilder channel(ServerId peer, ServerAddress address, Optional<Tls> tls) {
    NettyChannelBuilder channel = NettyChannelBuilder.forAddress(address.host(), address.port());
    return tls.isEmpty()
        ? channel.usePlaintext()
        : channel.sslContext(
            GrpcUtil.buildSslContextForClient(
                config(tls.get(), new ExpectedPeer(Role.MASTER, peer.name()))));
  }

  /** Prevents session resumption in the same way as {@link Tls#serverContext}. */
  private static SslContext serverContext(Tls tls) {
    SslContext context = GrpcUtil.buildSslContextForServer(config(tls, ExpectedPeer.MASTER));
    if (!(context.sessionContext() instanceof OpenSslServerSessionContext sessions)) {
      context.sessionContext().setSessionTimeout(1);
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

  private static GrpcTlsConfig config(Tls tls, ExpectedPeer peer) {
    return GrpcTlsConfig.newBuilder()
        .setKeyManager(tls.keyManager())
        .setTrustManager(tls.trustManager(peer))
        .setMutualTls(true)
        .setProtocols(Tls.PROTOCOL)
        .setSslProvider(OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK)
        .build();
  }
}
