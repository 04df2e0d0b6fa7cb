package io.leasefs.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.buffer.BoundedBufferPool;
import io.leasefs.client.buffer.StreamBuffers;
import io.leasefs.common.api.Frame;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes through handles, with two frame buffers to share. */
@SuppressWarnings("FutureReturnValueIgnored") // Interceptors return futures as Object.
class FileHandleTest extends ClientFixture {
  private final StreamBuffers buffers = StreamBuffers.forHeap(16 * MIB);
  private final LeaseFs client =
      LeaseFs.connect(LeaseFsConfig.of("m1:9000"), network, buffers, framesOf(Frame.MAX_PAYLOAD));
  private final List<Integer> frames = new CopyOnWriteArrayList<>();
  private FileStatus file;

  @BeforeEach
  void createFile() throws IOException {
    write("/f", new byte[0]);
    file = fs.stat("/f");
    cluster.unanswered =
        frame -> {
          if (frame.payload().hasRemaining()) {
            frames.add(frame.payload().remaining());
          }
          return false;
        };
  }

  @AfterEach
  void everyBufferIsReturned() {
    client.close();
    assertThat(buffers.frames().lent()).isZero();
    assertThat(buffers.smallFiles().lent()).isZero();
  }

  @Test
  void appendIsOneFrameWhileAllSharedBuffersAreInUse() {
    List<BoundedBufferPool.Loan> taken = takeAllBuffers();
    try (FileHandle handle = client.handles().open(file)) {
      handle.writeThrough(FileHandle.APPEND, ByteBuffer.allocate(200_000));
      handle.write(FileHandle.APPEND, ByteBuffer.allocate(300_000));
      assertThat(frames).containsExactly(200_000, 300_000);
    }
    taken.forEach(BoundedBufferPool.Loan::release);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @SuppressWarnings("ByteBufferBackingArray") // Only the identity of the array matters.
  void openFileKeepsNoBytesOfAnAcknowledgedOverwrite(boolean lacksBuffer) throws Exception {
    write("/large", new byte[MIB]);
    List<WeakReference<byte[]>> payloads = new CopyOnWriteArrayList<>();
    cluster.unanswered =
        frame -> {
          payloads.add(new WeakReference<>(frame.payload().array()));
          return false;
        };
    List<BoundedBufferPool.Loan> taken = lacksBuffer ? takeAllBuffers() : List.of();
    try (FileHandle handle = client.handles().open(fs.stat("/large"))) {
      handle.writeThrough(0, ByteBuffer.allocate(MIB));

      // The thread that has delivered the answer may still have the frame on its stack.
      WeakReference<byte[]> payload = payloads.get(0);
      for (int i = 0; i < 10 && !payload.refersTo(null); i++) {
        Thread.sleep(100L * i);
        System.gc();
      }
      assertThat(payload.refersTo(null)).as("the payload has been collected").isTrue();
    } finally {
      taken.forEach(BoundedBufferPool.Loan::release);
    }
  }

  private List<BoundedBufferPool.Loan> takeAllBuffers() {
    List<BoundedBufferPool.Loan> taken = new ArrayList<>();
    for (BoundedBufferPool pool : List.of(buffers.frames(), buffers.smallFiles())) {
      while (!pool.isExhausted()) {
        taken.add(pool.tryTake());
      }
    }
    return taken;
  }

  @Test
  void lossIsReportedToTheWritersSyncAndToEveryClose() {
    FileHandle writer = client.handles().open(file);
    FileHandle reader = client.handles().open(file);
    refuse("addChunk", ErrorCode.QUOTA_EXCEEDED);
    writer.write(FileHandle.APPEND, ByteBuffer.allocate(10));

    assertFails(ErrorCode.QUOTA_EXCEEDED, writer::closeDuplicate);
    assertFails(ErrorCode.QUOTA_EXCEEDED, writer::sync);
    assertFails(ErrorCode.QUOTA_EXCEEDED, writer::close);
    assertThat(reader.read(0, ByteBuffer.allocate(10))).isEqualTo(-1);
    reader.close();
  }

  @Test
  void writeToADirectoryFailsWithTheMastersRefusal() {
    refuse("openForWrite", ErrorCode.IS_A_DIRECTORY);
    FileStatus directory = fs.stat("/");
    assertThat(directory.chunkBytes()).isZero();
    try (FileHandle handle = client.handles().open(directory)) {
      assertFails(ErrorCode.IS_A_DIRECTORY, () -> handle.writeThrough(0, ByteBuffer.allocate(10)));
    }
  }

  @Test
  void unreportedLossFailsTheSyncOfALaterOpening() {
    FileHandle writer = client.handles().open(file);
    refuse("addChunk", ErrorCode.QUOTA_EXCEEDED);
    writer.write(FileHandle.APPEND, ByteBuffer.allocate(10));
    client.handles().open(file).close(); // waits until the write has failed

    try (FileHandle later = client.handles().open(file)) {
      assertFails(ErrorCode.QUOTA_EXCEEDED, later::sync);
    }
    try (FileHandle afterTheReport = client.handles().open(file)) {
      afterTheReport.sync();
    }
    assertFails(ErrorCode.QUOTA_EXCEEDED, writer::close);
  }

  @Test
  void refusedWriteThroughIsReportedOnlyOnce() throws IOException {
    try (FileHandle handle = client.handles().open(file)) {
      refuse("addChunk", ErrorCode.QUOTA_EXCEEDED);
      assertFails(
          ErrorCode.QUOTA_EXCEEDED,
          () -> handle.writeThrough(FileHandle.APPEND, ByteBuffer.allocate(10)));
      interceptors.clear();
      handle.writeThrough(FileHandle.APPEND, ByteBuffer.allocate(3));
    }
    assertThat(read("/f")).hasSize(3);
  }

  @Test
  void failedCloseOfAWriterWithoutPendingBytesIsNoLoss() throws IOException {
    try (FileHandle handle = client.handles().open(file)) {
      handle.writeThrough(FileHandle.APPEND, ByteBuffer.allocate(3));
      refuse("closeWritten", ErrorCode.INTERNAL);
      handle.finishWrites();
      interceptors.clear();
      handle.writeThrough(FileHandle.APPEND, ByteBuffer.allocate(4));
      handle.sync();
    }
    assertThat(read("/f")).hasSize(7);
  }

  @Test
  void interruptedCloseLosesNothingAndTheNextOneWaitsToo() throws IOException {
    try (FileHandle handle = client.handles().open(file);
        FileHandle other = client.handles().open(file)) {
      Runnable release = hold("addChunk");
      handle.write(FileHandle.APPEND, ByteBuffer.allocate(10));
      assertFails(ErrorCode.OUTCOME_UNKNOWN, interrupted(handle::closeDuplicate));
      assertFails(ErrorCode.OUTCOME_UNKNOWN, interrupted(other::closeDuplicate));
      release.run();
    }
    assertThat(read("/f")).hasSize(10);
  }

  @Test
  void closeWaitsForItsWritesWhileAnotherCloseSendsThem() throws IOException {
    try (FileHandle handle = client.handles().open(file);
        FileHandle other = client.handles().open(file)) {
      Runnable release = hold("addChunk");
      try {
        handle.write(FileHandle.APPEND, ByteBuffer.allocate(10));
        other.write(FileHandle.APPEND, ByteBuffer.allocate(5));
        assertFails(ErrorCode.OUTCOME_UNKNOWN, interrupted(handle::closeDuplicate));
        assertFails(ErrorCode.OUTCOME_UNKNOWN, interrupted(other::closeDuplicate));
      } finally {
        release.run();
      }
    }
    assertThat(read("/f")).hasSize(15);
  }

  @Test
  void lookupAfterTheCloseOfAChannelCannotFailIt() throws IOException {
    write("/g", new byte[1]);
    LeaseFsChannel channel = client.newByteChannel("/g");
    List<String> lookups = new ArrayList<>();
    interceptors.put(
        "layout",
        (arguments, proceed) -> {
          lookups.add("layout");
          return CompletableFuture.failedFuture(
              new LeaseFsException(ErrorCode.NOT_FOUND, "concatenated"));
        });
    channel.close();
    assertThat(lookups).hasSize(1);
  }
}
