package io.leasefs.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ErrorReportTest {
  @ParameterizedTest
  @ValueSource(strings = {"no quorum", "status: no quorum"})
  void theCommandIsNamedOnce(String message) {
    var err = new ByteArrayOutputStream();
    ErrorReport.print(
        new LeaseFsException(ErrorCode.UNREACHABLE, message),
        "status",
        new PrintStream(err, true, UTF_8),
        false);
    assertThat(err.toString(UTF_8)).startsWith("leasefs: status: no quorum\n");
  }
}
