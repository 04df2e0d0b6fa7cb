package io.leasefs.csi.rpc;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import com.google.common.base.Throwables;
import io.grpc.BindableService;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.ConnectException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;

/** Carries gRPC over the JDK's Unix domain sockets, which need no native library. */
public final class UnixSockets {
  private static final String SCHEME = "unix://";
  private static final int MAX_PATH_BYTES = 106;
  private static final int S_IFMT = 0170000;
  private static final int S_IFSOCK = 0140000;
  private static final EventLoopGroup LOOP =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("csi-socket", true), NioIoHandler.newFactory());

  private UnixSockets() {}

  /** Parses an absolute path, with or without {@code unix://}. */
  public static Path parse(String endpoint) {
    String path = endpoint.startsWith(SCHEME) ? endpoint.substring(SCHEME.length()) : endpoint;
    if (!path.startsWith("/")) {
      throw invalid("'" + endpoint + "' is not a Unix socket", "write it as unix:///csi/csi.sock");
    }
    if (path.getBytes(UTF_8).length > MAX_PATH_BYTES) {
      throw invalid(path + ": the path of a socket has at most " + MAX_PATH_BYTES + " bytes");
    }
    return Path.of(path);
  }

  /** Returns a channel, which the caller shuts down. */
  public static ManagedChannel connect(Path socket) {
    return NettyChannelBuilder.forAddress(UnixDomainSocketAddress.of(socket))
        .channelType(NioDomainSocketChannel.class, UnixDomainSocketAddress.class)
        .eventLoopGroup(LOOP)
        .withOption(ChannelOption.SO_KEEPALIVE, null)
        .overrideAuthority("localhost")
        .usePlaintext()
        .build();
  }

  /** Listens for callers of the same user, in place of any process that has died. */
  static Server listen(Path socket, BindableService... services) throws IOException {
    removeDead(socket);
    Files.createDirectories(Objects.requireNonNull(socket.getParent()));
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(UnixDomainSocketAddress.of(socket))
            .channelType(NioServerDomainSocketChannel.class)
            .bossEventLoopGroup(LOOP)
            .workerEventLoopGroup(LOOP)
            .withChildOption(ChannelOption.SO_KEEPALIVE, null);
    for (BindableService service : services) {
      builder.addService(service);
    }
    Server server;
    try {
      server = builder.build().start();
    } catch (IOException failure) {
      throw invalid(socket + ": cannot listen: " + Throwables.getRootCause(failure).getMessage());
    }
    Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-------"));
    return server;
  }

  private static void removeDead(Path socket) throws IOException {
    if (!Files.exists(socket, NOFOLLOW_LINKS)) {
      return;
    }
    if (((int) Files.getAttribute(socket, "unix:mode", NOFOLLOW_LINKS) & S_IFMT) != S_IFSOCK) {
      throw LeaseFsException.at(socket.toString(), ErrorCode.ALREADY_EXISTS, "is not a socket");
    }
    try (var _ = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      throw LeaseFsException.at(
          socket.toString(), ErrorCode.ALREADY_EXISTS, "another process listens there");
    } catch (ConnectException dead) {
      Files.delete(socket);
    }
  }
}
