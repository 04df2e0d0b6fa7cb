package io.leasefs.cli.namespace;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileMode;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the octal and symbolic modes of {@code chmod}. */
final class ModeText {
  private static final Pattern OCTAL = Pattern.compile("0?[01]?[0-7]{1,3}");
  private static final Pattern CLAUSE = Pattern.compile("([ugoa]*)([-+=])([rwxXt]*)");

  private ModeText() {}

  /** Returns the mode that results from applying the text to the current one. */
  static int apply(String mode, int current, boolean directory) {
    if (OCTAL.matcher(mode).matches()) {
      return Integer.parseInt(mode, 8);
    }
    int result = current;
    for (String text : mode.split(",", -1)) {
      Matcher clause = CLAUSE.matcher(text);
      if (!clause.matches()) {
        throw new LeaseFsException(
            ErrorCode.INVALID_ARGUMENT,
            "not a mode: '" + mode + "'",
            "write it as 644 or u+x,go-w");
      }
      int who = clause.group(1).isEmpty() ? 01777 : mask(clause.group(1));
      int bits =
          who & mask(clause.group(3).replace("X", directory || (result & 0111) != 0 ? "x" : ""));
      result =
          switch (clause.group(2)) {
            case "+" -> result | bits;
            case "-" -> result & ~bits;
            default -> (result & ~who) | bits;
          };
    }
    return result;
  }

  private static int mask(String letters) {
    int[] masks = {0700, 0070, 01007, 01777, 0444, 0222, 0111, FileMode.STICKY};
    return letters
        .chars()
        .map(letter -> masks["ugoarwxt".indexOf(letter)])
        .reduce(0, (a, b) -> a | b);
  }
}
