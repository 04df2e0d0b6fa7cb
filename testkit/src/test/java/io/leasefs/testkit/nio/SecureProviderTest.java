package io.leasefs.testkit.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.io.Writer;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses {@code java.nio.file} as an ordinary user of a secure cluster with three masters. */
@Tag("slow")
@Tag("nightly")
class SecureProviderTest {
  private static MiniCluster cluster;
  private static FileSystem files;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    cluster =
        MiniCluster.start(
            MiniConfig.in(directory, 1, List.of("--replication", "1"), List.of())
                .withMasters(3)
                .withSecure(true));
    try (LeaseFs admin = cluster.connect()) {
      admin.mkdirs("/user/etl");
      admin.setOwner("/user/etl", "etl", "data");
      admin.create("/user/secret", CreateOptions.DEFAULT.withMode(0600)).close();
      admin.create("/user/shared", CreateOptions.DEFAULT.withMode(0666)).close();
    }
    Credentials etl = cluster.authority().issue(new Identity("etl", Role.USER, List.of("data")));
    String masters =
        cluster.masterAddresses().stream().map(Object::toString).collect(Collectors.joining(","));
    files =
        FileSystems.newFileSystem(
            URI.create("leasefs://" + masters + "/"),
            Map.of("tls.cert", etl.cert(), "tls.key", etl.key(), "tls.ca", etl.ca()));
  }

  @AfterAll
  static void stop() throws IOException {
    try (MiniCluster _ = cluster) {
      if (files != null) {
        files.close();
      }
    }
  }

  @Test
  void refusalsAreAccessDeniedExceptions() {
    Path secret = files.getPath("/user/secret");
    assertThat(List.of(Files.exists(secret), Files.isReadable(secret), Files.isWritable(secret)))
        .containsExactly(true, false, false);
    assertThatThrownBy(() -> Files.readString(secret)).isInstanceOf(AccessDeniedException.class);
    assertThatThrownBy(() -> Files.writeString(secret, "x"))
        .isInstanceOf(AccessDeniedException.class);
    assertThatThrownBy(() -> Files.delete(secret)).isInstanceOf(AccessDeniedException.class);
    assertThatThrownBy(() -> Files.copy(secret, files.getPath("/user/etl/stolen")))
        .isInstanceOf(AccessDeniedException.class);
    assertThatThrownBy(() -> Files.createFile(files.getPath("/user/new")))
        .isInstanceOf(AccessDeniedException.class);
  }

  @Test
  void existingEntriesNeedNoWriteAccessToTheirDirectory() throws IOException {
    Path home = Files.createDirectories(files.getPath("/user/etl"));
    Path shared = Files.writeString(home.resolveSibling("shared"), "text");
    Path copy = Files.copy(shared, home.resolve("copy"), COPY_ATTRIBUTES);
    assertThat(Files.readString(copy)).isEqualTo("text");
    assertThat(Files.getOwner(copy).getName()).isEqualTo("etl");
    assertThat(Files.getFileStore(home).getTotalSpace()).isPositive();
  }

  @Test
  void fileThatIsCreatedReadOnlyCanBeWrittenThroughItsChannel() throws IOException {
    Path file = files.getPath("/user/etl/read-only");
    var readOnly =
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("r--r--r--"));
    try (FileChannel channel = FileChannel.open(file, Set.of(CREATE_NEW, WRITE), readOnly)) {
      channel.write(UTF_8.encode("text"));
      channel.force(true);
    }
    assertThat(Files.readString(file)).isEqualTo("text");
    assertThat(Files.getPosixFilePermissions(file)).isEqualTo(readOnly.value());
  }

  @Test
  void openStreamSurvivesTheLossOfTheLeader() throws IOException {
    Path file = files.getPath("/user/etl/failover");
    try (Writer out = Files.newBufferedWriter(file)) {
      out.append("before ").flush();
      cluster.leader().kill();
      out.write("after");
    }
    assertThat(Files.readString(Path.of(file.toUri()))).isEqualTo("before after");
  }
}
