package io.leasefs.master;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.master.term.TrashExpiry;
import io.leasefs.server.disk.LocalDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TrashExpiryFileTest {
  @TempDir Path data;

  private TrashExpiry start(long settingMillis, long wallMillis) throws IOException {
    return TrashExpiryFile.update(new LocalDisk(data), settingMillis, wallMillis);
  }

  @Test
  void lowerSettingAppliesOnceTheFormerOneHasPassed() throws IOException {
    start(100, 1_000);
    start(10, 2_000);

    TrashExpiry expiry = start(10, 2_050);

    assertThat(expiry.at(2_099)).isEqualTo(100);
    assertThat(expiry.at(2_100)).isEqualTo(10);
  }

  @Test
  void formerSettingOutlastsTimeOffForItsEntries() throws IOException {
    start(100, 1_000);
    start(10, 2_000);

    TrashExpiry expiry = start(10, 9_000);

    assertThat(expiry.at(9_000, OptionalLong.of(1_999))).isEqualTo(100);
    assertThat(expiry.at(9_000, OptionalLong.of(2_000))).isEqualTo(10);
  }

  @Test
  void settingThatIsLoweredTwiceProtectsTheEntriesOfBothPeriods() throws IOException {
    start(100, 1_000);
    start(50, 2_000);

    TrashExpiry expiry = start(10, 2_090);

    assertThat(expiry.at(2_139)).isGreaterThanOrEqualTo(50);
    assertThat(expiry.at(2_140)).isEqualTo(10);
  }

  @Test
  void firstAndHigherSettingsApplyAtOnce() throws IOException {
    assertThat(start(10, 1_000)).isEqualTo(TrashExpiry.of(10));
    assertThat(start(100, 2_000)).isEqualTo(TrashExpiry.of(100));
  }

  @Test
  void corruptFileIsReplaced() throws IOException {
    Files.writeString(data.resolve("trash-expiry"), "six hours");
    start(100, 1_000);

    assertThat(start(10, 2_000).at(2_000)).isEqualTo(100);
  }
}
