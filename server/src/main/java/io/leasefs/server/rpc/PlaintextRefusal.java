package io.leasefs.server.rpc;

import io.leasefs.common.rpc.tls.TlsFailures;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ServerChannel;
import io.netty.handler.codec.http2.DefaultHttp2FrameWriter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.util.ReferenceCountUtil;

/**
 * Answers plaintext HTTP/2 on a TLS port with GOAWAY and a reason. A closed connection alone looks
 * like a restarting server, and the client would retry until its timeout.
 */
public final class PlaintextRefusal extends ChannelInboundHandlerAdapter {

  private boolean refused;

  /** Returns a factory of listening channels whose connections get this handler. */
  public static ChannelFactory<ServerChannel> addTo(ChannelFactory<ServerChannel> listeners) {
    return () -> {
      ServerChannel listener = listeners.newChannel();
      listener
          .pipeline()
          .addFirst(
              new ChannelInboundHandlerAdapter() {
                @Override
                public void channelRead(ChannelHandlerContext context, Object accepted) {
                  ((Channel) accepted).pipeline().addFirst(new PlaintextRefusal());
                  context.fireChannelRead(accepted);
                }
              });
      return listener;
    };
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    // The HTTP/2 preface starts with "PRI", and a TLS handshake with 0x16.
    if (!refused
        && message instanceof ByteBuf bytes
        && bytes.isReadable()
        && bytes.getByte(bytes.readerIndex()) == 'P') {
      refused = true;
      refuse(context);
    }
    if (refused) {
      ReferenceCountUtil.release(message);
    } else {
      context.fireChannelRead(message);
      context.pipeline().remove(this);
    }
  }

  /** The client closes the connection; if it does not, the handshake timeout does. */
  private static void refuse(ChannelHandlerContext context) {
    try (DefaultHttp2FrameWriter frames = new DefaultHttp2FrameWriter()) {
      var unused = frames.writeSettings(context, new Http2Settings(), context.newPromise());
      unused =
          frames.writeGoAway(
              context,
              0,
              Http2Error.INADEQUATE_SECURITY.code(),
              ByteBufUtil.writeAscii(context.alloc(), TlsFailures.TLS_REQUIRED),
              context.newPromise());
      context.flush();
    }
  }
}
