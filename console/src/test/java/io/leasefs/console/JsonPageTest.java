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

  @Test
  void numberThatJavaScriptWouldRoundIsSentAsText() {
    record Tokens(long small, long large) {}
    JsonPage page = new JsonPage("GET", _ -> new Tokens((1L << 53) - 1, (1L << 53) + 1));

    assertThat(page.answer(request()).body())
        .isEqualTo("{\"small\":9007199254740991,\"large\":\"9007199254740993\"}");
  }

  private static int status(ErrorCode code) {
    JsonPage page =
        new JsonPage(
            "GET",
            _ -> {
              throw new LeaseFsException(code, "failed");
            });
    return page.answer(request()).status();
  }

  private static AdminRequest request() {
    return new AdminRequest("GET", "/console/files", Map.of(), "", Optional.empty());
  }
}
