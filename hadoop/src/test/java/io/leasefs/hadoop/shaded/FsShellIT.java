package io.leasefs.hadoop.shaded;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code hadoop fs} with only Hadoop's client jars and the shaded jar. */
@Tag("slow")
class FsShellIT {
  private static final Path JARS = Path.of("target/hadoop-client/*").toAbsolutePath();

  @ParameterizedTest(name = "secure: {0}")
  @ValueSource(booleans = {false, true})
  void putsListsAndReadsAFile(boolean secure, @TempDir Path directory) throws Exception {
    byte[] data = new byte[3_000_000];
    new Random(1).nextBytes(data);
    Path local = Files.write(directory.resolve("data"), data);
    MiniConfig config =
        MiniConfig.in(directory.resolve("cluster"), 3, List.of(), List.of())
            .withJvmFlags("-XX:TieredStopAtLevel=1")
            .withSecure(secure);
    try (MiniCluster cluster = MiniCluster.start(config);
        LeaseFs files = cluster.connect();
        Installation hadoop = new Installation(directory, JARS, Installation.SHADED_JAR)) {
      hadoop.connectTo(cluster);
      hadoop.fs("-put", local, "leasefs://test/data").awaitExit(0);
      assertThat(files.stat("/data").lengthBytes()).isEqualTo(data.length);

      String root = "leasefs://" + cluster.masterAddress() + "/";
      var list = hadoop.fs("-ls", root, root + "missing");
      var cat = hadoop.fs("-cat", "leasefs://test/data");
      assertThat(list.awaitExit(1)).contains("missing': No such file or directory");
      assertThat(Files.readString(list.out())).contains("-rw-r--r--", " 3000000 ", root + "data");
      cat.awaitExit(0);
      assertThat(Files.mismatch(cat.out(), local)).isEqualTo(-1);
    }
  }
}
