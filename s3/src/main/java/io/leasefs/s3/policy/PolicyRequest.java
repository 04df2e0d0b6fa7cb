package io.leasefs.s3.policy;

import io.leasefs.common.api.SnapshotApi;
import java.util.Map;

/**
 * What a policy needs to know about a request.
 *
 * @param accessKey empty for an unsigned request
 * @param key the object's key; empty for an action on the bucket
 */
public record PolicyRequest(
    String accessKey, Action action, String key, Map<ConditionKey, String> facts) {

  /** Whether the key or prefix may lead into a snapshot, where objects have other keys. */
  boolean mayReachSnapshot() {
    String path = "/" + facts.getOrDefault(ConditionKey.PREFIX, key);
    return path.contains("/" + SnapshotApi.DIRECTORY_NAME + "/");
  }
}
