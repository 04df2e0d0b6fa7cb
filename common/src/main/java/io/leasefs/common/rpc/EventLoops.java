package io.leasefs.common.rpc;

import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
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
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Threads that carry connections; epoll where its native library is on the class path. Daemon
 * threads: a process need not wait for them.
 */
public final class EventLoops implements AutoCloseable {
  private static final long CLOSE_MILLIS = 500;

  private final boolean epoll;
  private final EventLoopGroup group;

  EventLoops(String name, int threads) {
    this(name, threads, false);
  }

  private EventLoops(String name, int threads, boolean runsJobs) {
    this.epoll = !Boolean.getBoolean("leasefs.nio") && Epoll.isAvailable();
    IoHandlerFactory factory = epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    ThreadFactory daemons = new DefaultThreadFactory(name, true);
    this.group =
        runsJobs
            ? new WorkerGroup(threads, daemons, factory)
            : new MultiThreadIoEventLoopGroup(threads, daemons, factory);
  }

  /** Creates loops that also run the tasks of {@link #stayOnLoop} and {@link #moveToLoop}. */
  public static EventLoops workers(String name, int loops) {
    return new EventLoops(name, loops, true);
  }

  /**
   * Returns an executor for tasks that rarely block. A task submitted by a worker loop runs on that
   * loop after the current poll, never on the caller's stack. Other tasks, and those of a stalled
   * or overloaded loop, run on {@code pool}.
   */
  public static Executor stayOnLoop(Executor pool) {
    return task -> submit(WorkerLoop.current(), task, pool);
  }

  /** Like {@link #stayOnLoop}, but tasks from other threads also run on a loop. */
  public Executor moveToLoop(Executor pool) {
    return task -> {
      WorkerLoop own = WorkerLoop.current();
      submit(own == null && group.next() instanceof WorkerLoop next ? next : own, task, pool);
    };
  }

  private static void submit(@Nullable WorkerLoop loop, Runnable task, Executor pool) {
    if (loop == null) {
      pool.execute(task);
    } else {
      loop.submitJob(task, pool);
    }
  }

  private static final class WorkerGroup extends MultiThreadIoEventLoopGroup {
    WorkerGroup(int loops, ThreadFactory threads, IoHandlerFactory handlers) {
      super(loops, threads, handlers);
    }

    @Override
    protected IoEventLoop newChild(Executor threads, IoHandlerFactory handlers, Object... unused) {
      return new WorkerLoop(this, threads, handlers);
    }
  }

  EventLoopGroup group() {
    return group;
  }

  Class<? extends Channel> channelType() {
    return epoll ? EpollSocketChannel.class : NioSocketChannel.class;
  }

  Class<? extends ServerChannel> serverChannelType() {
    return epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
  }

  /** Starts to stop and does not wait. */
  @Override
  public void close() {
    var unused = group.shutdownGracefully(0, CLOSE_MILLIS, TimeUnit.MILLISECONDS);
  }
}
