package io.leasefs.common.model;

import com.google.common.base.CharMatcher;
import io.leasefs.common.error.LeaseFsException;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Names one version of a key in a versioned bucket.
 *
 * @param text "null" for the version that was written while versioning was not enabled; otherwise a
 *     number in 16 hexadecimal digits, after an "m" for the implied marker above that version. The
 *     number is the file's id, unless the file has been written in place.
 */
public record VersionId(String text) {
  private static final int DIGITS = 16;
  private static final CharMatcher HEX = CharMatcher.anyOf("0123456789abcdef").precomputed();

  public static final VersionId NULL = new VersionId("null");

  public VersionId {
    if (!text.equals("null") && !isFileId(text.startsWith("m") ? text.substring(1) : text)) {
      throw LeaseFsException.invalid(
          "not a version id", "a version id is 'null', or 16 hexadecimal digits as listed");
    }
  }

  /** A regular expression would slow down listings, which check the id of every file. */
  private static boolean isFileId(String digits) {
    return digits.length() == DIGITS && digits.charAt(0) < '8' && HEX.matchesAllOf(digits);
  }

  public static VersionId of(FileId id) {
    return new VersionId(HexFormat.of().toHexDigits(id.value()));
  }

  /** The id of the marker that the master reports above a key's newest old version. */
  public static VersionId impliedAbove(FileId below) {
    return new VersionId("m" + of(below).text);
  }

  /** Fails with INVALID_ARGUMENT unless the text is a version id. */
  public static VersionId parse(String text) {
    return new VersionId(text);
  }

  public boolean isNull() {
    return equals(NULL);
  }

  public boolean isImplied() {
    return text.startsWith("m");
  }

  /** The number of this version, or of the one below an implied marker; empty for {@link #NULL}. */
  public Optional<FileId> file() {
    return isNull()
        ? Optional.empty()
        : Optional.of(new FileId(Long.parseLong(text.substring(isImplied() ? 1 : 0), 16)));
  }

  @Override
  public String toString() {
    return text;
  }
}
