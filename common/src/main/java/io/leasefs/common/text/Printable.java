package io.leasefs.common.text;

import com.google.common.base.CharMatcher;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.HexFormat;

/**
 * Escapes names for display. Otherwise anyone who can create a file could forge table rows and log
 * lines, or send escape sequences to the terminal.
 */
public final class Printable {
  private Printable() {}

  /**
   * Escapes control characters, line separators and format characters such as bidi overrides. A
   * second call changes nothing. The escapes are those of JSON, so JSON that has no line breaks or
   * tabs between its tokens keeps its value.
   */
  public static String of(String text) {
    if (isPrintable(text)) {
      return text;
    }
    StringBuilder shown = new StringBuilder();
    for (int c : text.codePoints().toArray()) {
      shown.append(
          switch (c) {
            case '\n' -> "\\n";
            case '\t' -> "\\t";
            case '\r' -> "\\r";
            default -> needsEscape(c) ? unicodeEscape(c) : Character.toString(c);
          });
    }
    return shown.toString();
  }

  /** The text of {@link Throwable#printStackTrace()}, with each message escaped. */
  public static String stackTrace(Throwable thrown) {
    StringWriter trace = new StringWriter();
    thrown.printStackTrace(
        new PrintWriter(trace) {
          // Throwable makes one call for each frame or message, and indents with tabs.
          @Override
          public void println(Object entry) {
            String line = String.valueOf(entry);
            String text = CharMatcher.is('\t').trimLeadingFrom(line);
            println("\t".repeat(line.length() - text.length()) + of(text));
          }
        });
    return trace.toString();
  }

  /** A path as one word of a suggested command line. */
  public static String shellWord(String path) {
    String word = path.startsWith("-") ? "./" + path : path;
    return word.replaceAll("[\\p{Print}&&[^\\w./@%+=:,-]]", "\\\\$0");
  }

  private static boolean isPrintable(String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c < ' ' || c > '~') {
        return text.codePoints().noneMatch(Printable::needsEscape);
      }
    }
    return true;
  }

  private static String unicodeEscape(int codePoint) {
    StringBuilder escape = new StringBuilder();
    for (char unit : Character.toChars(codePoint)) {
      escape.append("\\u").append(HexFormat.of().toHexDigits(unit));
    }
    return escape.toString();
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
