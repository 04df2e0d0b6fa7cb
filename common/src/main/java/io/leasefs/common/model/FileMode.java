package io.leasefs.common.model;

/** The bits of a mode. READ, WRITE and EXECUTE apply to one class of users and can be combined. */
public final class FileMode {
  public static final int READ = 4;
  public static final int WRITE = 2;
  public static final int EXECUTE = 1;
  public static final int ALL = READ | WRITE | EXECUTE;

  /** On a directory: only its owner or an entry's owner may delete or rename that entry. */
  public static final int STICKY = 01000;

  /** On a directory: new directories inherit the bit, and a mount's new entries its group. */
  public static final int SETGID = 02000;

  /** On a program: a local file system runs it with the rights of its owner. */
  public static final int SETUID = 04000;

  /** The umask of what is created without a mode. */
  public static final int DEFAULT_UMASK = 022;

  private static final int MODE_BITS = 0xffff;
  private static final int UMASK_SHIFT = 16;

  private FileMode() {}

  /**
   * Combines a mode and a umask into a value that every creation accepts as its mode. As on Linux,
   * the umask applies unless the directory has a default {@link Acl}.
   *
   * <p>The low 16 bits have the umask applied. The bits that it has removed follow them.
   */
  public static int withUmask(int mode, int umask) {
    int whole = beforeUmask(mode);
    int removed = whole & umask & 0777;
    return (whole & ~removed) | (removed << UMASK_SHIFT);
  }

  /** The mode that a result of {@link #withUmask} means without a default ACL. */
  public static int afterUmask(int creationMode) {
    return creationMode & MODE_BITS;
  }

  /** The mode that was given to {@link #withUmask}. */
  public static int beforeUmask(int creationMode) {
    return afterUmask(creationMode) | ((creationMode >> UMASK_SHIFT) & 0777);
  }

  /** Formats a mode as {@code ls} does, such as {@code rwxr-x---}. */
  public static String format(int mode) {
    return letters(mode >> 6, mode & SETUID, "Ss")
        + letters(mode >> 3, mode & SETGID, "Ss")
        + letters(mode, mode & STICKY, "Tt");
  }

  /** {@code marks} has the letters of a special bit without and with execute permission. */
  private static String letters(int bits, int special, String marks) {
    return special == 0
        ? letters(bits)
        : letters(bits).substring(0, 2) + marks.charAt(bits & EXECUTE);
  }

  /** Formats the lowest three bits, such as {@code r-x}. */
  public static String letters(int bits) {
    return ((bits & READ) == 0 ? "-" : "r")
        + ((bits & WRITE) == 0 ? "-" : "w")
        + ((bits & EXECUTE) == 0 ? "-" : "x");
  }
}
