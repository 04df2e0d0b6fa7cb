package io.leasefs.client.write;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import java.nio.charset.StandardCharsets;

/** Names the hidden file that holds the content of an unfinished put. */
public final class HiddenSibling {
  private HiddenSibling() {}

  /** Returns {@code .leasefs-put-0123456789abcdef-name}, truncated to the maximum name length. */
  public static FilePath of(FilePath target, long random) {
    String start = FilePath.HIDDEN_PREFIX + String.format("%016x", random) + "-";
    String name = target.name();
    while (bytes(start + name) > FilePath.MAX_NAME_BYTES) {
      name = name.substring(0, name.offsetByCodePoints(name.length(), -1));
    }
    return target.parent().child(start + name);
  }

  /** Returns the failure with the target's name in place of the sibling's, which no user knows. */
  public static LeaseFsException withTarget(
      LeaseFsException failure, FilePath sibling, FilePath target) {
    return failure.saying(
        String.valueOf(failure.getMessage()).replace(sibling.name(), target.name()));
  }

  /** Replaces NOT_FOUND, which would tell the user that repeating the put is useless. */
  static LeaseFsException discarded(FilePath sibling, LeaseFsException notFound) {
    return new LeaseFsException(
        ErrorCode.TIMED_OUT,
        sibling + ": the master has discarded the unfinished file",
        "repeat the upload; the master discards it when it has not heard from the client for 60 s",
        notFound);
  }

  private static int bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }
}
