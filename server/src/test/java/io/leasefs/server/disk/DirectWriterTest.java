package io.leasefs.server.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.edge.DiskFile;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectWriterTest {
  private static final int PAGE = BufferPool.PAGE_BYTES;

  @TempDir Path directory;
  private final Random random = new Random(1);
  private final BufferPool pool = BufferPool.direct(16 * PAGE, 0);

  private ByteBuffer randomBytes(int length, boolean direct) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return direct ? pool.take().put(bytes).flip() : ByteBuffer.wrap(bytes);
  }

  private static ByteBuffer[] all(ByteBuffer... buffers) {
    return buffers;
  }

  @Test
  void writesTheLeadingAlignedBuffers() throws IOException {
    Path path = Files.createFile(directory.resolve("f"));
    DirectWriter writer = new DirectWriter(directory, path);
    ByteBuffer[] sources =
        all(randomBytes(2 * PAGE, true), randomBytes(PAGE, true), randomBytes(100, true));

    long before = DirectWriter.writtenBytes();

    assertThat(writer.write(sources, 1)).isEqualTo(1);
    assertThat(writer.write(all(randomBytes(PAGE + 1, true).position(1)), 0)).isZero();
    assertThat(writer.write(sources, 0)).isEqualTo(3 * PAGE);
    writer.close();

    assertThat(sources).extracting(ByteBuffer::remaining).containsExactly(0, 0, 100);
    assertThat(path).hasSize(3 * PAGE);
    assertThat(DirectWriter.writtenBytes() - before).isEqualTo(3 * PAGE);
  }

  @Test
  void leavesHeapBuffersToThePageCache() throws IOException {
    DirectWriter writer = new DirectWriter(directory, Files.createFile(directory.resolve("f")));

    assertThat(writer.write(all(randomBytes(PAGE, false)), 0)).isZero();
    assertThat(writer.write(all(randomBytes(PAGE, true), randomBytes(PAGE, false)), 0))
        .isEqualTo(PAGE);
    writer.close();
  }

  @Test
  void cachedAndUncachedAccessesSeeEachOther() throws IOException {
    ByteBuffer expected = ByteBuffer.allocate(64 * PAGE);
    try (DiskFile file = new LocalDisk(directory, true).open("f", true)) {
      int length = 0;
      for (int i = 0; i < 200; i++) {
        int at = random.nextInt(48) * PAGE + (random.nextInt(4) == 0 ? 7 : 0);
        ByteBuffer[] sources =
            all(
                randomBytes(random.nextInt(8) * PAGE, random.nextBoolean()),
                randomBytes(random.nextInt(3) * PAGE / 2, random.nextBoolean()));
        expected.position(at).put(sources[0].duplicate()).put(sources[1].duplicate());
        length = expected.position() > at ? Math.max(length, expected.position()) : length;

        if (random.nextBoolean()) {
          file.writeUncached(sources, at);
        } else {
          file.write(sources, at);
        }

        ByteBuffer read = ByteBuffer.allocate(expected.capacity());
        file.read(read, 0);
        assertThat(read.flip()).as("after write %d", i).isEqualTo(expected.slice(0, length));
      }
    }
  }

  @Test
  void neverWritesToAnotherFileOfTheSameName() throws IOException {
    LocalDisk disk = new LocalDisk(directory, true);
    byte[] bytes = new byte[PAGE];
    random.nextBytes(bytes);
    try (DiskFile file = disk.open("f", true)) {
      disk.rename("f", "moved");
      disk.open("f", true).close();

      file.writeUncached(all(pool.take().put(bytes).flip()), 0);
    }

    assertThat(directory.resolve("f")).isEmptyFile();
    assertThat(directory.resolve("moved")).hasBinaryContent(bytes);
  }

  @Test
  void fewFilesKeepASecondDescriptorAndClosingReleasesIt() throws IOException {
    LocalDisk disk = new LocalDisk(directory, true);
    List<DiskFile> files = new ArrayList<>();
    for (int i = 0; i < 2 * DirectWriter.MAX_KEPT; i++) {
      files.add(disk.open("f" + i, true));
      files.getLast().writeUncached(all(randomBytes(PAGE, true)), 0);
      files.getLast().writeUncached(all(randomBytes(PAGE, true)), PAGE);
    }
    assertThat(openDescriptors()).isEqualTo(files.size() + DirectWriter.MAX_KEPT);

    for (DiskFile file : files) {
      file.close();
    }
    assertThat(openDescriptors()).isZero();
  }

  @Test
  void aWriteClosesNoDescriptorOfAnotherDisk(@TempDir Path otherDirectory) throws IOException {
    LocalDisk other = new LocalDisk(otherDirectory, true);
    List<DiskFile> files = new ArrayList<>();
    for (int i = 0; i <= DirectWriter.MAX_KEPT; i++) {
      files.add((i == 0 ? new LocalDisk(directory, true) : other).open("f" + i, true));
      files.getLast().writeUncached(all(randomBytes(PAGE, true)), 0);
    }
    int onFirstDisk = openDescriptors();
    for (DiskFile file : files) {
      file.close();
    }

    assertThat(onFirstDisk).isEqualTo(2);
  }

  private int openDescriptors() throws IOException {
    String prefix = directory.toRealPath() + "/f";
    int count = 0;
    for (File descriptor : Objects.requireNonNull(new File("/proc/self/fd").listFiles())) {
      count += descriptor.getCanonicalPath().startsWith(prefix) ? 1 : 0;
    }
    return count;
  }

  @Test
  void aClosedFileIsNotWritten() throws IOException {
    DiskFile file = new LocalDisk(directory, true).open("f", true);
    file.close();

    assertThatThrownBy(() -> file.writeUncached(all(randomBytes(PAGE, true)), 0))
        .isInstanceOf(IOException.class);
    assertThat(directory.resolve("f")).isEmptyFile();
  }
}
