package io.leasefs.client.write.append;

import io.leasefs.common.error.LeaseFsException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A sequence of dependent writes. After one fails, all later ones do, so the file holds a prefix of
 * the stream without gaps. Confined to the file's mailbox.
 */
final class WriteStream {
  private @Nullable LeaseFsException failure;

  boolean isBroken() {
    return failure != null;
  }

  void breakWith(LeaseFsException why) {
    failure = why;
  }

  /** Returns the failure that ended the stream. */
  LeaseFsException failure() {
    return Objects.requireNonNull(failure, "the stream has not failed");
  }
}
