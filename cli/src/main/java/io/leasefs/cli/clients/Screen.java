package io.leasefs.cli.clients;

import static java.util.stream.Collectors.joining;

/** Draws text over a terminal's window, whatever its size. */
final class Screen {
  private static final String HOME_AND_CLEAR = "\033[H\033[2J";
  private static final String WRAP_OFF = "\033[?7l";
  private static final String WRAP_ON = "\033[?7h";
  private static final String ERASE_LINE = "\033[2K";

  /** Unlike a line feed, this stays in the last row instead of scrolling. */
  private static final String NEXT_ROW = "\r\033[B";

  /**
   * Writes a mark, steps back and writes a space. That erases the mark, except at the right margin,
   * where the cursor did not advance.
   */
  private static final String MARK_IF_CUT = ">\033[D ";

  private Screen() {}

  /**
   * Returns the output that replaces the window's contents. The terminal cuts off what does not
   * fit, so the first lines stay visible. It is left in its usual mode, since Ctrl-C can come at
   * any time.
   */
  static String showing(String text) {
    return text.lines()
        .map(line -> ERASE_LINE + line + MARK_IF_CUT + NEXT_ROW)
        .collect(joining("", HOME_AND_CLEAR + WRAP_OFF, WRAP_ON));
  }
}
