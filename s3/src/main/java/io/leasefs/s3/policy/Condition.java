package io.leasefs.s3.policy;

import com.google.common.base.CharMatcher;
import io.leasefs.s3.protocol.PercentEncoding;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * One test of a statement. A fact passes if any of the values matches it or, with a negated
 * operator, if none does.
 *
 * @param forAll whether all of the key's facts must pass, or else at least one
 * @param tag the name of the tag, for a key that takes one
 */
record Condition(
    Operator operator,
    boolean forAll,
    boolean ifExists,
    ConditionKey key,
    String tag,
    List<String> values) {
  private static final Pattern MODIFIERS =
      Pattern.compile("^For(?:AllValues|AnyValue):|IfExists\\z");

  static Condition parse(String operatorName, String keyName, List<String> values) {
    String plain = MODIFIERS.matcher(operatorName).replaceAll("");
    Operator operator =
        Arrays.stream(Operator.values())
            .filter(known -> known.toString().equals(known == Operator.NULL ? operatorName : plain))
            .findFirst()
            .orElseThrow(() ->
                PolicyParser.unsupported(
                    "condition operator",
                    operatorName,
                    "one of " + Arrays.toString(Operator.values())));
    ConditionKey key = ConditionKey.parse(keyName);
    for (String value : values) {
      if (!operator.accepts(key, value)) {
        throw PolicyParser.malformed(
            "%s cannot compare %s with '%s'"
                .formatted(operator, key, PercentEncoding.printable(value)));
      }
    }
    return new Condition(
        operator,
        operatorName.startsWith("For") ? operatorName.startsWith("ForAll") : operator.isNegated(),
        operatorName.endsWith("IfExists"),
        key,
        keyName.substring(key.toString().length()),
        key == ConditionKey.COPY_SOURCE
            ? values.stream().map(CharMatcher.is('/')::trimLeadingFrom).toList()
            : values);
  }

  boolean holds(PolicyRequest request) {
    List<String> facts = request.valuesOf(key, tag);
    Predicate<String> passes = fact -> passes(fact, request.accessKey());
    if (operator == Operator.NULL) {
      return passes.test(Boolean.toString(facts.isEmpty()));
    }
    if (ifExists && facts.isEmpty()) {
      return true;
    }
    return forAll ? facts.stream().allMatch(passes) : facts.stream().anyMatch(passes);
  }

  /** Whether it selects some access keys, as a principal does. */
  boolean selectsKeys() {
    return key.namesCaller() && operator != Operator.NULL;
  }

  boolean selects(String accessKey) {
    return passes(accessKey, accessKey);
  }

  private boolean passes(String fact, String accessKey) {
    return operator.isNegated()
        != Variables.resolve(values, accessKey).anyMatch(value -> operator.matches(value, fact));
  }

  /** Whether it confines a statement to a few networks. */
  boolean excludesThePublic() {
    return operator == Operator.IP_ADDRESS
        && values.stream().map(AddressRange::parse).noneMatch(AddressRange::isWide);
  }
}
