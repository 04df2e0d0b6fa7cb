package io.leasefs.s3.access;

import com.google.common.base.Splitter;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.s3.policy.Action;
import io.leasefs.s3.policy.PolicyRequest;
import io.leasefs.s3.protocol.PercentEncoding;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.ObjectKey;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * All that a limited access key may do. File permissions and denials still apply.
 *
 * <pre>
 * limits = right *("," right)
 * right  = ("read" / "write") "=" ("*" / bucket ["/" directory]) / "policy"
 * </pre>
 *
 * @param followsPolicies whether it also has what the buckets' policies allow it
 */
public record KeyLimits(List<Scope> scopes, boolean followsPolicies) {
  private static final String ANY_BUCKET = "*";
  private static final Pattern RIGHT =
      Pattern.compile("(read|write)=(?:\\*|([^/*]+)(?:/|/([^*]+?)/?)?)");

  /**
   * A part of the namespace.
   *
   * @param prefix empty, or ends in a slash
   */
  public record Scope(String bucket, String prefix, boolean writable) {
    private boolean isIn(String name) {
      return bucket.equals(ANY_BUCKET) || bucket.equals(name);
    }

    private boolean covers(Action action, String path, boolean bucketExists) {
      return switch (action) {
        // Clients send these before they use any part of a bucket.
        case HEAD_BUCKET,
            GET_BUCKET_LOCATION,
            GET_BUCKET_VERSIONING,
            GET_BUCKET_OBJECT_LOCK_CONFIGURATION ->
            true;
        case CREATE_BUCKET -> writable && (prefix.isEmpty() || bucketExists);
        default ->
            action.isGrantable() && path.startsWith(prefix) && (writable || action.onlyReads());
      };
    }
  }

  /**
   * Names may be percent-encoded. A failure does not repeat the text, which may be a misplaced
   * secret.
   */
  public static KeyLimits parse(String text) {
    List<String> rights = Splitter.on(',').splitToList(text);
    return new KeyLimits(
        rights.stream().filter(right -> !right.equals("policy")).map(KeyLimits::scope).toList(),
        rights.contains("policy"));
  }

  private static Scope scope(String right) {
    Matcher parts = RIGHT.matcher(right);
    if (!parts.matches()) {
      throw invalid();
    }
    try {
      Bucket bucket =
          new Bucket(parts.group(2) == null ? ANY_BUCKET : PercentEncoding.decode(parts.group(2)));
      String prefix =
          parts.group(3) == null
              ? ""
              : new ObjectKey(bucket, PercentEncoding.decode(parts.group(3)) + "/").text();
      return new Scope(bucket.name(), prefix, parts.group(1).equals("write"));
    } catch (S3Exception notAPath) {
      throw invalid();
    }
  }

  private static LeaseFsException invalid() {
    return LeaseFsException.invalid(
        "the rights after ':' are not valid",
        "list read=PLACE, write=PLACE or policy, with commas; a place is *, BUCKET or BUCKET/DIRECTORY");
  }

  boolean reach(String bucket) {
    return scopes.stream().anyMatch(scope -> scope.isIn(bucket));
  }

  boolean cover(Bucket bucket, boolean bucketExists, PolicyRequest request) {
    return scopes.stream()
        .anyMatch(
            scope ->
                scope.isIn(bucket.name())
                    && scope.covers(request.action(), request.path(), bucketExists));
  }
}
