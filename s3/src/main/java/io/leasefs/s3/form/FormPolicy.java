package io.leasefs.s3.form;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.common.primitives.Longs;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.leasefs.s3.protocol.PercentEncoding;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.StrictJson;
import io.leasefs.s3.protocol.Timestamps;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** The signed conditions under which a form may upload a file. */
public final class FormPolicy {
  private static final S3Error INVALID = S3Error.INVALID_POLICY_DOCUMENT;
  private static final Pattern ESCAPE = Pattern.compile("\\\\.");

  /** The fields that need no condition, since they cannot change what is stored. */
  private static final Pattern FREE =
      Pattern.compile(
          "policy|signature|awsaccesskeyid|x-amz-signature|x-amz-checksum-.*|x-ignore-.*");

  private record Test(String field, boolean isPrefix, String value) {
    boolean holds(String actual) {
      if (!isPrefix) {
        return actual.equals(value);
      }
      // A browser takes the last of several types.
      return field.equals("content-type")
          ? Splitter.on(',')
              .trimResults()
              .splitToStream(actual)
              .allMatch(type -> type.startsWith(value))
          : actual.startsWith(value);
    }
  }

  private final Instant expiration;
  private final List<Test> tests = new ArrayList<>();
  private long minBytes;
  private long maxBytes = Long.MAX_VALUE;

  private FormPolicy(Instant expiration) {
    this.expiration = expiration;
  }

  /** Parses the form's field {@code policy}. Fails with InvalidPolicyDocument. */
  public static FormPolicy parse(String base64) {
    JsonObject json = StrictJson.parse(decode(base64), INVALID);
    if (json.size() != 2
        || !(json.get("expiration") instanceof JsonPrimitive time)
        || !(json.get("conditions") instanceof JsonArray conditions)) {
      throw invalid("it must have 'expiration', a list of 'conditions' and nothing else");
    }
    FormPolicy policy =
        new FormPolicy(
            Timestamps.parseXml(time.getAsString())
                .orElseThrow(
                    () -> invalid("'expiration' must have the form 2030-01-31T12:00:00Z")));
    conditions.forEach(policy::add);
    return policy;
  }

  /** S3 adds an escaped dollar sign to JSON's escapes. */
  private static String decode(String base64) {
    byte[] document;
    try {
      document = Base64.getDecoder().decode(CharMatcher.anyOf("\r\n").removeFrom(base64));
    } catch (IllegalArgumentException e) {
      throw invalid("it is not in Base64");
    }
    return ESCAPE
        .matcher(StrictJson.text(document, INVALID))
        .replaceAll(escape -> escape.group().equals("\\$") ? "\\$" : "$0");
  }

  private void add(JsonElement condition) {
    if (condition instanceof JsonObject exact && !exact.isEmpty()) {
      exact
          .asMap()
          .forEach((field, value) ->
              tests.add(new Test(Ascii.toLowerCase(field), /* isPrefix= */ false, text(value))));
      return;
    }
    if (!(condition instanceof JsonArray words) || words.size() != 3) {
      throw invalid("a condition must be an object with a field, or a list of three values");
    }
    String operator = Ascii.toLowerCase(text(words.get(0)));
    String first = text(words.get(1));
    String second = text(words.get(2));
    if (operator.equals("content-length-range")) {
      minBytes = Math.max(minBytes, size(first));
      maxBytes = Math.min(maxBytes, size(second));
    } else if (operator.matches("eq|starts-with") && first.startsWith("$")) {
      tests.add(new Test(Ascii.toLowerCase(first.substring(1)), !operator.equals("eq"), second));
    } else {
      throw invalid("a condition must be eq or starts-with on a $field, or content-length-range");
    }
  }

  private static String text(JsonElement value) {
    if (value instanceof JsonPrimitive) {
      return value.getAsString();
    }
    throw invalid("the values of a condition must be strings or numbers");
  }

  private static long size(String text) {
    Long size = Longs.tryParse(text);
    if (size == null || size < 0) {
      throw invalid("content-length-range needs two non-negative integers");
    }
    return size;
  }

  /**
   * Fails with AccessDenied if the policy has expired, a condition does not hold, or a field has no
   * condition.
   *
   * @param fields by lower-case name, including {@code bucket}
   */
  public void check(Map<String, String> fields, Instant now) {
    if (!now.isBefore(expiration)) {
      throw S3Error.ACCESS_DENIED.exception("The form's policy has expired.");
    }
    Set<String> tested = new HashSet<>();
    for (Test test : tests) {
      if (!test.holds(fields.getOrDefault(test.field, ""))) {
        throw refused(test.field, "does not meet a condition of");
      }
      tested.add(test.field);
    }
    for (String field : fields.keySet()) {
      if (!tested.contains(field) && !FREE.matcher(field).matches()) {
        throw refused(field, "has no condition in");
      }
    }
  }

  public long minBytes() {
    return minBytes;
  }

  public long maxBytes() {
    return maxBytes;
  }

  private static S3Exception refused(String field, String why) {
    return S3Error.ACCESS_DENIED.exception(
        "The field '" + PercentEncoding.printable(field) + "' " + why + " the form's policy.");
  }

  private static S3Exception invalid(String why) {
    return INVALID.exception("The form's policy is not valid: " + why + ".");
  }
}
