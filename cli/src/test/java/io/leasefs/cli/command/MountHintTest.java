package io.leasefs.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Strings;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class MountHintTest {
  private static final List<String> MOUNTS =
      List.of("/dev/sda1 / ext4 rw 0 0", "leasefs /mnt/my\\040fs fuse.leasefs rw 0 0");

  @Test
  void translatesOnlyPathsOnAMountOfACluster() {
    assertThat(MountHint.of(Path.of("/mnt/my fs/a/../b/c"), MOUNTS).orElseThrow())
        .contains("/mnt/my fs is a mount", ": /b/c,");
    assertThat(MountHint.of(Path.of("/mnt/my fs2/b"), MOUNTS)).isEmpty();
  }

  @Test
  void explainsOnlyAFailureAboutAnArgumentThatIsOnAMount() {
    String local = "/mnt/my fs/ab";
    assertThat(hint(ErrorCode.NOT_FOUND, local, "/mnt/my fs/a", local + "/")).contains(": /ab,");
    assertThat(hint(ErrorCode.INVALID_PATH, "c", "c")).contains(": /here/c,");

    assertThat(hint(ErrorCode.NOT_FOUND, local, "/")).isEmpty();
    assertThat(hint(ErrorCode.NOT_FOUND, "/other", local, "/other")).isEmpty();
    assertThat(hint(ErrorCode.NOT_FOUND, "/copy" + local, local, "/copy" + local + "/x")).isEmpty();
    assertThat(hint(ErrorCode.PERMISSION, local, local)).isEmpty();
    assertThat(hint(ErrorCode.INVALID_PATH, "dr:/c", "dr:/c")).isEmpty();
  }

  private static String hint(ErrorCode code, String subject, String... typed) {
    LeaseFsException failure = LeaseFsException.at(subject, code, "failed");
    return Strings.nullToEmpty(
        MountHint.addTo(failure, List.of(typed), Path.of("/mnt/my fs/here"), () -> MOUNTS).hint());
  }
}
