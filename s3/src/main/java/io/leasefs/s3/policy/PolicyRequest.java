package io.leasefs.s3.policy;

import io.leasefs.common.api.SnapshotApi;
import io.leasefs.s3.protocol.Tags;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a policy needs to know about a request.
 *
 * @param accessKey empty for an unsigned request
 * @param key the object's key; empty for an action on the bucket
 * @param existingTags looks the object up, and is called only if a condition needs it
 * @param newTags those that the object will get; empty if another check decides the conditions on
 *     the new object
 */
public record PolicyRequest(
    String accessKey,
    Action action,
    String key,
    Map<ConditionKey, String> facts,
    Supplier<Tags> existingTags,
    Optional<Tags> newTags) {

  /** A request that involves no tags. */
  public PolicyRequest(
      String accessKey, Action action, String key, Map<ConditionKey, String> facts) {
    this(accessKey, action, key, facts, () -> Tags.NONE, Optional.of(Tags.NONE));
  }

  /** The object's key, or the prefix of a listing. */
  public String path() {
    return facts.getOrDefault(ConditionKey.PREFIX, key);
  }

  /** Returns the values of a condition key, or none if the request lacks it. */
  List<String> valuesOf(ConditionKey name, String tag) {
    return switch (name) {
      case USER_NAME, USER_ID -> accessKey.isEmpty() ? List.of() : List.of(accessKey);
      case PRINCIPAL_TYPE -> List.of(accessKey.isEmpty() ? "Anonymous" : "User");
      case EXISTING_TAG -> listOf(existingTags.get().values().get(tag));
      case NEW_TAG -> listOf(newTags.orElse(Tags.NONE).values().get(tag));
      case NEW_TAG_KEYS -> List.copyOf(newTags.orElse(Tags.NONE).values().keySet());
      default -> listOf(facts.get(name));
    };
  }

  private static List<String> listOf(@Nullable String value) {
    return value == null ? List.of() : List.of(value);
  }

  /** Whether the key or prefix may lead into a snapshot, where objects have other keys. */
  boolean mayReachSnapshot() {
    return ("/" + path()).contains("/" + SnapshotApi.DIRECTORY_NAME + "/");
  }
}
