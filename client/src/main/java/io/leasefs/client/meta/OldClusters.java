package io.leasefs.client.meta;

import io.leasefs.common.api.MasterApi.Greeting;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.ServerId;
import java.util.regex.Pattern;

/**
 * Refuses the clusters that are too old for this client. All other code of the client may assume
 * servers of release 0.7 or later, and feature level 4 or higher.
 */
final class OldClusters {

  private static final Pattern OLD_VERSION = Pattern.compile("0\\.[1-6]\\..*");

  private OldClusters() {}

  /** Returns the greeting, or throws with the reason UNSUPPORTED. */
  static Greeting refuse(Greeting greeting) {
    refuseRelease(greeting.leader(), greeting.version());
    // From 0.8 on, a leader raises a low level by itself, and a follower soon learns of that.
    if (greeting.version().startsWith("0.7.")
        && greeting.featureLevel().isBelow(FeatureLevel.OLDEST)) {
      throw refusal(
          ("the cluster is at feature level %s, but this client needs level %s:"
                  + " run 'leasefs upgrade finalize', or upgrade the masters")
              .formatted(greeting.featureLevel(), FeatureLevel.OLDEST));
    }
    return greeting;
  }

  /** Accepts any feature level, because an administrator must be able to raise a low one. */
  static void refuseRelease(ServerId master, String version) {
    if (OLD_VERSION.matcher(version).matches()) {
      throw refusal(
          "master %s has version %s, but this client needs 0.7 or later: upgrade the servers"
              .formatted(master, version));
    }
  }

  private static LeaseFsException refusal(String message) {
    return new LeaseFsException(ErrorCode.INVALID_ARGUMENT, ErrorReason.UNSUPPORTED, message);
  }
}
