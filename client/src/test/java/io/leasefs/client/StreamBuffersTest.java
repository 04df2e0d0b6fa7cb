package io.leasefs.client;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.buffer.BoundedBufferPool.Loan;
import io.leasefs.client.buffer.StreamBuffers;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.Frame;
import io.leasefs.common.error.ErrorCode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks which buffers streams use, with two frame buffers and one read buffer to share. */
class StreamBuffersTest extends ClientFixture {
  private static final int SMALL = StreamBuffers.MAX_UNPOOLED_BYTES;

  private record Sent(int bytes, ByteBuffer buffer) {}

  private final StreamBuffers buffers = StreamBuffers.forHeap(16 * MIB);
  private final LeaseFs client =
      LeaseFs.connect(LeaseFsConfig.of("m1:9000"), network, buffers, framesOf(Frame.MAX_PAYLOAD));
  private final List<Sent> sent = new CopyOnWriteArrayList<>();
  private final byte[] content = new byte[3 * MIB + 100];

  @BeforeEach
  void recordFrames() {
    new Random(1).nextBytes(content);
    cluster.unanswered =
        frame -> {
          record(frame);
          return false;
        };
  }

  private void record(Frame frame) {
    if (frame.payload().hasRemaining()) {
      sent.add(new Sent(frame.payload().remaining(), frame.payload()));
    }
  }

  @AfterEach
  void everyBufferIsReturned() {
    client.close();
    assertThat(buffers.frames().lent()).isZero();
    assertThat(buffers.reads().lent()).isZero();
  }

  private void writeInPieces(FileWriter writer, int from, int to, int piece) {
    for (int at = from; at < to; at += piece) {
      writer.write(content, at, Math.min(piece, to - at));
    }
  }

  @Test
  void streamingWriterSendsFullDirectFramesWhateverTheSizeOfItsWrites() throws Exception {
    for (int piece : new int[] {1, 1000, SMALL, MIB, content.length}) {
      sent.clear();
      try (FileWriter writer = client.create("/f" + piece)) {
        writeInPieces(writer, 0, content.length, piece);
      }
      assertThat(sent).extracting(Sent::bytes).containsExactly(MIB, MIB, MIB, 100);
      assertThat(sent).allMatch(frame -> frame.buffer().isDirect());
      assertThat(read("/f" + piece)).isEqualTo(content);
    }
    assertThat(buffers.frames().idleBytes()).isEqualTo(MIB);
  }

  @Test
  void smallFlushesReuseOneSmallBuffer() {
    try (FileWriter writer = client.create("/f")) {
      for (int i = 0; i < 10; i++) {
        writer.write(content, 0, 1024);
        writer.flush();
      }
    }
    assertThat(sent)
        .hasSize(10)
        .allSatisfy(frame -> assertThat(frame.buffer()).isSameAs(sent.get(0).buffer()));
    assertThat(sent.get(0).buffer().capacity()).isEqualTo(1024);
    assertThat(buffers.frames().idleBytes()).isZero();
  }

  @Test
  void writerWithoutASharedBufferSendsSmallFramesAndRealignsLater() throws Exception {
    Loan first = requireNonNull(buffers.frames().tryTake());
    Loan second = requireNonNull(buffers.frames().tryTake());
    try (FileWriter writer = client.createWithChunk("/f", CreateOptions.DEFAULT)) {
      writeInPieces(writer, 0, 2 * SMALL + 1, 1000);
      first.release();
      writeInPieces(writer, 2 * SMALL + 1, content.length, 1000);
    }
    second.release();
    assertThat(sent)
        .extracting(Sent::bytes)
        .containsExactly(SMALL, SMALL, MIB - 2 * SMALL, MIB, MIB, 100);
    assertThat(read("/f")).isEqualTo(content);
  }

  @Test
  void writerWaitsForItsOwnFramesBeforeItUsesSmallOnes() throws Exception {
    Runnable addChunk = hold("addChunk");
    FileWriter writer = client.createWithChunk("/f", CreateOptions.DEFAULT);
    Thread thread = new Thread(() -> writeInPieces(writer, 0, content.length, MIB));
    writer.write(content, 0, MIB);
    writer.flush();
    thread.start();
    while (thread.getState() != Thread.State.WAITING || buffers.frames().lent() < 2) {
      Thread.sleep(1);
    }
    addChunk.run();
    thread.join();
    writer.close();
    assertThat(sent).extracting(Sent::bytes).containsExactly(MIB, MIB, MIB, MIB, 100);
  }

  @Test
  void idleWriterHoldsNoAcknowledgedFrames() {
    Runnable addChunk = hold("addChunk");
    FileWriter writer = client.createWithChunk("/f", CreateOptions.DEFAULT);
    writer.write(content, 0, 2 * MIB + 1);
    assertThat(buffers.frames().lent()).isEqualTo(2);
    addChunk.run();
    assertThat(buffers.frames().lent()).isEqualTo(1);
    writer.abort();
  }

  @Test
  @Tag("slow")
  void bufferOfAResentFrameIsNotReused() {
    cluster.unanswered =
        frame -> {
          record(frame);
          return sent.size() == 1;
        };
    try (FileWriter writer = client.create("/f")) {
      for (int i = 0; i < 2; i++) {
        writer.write(content, 0, 2 * SMALL);
        writer.flush();
      }
    }
    assertThat(sent).hasSize(3);
    assertThat(sent.get(2).buffer()).isNotSameAs(sent.get(0).buffer());
  }

  @Test
  void failedWriterReturnsItsBuffers() {
    refuse("addChunk", ErrorCode.PERMISSION);
    FileWriter writer = client.create("/f");
    assertFails(ErrorCode.PERMISSION, () -> writer.write(content));
    assertFails(ErrorCode.PERMISSION, writer::close);
    assertThat(buffers.frames().lent()).isZero();
  }

  @Test
  void interleavedWritersKeepTheirBytesApart() throws Exception {
    List<FileWriter> writers = new ArrayList<>();
    int[] written = new int[8];
    for (int i = 0; i < written.length; i++) {
      writers.add(client.create("/f" + i));
    }
    Random random = new Random(2);
    for (int step = 0; step < 1000; step++) {
      int i = random.nextInt(written.length);
      int bytes = Math.min(content.length - written[i], random.nextInt(1 << random.nextInt(20)));
      writers.get(i).write(content, written[i], bytes);
      written[i] += bytes;
      if (random.nextInt(10) == 0) {
        writers.get(i).flush();
      }
    }
    for (int i = 0; i < written.length; i++) {
      writers.get(i).write(content, written[i], content.length - written[i]);
      writers.get(i).close();
      assertThat(read("/f" + i)).isEqualTo(content);
    }
  }

  @Test
  void readerOfATinyFileTakesNoSharedBuffer() throws Exception {
    write("/f", new byte[100]);
    try (FileReader reader = client.open("/f")) {
      assertThat(reader.stream().readAllBytes()).hasSize(100);
    }
    assertThat(buffers.reads().idleBytes()).isZero();
  }

  @Test
  void readerWithoutASharedBufferFetchesSmallParts() throws Exception {
    write("/f", content);
    try (FileReader idle = client.open("/f");
        FileReader reader = client.open("/f")) {
      assertThat(idle.readByte()).isEqualTo(content[0] & 0xff);
      List<Long> requested = recordReads();
      assertThat(reader.stream().readAllBytes()).isEqualTo(content);
      assertThat(requested).isNotEmpty().allMatch(bytes -> bytes <= SMALL);
    }
  }

  @Test
  void partsOfAnOpenChunkGrowWithUse() throws Exception {
    try (FileWriter writer = client.create("/f")) {
      writer.write(content, 0, MIB - 1);
      writer.flush();
      List<Long> requested = recordReads();
      ByteArrayOutputStream copy = new ByteArrayOutputStream();
      try (FileReader reader = client.open("/f")) {
        for (int b = reader.readByte(); b >= 0; b = reader.readByte()) {
          copy.write(b);
        }
      }
      assertThat(ByteBuffer.wrap(copy.toByteArray()))
          .isEqualTo(ByteBuffer.wrap(content, 0, MIB - 1));
      assertThat(requested).startsWith(4096L, (long) SMALL, (long) MIB);
    }
  }

  private List<Long> recordReads() {
    List<Long> requested = new CopyOnWriteArrayList<>();
    interceptors.put(
        "read",
        (arguments, proceed) -> {
          requested.add(((ReadRequest) arguments[0]).lengthBytes());
          return proceed.get();
        });
    return requested;
  }

  @Test
  void streamIsCutButAFlushedBufferStaysWhole() throws IOException {
    int half = MIB / 2;
    try (LeaseFs slow =
        LeaseFs.connect(LeaseFsConfig.of("m1:9000"), network, buffers, framesOf(half))) {
      try (FileWriter writer = slow.create("/f")) {
        writer.write(content, 0, MIB);
        writer.flush();
        writer.write(content, MIB, content.length - MIB);
      }
      assertThat(sent).extracting(Sent::bytes).containsExactly(MIB, half, half, half, half, 100);
      assertThat(buffers.frames().lent()).isZero();
      assertThat(read("/f")).isEqualTo(content);
    }
  }
}
