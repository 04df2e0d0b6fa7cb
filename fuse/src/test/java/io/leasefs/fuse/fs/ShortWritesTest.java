package io.leasefs.fuse.fs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.fuse.kernel.Operations.Route;
import io.leasefs.fuse.kernel.Operations.WriteCall;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class ShortWritesTest {
  private static final Route PAGED = new Route(true, false);

  private final LeaseFsException loss = new LeaseFsException(ErrorCode.TIMED_OUT, "lost");
  private final List<Long> written = new ArrayList<>();
  private OptionalLong callBytes = OptionalLong.of(300);
  private WriteCall call = new WriteCall(false, false, PAGED, false, false, 7);
  private final ShortWrites writes = new ShortWrites(thread -> callBytes);

  @Test
  void restOfAFailedCallFailsOnce() {
    write(0);
    fail(100);
    write(900);
    assertSame(loss, assertThrows(LeaseFsException.class, () -> write(100)));
    write(100);
    assertEquals(List.of(0L, 900L, 100L), written);
  }

  @Test
  void restOfAnAppendOfUnknownSizeFailsAtAnyOffset() {
    call = new WriteCall(true, false, PAGED, false, false, 7);
    callBytes = OptionalLong.empty();
    write(0);
    fail(100);
    assertSame(loss, assertThrows(LeaseFsException.class, () -> write(0)));
  }

  @Test
  void errorThatTheProgramHasSeenIsNotRepeated() {
    fail(0);
    write(0);
    callBytes = OptionalLong.of(100);
    fail(100);
    write(100);
    assertEquals(List.of(0L, 100L), written);
  }

  private void write(long offset) {
    writes.run(offset, 100, call, () -> written.add(offset));
  }

  private void fail(long offset) {
    Runnable request =
        () -> {
          throw loss;
        };
    assertThrows(LeaseFsException.class, () -> writes.run(offset, 100, call, request));
  }
}
