package io.leasefs.server.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class NativeFunctionTest {
  private static final int EBADF = 9;

  private final NativeFunction close = NativeFunction.libc("close", 1);

  @Test
  void argumentsAndResultsHaveSixtyFourBits() {
    assertThat(NativeFunction.libc("labs", 1).call(-(1L << 40))).isEqualTo(1L << 40);
  }

  @Test
  void aFailureHasItsErrorNumber() {
    NativeFunction.Result result = close.callWithErrno(-1);

    assertThat(result.intValue()).isEqualTo(-1);
    assertThat(result.errno()).isEqualTo(EBADF);
    assertThatThrownBy(() -> close.callOrThrow(-1))
        .isInstanceOf(IOException.class)
        .hasMessage("close: " + NativeFunction.describeError(EBADF));
  }

  @Test
  void aWrongNumberOfArgumentsIsRefused() {
    assertThatThrownBy(() -> close.call(-1, 0)).hasMessage("2 arguments, not 1");
  }
}
