package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.s3.protocol.S3Error;
import java.time.Instant;
import java.util.Optional;

/** Changes the lock of the version that a key names. Each method fails as a read of it would. */
public final class ObjectLocks {
  private final LeaseFs fs;
  private final ObjectLookup lookup;

  ObjectLocks(LeaseFs fs, ObjectLookup lookup) {
    this.fs = fs;
    this.lookup = lookup;
  }

  /** Sets or removes the retention. In S3, leaving governance mode also needs a bypass. */
  public void setRetention(ObjectKey key, Optional<Retention> retention, boolean bypassGovernance) {
    Optional<Retention> old = lookup.stat(key).status().objectLock().retention();
    if (!bypassGovernance
        && old.filter(
                it -> it.mode() == RetentionMode.GOVERNANCE && it.until().isAfter(Instant.now()))
            .isPresent()
        && retention.filter(it -> it.mode() == RetentionMode.COMPLIANCE).isPresent()) {
      throw S3Error.ACCESS_DENIED.exception(
          "Changing the mode of a retention needs x-amz-bypass-governance-retention.");
    }
    change(
        key,
        () -> fs.versions().setRetention(key.path(), key.version(), retention, bypassGovernance));
  }

  public void setLegalHold(ObjectKey key, boolean on) {
    var _ = lookup.stat(key);
    change(key, () -> fs.versions().setLegalHold(key.path(), key.version(), on));
  }

  private static void change(ObjectKey key, Runnable change) {

    try {
      change.run();
    } catch (LeaseFsException failure) {
      throw Lookups.isMissing(failure) ? key.missing() : failure;
    }
  }
}
