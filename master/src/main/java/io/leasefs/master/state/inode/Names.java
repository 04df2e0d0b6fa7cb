package io.leasefs.master.state.inode;

import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** The names of directory entries as they are stored, and those that are reserved. */
public final class Names {
  /** The name of the directory that holds the snapshots of its parent. */
  public static final byte[] SNAPSHOTS = bytes(SnapshotApi.DIRECTORY_NAME);

  /** The prefix of the name of an unfinished put. */
  public static final byte[] HIDDEN = bytes(FilePath.HIDDEN_PREFIX);

  private Names() {}

  public static byte[] bytes(String name) {
    return name.getBytes(StandardCharsets.UTF_8);
  }

  public static boolean startsHidden(byte[] name) {
    return name.length >= HIDDEN.length
        && Arrays.equals(name, 0, HIDDEN.length, HIDDEN, 0, HIDDEN.length);
  }

  /** Only an unfinished put may have such a name, because it is deleted with its session. */
  public static void checkNotReserved(String name) {
    if (name.startsWith(FilePath.HIDDEN_PREFIX)) {
      throw new LeaseFsException(
          ErrorCode.INVALID_PATH,
          name + ": names that begin with " + FilePath.HIDDEN_PREFIX + " are reserved");
    }
  }
}
