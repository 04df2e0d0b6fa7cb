package io.leasefs.server.start;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.leasefs.common.error.LeaseFsException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DirectoryIdentityTest {
  private static final Path FILE = Path.of("/data/VERSION");
  private static final DirectoryIdentity CS1 =
      new DirectoryIdentity(1, "chunkserver", "cs1", Optional.of("c0ffee"));

  @Test
  void fileIsReadBackAsItWasWritten() {
    DirectoryIdentity alone = new DirectoryIdentity(2, "master", "1", Optional.empty());
    assertThat(DirectoryIdentity.fromBytes(CS1.toBytes(), FILE)).isEqualTo(CS1);
    assertThat(DirectoryIdentity.fromBytes(alone.toBytes(), FILE)).isEqualTo(alone);
  }

  /** Pins the format: a change of it is a new format version. */
  @Test
  void fileIsFiveLinesOfText() {
    assertThat(new String(CS1.toBytes(), UTF_8))
        .startsWith("format: 1\nrole: chunkserver\nserver: cs1\ncluster: c0ffee\ncrc32c: ")
        .matches("(?s).*crc32c: [0-9a-f]{8}\n");
  }

  @Test
  void everyFlippedBitIsSeen() {
    byte[] good = CS1.toBytes();
    for (int bit = 0; bit < good.length * 8; bit++) {
      byte[] bad = good.clone();
      bad[bit / 8] ^= (byte) (1 << (bit % 8));
      assertThatThrownBy(() -> DirectoryIdentity.fromBytes(bad, FILE))
          .isInstanceOf(LeaseFsException.class)
          .hasMessage("/data/VERSION: is corrupt");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 9, 40})
  void cutFileIsDamaged(int length) {
    byte[] cut = Arrays.copyOf(CS1.toBytes(), length);
    assertThatThrownBy(() -> DirectoryIdentity.fromBytes(cut, FILE))
        .hasMessageContaining("corrupt");
  }

  @Test
  void newerFormatIsRefusedWhateverElseItHolds() {
    String body = "format: 13\nwhatever the future wants\n";
    CRC32C crc = new CRC32C();
    crc.update(body.getBytes(UTF_8));
    byte[] newer = (body + String.format("crc32c: %08x\n", crc.getValue())).getBytes(UTF_8);
    LeaseFsException e =
        catchThrowableOfType(
            LeaseFsException.class, () -> DirectoryIdentity.fromBytes(newer, FILE));
    assertThat(e)
        .hasMessage(
            "/data/VERSION: the directory has format 13, this program knows formats up to 12");
    assertThat(e.hint()).contains("newer");
  }

  @Test
  void chunkserversFolderOfTheMastersFormatIsNewer() {
    byte[] newer = new DirectoryIdentity(8, "chunkserver", "cs1", Optional.empty()).toBytes();
    assertThatThrownBy(() -> DirectoryIdentity.fromBytes(newer, FILE))
        .hasMessageContaining("format 8, this program knows formats up to 7");
  }
}
