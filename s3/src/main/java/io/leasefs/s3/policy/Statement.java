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
    boolean match(String text) {
      return negated != patterns.stream().anyMatch(pattern -> Wildcards.matches(pattern, text));
    }
  }

  boolean appliesTo(PolicyRequest request, String resource) {
    return concerns(request)
        && resources.match(resource)
        && conditions.stream().allMatch(condition -> condition.holds(request.facts()));
  }

  /** Whether it would apply to the same request for some other key or prefix. */
  boolean mayApplyTo(PolicyRequest request) {
    return concerns(request)
        && conditions.stream()
            .allMatch(
                condition -> condition.key().isOfListing() || condition.holds(request.facts()));
  }

  private boolean concerns(PolicyRequest request) {
    return actions.contains(request.action()) && principals.match(request.accessKey());
  }

  boolean isForEveryone() {
    return !principals.negated() && principals.patterns().contains("*");
  }
}
