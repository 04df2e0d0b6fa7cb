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
import java.util.Objects;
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

  /** A further right after another sign than a comma, or such a sign at the end. */
  private static final Pattern WRONG_SEPARATOR =
      Pattern.compile(
          "[;:|&+\\uFF0C\\uFF1B\\u3001](read=|write=|policy($|[;:|&+]))|;$|^\\w+=[^/]*\\b(read|write)=");

  /** A place that begins like one of Amazon's resources or a Windows path. */
  private static final Pattern FOREIGN_PLACE = Pattern.compile("^\\w+=(arn:|[^/]*\\\\)");

  private static final Pattern QUOTED = Pattern.compile("[\"'\\p{Pi}].*[\"'\\p{Pf}]");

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
        // A stolen key of a backup program must not be able to delete what it has locked.
        case BYPASS_GOVERNANCE_RETENTION -> false;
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
    checkUnquoted(text);
    List<String> rights = Splitter.on(',').splitToList(text);
    return new KeyLimits(
        rights.stream().filter(right -> !right.equals("policy")).map(KeyLimits::scope).toList(),
        rights.contains("policy"));
  }

  /** Fails if a word of a key is in quotation marks, which would become a part of it. */
  public static void checkUnquoted(String word) {
    if (QUOTED.matcher(word).matches()) {
      throw LeaseFsException.invalid(
          "quotation marks are not supported", "remove them; in rights, write a space as %20");
    }
  }

  private static Scope scope(String right) {
    if (WRONG_SEPARATOR.matcher(right).find()) {
      throw LeaseFsException.invalid(
          "rights are separated by commas",
          "use a comma, or percent-encode the sign if it is part of a name, as in %3B for ';'");
    }
    Matcher parts = RIGHT.matcher(right);
    if (!parts.matches() || FOREIGN_PLACE.matcher(right).find()) {
      throw invalid();
    }
    checkUnquoted(right.substring(parts.end(1) + 1));
    checkUnquoted(Objects.requireNonNullElse(parts.group(3), ""));
    try {
      Bucket bucket =
          new Bucket(parts.group(2) == null ? ANY_BUCKET : PercentEncoding.decode(parts.group(2)));
      if (parts.group(2) != null && bucket.name().equals(ANY_BUCKET)) {
        throw invalid();
      }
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

  /** Whether a key names a directory above one in which these limits allow writing. */
  boolean writeBelow(ObjectKey key) {
    return key.isDirectory()
        && scopes.stream()
            .anyMatch(scope ->
                scope.writable
                    && scope.isIn(key.bucket().name())
                    && scope.prefix.startsWith(key.text()));
  }

  boolean cover(Bucket bucket, boolean bucketExists, PolicyRequest request) {
    return scopes.stream()
        .anyMatch(scope ->
            scope.isIn(bucket.name())
                && scope.covers(request.action(), request.path(), bucketExists));
  }
}
