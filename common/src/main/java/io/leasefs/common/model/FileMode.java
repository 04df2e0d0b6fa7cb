package io.leasefs.common.model;

/** The bits of a mode. READ, WRITE and EXECUTE apply to one class of users and can be combined. */
public final class FileMode {
  public static final int READ = 4;
  public static final int WRITE = 2;
  public static final int EXECUTE = 1;
  public static final int ALL = READ | WRITE | EXECUTE;

  /** On a directory: only its owner or an entry's owner may delete or rename that entry. */
  public static final int STICKY = 01000;

  private FileMode() {}

  /** Formats a mode as {@code ls} does, such as {@code rwxr-x---}. */
  public static String format(int mode) {
    String text = letters(mode >> 6) + letters(mode >> 3) + letters(mode);
    return (mode & STICKY) == 0 ? text : text.substring(0, 8) + ((mode & EXECUTE) == 0 ? "T" : "t");
  }

  /** Formats the lowest three bits, such as {@code r-x}. */
  public static String letters(int bits) {
    return ((bits & READ) == 0 ? "-" : "r")
        + ((bits & WRITE) == 0 ? "-" : "w")
        + ((bits & EXECUTE) == 0 ? "-" : "x");
  }
}
