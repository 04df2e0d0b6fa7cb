package io.leasefs.server.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.leasefs.common.edge.DiskFullException;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.server.linux.NativeFunction;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalDiskErrorsTest {
  private static IOException classify(IOException cause) {
    return LocalDisk.named("open", Path.of("f"), cause);
  }

  private static IOException errno(int number) {
    return classify(new FileSystemException("f", null, NativeFunction.describeError(number)));
  }

  @Test
  void separatesMissingResourcesFromDiskFailures() {
    assertThat(List.of(errno(28), errno(122))).hasOnlyElementsOfType(DiskFullException.class);
    assertThat(
            List.of(
                errno(12),
                errno(23),
                errno(24),
                errno(27),
                classify(new AccessDeniedException("f"))))
        .allMatch(e -> e.getClass() == TransientDiskException.class);
    assertThat(errno(5)).isExactlyInstanceOf(IOException.class);
  }

  @Test
  void fileNameIsNotTakenForTheReason() {
    assertThat(classify(new NoSuchFileException("No space left on device")))
        .isExactlyInstanceOf(IOException.class);
  }

  @Test
  void syncsThroughTheDescriptorOpenedAtTheStart(@TempDir Path directory) throws IOException {
    LocalDisk disk = new LocalDisk(directory.resolve("a"));
    Files.move(directory.resolve("a"), directory.resolve("b"));
    assertThatCode(disk::forceAll).doesNotThrowAnyException();
  }

  @Test
  void fileCacheFollowsTheDescriptorLimit() {
    assertThat(DescriptorBudget.openFiles(128)).isEqualTo(16);
    assertThat(DescriptorBudget.openFiles(1024)).isEqualTo(416);
    assertThat(DescriptorBudget.openFiles(1 << 20)).isEqualTo(8192);
  }
}
