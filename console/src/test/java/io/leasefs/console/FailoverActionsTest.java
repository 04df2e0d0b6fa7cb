package io.leasefs.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class FailoverActionsTest {
  private final List<String> received = new ArrayList<>();

  @Test
  void aServerThatDiesBeforeItAnswersHasBeenKilled() {
    kill("kill", ErrorCode.UNREACHABLE);
    assertThat(received).endsWith("kill");
  }

  @Test
  void aServerThatWasUnreachableOrRefusesIsAnError() {
    assertThatThrownBy(() -> kill("ls", ErrorCode.UNREACHABLE)).hasMessage("UNREACHABLE");
    assertThat(received).doesNotContain("kill");
    assertThatThrownBy(() -> kill("kill", ErrorCode.PERMISSION)).hasMessage("PERMISSION");
  }

  private void kill(String failing, ErrorCode code) {
    FailoverActions.inject(
        (command, _) -> {
          received.add(command);
          return command.equals(failing)
              ? CompletableFuture.failedFuture(new LeaseFsException(code, code.name()))
              : CompletableFuture.completedFuture(List.of());
        },
        "kill",
        List.of());
  }
}
