package io.leasefs.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.server.admin.AdminRequest;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class JsonPageTest {
  @Test
  void serverFailuresAreNotReportedAsBadRequests() {
    assertThat(ErrorCode.values())
        .filteredOn(code -> code.reaction() == ErrorCode.Reaction.RETRY)
        .extracting(JsonPageTest::status)
        .containsOnly(503);
    assertThat(status(ErrorCode.INTERNAL)).isEqualTo(500);
    assertThat(status(ErrorCode.INVALID_PATH)).isEqualTo(400);
  }

  private static int status(ErrorCode code) {
    JsonPage page =
        new JsonPage(
            "GET",
            _ -> {
              throw new LeaseFsException(code, "failed");
            });
    return page.answer(new AdminRequest("GET", "/console/files", Map.of(), "", Optional.empty()))
        .status();
  }
}
