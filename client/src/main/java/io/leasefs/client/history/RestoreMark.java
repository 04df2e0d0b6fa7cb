package io.leasefs.client.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.client.history.Step.Kind;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Xattrs;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An extended attribute on a directory whose removal is not completely undone yet, so that the
 * restore can be repeated.
 *
 * @param first the ordinal of the first trash entry of that removal
 * @param last the ordinal of its last one
 */
record RestoreMark(long first, long last) {
  static final String XATTR = "system.leasefs.restoring";

  private static final Pattern ORDINALS = Pattern.compile("([0-9a-f]{1,16}) ([0-9a-f]{1,16})");

  /** Empty if the directory has no mark, or a malformed one. */
  static Optional<RestoreMark> of(Version directory) {
    return directory
        .status()
        .details()
        .xattrs()
        .get(XATTR)
        .map(value -> ORDINALS.matcher(new String(value, UTF_8)))
        .filter(Matcher::matches)
        .map(found -> new RestoreMark(ordinal(found.group(1)), ordinal(found.group(2))));
  }

  private static long ordinal(String digits) {
    return Long.parseUnsignedLong(digits, 16);
  }

  Step setOn(FilePath directory) {
    byte[] value = "%x %x".formatted(first, last).getBytes(UTF_8);
    return new Step(
        Kind.OPTIONAL,
        directory,
        PathChange.SetXattr.createOrReplace(Xattrs.NONE.with(XATTR, value)));
  }

  static Step removeFrom(FilePath directory) {
    return new Step(Kind.OPTIONAL, directory, new PathChange.RemoveXattr(XATTR));
  }
}
