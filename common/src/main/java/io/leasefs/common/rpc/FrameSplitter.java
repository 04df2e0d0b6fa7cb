package io.leasefs.common.rpc;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Splits a server's read where an HTTP/2 frame from the previous read ends. The decoder copies a
 * whole read to join it to an incomplete frame; after the split it copies only that frame. The
 * bytes and their order never change, so the handler is harmless on any other protocol.
 */
final class FrameSplitter extends ChannelInboundHandlerAdapter {
  private static final int PREFACE_BYTES = 24;
  private static final int LENGTH_BYTES = 3;
  private static final int REST_OF_HEADER_BYTES = 6;

  /** Bytes until the next frame's length field. */
  private int skip = PREFACE_BYTES;

  private int length;
  private int lengthBytesSeen;

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof ByteBuf bytes) {
      int unfinished = skip;
      scan(bytes);
      if (unfinished > 0 && unfinished < bytes.readableBytes()) {
        context.fireChannelRead(bytes.readRetainedSlice(unfinished));
      }
    }
    context.fireChannelRead(message);
  }

  private void scan(ByteBuf bytes) {
    int at = bytes.readerIndex() + skip;
    while (at < bytes.writerIndex()) {
      length = length << 8 | bytes.getUnsignedByte(at++);
      if (++lengthBytesSeen == LENGTH_BYTES) {
        at += REST_OF_HEADER_BYTES + length;
        length = 0;
        lengthBytesSeen = 0;
      }
    }
    skip = at - bytes.writerIndex();
  }
}
