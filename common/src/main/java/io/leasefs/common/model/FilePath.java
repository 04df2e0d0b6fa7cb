package io.leasefs.common.model;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * An absolute, normalized path: {@code /}, or {@code /a/b} with no NUL and no empty, {@code .} or
 * {@code ..} component.
 */
public record FilePath(String text) implements Comparable<FilePath> {
  /** The maximum length of one component, in bytes of UTF-8. */
  public static final int MAX_NAME_BYTES = 255;

  /** The maximum length of a path, in bytes of UTF-8. */
  public static final int MAX_PATH_BYTES = 4096;

  public static final FilePath ROOT = new FilePath("/");

  /**
   * The name prefix of unfinished puts. Listings omit such files, and they are deleted when the
   * session that created them ends, unless they have been renamed.
   */
  public static final String HIDDEN_PREFIX = ".leasefs-put-";

  /** The name prefix of an S3 gateway's unfinished uploads, which have no versions. */
  public static final String S3_STAGING_PREFIX = ".leasefs-s3-";

  /** The name prefix of the directory in which a mirror assembles files. */
  public static final String MIRROR_STAGING_PREFIX = ".leasefs-mirror-";

  /** Begins a path by id. The name is reserved, so it hides no file. */
  private static final String ID_PREFIX = "/" + HIDDEN_PREFIX + "id-";

  /**
   * Where mirrors keep the directories that they cannot delete, because those have snapshots. Its
   * prefix keeps it out of listings and snapshots, so it is no part even of a mirror of the root.
   */
  public static final FilePath PUT_ASIDE = new FilePath("/" + HIDDEN_PREFIX + "aside");

  private static final int ID_PATH_CHARS = ID_PREFIX.length() + 16;

  public FilePath {
    if (!text.startsWith("/")) {
      throw invalid(text.isEmpty() ? "''" : text, "paths begin with '/'");
    }
    if (text.length() > 1 && !isPlainlyValid(text)) {
      if (text.getBytes(StandardCharsets.UTF_8).length > MAX_PATH_BYTES) {
        throw invalid(text.substring(0, 40) + "...", "a path has at most 4096 bytes");
      }
      for (String name : text.substring(1).split("/", -1)) {
        checkName(text, name);
      }
    }
  }

  /** Accepts most paths without allocating. A char takes at most three bytes in UTF-8. */
  private static boolean isPlainlyValid(String text) {
    if (text.length() > MAX_NAME_BYTES / 3) {
      return false;
    }
    char previous = '/';
    for (int i = 1; i < text.length(); i++) {
      char next = text.charAt(i);
      // A name that is empty or ends in a dot, as "." and ".." do, gets the full check.
      if (next == 0 || (next == '/' && (previous == '/' || previous == '.'))) {
        return false;
      }
      previous = next;
    }
    return previous != '/' && previous != '.';
  }

  private static void checkName(String text, String name) {
    if (name.isEmpty()) {
      throw invalid(text, "empty part: remove the doubled or trailing '/'");
    }
    if (name.equals(".") || name.equals("..")) {
      throw invalid(text, "'.' and '..' are not allowed");
    }
    if (name.indexOf('\0') >= 0) {
      throw invalid(text.replace("\0", "\\0"), "a name cannot contain NUL");
    }
    if (name.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES) {
      throw invalid(
          text.substring(0, Math.min(40, text.length())) + "...", "a name has at most 255 bytes");
    }
  }

  private static LeaseFsException invalid(String text, String why) {
    // The master parses a failure's path if it is absolute, so only a relative one is attached.
    String path = text.startsWith("/") ? "" : text;
    return new LeaseFsException(
        ErrorCode.INVALID_PATH,
        ErrorReason.UNSPECIFIED,
        path,
        text + ": not a valid path",
        why,
        null);
  }

  /** Parses user input. Trailing slashes are removed; nothing else is normalized. */
  public static FilePath parse(String typed) {
    String text = typed;
    while (text.length() > 1 && text.endsWith("/")) {
      text = text.substring(0, text.length() - 1);
    }
    FilePath path = new FilePath(text);
    boolean mayBeginReserved = path.anchor().isPresent() || path.isWithin(PUT_ASIDE);
    if (text.indexOf("/" + HIDDEN_PREFIX, mayBeginReserved ? 1 : 0) >= 0) {
      throw invalid(text, "names that begin with " + HIDDEN_PREFIX + " are reserved");
    }
    // UTF-8 encoders turn an unpaired surrogate into '?', which names a different file.
    if (!new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8).equals(text)) {
      throw invalid(
          text, "a name is not UTF-8, or contains an unpaired UTF-16 surrogate: rename it");
    }
    return path;
  }

  /**
   * Returns a path that names a file or directory by its id, wherever it is by then. Names may be
   * appended to the path of a directory.
   */
  public static FilePath ofId(FileId id) {
    return new FilePath(ID_PREFIX + HexFormat.of().toHexDigits(id.value()));
  }

  /** The file or directory at which this path starts, if it was made by {@link #ofId}. */
  public Optional<FileId> anchor() {
    if (!text.startsWith(ID_PREFIX)
        || text.length() < ID_PATH_CHARS
        || (text.length() > ID_PATH_CHARS && text.charAt(ID_PATH_CHARS) != '/')) {
      return Optional.empty();
    }
    for (int i = ID_PREFIX.length(); i < ID_PATH_CHARS; i++) {
      if (!HexFormat.isHexDigit(text.charAt(i))) {
        return Optional.empty();
      }
    }
    long id = HexFormat.fromHexDigitsToLong(text, ID_PREFIX.length(), ID_PATH_CHARS);
    return id < 0 ? Optional.empty() : Optional.of(new FileId(id));
  }

  /** Replaces the {@link #anchor}, which must be present, by a path. */
  public FilePath withAnchorAt(FilePath start) {
    String rest = text.substring(ID_PATH_CHARS);
    return rest.isEmpty() ? start : new FilePath(start.isRoot() ? rest : start.text + rest);
  }

  /** The components from the root down; empty for the root. */
  public List<String> names() {
    if (isRoot()) {
      return new ArrayList<>();
    }
    List<String> names = new ArrayList<>();
    int from = 1;
    while (true) {
      int slash = text.indexOf('/', from);
      if (slash < 0) {
        names.add(text.substring(from));
        return names;
      }
      names.add(text.substring(from, slash));
      from = slash + 1;
    }
  }

  public boolean isRoot() {
    return text.length() == 1;
  }

  /** The last component; empty for the root. */
  public String name() {
    return text.substring(text.lastIndexOf('/') + 1);
  }

  /** The parent directory; the root is its own parent. */
  public FilePath parent() {
    int slash = text.lastIndexOf('/');
    return slash <= 0 ? ROOT : new FilePath(text.substring(0, slash));
  }

  public FilePath child(String name) {
    return new FilePath(isRoot() ? "/" + name : text + "/" + name);
  }

  /** Whether this path equals the other or is a descendant of it. */
  public boolean isWithin(FilePath other) {
    return other.isRoot() || text.equals(other.text) || text.startsWith(other.text + "/");
  }

  @Override
  public int compareTo(FilePath other) {
    return text.compareTo(other.text);
  }

  @Override
  public String toString() {
    return text;
  }
}
