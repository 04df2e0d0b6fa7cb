package io.leasefs.s3.protocol;

import com.google.common.primitives.Longs;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A part of an object. */
public record ByteRange(long offset, long length) {
  private static final Pattern RANGE = Pattern.compile("bytes=(\\d*)-(\\d*)");

  /**
   * Resolves a Range header. Returns empty for a header that S3 ignores: a malformed one, or one
   * with several ranges. Fails with InvalidRange if it selects no byte of the object.
   */
  public static Optional<ByteRange> ofHeader(String header, long size) {
    Matcher range = RANGE.matcher(header);
    if (!range.matches() || header.equals("bytes=-")) {
      return Optional.empty();
    }
    boolean suffix = range.group(1).isEmpty();
    long first = suffix ? Math.max(0, size - parse(range.group(2))) : parse(range.group(1));
    long last = suffix || range.group(2).isEmpty() ? Long.MAX_VALUE : parse(range.group(2));
    if (last < first) {
      return Optional.empty();
    }
    if (first >= size) {
      throw unsatisfiable(header, size);
    }
    return Optional.of(new ByteRange(first, Math.min(last, size - 1) - first + 1));
  }

  /** Resolves x-amz-copy-source-range, which must give both ends and lie within the object. */
  public static ByteRange ofCopySource(String header, long size) {
    Matcher range = RANGE.matcher(header);
    if (!range.matches()
        || range.group(1).isEmpty()
        || range.group(2).isEmpty()
        || parse(range.group(2)) < parse(range.group(1))) {
      throw S3Error.INVALID_ARGUMENT.exception(
          "x-amz-copy-source-range must have the form bytes=FIRST-LAST.");
    }
    if (parse(range.group(2)) >= size) {
      throw unsatisfiable(header, size);
    }
    return ofHeader(header, size).orElseThrow();
  }

  private static long parse(String digits) {
    return Objects.requireNonNullElse(Longs.tryParse(digits), Long.MAX_VALUE);
  }

  private static S3Exception unsatisfiable(String header, long size) {
    return S3Error.INVALID_RANGE.exception(
        "The range " + header + " is outside the object of " + size + " bytes.");
  }

  /** The value of the Content-Range header. */
  public String contentRange(long size) {
    return "bytes " + offset + "-" + (offset + length - 1) + "/" + size;
  }
}
