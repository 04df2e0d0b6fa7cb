package io.leasefs.common.text;

/**
 * Escapes names for display. Otherwise anyone who can create a file could forge table rows or send
 * escape sequences to the terminal.
 */
public final class Printable {
  private Printable() {}

  /** Escapes control characters, line separators and format characters such as bidi overrides. */
  public static String of(String text) {
    if (text.codePoints().noneMatch(Printable::needsEscape)) {
      return text;
    }
    StringBuilder shown = new StringBuilder();
    for (int c : text.codePoints().toArray()) {
      shown.append(
          switch (c) {
            case '\n' -> "\\n";
            case '\t' -> "\\t";
            case '\r' -> "\\r";
            default -> needsEscape(c) ? String.format("\\u%04x", c) : Character.toString(c);
          });
    }
    return shown.toString();
  }

  /** A path as one word of a suggested command line. */
  public static String shellWord(String path) {
    String word = path.startsWith("-") ? "./" + path : path;
    return word.replaceAll("[\\p{Print}&&[^\\w./@%+=:,-]]", "\\\\$0");
  }

  private static boolean needsEscape(int codePoint) {
    return switch (Character.getType(codePoint)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR,
          Character.SURROGATE ->
          true;
      default -> false;
    };
  }
}
