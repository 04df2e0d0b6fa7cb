package io.leasefs.client.delegation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import org.junit.jupiter.api.Test;

class LateErrorsTest {
  @Test
  void lossFailsOneRenameAndStillFailsTheSync() {
    FileId file = new FileId(7);
    LateErrors errors = new LateErrors();
    errors.add(file, new LeaseFsException(ErrorCode.NO_SPACE, "full"));

    errors.reportToRename(new FileId(8));
    assertThatThrownBy(() -> errors.reportToRename(file)).hasMessageContaining("lost: full");
    errors.reportToRename(file);
    assertThatThrownBy(() -> errors.report(file)).hasMessageContaining("lost: full");
    assertThat(errors.isEmpty()).isTrue();
  }
}
