package io.leasefs.common.rpc.channel;

import com.google.common.collect.Iterables;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The daemon threads of gRPC connections. They use epoll if its native library is on the class
 * path.
 */
public final class EventLoops implements AutoCloseable {
  private static final long CLOSE_MILLIS = 500;

  private final boolean epoll;
  private final EventLoopGroup group;
  private final AtomicBoolean closed = new AtomicBoolean();

  public EventLoops(String name, int threads) {
    this.epoll = !Boolean.getBoolean("leasefs.nio") && Epoll.isAvailable();
    IoHandlerFactory factory = epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    this.group =
        new MultiThreadIoEventLoopGroup(threads, new DefaultThreadFactory(name, true), factory);
  }

  public EventLoopGroup group() {
    return group;
  }

  Class<? extends Channel> channelType() {
    return epoll ? EpollSocketChannel.class : NioSocketChannel.class;
  }

  public Class<? extends ServerChannel> serverChannelType() {
    return epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
  }

  /**
   * Stops the threads; does not wait. None stops before all have finished their current tasks,
   * because a task may pass work to another thread, as gRPC does when it reconnects.
   */
  @Override
  public void close() {
    if (closed.getAndSet(true)) {
      return;
    }
    AtomicInteger busy = new AtomicInteger(Iterables.size(group));
    for (Executor loop : group) {
      loop.execute(() -> {
        if (busy.decrementAndGet() == 0) {
          var unused = group.shutdownGracefully(0, CLOSE_MILLIS, TimeUnit.MILLISECONDS);
        }
      });
    }
  }
}
