package io.leasefs.common.rpc;

import io.leasefs.common.rpc.tls.PlaintextRefusal;
import io.netty.buffer.ByteBuf;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.channel.ServerChannel;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Settings;
import java.util.concurrent.Semaphore;

/**
 * Raises the HTTP/2 flow-control window and frame size of connections that upload much data. gRPC's
 * builder has one window for all connections and no setting for the frame size. A budget limits how
 * many connections get the large window, so many slow uploads cannot exhaust the memory.
 */
final class BulkConnections {
  static final int WINDOW_BYTES = 4 << 20;

  /** A connection qualifies each time it has received this much. */
  static final int THRESHOLD_BYTES = 2 << 20;

  private static final int FRAME_BYTES = 128 << 10;
  private static final int MAX_READ_BYTES = 512 << 10;

  private final Semaphore windows;

  BulkConnections(long budgetBytes) {
    windows = new Semaphore((int) Math.min(Integer.MAX_VALUE, budgetBytes / WINDOW_BYTES));
  }

  /** Creates listening channels whose connections are watched. */
  ChannelFactory<ServerChannel> listeners(Class<? extends ServerChannel> type, boolean tls) {
    return () -> {
      ServerChannel listener = new ReflectiveChannelFactory<>(type).newChannel();
      listener
          .pipeline()
          .addFirst(
              new ChannelInboundHandlerAdapter() {
                @Override
                public void channelRead(ChannelHandlerContext context, Object accepted) {
                  watch((Channel) accepted, tls);
                  context.fireChannelRead(accepted);
                }
              });
      return listener;
    };
  }

  void watch(Channel connection, boolean tls) {

    connection
        .config()
        .setRecvByteBufAllocator(new AdaptiveRecvByteBufAllocator(2048, 2048, MAX_READ_BYTES));
    connection.pipeline().addFirst(new Meter(), tls ? new PlaintextRefusal() : new FrameSplitter());
  }

  private final class Meter extends ChannelInboundHandlerAdapter {
    private long received;

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      // Runs at registration, after gRPC has set its own allocator.
      context.channel().config().setAllocator(NetworkBuffers.SHARED);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      received += message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
      context.fireChannelRead(message);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) throws Http2Exception {
      if (received >= THRESHOLD_BYTES) {
        received = 0;
        ChannelHandlerContext http2 = context.pipeline().context(Http2ConnectionHandler.class);
        if (http2 != null && windows.tryAcquire()) {
          var unused = context.channel().closeFuture().addListener(closed -> windows.release());
          widen(http2);
          context.pipeline().remove(this);
        }
      }
      // The HTTP/2 handler flushes on this event.
      context.fireChannelReadComplete();
    }
  }

  private static void widen(ChannelHandlerContext context) throws Http2Exception {
    Http2ConnectionHandler http2 = (Http2ConnectionHandler) context.handler();
    Http2Settings settings =
        new Http2Settings().initialWindowSize(WINDOW_BYTES).maxFrameSize(FRAME_BYTES);
    var unused = http2.encoder().writeSettings(context, settings, context.newPromise());
    http2
        .decoder()
        .flowController()
        .incrementWindowSize(http2.connection().connectionStream(), WINDOW_BYTES);
  }
}
