package io.leasefs.s3.policy;

import com.google.common.base.CaseFormat;
import io.leasefs.s3.protocol.Wildcards;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * One test of a statement. It holds if any of the values matches or, with a negated operator, if
 * none does.
 */
record Condition(Operator operator, boolean ifExists, ConditionKey key, List<String> values) {
  private static final String IF_EXISTS = "IfExists";

  enum Operator {
    STRING_EQUALS,
    STRING_NOT_EQUALS,
    STRING_EQUALS_IGNORE_CASE,
    STRING_NOT_EQUALS_IGNORE_CASE,
    STRING_LIKE,
    STRING_NOT_LIKE,
    IP_ADDRESS,
    NOT_IP_ADDRESS,
    BOOL,
    NULL;

    boolean isNegated() {
      return name().contains("NOT_");
    }

    @Override
    public String toString() {
      return CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, name());
    }
  }

  static Condition parse(String operatorName, String keyName, List<String> values) {
    Operator operator =
        Arrays.stream(Operator.values())
            .filter(
                known ->
                    operatorName.equals(known.toString())
                        || (known != Operator.NULL && operatorName.equals(known + IF_EXISTS)))
            .findFirst()
            .orElseThrow(
                () ->
                    PolicyParser.unsupported(
                        "condition operator",
                        operatorName,
                        "one of " + Arrays.toString(Operator.values())));
    ConditionKey key = ConditionKey.parse(keyName);
    boolean fits =
        switch (operator) {
          case IP_ADDRESS, NOT_IP_ADDRESS -> {
            values.forEach(AddressRange::parse);
            yield key == ConditionKey.SOURCE_IP;
          }
          case BOOL -> key == ConditionKey.SECURE_TRANSPORT && areBooleans(values);
          case NULL -> areBooleans(values);
          default -> key != ConditionKey.SOURCE_IP && key != ConditionKey.SECURE_TRANSPORT;
        };
    if (!fits) {
      throw PolicyParser.malformed(operator + " cannot compare " + key + " with these values");
    }
    return new Condition(operator, operatorName.endsWith(IF_EXISTS), key, values);
  }

  private static boolean areBooleans(List<String> values) {
    return Set.of("true", "false").containsAll(values);
  }

  boolean holds(Map<ConditionKey, String> facts) {
    String fact = facts.get(key);
    if (fact == null) {
      return operator == Operator.NULL ? values.contains("true") : ifExists || operator.isNegated();
    }
    return operator.isNegated() != values.stream().anyMatch(value -> matches(value, fact));
  }

  private boolean matches(String value, String fact) {
    return switch (operator) {
      case STRING_EQUALS, STRING_NOT_EQUALS, BOOL -> value.equals(fact);
      case STRING_EQUALS_IGNORE_CASE, STRING_NOT_EQUALS_IGNORE_CASE -> value.equalsIgnoreCase(fact);
      case STRING_LIKE, STRING_NOT_LIKE -> Wildcards.matches(value, fact);
      case IP_ADDRESS, NOT_IP_ADDRESS ->
          AddressRange.parse(value).contains(AddressRange.parse(fact));
      case NULL -> value.equals("false");
    };
  }

  /** Whether it confines a statement to a few networks. */
  boolean excludesThePublic() {
    return operator == Operator.IP_ADDRESS
        && values.stream().map(AddressRange::parse).noneMatch(AddressRange::isWide);
  }
}
