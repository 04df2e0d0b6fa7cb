package io.leasefs.s3.access;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.security.Identity;
import java.util.Optional;

/**
 * An identity of the gateway and its client.
 *
 * @param identity empty without secure mode, where everything is permitted
 */
public record User(Optional<Identity> identity, LeaseFs client) {
  /** Whether the master shows this user the extended attributes of a bucket. */
  boolean mayRead(FileStatus bucket) {
    if (isUnrestricted()) {
      return true;
    }
    Identity user = identity.orElseThrow();
    return bucket
        .acl()
        .permits(
            bucket.mode(),
            bucket.owner(),
            bucket.group(),
            user.name(),
            user.groups()::contains,
            FileMode.READ);
  }

  boolean mayConfigure(FileStatus bucket) {
    return isUnrestricted() || identity.orElseThrow().name().equals(bucket.owner());
  }

  boolean isUnrestricted() {
    return identity.map(Identity::isSuperuser).orElse(true);
  }
}
