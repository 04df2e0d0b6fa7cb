package io.leasefs.s3.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.policy.BucketPolicy;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.settings.CorsRules;
import io.leasefs.s3.settings.LifecycleRules;
import io.leasefs.s3.settings.NotificationRules;
import io.leasefs.s3.settings.PublicAccessBlock;
import io.leasefs.s3.store.Buckets;
import io.leasefs.s3.store.Setting;
import io.leasefs.s3.store.StoredSetting;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The settings that affect a bucket's requests. One that cannot be parsed allows nothing.
 *
 * @param policyKey the access key that set the policy
 * @param grantor whose permissions the policy lends; empty if this gateway cannot act for that key
 * @param expirer likewise, for the lifecycle rules
 * @param notifier likewise, for the notifications
 */
public record BucketSettings(
    CorsRules cors,
    PublicAccessBlock publicAccess,
    BucketPolicy policy,
    String policyKey,
    Optional<Account> grantor,
    LifecycleRules lifecycle,
    Optional<Account> expirer,
    NotificationRules notifications,
    Optional<Account> notifier) {
  private static final Logger LOG = LoggerFactory.getLogger(BucketSettings.class);

  static final BucketSettings NONE = only(PublicAccessBlock.NONE, BucketPolicy.NONE);

  /** Stands for settings that this gateway may not read, since they could deny any request. */
  static final BucketSettings HIDDEN = only(PublicAccessBlock.ALL, BucketPolicy.DENY_ALL);

  private static BucketSettings only(PublicAccessBlock block, BucketPolicy policy) {
    return new BucketSettings(
        CorsRules.NONE,
        block,
        policy,
        "",
        Optional.empty(),
        LifecycleRules.NONE,
        Optional.empty(),
        NotificationRules.NONE,
        Optional.empty());
  }

  /** The grantor, unless the public access block suspends what the policy allows. */
  Optional<Account> activeGrantor() {
    return grantor.filter(_ -> !publicAccess.restricts() || !policy.isPublic());
  }

  /** Takes a function that finds the account for which a setting acts. */
  static BucketSettings parse(FileStatus bucket, Function<Setting, Optional<Account>> setter) {
    return new BucketSettings(
        parse(bucket, Setting.CORS, it -> CorsRules.parse(bytes(it)), CorsRules.NONE)
            .orElse(NONE.cors),
        parse(
                bucket,
                Setting.PUBLIC_ACCESS_BLOCK,
                it -> PublicAccessBlock.parse(bytes(it)),
                PublicAccessBlock.ALL)
            .orElse(NONE.publicAccess),
        parse(
                bucket,
                Setting.POLICY,
                it ->
                    BucketPolicy.parseStored(
                        it.document(), it.bucketName(), Buckets.isVersioned(bucket)),
                BucketPolicy.DENY_ALL)
            .orElse(NONE.policy),
        StoredSetting.of(bucket, Setting.POLICY).map(it -> it.accessKey(bucket)).orElse(""),
        setter.apply(Setting.POLICY),
        parse(bucket, Setting.LIFECYCLE, it -> LifecycleRules.parse(bytes(it)), LifecycleRules.NONE)
            .orElse(NONE.lifecycle),
        setter.apply(Setting.LIFECYCLE),
        parse(
                bucket,
                Setting.NOTIFICATION,
                it -> NotificationRules.parse(bytes(it)),
                NotificationRules.NONE)
            .orElse(NONE.notifications),
        setter.apply(Setting.NOTIFICATION));
  }

  private static <T> Optional<T> parse(
      FileStatus bucket, Setting setting, Function<StoredSetting, T> parser, T ifInvalid) {
    try {
      return StoredSetting.of(bucket, setting).map(parser);
    } catch (S3Exception invalid) {
      LOG.warn(
          "invalid setting bucket={} setting={} error={}",
          bucket.path().name(),
          setting,
          invalid.description());
      return Optional.of(ifInvalid);
    }
  }

  private static byte[] bytes(StoredSetting stored) {
    return stored.document().getBytes(UTF_8);
  }
}
