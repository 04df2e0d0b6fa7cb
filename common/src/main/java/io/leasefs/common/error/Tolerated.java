package io.leasefs.common.error;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Makes calls for which some errors are expected. Every other failure is thrown. */
public final class Tolerated {
  private Tolerated() {}

  /** Returns the result, or nothing if the call fails with one of the codes. */
  public static <T> Optional<T> get(Supplier<T> call, ErrorCode... codes) {
    try {
      return Optional.of(call.get());
    } catch (LeaseFsException failure) {
      if (List.of(codes).contains(failure.code())) {
        return Optional.empty();
      }
      throw failure;
    }
  }

  /** Returns true if the call succeeds, and false if it fails with one of the codes. */
  public static boolean run(Runnable call, ErrorCode... codes) {
    return get(
            () -> {
              call.run();
              return true;
            },
            codes)
        .isPresent();
  }
}
