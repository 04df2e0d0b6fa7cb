package io.leasefs.s3.policy;

import io.leasefs.s3.protocol.Wildcards;
import java.util.List;
import java.util.Set;

/** One rule of a policy. It applies if its principals, actions, resources and conditions match. */
record Statement(
    boolean allows,
    Patterns principals,
    Set<Action> actions,
    Patterns resources,
    List<Condition> conditions) {

  /** The value of an element such as Resource or, if {@code negated}, NotResource. */
  record Patterns(List<String> patterns, boolean negated) {
    boolean match(String text, String accessKey) {
      return negated
          != Variables.resolve(patterns, accessKey)
              .anyMatch(pattern -> Wildcards.matches(pattern, text));
    }
  }

  boolean appliesTo(PolicyRequest request, String resource) {
    return concerns(request)
        && resources.match(resource, request.accessKey())
        && conditions.stream().allMatch(condition -> holds(condition, request));
  }

  /** Whether it would apply to the same request for some other key or prefix. */
  boolean mayApplyTo(PolicyRequest request) {
    return concerns(request)
        && conditions.stream()
            .allMatch(condition ->
                condition.key().isOfListing()
                    || condition.key() == ConditionKey.EXISTING_TAG
                    || condition.key() == ConditionKey.VERSION_ID
                    || holds(condition, request));
  }

  private boolean concerns(PolicyRequest request) {
    return actions.contains(request.action()) && isFor(request.accessKey());
  }

  /** A condition that another check decides counts in the caller's favour. */
  private boolean holds(Condition condition, PolicyRequest request) {
    return (request.newTags().isEmpty() && condition.key().isOfNewObject())
        ? allows
        : condition.holds(request);
  }

  private boolean isFor(String accessKey) {
    return principals.match(accessKey, accessKey);
  }

  /** Whether it may apply to requests that this key signs. */
  boolean selects(String accessKey) {
    return !actions.isEmpty()
        && isFor(accessKey)
        && conditions.stream().filter(Condition::selectsKeys).allMatch(it -> it.selects(accessKey));
  }

  /** Whether it may apply to this key, but not to every key. */
  boolean singlesOut(String accessKey) {
    return selects(accessKey)
        && (!isForEveryone() || conditions.stream().anyMatch(Condition::selectsKeys));
  }

  /** Whether it selects this key by its name, and not as one of all others. */
  boolean names(String accessKey) {
    return selects(accessKey)
        && (principals.patterns().contains(accessKey)
            || conditions.stream()
                .anyMatch(it -> it.selectsKeys() && it.values().contains(accessKey)));
  }

  boolean isForEveryone() {
    return !principals.negated() && principals.patterns().contains("*");
  }
}
