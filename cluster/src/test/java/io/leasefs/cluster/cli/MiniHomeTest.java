package io.leasefs.cluster.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MiniHomeTest {
  @TempDir Path home;

  @Test
  void eachNameHasAPrivateDirectoryBelowTheDataHome() throws IOException {
    Path usual = MiniHome.open(Map.of("HOME", home.toString()), "mini").directory();
    assertThat(usual).isEqualTo(home.resolve(".local/share/leasefs/mini"));
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(usual)))
        .isEqualTo("rwx------");
    assertThat(MiniHome.open(Map.of("XDG_DATA_HOME", home.toString()), "lab").directory())
        .isEqualTo(home.resolve("leasefs/lab"));
  }

  @Test
  void laterStartKeepsEveryStoredServerAndTls() throws IOException {
    MiniHome mini = new MiniHome(home);
    assertThat(mini.chunkServers(null, 2)).isEqualTo(2);
    assertThat(mini.isSecure()).isFalse();
    for (String stored : List.of("cs1", "cs2", "cs3", "master", "master2", "certs")) {
      Files.createDirectory(home.resolve(stored));
    }
    assertThat(mini.chunkServers(null, 2)).isEqualTo(3);
    assertThat(mini.chunkServers(5, 2)).isEqualTo(5);
    assertThat(mini.masters(null, 1)).isEqualTo(2);
    assertThat(mini.isSecure()).isTrue();
    assertThatThrownBy(() -> mini.chunkServers(2, 2)).hasMessageEndingWith("has data on 3");
  }
}
