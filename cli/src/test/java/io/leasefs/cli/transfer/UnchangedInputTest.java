package io.leasefs.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnchangedInputTest {
  @Test
  void fileRewrittenWithTheSameLengthFailsAtItsEnd(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("f"), "AAAA");
    Files.setLastModifiedTime(file, FileTime.fromMillis(1000));
    LocalTree tree =
        new LocalTree(
            LinkPolicy.KEEP,
            false,
            LocalTree.Verifier.NONE,
            AttributePolicy.Kept.NOTHING_ELSE,
            (_, _) -> {});
    try (InputStream in = tree.open(tree.stat(file))) {
      assertThat(in.read()).isEqualTo('A');
      Files.writeString(file, "BBBB");
      assertThatThrownBy(in::readAllBytes).hasMessageContaining(file + ": the local file changed");
    }
  }
}
