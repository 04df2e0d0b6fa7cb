package io.leasefs.master;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.server.start.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EmptyLogDirectoryTest {
  @Test
  void singleMasterDoesNotCreateANewLogOnAnUnmountedDisk(@TempDir Path root) throws IOException {
    Path data = root.resolve("data");
    DataDirectory.open(data, "master", "master1", Optional.of("c1")).close();
    Files.writeString(data.resolve("events.jsonl"), "{}\n");
    Path mountPoint = Files.createDirectory(root.resolve("disk"));
    Files.createSymbolicLink(data.resolve("log"), mountPoint);

    List<String> arguments =
        List.of("--id", "1", "--data", data.toString(), "--listen", "127.0.0.1:0");
    assertThatThrownBy(() -> MasterMain.within(arguments).close())
        .hasMessageContaining("holds no log");
    assertThat(mountPoint).isEmptyDirectory();
  }
}
