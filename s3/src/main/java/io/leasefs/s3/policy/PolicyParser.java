package io.leasefs.s3.policy;

import com.google.common.base.Splitter;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.leasefs.s3.protocol.PercentEncoding;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.StrictJson;
import io.leasefs.s3.protocol.Wildcards;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the JSON of a bucket policy, and refuses every restriction that would not be enforced. */
final class PolicyParser {
  static final String ARN = "arn:aws:s3:::";

  private static final int MAX_CHARS = 20 << 10;
  private static final Pattern PRINCIPAL =
      Pattern.compile("(?:arn:aws:iam::\\d*:user/)?([\\w.@+-]{1,128})");

  private final String bucket;
  private final boolean versioned;
  private final boolean isNew;

  PolicyParser(String bucket, boolean versioned, boolean isNew) {
    this.bucket = bucket;
    this.versioned = versioned;
    this.isNew = isNew;
  }

  List<Statement> statements(String document) {
    if (document.length() > MAX_CHARS) {
      throw malformed("it has more than " + MAX_CHARS + " characters");
    }
    JsonObject policy =
        only(StrictJson.parse(document, S3Error.MALFORMED_POLICY), "Version Id ID Statement");
    if (policy.has("Version") && !string(policy, "Version").matches("(20(12|08)-10-17)?")) {
      throw unsupported("Version", string(policy, "Version"), "2012-10-17");
    }
    if (policy.get("Statement") instanceof JsonArray array && array.isEmpty()) {
      return List.of();
    }
    return values(policy, "Statement").stream()
        .map(element -> statement(object(element, "a Statement")))
        .toList();
  }

  /** Takes a valid document. Returns empty if it denies nothing. */
  static Optional<String> denials(String document) {
    JsonObject policy = StrictJson.parse(document, S3Error.MALFORMED_POLICY);
    JsonArray denials = new JsonArray();
    values(policy, "Statement").stream()
        .filter(statement -> string(statement.getAsJsonObject(), "Effect").equals("Deny"))
        .forEach(denials::add);
    policy.add("Statement", denials);
    return denials.isEmpty() ? Optional.empty() : Optional.of(policy.toString());
  }

  private Statement statement(JsonObject json) {
    only(json, "Sid Effect Principal NotPrincipal Action NotAction Resource NotResource Condition");
    String effect = string(json, "Effect");
    if (!effect.matches("Allow|Deny")) {
      throw unsupported("Effect", effect, "Allow or Deny");
    }
    boolean allows = effect.equals("Allow");
    if (allows && json.has("NotPrincipal")) {
      throw malformed("NotPrincipal needs the effect Deny");
    }
    Statement statement =
        new Statement(
            allows,
            principals(json),
            actions(json, allows, versioned),
            resources(json, bucket),
            conditions(json));
    if (isNew && (!statement.actions().isEmpty() || json.has("NotAction"))) {
      checkCanApply(statement);
    }
    return statement;
  }

  private static Statement.Patterns principals(JsonObject statement) {
    String name = plainOrNegated(statement, "Principal");
    List<String> principals =
        statement.get(name) instanceof JsonObject byType
            ? strings(only(byType, "AWS"), "AWS")
            : strings(statement, name);
    return new Statement.Patterns(
        principals.stream().map(PolicyParser::accessKey).toList(), name.startsWith("Not"));
  }

  private static String accessKey(String principal) {
    Matcher key = PRINCIPAL.matcher(principal);
    if (key.matches()) {
      return key.group(1);
    }
    if (!principal.equals("*")) {
      throw unsupported(
          "principal", principal, "*, an access key or arn:aws:iam:::user/ACCESS_KEY");
    }
    return principal;
  }

  /**
   * In a versioned bucket, an action on objects stands for the same action on versions only where
   * that gives fewer rights.
   */
  private static Set<Action> actions(JsonObject statement, boolean allows, boolean versioned) {
    String name = plainOrNegated(statement, "Action");
    boolean negated = name.startsWith("Not");
    boolean strictly = versioned && allows != negated;
    EnumSet<Action> actions = EnumSet.noneOf(Action.class);
    for (String pattern : strings(statement, name)) {
      List<Action> named =
          Arrays.stream(Action.values())
              .filter(action -> action.isNamedBy(pattern, strictly))
              .toList();
      if (named.isEmpty() && !AbsentActions.include(pattern)) {
        throw unsupported("action", pattern, "one of Amazon's, such as s3:GetObject");
      }
      actions.addAll(named);
    }
    return negated ? EnumSet.complementOf(actions) : actions;
  }

  private static Statement.Patterns resources(JsonObject statement, String bucket) {
    String name = plainOrNegated(statement, "Resource");
    List<String> resources = strings(statement, name);
    for (String resource : resources) {
      int slash = resource.indexOf('/');
      if (!Wildcards.matches(
          Variables.asWildcards(slash < 0 ? resource : resource.substring(0, slash)),
          ARN + bucket)) {
        throw unsupported("resource", resource, ARN + bucket + " or its keys");
      }
    }
    return new Statement.Patterns(resources, name.startsWith("Not"));
  }

  private static List<Condition> conditions(JsonObject statement) {
    List<Condition> conditions = new ArrayList<>();
    if (statement.has("Condition")) {
      for (var operator : object(statement.get("Condition"), "Condition").entrySet()) {
        JsonObject tests = object(operator.getValue(), "the value of a condition operator");
        if (tests.isEmpty()) {
          throw malformed("a condition operator has no keys");
        }
        for (String key : tests.keySet()) {
          conditions.add(Condition.parse(operator.getKey(), key, strings(tests, key)));
        }
      }
    }
    return conditions;
  }

  /** A denial that can never match would leave its author thinking that the data is protected. */
  private static void checkCanApply(Statement statement) {
    List<String> resources = statement.resources().patterns();
    boolean onKeys = resources.stream().anyMatch(it -> it.contains("/") || it.endsWith("*"));
    boolean onBucket = resources.stream().anyMatch(it -> !it.contains("/"));
    if (!statement.resources().negated()
        && statement.actions().stream()
            .noneMatch(action -> action.kind() == Action.Kind.OBJECT ? onKeys : onBucket)) {
      throw malformed(
          "a statement's actions apply to none of its resources; those on objects need BUCKET/KEY, and the others BUCKET");
    }
    if (statement.conditions().stream().anyMatch(condition -> condition.key().isOfListing())
        && statement.actions().stream().noneMatch(action -> action.kind() == Action.Kind.LISTING)) {
      throw malformed("s3:prefix, s3:delimiter and s3:max-keys apply only to listings");
    }
  }

  private static String plainOrNegated(JsonObject statement, String name) {
    if (statement.has(name) == statement.has("Not" + name)) {
      throw malformed("a statement needs either " + name + " or Not" + name);
    }
    return statement.has(name) ? name : "Not" + name;
  }

  private static JsonObject only(JsonObject object, String names) {
    List<String> known = Splitter.on(' ').splitToList(names);
    for (String name : object.keySet()) {
      if (!known.contains(name)) {
        throw unsupported("element", name, "one of " + known);
      }
    }
    return object;
  }

  private static JsonObject object(JsonElement element, String what) {
    if (element instanceof JsonObject object) {
      return object;
    }
    throw malformed(what + " must be an object");
  }

  /** Returns the members of an array, or a single value. */
  private static List<JsonElement> values(JsonObject object, String name) {
    JsonElement value = object.get(name);
    if (value == null || (value instanceof JsonArray array && array.isEmpty())) {
      throw malformed(PercentEncoding.printable(name) + " is missing or empty");
    }
    return value instanceof JsonArray array ? array.asList() : List.of(value);
  }

  private static List<String> strings(JsonObject object, String name) {
    List<String> strings = new ArrayList<>();
    for (JsonElement value : values(object, name)) {
      if (!(value instanceof JsonPrimitive)) {
        throw malformed(PercentEncoding.printable(name) + " must be a string or a list of strings");
      }
      Variables.check(value.getAsString());
      strings.add(value.getAsString());
    }
    return strings;
  }

  private static String string(JsonObject object, String name) {
    if (object.get(name) instanceof JsonPrimitive value) {
      return value.getAsString();
    }
    throw malformed(name + " must be a string");
  }

  static S3Exception unsupported(String what, String value, String instead) {
    return malformed(
        "the %s '%s' is not supported; use %s"
            .formatted(what, PercentEncoding.printable(value), instead));
  }

  static S3Exception malformed(String why) {
    return S3Error.MALFORMED_POLICY.exception("The policy is refused: " + why + ".");
  }
}
