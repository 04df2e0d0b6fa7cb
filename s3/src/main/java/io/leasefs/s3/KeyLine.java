package io.leasefs.s3;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.s3.access.KeyLimits;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses one line of a keys file: {@code ACCESS_KEY[:RIGHTS] SECRET_KEY [IDENTITY]}.
 *
 * <p>A secret and an identity may contain almost anything, so many mistakes would still give a key,
 * but not the intended one. The parser refuses those that it can recognize. After a mistake any
 * word may be the secret, so a failure repeats none that is long enough to be one.
 */
final class KeyLine {
  static final String FORMAT =
      "write one key per line: ACCESS_KEY[:RIGHTS] SECRET_KEY [certs/NAME]";

  private static final Splitter WORDS = Splitter.on(CharMatcher.whitespace()).omitEmptyStrings();

  /** The two joiners are part of ordinary words in some scripts. */
  private static final Pattern INVISIBLE =
      Pattern.compile("[\\p{Cc}\\p{Cf}&&[^\\s\\u200C\\u200D]]");

  private static final Pattern RIGHT = Pattern.compile("[:,;]?(read|write)=[^=].*|[:,;]policy");
  private static final Pattern HEADING = Pattern.compile("SECRET_KEY|(AWS|LEASEFS)_[A-Z0-9_]+=.*");

  /** A longer secret is random or a pass phrase, and too long for a heading or a remark. */
  private static final int MAX_WORDS_CHARS = 31;

  /** Text without digits, in which either no word is unusually long or one is "SecretKey". */
  private static final Pattern PLAIN_WORDS =
      Pattern.compile("(?i)(?!.*\\p{L}{16})(s3|\\D)*|(s3|\\D)*secret(access)?key\\D*");

  private final Path file;
  private final boolean secure;
  private final Predicate<Credentials> inUse;

  /**
   * @param secure whether the gateway has a certificate, which keys must then not use implicitly
   * @param inUse the identities that stay valid while their files are being replaced
   */
  KeyLine(Path file, boolean secure, Predicate<Credentials> inUse) {
    this.file = file;
    this.secure = secure;
    this.inUse = inUse;
  }

  /** Takes a line that is neither empty nor a comment. */
  AccessKey parse(String line) {
    Matcher invisible = INVISIBLE.matcher(line);
    if (invisible.find()) {
      throw LeaseFsException.invalid(
          "the line contains the invisible character U+%04X"
              .formatted(invisible.group().codePointAt(0)),
          "type the line again");
    }
    List<String> words = WORDS.limit(3).splitToList(line);
    if (words.size() == 1) {
      throw LeaseFsException.invalid("the secret key is missing", FORMAT);
    }
    // Gateways that know no limits refuse a colon in this word, and so cannot ignore them.
    List<String> name = Splitter.on(':').limit(2).splitToList(words.get(0));
    Optional<KeyLimits> limits = name.stream().skip(1).findFirst().map(KeyLimits::parse);
    checkSecret(words.get(1));
    Optional<Credentials> identity = words.stream().skip(2).findFirst().map(this::identity);
    if (secure && identity.isEmpty()) {
      throw LeaseFsException.invalid("a key needs an identity in secure mode", FORMAT);
    }
    AccessKey key = new AccessKey(name.get(0), words.get(1), identity, limits);
    if (key.secret().length() <= MAX_WORDS_CHARS && PLAIN_WORDS.matcher(key.secret()).matches()) {
      throw LeaseFsException.invalid(
          "the secret key consists only of words, like a heading or a remark",
          "delete the line, or create a secret with 'openssl rand -hex 20'");
    }
    return key;
  }

  private static void checkSecret(String word) {
    if (word.equals("#")) {
      throw misplacedComment();
    }
    if (RIGHT.matcher(word).matches()) {
      throw misplacedRights();
    }
    if (HEADING.matcher(word).matches()) {
      throw LeaseFsException.invalid("the line is a heading or a variable, not a key", FORMAT);
    }
    KeyLimits.checkUnquoted(word);
  }

  /** The name is the rest of the line, and may contain spaces. */
  private Credentials identity(String name) {
    Credentials files = filesOf(name).orElseThrow(() -> notAnIdentity(name));
    if (inUse.test(files)) {
      return files;
    }
    if (!Files.isReadable(files.cert())) {
      throw notAnIdentity(name);
    }
    for (Path companion : List.of(files.key(), files.ca())) {
      if (!Files.isReadable(companion)) {
        throw LeaseFsException.invalid(
            companion + " is not a readable file", "keep NAME.crt, NAME.key and ca.crt together");
      }
    }
    return files;
  }

  private Optional<Credentials> filesOf(String name) {
    try {
      Path path = file.toAbsolutePath().resolveSibling(name);
      return Optional.of(
          Credentials.in(path.resolveSibling(""), String.valueOf(path.getFileName())));
    } catch (InvalidPathException e) {
      return Optional.empty();
    }
  }

  private static LeaseFsException notAnIdentity(String text) {
    if (WORDS.splitToStream(text).anyMatch(word -> word.startsWith("#"))) {
      return misplacedComment();
    }
    if (WORDS.splitToStream(text).anyMatch(RIGHT.asMatchPredicate())) {
      return misplacedRights();
    }
    return LeaseFsException.invalid(
        "the text after the secret key is not the name of a readable certificate",
        "give its path from the keys file, without .crt; in rights, write a space as %20");
  }

  private static LeaseFsException misplacedComment() {
    return LeaseFsException.invalid(
        "a comment must be on a line of its own", "move it to the line above");
  }

  private static LeaseFsException misplacedRights() {
    return LeaseFsException.invalid(
        "the rights must follow the access key and ':' without a space",
        "write them as in app:read=data/reports,write=uploads");
  }
}
