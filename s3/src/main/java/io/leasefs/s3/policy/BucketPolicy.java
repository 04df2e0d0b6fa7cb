package io.leasefs.s3.policy;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** The statements of a bucket's policy. Immutable. */
public final class BucketPolicy {
  public static final BucketPolicy NONE = new BucketPolicy("", List.of());

  /** Stands for a stored policy that cannot be understood. */
  public static final BucketPolicy DENY_ALL =
      parse(
          """
          {"Statement": {"Effect": "Deny", "Principal": "*", "Action": "*", "Resource": "*"}}\
          """,
          "");

  /** What a policy says about a request. */
  public enum Decision {
    DENY,
    ALLOW,
    /** No statement applies, so the caller has only its own permissions. */
    NONE
  }

  private final String bucket;
  private final List<Statement> statements;

  private BucketPolicy(String bucket, List<Statement> statements) {
    this.bucket = bucket;
    this.statements = statements;
  }

  /** Fails with MalformedPolicy if the document has anything that would not be enforced. */
  public static BucketPolicy parse(String document, String bucket) {
    return new BucketPolicy(
        bucket,
        new PolicyParser(bucket, /* versioned= */ false, /* isNew= */ true).statements(document));
  }

  /**
   * Like {@link #parse}, but accepts statements that can never match. The gateway that stored the
   * policy could not refuse them if it did not know their actions.
   *
   * @param versioned whether the bucket can have old versions, which a policy must allow separately
   */
  public static BucketPolicy parseStored(String document, String bucket, boolean versioned) {
    return new BucketPolicy(
        bucket, new PolicyParser(bucket, versioned, /* isNew= */ false).statements(document));
  }

  /**
   * A denial wins. Snapshots hold deleted objects, and denied ones under other keys, so they are
   * never allowed, and are denied to whoever is denied the action anywhere.
   */
  public Decision decide(PolicyRequest request) {
    boolean snapshot = request.mayReachSnapshot();
    String resource =
        PolicyParser.ARN + bucket + (request.key().isEmpty() ? "" : "/" + request.key());
    Decision decision = Decision.NONE;
    for (Statement statement : statements) {
      if (statement.allows() && !request.action().isGrantable()) {
        continue;
      }
      if (snapshot ? statement.mayApplyTo(request) : statement.appliesTo(request, resource)) {
        if (!statement.allows()) {
          return Decision.DENY;
        }
        decision = snapshot ? Decision.NONE : Decision.ALLOW;
      }
    }
    return decision;
  }

  /** Whether some denial applies to this key and not to everyone. */
  public boolean restricts(String accessKey) {
    return statements.stream().anyMatch(it -> !it.allows() && it.singlesOut(accessKey));
  }

  public boolean deniesByName(String accessKey) {
    return statements.stream().anyMatch(it -> !it.allows() && it.names(accessKey));
  }

  /** Whether it allows this key anything, under any conditions. */
  public boolean mayAllow(String accessKey) {
    return statements.stream().anyMatch(it -> it.allows() && it.selects(accessKey));
  }

  /** The principals of the statements that allow something. */
  public List<String> allowedKeys() {
    return statements.stream()
        .filter(Statement::allows)
        .flatMap(it -> it.principals().patterns().stream())
        .distinct()
        .toList();
  }

  /** Whether it allows something to anyone, from anywhere. */
  public boolean isPublic() {
    return statements.stream()
        .anyMatch(it ->
            it.allows()
                && it.isForEveryone()
                && it.conditions().stream().noneMatch(Condition::excludesThePublic));
  }

  /** Returns this policy's document with only its denials, or empty if it only allows. */
  public Optional<String> withoutAllows(String document) {
    return statements.stream().noneMatch(Statement::allows)
        ? Optional.of(document)
        : PolicyParser.denials(document);
  }

  /** Fails with MalformedPolicy if it names an unknown key, which is likely to be a mistake. */
  public void checkKeys(Predicate<String> isKnown) {
    for (Statement statement : statements) {
      for (String key : statement.principals().patterns()) {
        if (!key.equals("*") && !isKnown.test(key)) {
          throw PolicyParser.malformed("the access key " + key + " is not known to this gateway");
        }
      }
    }
  }
}
