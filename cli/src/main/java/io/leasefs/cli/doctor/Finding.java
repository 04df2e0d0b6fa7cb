package io.leasefs.cli.doctor;

import java.util.List;

/** A problem of a server, or of this client, and what to do about it. */
record Finding(Level level, Check check, String server, String message, String hint) {
  /** The name of the machine that runs the command. No server can have it. */
  static final String CLIENT = "this client";

  private static final int MAX_NAMES = 5;

  enum Level {
    ERROR,
    WARNING,
    NOT_CHECKED
  }

  enum Check {
    SERVERS,
    PORTS,
    CLOCKS,
    CERTIFICATES,
    FILE_SYSTEMS,
    LIMITS;

    Finding error(String server, String message, String hint) {
      return new Finding(Level.ERROR, this, server, message, hint);
    }

    Finding warning(String server, String message, String hint) {
      return new Finding(Level.WARNING, this, server, message, hint);
    }

    Finding notChecked(String server, String message, String hint) {
      return new Finding(Level.NOT_CHECKED, this, server, message, hint);
    }
  }

  /** Lists the first few names, and counts the rest. */
  static String some(List<String> names) {
    return names.size() <= MAX_NAMES
        ? String.join(", ", names)
        : String.join(", ", names.subList(0, MAX_NAMES))
            + " and "
            + (names.size() - MAX_NAMES)
            + " more";
  }
}
