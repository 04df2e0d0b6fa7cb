package io.leasefs.common.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FrameSplitterTest {
  @Test
  void splitsWhereAnUnfinishedFrameEnds() {
    ByteBuf stream = Unpooled.buffer().writeZero(24);
    for (int i = 0; i < 4; i++) {
      stream.writeMedium(991).writeZero(997);
    }
    EmbeddedChannel channel = new EmbeddedChannel(new FrameSplitter());
    // The third read ends inside a length field.
    for (int read : new int[] {24, 500, 1502, 98, 1900}) {
      channel.writeInbound(stream.readRetainedSlice(read));
    }

    List<Integer> sizes = new ArrayList<>();
    ByteBuf joined = Unpooled.buffer();
    for (ByteBuf part = channel.readInbound(); part != null; part = channel.readInbound()) {
      sizes.add(part.readableBytes());
      joined.writeBytes(part);
      part.release();
    }
    assertThat(sizes).containsExactly(24, 500, 500, 1002, 98, 900, 1000);
    assertThat(joined).isEqualTo(stream.readerIndex(0));
    assertThat(stream.refCnt()).isOne();
  }
}
