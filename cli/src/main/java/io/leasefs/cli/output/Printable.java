package io.leasefs.cli.output;

/**
 * Names as they are shown to people: whoever may make a file could else write lines of a table, or
 * orders to the terminal.
 */
public final class Printable {
  private Printable() {}

  /** The text on one line: control characters, and those that turn text round, are spelt out. */
  public static String of(String text) {
    if (text.codePoints().noneMatch(Printable::isOrder)) {
      return text;
    }
    StringBuilder shown = new StringBuilder();
    text.codePoints()
        .forEach(
            c -> {
              if (!isOrder(c)) {
                shown.appendCodePoint(c);
              } else if (c == '\n') {
                shown.append("\\n");
              } else if (c == '\t') {
                shown.append("\\t");
              } else if (c == '\r') {
                shown.append("\\r");
              } else {
                shown.append(String.format("\\u%04x", c));
              }
            });
    return shown.toString();
  }

  /** A path as one word of a suggested command line. */
  public static String shellWord(String path) {
    String word = path.startsWith("-") ? "./" + path : path;
    return word.replaceAll("[\\p{Print}&&[^\\w./@%+=:,-]]", "\\\\$0");
  }

  private static boolean isOrder(int codePoint) {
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
