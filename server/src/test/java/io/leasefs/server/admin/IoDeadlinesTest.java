package io.leasefs.server.admin;

import static io.leasefs.server.admin.IoDeadlines.BLOCK_BYTES;
import static io.leasefs.server.admin.IoDeadlines.BLOCK_NANOS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class IoDeadlinesTest {
  private record Timer(long at, Runnable task) {}

  private final List<Timer> timers = new ArrayList<>();
  private long now;
  private final IoDeadlines deadlines =
      new IoDeadlines((delay, task) -> {
        timers.add(new Timer(now + delay, task));
        return () -> {}; // as if each were cancelled too late
      });

  @Test
  void aStalledRequestIsInterrupted() {
    deadlines.serve(() -> {
      assertThat(interruptedAfter(IoDeadlines.REQUEST_NANOS - 1)).isFalse();
      assertThat(interruptedAfter(1)).isTrue();
    });
    assertThat(Thread.interrupted()).isFalse();
  }

  @Test
  void anUploadMayLastAsLongAsEachBlockArrivesInTime() throws IOException {
    assertThat(deadlines.guard(blocks(BLOCK_NANOS - 1)).readAllBytes()).hasSize(4 * BLOCK_BYTES);
    assertThat(interruptedAfter(10 * BLOCK_NANOS)).isFalse();
    assertThatThrownBy(() -> deadlines.guard(blocks(BLOCK_NANOS)).readAllBytes())
        .hasMessage("stalled");
    assertThat(Thread.interrupted()).isFalse();
  }

  @Test
  void aDownloadWaitsForItsSourceButNotForItsClient() throws IOException {
    deadlines.send(blocks(10 * BLOCK_NANOS), 4 * BLOCK_BYTES, client(BLOCK_NANOS - 1));
    assertThatThrownBy(() -> deadlines.send(blocks(0), 1, client(BLOCK_NANOS)))
        .hasMessage("stalled");
    deadlines.clear();
    assertThatThrownBy(() -> deadlines.send(blocks(0), 4 * BLOCK_BYTES + 7, client(0)))
        .hasMessageContaining("7 bytes early");
  }

  private InputStream blocks(long nanosEach) {
    return new FilterInputStream(new ByteArrayInputStream(new byte[4 * BLOCK_BYTES])) {
      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        int count = in.read(bytes, offset, length);
        block(count < length ? 0 : nanosEach);
        return count;
      }
    };
  }

  private OutputStream client(long nanosEach) {
    return new OutputStream() {
      @Override
      public void write(int value) throws IOException {
        block(nanosEach);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        block(nanosEach);
      }
    };
  }

  private void block(long nanos) throws IOException {
    if (interruptedAfter(nanos)) {
      throw new IOException("stalled");
    }
  }

  private boolean interruptedAfter(long nanos) {
    now += nanos;
    timers.stream().filter(timer -> timer.at() <= now).forEach(timer -> timer.task().run());
    return Thread.currentThread().isInterrupted();
  }
}
