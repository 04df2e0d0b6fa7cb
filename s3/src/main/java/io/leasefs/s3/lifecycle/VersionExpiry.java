package io.leasefs.s3.lifecycle;

import com.google.common.collect.Sets;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.VersionId;
import io.leasefs.s3.settings.LifecycleRules;
import io.leasefs.s3.store.Expirations;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The part of an {@link ExpiryPass} that deletes old versions and delete markers. */
final class VersionExpiry {
  /** The last version that was kept, and how many old versions of its key were kept. */
  private record Position(String key, Optional<VersionId> version, long kept) {
    static final Position START = new Position("", Optional.empty(), 0);

    long newerThan(Expirations.Listed next) {
      return next.version().latest() || !next.key().equals(key) ? 0 : kept;
    }

    Position keeping(Expirations.Listed next) {
      ObjectVersion version = next.version();
      return new Position(
          next.key(), Optional.of(version.lastingId()), version.latest() ? 0 : newerThan(next) + 1);
    }
  }

  private final Expirations bucket;
  private final LifecycleRules rules;
  private final Deque<String> prefixes;

  private Position position = Position.START;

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
        bucket.versions(prefixes.getFirst(), position.key, position.version, limit + 1);
    List<Expirations.Listed> examined = page.subList(0, Math.min(limit, page.size()));
    List<Expirations.Expired> due = new ArrayList<>();
    Position planned = position;
    for (int i = 0; i < examined.size(); i++) {
      Expirations.Listed listed = page.get(i);
      long newer = planned.newerThan(listed);
      boolean oldest = i + 1 == page.size() || !page.get(i + 1).key().equals(listed.key());
      if (ExpiryPass.isDue(expiry(listed, newer, oldest), nowMillis)
          && !ExpiryPass.isLocked(listed.version().status(), nowMillis)) {
        due.add(new Expirations.Expired(listed.version(), rules.newerNeeded(newer)));
      } else {
        planned = planned.keeping(listed);
      }
    }
    Set<ObjectVersion> deleted = Sets.newIdentityHashSet();
    bucket.deleteOld(due).forEach(it -> deleted.add(it.version()));
    for (Expirations.Listed listed : examined) {
      position = deleted.contains(listed.version()) ? position : position.keeping(listed);
    }
    if (page.size() <= limit) {
      prefixes.removeFirst();
      position = Position.START;
    }
    return deleted.size();
  }

  private Optional<LifecycleRules.Expiry> expiry(
      Expirations.Listed listed, long newer, boolean oldest) {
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
