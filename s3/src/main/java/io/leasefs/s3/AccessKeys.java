package io.leasefs.s3;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.config.TextFiles;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.s3.access.KeyLimits;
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

/** Reads the gateway's keys from the environment or from a file. */
public final class AccessKeys {
  static final String ID_VARIABLE = "LEASEFS_S3_ACCESS_KEY";
  static final String SECRET_VARIABLE = "LEASEFS_S3_SECRET_KEY";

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
  static List<AccessKey> fromFile(Path file, boolean secure) {
    List<AccessKey> keys =
        fromFile(
            file,
            secure,
            problem -> {
              throw problem;
            });
    if (keys.isEmpty()) {
      throw invalid(file + ": contains no key");
    }
    return keys;
  }

  /** Leaves out and reports invalid lines, and every line of a key that is listed twice. */
  static List<AccessKey> fromFile(Path file, boolean secure, Consumer<LeaseFsException> problems) {
    Set<String> seen = new HashSet<>();
    Map<String, AccessKey> keys = new LinkedHashMap<>();
    List<String> lines = read(file).lines().map(String::strip).toList();
    for (int i = 0; i < lines.size(); i++) {
      if (lines.get(i).isEmpty() || lines.get(i).startsWith("#")) {
        continue;
      }
      try {
        AccessKey key = parse(lines.get(i), file, secure);
        if (!seen.add(key.id())) {
          keys.remove(key.id());
          throw LeaseFsException.invalid("the access key " + key.id() + " is listed twice");
        }
        keys.put(key.id(), key);
      } catch (LeaseFsException e) {
        problems.accept(e.saying(file + ":" + (i + 1) + ": " + e.getMessage()));
      }
    }
    return List.copyOf(keys.values());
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

  private static AccessKey parse(String line, Path file, boolean secure) {
    List<String> words =
        Splitter.on(CharMatcher.whitespace()).omitEmptyStrings().limit(3).splitToList(line);
    if (words.size() < (secure ? 3 : 2)) {
      throw invalid(
          words.size() == 1
              ? "the secret key is missing"
              : "a key needs an identity in secure mode");
    }
    Optional<Credentials> identity =
        words.stream()
            .skip(2)
            .findFirst()
            .map(name -> file.toAbsolutePath().resolveSibling(name))
            .map(
                path ->
                    Credentials.in(path.resolveSibling(""), String.valueOf(path.getFileName())));
    // Gateways that know no limits refuse a colon in this word, and so cannot ignore them.
    List<String> name = Splitter.on(':').limit(2).splitToList(words.get(0));
    return new AccessKey(
        name.get(0),
        words.get(1),
        identity,
        name.stream().skip(1).findFirst().map(KeyLimits::parse));
  }

  private static LeaseFsException invalid(String message) {
    return LeaseFsException.invalid(
        message, "write one key per line: ACCESS_KEY[:RIGHTS] SECRET_KEY [certs/NAME]");
  }
}
