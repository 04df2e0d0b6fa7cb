package io.leasefs.s3;

import com.google.common.base.CharMatcher;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.config.TextFiles;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Reads the gateway's keys from the environment or from a file. */
public final class AccessKeys {
  public static final String ID_VARIABLE = "LEASEFS_S3_ACCESS_KEY";
  public static final String SECRET_VARIABLE = "LEASEFS_S3_SECRET_KEY";

  private AccessKeys() {}

  /** Returns empty if neither variable is set. */
  public static Optional<AccessKey> fromEnvironment(Map<String, String> environment) {
    String id = environment.getOrDefault(ID_VARIABLE, "");
    String secret = environment.getOrDefault(SECRET_VARIABLE, "");
    if (id.isEmpty() != secret.isEmpty()) {
      throw LeaseFsException.invalid(
          (id.isEmpty() ? ID_VARIABLE : SECRET_VARIABLE) + " is not set",
          "set both " + ID_VARIABLE + " and " + SECRET_VARIABLE);
    }
    return id.isEmpty()
        ? Optional.empty()
        : Optional.of(new AccessKey(id, secret, Optional.empty()));
  }

  /**
   * Reads lines of {@code ACCESS_KEY[:RIGHTS] SECRET_KEY [IDENTITY]}. An identity is the path of a
   * certificate without {@code .crt}, relative to the file.
   *
   * @param secure whether the gateway has a certificate, which keys must then not use implicitly
   */
  public static List<AccessKey> fromFile(Path file, boolean secure) {
    List<AccessKey> keys = fromFile(file, secure, _ -> false, AccessKeys::refuse);
    if (keys.isEmpty()) {
      throw invalid(file + ": contains no key");
    }
    return keys;
  }

  /**
   * Leaves out and reports invalid lines, and every line of a key that is listed twice. A file that
   * cannot be read has no keys.
   *
   * @param inUse the identities that stay valid while their files are being replaced
   */
  static List<AccessKey> fromFile(
      Path file,
      boolean secure,
      Predicate<Credentials> inUse,
      Consumer<LeaseFsException> problems) {
    KeyLine parser = new KeyLine(file, secure, inUse);
    Set<String> seen = new HashSet<>();
    Map<String, AccessKey> keys = new LinkedHashMap<>();
    List<String> lines;
    try {
      lines = read(file).lines().map(CharMatcher.whitespace()::trimFrom).toList();
    } catch (LeaseFsException e) {
      problems.accept(e);
      return List.of();
    }
    for (int i = 0; i < lines.size(); i++) {
      if (lines.get(i).isEmpty() || lines.get(i).startsWith("#")) {
        continue;
      }
      try {
        AccessKey key = parser.parse(lines.get(i));
        if (!seen.add(key.id())) {
          keys.remove(key.id());
          throw LeaseFsException.invalid(
              "the access key" + AccessKey.mention(" ", key.id()) + " is listed twice",
              "keep one line, with all its rights");
        }
        keys.put(key.id(), key);
      } catch (LeaseFsException e) {
        problems.accept(e.saying(file + ":" + (i + 1) + ": " + e.getMessage()));
      }
    }
    return List.copyOf(keys.values());
  }

  /** Reads the file of a gateway on another machine, whose certificates need not be here. */
  public static List<AccessKey> fromCopiedFile(Path file) {
    return fromFile(file, /* secure= */ false, _ -> true, AccessKeys::refuse);
  }

  private static void refuse(LeaseFsException problem) {
    throw problem;
  }

  private static String read(Path file) {
    if (!Files.isReadable(file) || Files.isDirectory(file)) {
      throw invalid(file + ": is not a readable file");
    }
    try {
      return TextFiles.read(file);
    } catch (IOException e) {
      throw invalid(file + ": " + e.getMessage());
    }
  }

  private static LeaseFsException invalid(String message) {
    return LeaseFsException.invalid(message, KeyLine.FORMAT);
  }
}
