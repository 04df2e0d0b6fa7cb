package io.leasefs.fuse.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.fuse.kernel.Errno;
import org.junit.jupiter.api.Test;

class ErrorsTest {
  @Test
  void missingServersAreNotReportedAsAFullDisk() {
    assertThat(
            Errors.errnoOf(
                new LeaseFsException(ErrorCode.TOO_FEW_SERVERS, "down"), Throwable::toString))
        .isEqualTo(Errno.EIO);
    assertThat(
            Errors.errnoOf(new LeaseFsException(ErrorCode.NO_SPACE, "full"), Throwable::toString))
        .isEqualTo(Errno.ENOSPC);
  }
}
