package io.leasefs.s3.lifecycle;

import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.VersionId;
import io.leasefs.s3.settings.LifecycleRules;
import io.leasefs.s3.store.Expirations;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/** The part of an {@link ExpiryPass} that deletes old versions and delete markers. */
final class VersionExpiry {
  private final Expirations bucket;
  private final LifecycleRules rules;
  private final Deque<String> prefixes;

  /** With {@link #afterVersion}, the last version that was kept. */
  private String afterKey = "";

  private Optional<VersionId> afterVersion = Optional.empty();

  /** How many old versions of {@link #afterKey} were kept. */
  private long newer;

  VersionExpiry(Expirations bucket, LifecycleRules rules) {
    this.bucket = bucket;
    this.rules = rules;
    this.prefixes = new ArrayDeque<>(bucket.isVersioned() ? rules.versionPrefixes() : List.of());
  }

  boolean isDone() {
    return prefixes.isEmpty();
  }

  /** Examines up to {@code limit} versions, and returns how many it has deleted. */
  int step(long nowMillis, int limit) {
    // One more shows whether the last is its key's only version.
    List<Expirations.Listed> page =
        bucket.versions(prefixes.getFirst(), afterKey, afterVersion, limit + 1);
    int deleted = 0;
    for (int i = 0; i < Math.min(limit, page.size()); i++) {
      Expirations.Listed listed = page.get(i);
      if (listed.version().latest() || !listed.key().equals(afterKey)) {
        newer = 0;
      }
      boolean oldest = i + 1 == page.size() || !page.get(i + 1).key().equals(listed.key());
      if (ExpiryPass.isDue(expiry(listed, oldest), nowMillis)
          && bucket.deleteOld(listed.version(), rules.newerNeeded(newer))) {
        deleted++;
      } else {
        afterKey = listed.key();
        afterVersion = Optional.of(listed.version().lastingId());
        newer += listed.version().latest() ? 0 : 1;
      }
    }
    if (page.size() <= limit) {
      prefixes.removeFirst();
      afterKey = "";
      afterVersion = Optional.empty();
    }
    return deleted;
  }

  private Optional<LifecycleRules.Expiry> expiry(Expirations.Listed listed, boolean oldest) {
    ObjectVersion version = listed.version();
    if (!version.latest()) {
      return rules.ofOldVersion(
          listed.key(),
          version.status().lengthBytes(),
          listed.tags(),
          version.replacedMillis(),
          newer);
    }
    return version.marker() && oldest
        ? rules.ofLoneMarker(listed.key(), version.status().modifiedMillis())
        : Optional.empty();
  }
}
