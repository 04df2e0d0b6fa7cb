package io.leasefs.master.log.ratis;

import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.tls.ExpectedPeer;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Role;
import java.net.InetSocketAddress;
import java.util.Optional;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;

/** TLS for Ratis' relocated gRPC. Both ends of a connection to a Raft port must be masters. */
final class RaftTls {
  private RaftTls() {}

  static void configure(Parameters ratis, Optional<Tls> tls) {
    tls.ifPresent(own -> GrpcConfigKeys.TLS.setConf(ratis, config(own, ExpectedPeer.MASTER)));
  }

  static NettyServerBuilder server(InetSocketAddress address, Optional<Tls> tls) {
    NettyServerBuilder server = NettyServerBuilder.forAddress(address);
    return tls.isEmpty()
        ? server
        : server.sslContext(
            GrpcUtil.buildSslContextForServer(config(tls.get(), ExpectedPeer.MASTER)));
  }

  static NettyChannelBuilder channel(ServerId peer, ServerAddress address, Optional<Tls> tls) {
    NettyChannelBuilder channel = NettyChannelBuilder.forAddress(address.host(), address.port());
    return tls.isEmpty()
        ? channel.usePlaintext()
        : channel.sslContext(
            GrpcUtil.buildSslContextForClient(
                config(tls.get(), new ExpectedPeer(Role.MASTER, peer.name()))));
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
