package io.leasefs.hadoop;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Hadoop has neither hard links nor holes, and sees ordinary files. */
@Tag("slow")
@ExtendWith(SharedCluster.class)
class LinksAndHolesTest {
  private final Path first = new Path("/linked/first");
  private final Path second = new Path("/linked/second");
  private FileSystem files;

  @BeforeEach
  void link() throws IOException {
    files = SharedCluster.fileSystem();
    write(files.create(first), 1);
    try (LeaseFs client = SharedCluster.connect()) {
      var _ = client.createLink(second.toString(), first.toString());
    }
  }

  @AfterEach
  void delete() throws IOException {
    files.delete(first.getParent(), true);
  }

  @Test
  void appendAndTruncateShowUnderAllNames() throws IOException {
    write(files.append(second), 2);
    assertThat(read(first)).containsExactly(1, 2);
    files.truncate(first, 1);
    assertThat(read(second)).containsExactly(1);
    assertThat(files.listStatus(first.getParent()))
        .extracting(status -> status.getPath().getName() + " " + status.getLen())
        .containsExactly("first 1", "second 1");
  }

  @Test
  void createReplacesOneName() throws IOException {
    write(files.create(first, true), 3);
    assertThat(read(first)).containsExactly(3);
    assertThat(read(second)).containsExactly(1);
  }

  @Test
  void holeHasTheContentAndChecksumOfZeros() throws IOException {
    byte[] expected = new byte[3 << 20];
    try (LeaseFs client = SharedCluster.connect()) {
      client.extend(first.toString(), expected.length - 1);
    }
    write(files.append(first), 2);
    expected[0] = 1;
    expected[expected.length - 1] = 2;
    assertThat(read(second)).isEqualTo(expected);

    Path dense = new Path("/linked/dense");
    try (OutputStream stream = files.create(dense)) {
      stream.write(expected);
    }
    assertThat(files.getFileChecksum(first)).isNotNull().isEqualTo(files.getFileChecksum(dense));
  }

  private static void write(OutputStream stream, int value) throws IOException {
    try (stream) {
      stream.write(value);
    }
  }

  private byte[] read(Path file) throws IOException {
    try (InputStream stream = files.open(file)) {
      return stream.readAllBytes();
    }
  }
}
