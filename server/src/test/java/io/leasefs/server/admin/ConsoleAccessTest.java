package io.leasefs.server.admin;

import static io.leasefs.server.admin.ConsoleAccess.LIST;
import static io.leasefs.server.admin.ConsoleAccess.READ;
import static io.leasefs.server.admin.ConsoleAccess.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class ConsoleAccessTest {
  @Test
  void withoutALoginContentStaysOnThisHostAndNothingChanges() {
    assertThat(ConsoleAccess.byDefault(/* secure= */ true, /* loopback= */ false)).isEqualTo(WRITE);
    assertThat(ConsoleAccess.byDefault(/* secure= */ false, /* loopback= */ true)).isEqualTo(READ);
    assertThat(ConsoleAccess.byDefault(/* secure= */ false, /* loopback= */ false)).isEqualTo(LIST);
    WRITE.require(READ);
    assertThatThrownBy(() -> LIST.require(READ)).hasMessageStartingWith("downloads are disabled");
  }
}
