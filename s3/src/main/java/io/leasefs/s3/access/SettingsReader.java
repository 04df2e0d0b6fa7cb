package io.leasefs.s3.access;

import com.google.common.base.Ascii;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Iterables;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.Buckets;
import io.leasefs.s3.store.EventCursors;
import io.leasefs.s3.store.Setting;
import io.leasefs.s3.store.StoredSetting;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the settings of buckets. Thread-safe.
 *
 * <p>A bucket's attributes come from a cache lease, so a change holds at all gateways at once. This
 * class caches only the parsing.
 */
public final class SettingsReader {
  private static final Logger LOG = LoggerFactory.getLogger(SettingsReader.class);
  private static final int MAX_CACHED_CHARS = 4 << 20;

  private record Parsed(Xattrs attributes, boolean versioned, BucketSettings settings, int chars) {}

  private final List<User> users;
  private final Map<String, Account> accounts;
  private final Cache<FileId, Parsed> parsed =
      CacheBuilder.newBuilder()
          .maximumWeight(MAX_CACHED_CHARS)
          .weigher((FileId _, Parsed entry) -> entry.chars())
          .expireAfterAccess(Duration.ofMinutes(10))
          .build();

  /** Takes the gateway's identities, and the account of each access key. */
  public SettingsReader(List<User> users, Map<String, Account> accounts) {
    this.users = users;
    this.accounts = accounts;
  }

  Optional<Account> account(String accessKey) {
    return Optional.ofNullable(accounts.get(accessKey));
  }

  /**
   * Looks a bucket up as the caller or, since a policy also binds callers who may not read it, as
   * another identity. Fails if the master refuses every identity that could read it.
   */
  public BucketView read(Bucket bucket, Optional<User> caller) {
    Optional<FileStatus> seen = Optional.empty();
    LeaseFsException refusal = null;
    for (User user : Iterables.concat(caller.stream().toList(), users)) {
      if (seen.map(user::mayRead).orElse(true)) {
        try {
          seen = Buckets.find(user.client(), bucket);
          if (seen.map(user::mayRead).orElse(true)) {
            return seen.map(this::view).orElse(BucketView.MISSING);
          }
        } catch (LeaseFsException failure) {
          // A revoked caller must not continue with what a policy lends.
          if (failure.code() != ErrorCode.PERMISSION || caller.equals(Optional.of(user))) {
            throw failure;
          }
          refusal = failure;
        }
      }
    }
    if (refusal != null) {
      throw refusal;
    }
    return seen.map(this::view).orElse(BucketView.MISSING);
  }

  /** Returns the buckets with lifecycle rules that this gateway can apply. */
  public List<BucketView> withLifecycleRules() {
    return having(Setting.LIFECYCLE).stream()
        .filter(it -> !it.settings().lifecycle().isEmpty() && it.settings().expirer().isPresent())
        .toList();
  }

  /** Returns the buckets that have a setting, and possibly others. */
  public List<BucketView> having(Setting setting) {
    for (User user : users) {
      Optional<List<FileStatus>> candidates =
          Tolerated.get(
              () ->
                  Buckets.matching(
                      user.client(),
                      it -> !user.mayRead(it) || StoredSetting.of(it, setting).isPresent()),
              ErrorCode.PERMISSION);
      if (candidates.isPresent()) {
        return candidates.get().stream().flatMap(it -> ofListed(it, user).stream()).toList();
      }
    }
    return List.of();
  }

  /** Completes an entry of a user's listing. Returns empty if the master refuses that. */
  Optional<BucketView> ofListed(FileStatus bucket, User user) {
    return Tolerated.get(
        () ->
            user.mayRead(bucket)
                ? view(bucket)
                : read(new Bucket(bucket.path().name()), Optional.empty()),
        ErrorCode.PERMISSION);
  }

  private BucketView view(FileStatus bucket) {
    if (bucket.details().xattrsHidden()) {
      return new BucketView(Optional.of(bucket), BucketSettings.HIDDEN);
    }
    Xattrs attributes = EventCursors.settingsOf(bucket);
    if (attributes.isEmpty()) {
      return new BucketView(Optional.of(bucket), BucketSettings.NONE);
    }
    Parsed entry = parsed.getIfPresent(bucket.id());
    boolean versioned = Buckets.isVersioned(bucket);
    if (entry == null || !entry.attributes().equals(attributes) || entry.versioned() != versioned) {
      int documentChars =
          Arrays.stream(Setting.values())
              .flatMap(setting -> StoredSetting.of(bucket, setting).stream())
              .mapToInt(stored -> stored.document().length())
              .sum();
      BucketSettings settings = BucketSettings.parse(bucket, setting -> setter(bucket, setting));
      entry = new Parsed(attributes, versioned, settings, attributes.sizeBytes() + documentChars);
      parsed.put(bucket.id(), entry);
    }
    return new BucketView(Optional.of(bucket), entry.settings());
  }

  /** Without secure mode all keys have the same permissions, so any can act for a setting. */
  private Optional<Account> setter(FileStatus bucket, Setting setting) {
    Optional<StoredSetting> stored = StoredSetting.of(bucket, setting);
    if (stored.isEmpty()) {
      return Optional.empty();
    }
    Optional<Account> setter =
        stored.get().bindings().stream()
            .filter(binding -> binding.isFor(bucket))
            .flatMap(binding ->
                account(binding.accessKey())
                    .filter(it -> it.signer().hasSigned(setting, stored.get(), binding))
                    .stream())
            .findFirst()
            .or(() ->
                accounts.values().stream()
                    .filter(it -> it.user().identity().isEmpty() && stored.get().isMeantFor(bucket))
                    .findFirst());
    if (setter.isEmpty()) {
      LOG.warn(
          "this gateway does not act for a setting, as it lacks the key or the bucket was restored or mirrored; run 'leasefs s3 --adopt' bucket={} setting={} key={}",
          bucket.path().name(),
          setting,
          Ascii.truncate(stored.get().accessKey(bucket), 200, "..."));
    }
    return setter;
  }
}
