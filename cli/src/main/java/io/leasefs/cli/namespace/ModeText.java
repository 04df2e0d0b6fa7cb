package io.leasefs.cli.namespace;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.model.FileMode;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the octal and symbolic modes of {@code chmod}. */
final class ModeText {
  private static final Pattern OCTAL = Pattern.compile("0?[0-7]{1,4}");
  private static final Pattern CLAUSE = Pattern.compile("([ugoa]*)((?:[-+=](?:[ugo]|[rwxXst]*))+)");
  private static final Pattern OPERATION = Pattern.compile("([-+=])([ugo]|[rwxXst]*)");

  /** What a clause that names no class does not grant. New files get the same restriction. */
  private static final int UMASK = 0022;

  private static final int SET_ID = FileMode.SETUID | FileMode.SETGID;

  private ModeText() {}

  /** Returns the mode that results from applying the text to the current one. */
  static int apply(String mode, int current, boolean directory) {
    if (OCTAL.matcher(mode).matches()) {
      return Integer.parseInt(mode, 8);
    }
    // As with GNU chmod, '=' leaves a directory's setuid and setgid bits.
    int kept = directory ? SET_ID : 0;
    int result = current;
    for (String text : mode.split(",", -1)) {
      Matcher clause = CLAUSE.matcher(text);
      if (!clause.matches()) {
        throw invalid("not a mode: '" + mode + "'", "write it as 644 or u+x,go-w");
      }
      int who = clause.group(1).isEmpty() ? 07777 : mask(clause.group(1));
      int granted = clause.group(1).isEmpty() ? who & ~UMASK : who;
      for (MatchResult operation : OPERATION.matcher(clause.group(2)).results().toList()) {
        int bits = bits(operation.group(2), result, directory);
        result =
            switch (operation.group(1)) {
              case "+" -> result | (bits & granted);
              case "-" -> result & ~(bits & who);
              default -> (result & (~who | kept)) | (bits & granted);
            };
      }
    }
    return result;
  }

  /** The bits, for all classes, that permission letters or the name of a class stand for. */
  private static int bits(String letters, int current, boolean directory) {
    if (letters.matches("[ugo]")) {
      return ((current >> (3 * "ogu".indexOf(letters))) & 07) * 0111;
    }
    return mask(letters.replace("X", directory || (current & 0111) != 0 ? "x" : ""));
  }

  private static int mask(String letters) {
    int[] masks = {04700, 02070, 01007, 07777, 0444, 0222, 0111, SET_ID, FileMode.STICKY};
    return letters
        .chars()
        .map(letter -> masks["ugoarwxst".indexOf(letter)])
        .reduce(0, (a, b) -> a | b);
  }
}
