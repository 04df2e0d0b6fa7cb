package io.leasefs.common.error;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

class CausesTest {
  @Test
  void leaseFsExceptionIsDescribedByItsOwnMessage() {
    Throwable failure =
        new LeaseFsException(
            ErrorCode.UNREACHABLE, "cannot reach cs1", null, new IOException("reset"));

    assertThat(Causes.describe(new ExecutionException(new CompletionException(failure))))
        .isEqualTo("cannot reach cs1");
  }

  @Test
  void otherExceptionKeepsItsClassName() {
    assertThat(Causes.describe(new CompletionException(new AccessDeniedException("/backups"))))
        .isEqualTo("java.nio.file.AccessDeniedException: /backups");
  }
}
