package io.leasefs.mirror.tree;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps an S3 object's ETag and headers valid on a copy exactly if they are valid on the original.
 *
 * <p>The gateway stores them in an extended attribute with the line {@code content=VERSION/LENGTH},
 * and ignores them once the file has another content version. A copy has a version of its own.
 */
final class S3Stamp {
  private static final String XATTR = "s3.object";
  private static final Pattern STAMP =
      Pattern.compile("^content=\\d+/\\d+$", Pattern.MULTILINE | Pattern.UNIX_LINES);
  private static final String OUTDATED = "content=old";

  private S3Stamp() {}

  static boolean isOn(FileStatus file) {
    return !file.isDirectory() && file.details().xattrs().names().contains(XATTR);
  }

  /**
   * The attributes that the copy needs. For a copy without attributes this assumes that it has
   * never had any, because the first one sets the version to 0.
   */
  static Xattrs xattrsFor(FileStatus original, FileStatus copy) {
    long version = copy.details().xattrs().isEmpty() ? 0 : copy.details().contentVersion();
    if (version == FileDetails.UNSETTLED && isOn(original)) {
      throw LeaseFsException.at(copy.path().text(), ErrorCode.BUSY, "is still open for writing");
    }
    return restamp(original, version);
  }

  /** The attributes in a form that is equal for a file and its copy. */
  static Xattrs comparable(FileStatus file) {
    return restamp(file, 0);
  }

  private static Xattrs restamp(FileStatus file, long version) {
    Xattrs xattrs = file.details().xattrs();
    if (!isOn(file)) {
      return xattrs;
    }
    Matcher line = STAMP.matcher(new String(xattrs.get(XATTR).orElseThrow(), ISO_8859_1));
    boolean valid =
        line.find() && line.group().equals(stamp(file.details().contentVersion(), file));
    String stamp = stamp(version, file);
    // A longer version may not fit. Losing the ETag is better than failing every round.
    boolean kept =
        valid && xattrs.sizeBytes() + stamp.length() - line.group().length() <= Xattrs.MAX_BYTES;
    String value = line.replaceFirst(kept ? stamp : OUTDATED);
    return xattrs.with(XATTR, value.getBytes(ISO_8859_1));
  }

  private static String stamp(long version, FileStatus file) {
    return "content=" + version + "/" + file.lengthBytes();
  }
}
