package io.leasefs.s3.policy;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The policy variables. Both stand for the caller's access key, which contains no wildcard. */
final class Variables {
  private static final Pattern CALLER = Pattern.compile("(?i)\\$\\{aws:user(?:name|id)}");

  private Variables() {}

  /** Fails with MalformedPolicy if the text has another variable. */
  static void check(String text) {
    if (asWildcards(text).contains("${")) {
      throw PolicyParser.unsupported(
          "policy variable in", text, "${aws:username} or a literal value");
    }
  }

  static String asWildcards(String text) {
    return CALLER.matcher(text).replaceAll("*");
  }

  /** For an unsigned request, leaves out the values that have a variable. */
  static Stream<String> resolve(List<String> values, String accessKey) {
    return values.stream()
        .filter(value -> !accessKey.isEmpty() || !value.contains("${"))
        .map(value -> value.contains("${") ? CALLER.matcher(value).replaceAll(accessKey) : value);
  }
}
