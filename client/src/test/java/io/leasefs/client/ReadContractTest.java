package io.leasefs.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ReadOnlyBufferException;
import java.time.Duration;
import java.util.List;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

class ReadContractTest extends ClientFixture {

  @Test
  void interruptedReadNeverTouchesItsBufferAgain() throws Exception {
    write("/f", new byte[] {1, 2, 3});
    Runnable release = hold("read");
    ByteBuffer buffer = ByteBuffer.allocate(3);
    try (LeaseFsInputStream in = fs.newInputStream("/f")) {
      assertThatThrownBy(interrupted(() -> in.readFully(0, buffer)))
          .isInstanceOf(InterruptedIOException.class);
      assertThatThrownBy(interrupted(in::read)).isInstanceOf(InterruptedIOException.class);
      release.run();
      assertThat(buffer.position()).isZero();
      assertThat(buffer.array()).containsOnly(0);
      assertThat(in.readAllBytes()).containsExactly(1, 2, 3);
    }
  }

  @Test
  void concatenatedGzipIsReadToItsEnd() throws Exception {
    try (FileWriter out = fs.create("/g.gz")) {
      for (int i = 0; i < 1000; i++) {
        ByteArrayOutputStream member = new ByteArrayOutputStream();
        try (OutputStream gzip = new GZIPOutputStream(member)) {
          gzip.write(i);
        }
        member.writeTo(out);
      }
      out.flush();
      assertGzipLength(1000);
    }
    assertGzipLength(1000);
  }

  private void assertGzipLength(int length) throws IOException {
    for (InputStream raw : List.of(fs.open("/g.gz").stream(), fs.newInputStream("/g.gz"))) {
      assertThat(raw.available()).isEqualTo(fs.stat("/g.gz").lengthBytes());
      try (InputStream in = new GZIPInputStream(raw)) {
        assertThat(in.readAllBytes()).hasSize(length);
        assertThat(raw.available()).isZero();
      }
    }
  }

  @Test
  void skipReadsNothingAndStopsAtTheEnd() throws Exception {
    write("/f", new byte[] {1, 2, -3});
    try (LeaseFsInputStream in = fs.newInputStream("/f")) {
      refuse("read", ErrorCode.INTERNAL);
      assertThat(in.skip(-1)).isZero();
      assertThat(in.skip(2)).isEqualTo(2);
      in.mark(0);
      assertThat(in.skip(Long.MAX_VALUE)).isEqualTo(1);
      interceptors.clear();
      assertThat(in.read()).isEqualTo(-1);
      assertThat(in.read(new byte[0])).isZero();
      in.reset();
      assertThat(in.read()).isEqualTo(253);
    }
  }

  @Test
  void seekPastBufferedBytesSeesThatTheFileHasGrown() throws Exception {
    try (FileWriter out = fs.create("/f");
        LeaseFsInputStream in = fs.newInputStream("/f")) {
      out.write(new byte[] {1, 2});
      out.flush();
      assertThat(in.read()).isEqualTo(1);
      out.write(new byte[] {3, 4});
      out.flush();
      in.seek(3);
      assertThat(in.read()).isEqualTo(4);
    }
  }

  @Test
  void streamsThrowTheStandardExceptions() throws Exception {
    assertThatThrownBy(() -> fs.newInputStream("/none")).isInstanceOf(FileNotFoundException.class);
    write("/f", new byte[1]);
    assertThatThrownBy(() -> fs.newOutputStream("/f"))
        .isInstanceOf(IOException.class)
        .hasCauseInstanceOf(LeaseFsException.class);
    LeaseFsInputStream in = fs.newInputStream("/f");
    assertThatThrownBy(() -> in.readFully(0, ByteBuffer.allocate(2)))
        .isInstanceOf(EOFException.class);
    assertThatThrownBy(() -> in.readFully(0, ByteBuffer.allocate(1).asReadOnlyBuffer()))
        .isInstanceOf(ReadOnlyBufferException.class);
    in.close();
    assertThatThrownBy(in::read).isInstanceOf(IOException.class);
    OutputStream out = fs.newAppendStream("/f");
    out.close();
    assertThatThrownBy(() -> out.write(1)).isInstanceOf(IOException.class);
  }

  @Test
  void statDoesNotMixTwoFilesWhenThePathIsReplaced() throws Exception {
    write("/new", new byte[9]);
    try (FileWriter out = fs.create("/f")) {
      out.write(1);
      out.flush();
      interceptors.put(
          "stat",
          (arguments, proceed) -> {
            Object status = proceed.get();
            fs.rename("/f", "/old", false);
            fs.rename("/new", "/f", false);
            return status;
          });
      assertThat(fs.stat("/f").lengthBytes()).isEqualTo(1);
    }
  }

  @Test
  void existsIsFalseOnlyWhenTheMasterSaysSo() throws Exception {
    fs.mkdir("/d");
    assertThat(fs.exists("/d")).isTrue();
    Iterable<FileStatus> entries = fs.entries("/");
    assertThat(entries).hasSize(1);
    fs.delete("/d");
    assertThat(fs.exists("/d")).isFalse();
    assertThat(entries).isEmpty();
    refuse("stat", ErrorCode.NOT_A_DIRECTORY);
    assertThat(fs.exists("/file/below")).isFalse();
    refuse("stat", ErrorCode.INTERNAL);
    assertFails(ErrorCode.INTERNAL, () -> fs.exists("/d"));
  }

  @Test
  void halfASurrogatePairIsNotTakenForAQuestionMark() throws Exception {
    String path = "/" + Character.toString(0x1F600);
    assertThat(fs.exists(path)).isFalse();
    assertFails(ErrorCode.INVALID_PATH, () -> fs.delete(path.substring(0, 2)));
  }

  @Test
  void unlimitedTimeoutDoesNotOverflow() throws Exception {
    try (LeaseFs patient = connect(Duration.ofSeconds(Long.MAX_VALUE))) {
      assertThat(patient.exists("/")).isTrue();
    }
  }
}
