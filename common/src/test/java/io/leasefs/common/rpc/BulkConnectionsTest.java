package io.leasefs.common.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import org.junit.jupiter.api.Test;

class BulkConnectionsTest {
  private static final int FRAME_BYTES = 16 << 10;
  private static final int IGNORED_FRAME_TYPE = 0xf0;

  private final BulkConnections bulk = new BulkConnections(BulkConnections.WINDOW_BYTES);

  @Test
  void onlyBusyConnectionsWithinTheBudgetGetTheLargeWindow() {
    Link first = new Link();
    Link second = new Link();

    assertThat(first.windowAfter(FRAME_BYTES)).isEqualTo(Http2CodecUtil.DEFAULT_WINDOW_SIZE);
    assertThat(first.windowAfter(BulkConnections.THRESHOLD_BYTES))
        .isEqualTo(BulkConnections.WINDOW_BYTES);
    assertThat(second.windowAfter(BulkConnections.THRESHOLD_BYTES))
        .isEqualTo(Http2CodecUtil.DEFAULT_WINDOW_SIZE);

    first.server.finishAndReleaseAll();
    assertThat(second.windowAfter(BulkConnections.THRESHOLD_BYTES))
        .isEqualTo(BulkConnections.WINDOW_BYTES);
  }

  private static Http2ConnectionHandler http2(boolean server) {
    return new Http2ConnectionHandlerBuilder()
        .server(server)
        .frameListener(new Http2FrameAdapter())
        .build();
  }

  private final class Link {
    final Http2ConnectionHandler sender = http2(false);
    final EmbeddedChannel client = new EmbeddedChannel(sender);
    final EmbeddedChannel server = new EmbeddedChannel(http2(true));

    Link() {
      bulk.watch(server, false);
      client.flush();
      deliver(client, server);
    }

    /** Uploads this many bytes and returns the window that the client sees. */
    int windowAfter(int bytes) {
      for (int sent = 0; sent < bytes; sent += FRAME_BYTES) {
        server.writeInbound(
            Unpooled.buffer()
                .writeMedium(FRAME_BYTES)
                .writeByte(IGNORED_FRAME_TYPE)
                .writeZero(5 + FRAME_BYTES));
      }
      deliver(server, client);
      return sender.encoder().flowController().initialWindowSize();
    }

    private void deliver(EmbeddedChannel from, EmbeddedChannel to) {
      for (ByteBuf bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
        to.writeInbound(bytes);
      }
    }
  }
}
