package io.leasefs.common.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.Xattrs;
import java.util.Optional;

/** A change to the file or directory at one path; see {@link MasterApi#changePath}. */
public sealed interface PathChange {
  /**
   * Sets an extended attribute.
   *
   * @param xattr holds exactly one attribute
   * @param mayCreate if false, fails with NOT_FOUND unless the attribute exists
   * @param mayReplace if false, fails with ALREADY_EXISTS if the attribute exists
   */
  record SetXattr(Xattrs xattr, boolean mayCreate, boolean mayReplace) implements PathChange {
    public SetXattr {
      if (xattr.names().size() != 1) {
        throw new IllegalArgumentException("not one attribute: " + xattr);
      }
    }
  }

  /** Removes an extended attribute. Fails with NOT_FOUND unless it exists. */
  record RemoveXattr(String name) implements PathChange {
    public RemoveXattr {
      Xattrs.checkName(name);
    }
  }

  /** Creates a symbolic link. The master stores the target and never follows it. */
  record CreateSymlink(String target) implements PathChange {
    public CreateSymlink {
      byte[] bytes = target.getBytes(UTF_8);
      if (bytes.length == 0
          || bytes.length >= FilePath.MAX_PATH_BYTES
          || target.indexOf('\0') >= 0
          || !new String(bytes, UTF_8).equals(target)) {
        throw new LeaseFsException(
            ErrorCode.INVALID_ARGUMENT,
            "the target of a symbolic link is 1 to 4095 bytes of UTF-8 without NUL");
      }
    }
  }

  /**
   * Begins or ends the hold of the client's session on a file. A held file that is deleted or
   * replaced stays usable through {@link FilePath#ofId} until its last hold ends.
   */
  record Hold(boolean held) implements PathChange {}

  /** Renames a file with options. */
  record Publish(FilePath target, boolean replace, PublishOptions options) implements PathChange {}

  /**
   * The reply to a change.
   *
   * @param session the client's session, unless it has ended since
   */
  record Result(FileStatus status, Optional<SessionId> session) {}
}
