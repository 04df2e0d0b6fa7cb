package io.leasefs.s3.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.checksum.Digests;
import io.leasefs.s3.store.ObjectStore;
import io.leasefs.s3.store.Setting;
import io.leasefs.s3.store.StoredSetting;
import java.security.MessageDigest;
import java.util.Optional;

/** An access key, and the objects as its identity sees them. */
public final class Account {
  private final String accessKey;
  private final String secretKey;
  private final User user;
  private final ObjectStore store;
  private final Optional<KeyLimits> limits;
  private final boolean createsPrivateBuckets;

  public Account(
      String accessKey,
      String secretKey,
      User user,
      ObjectStore store,
      Optional<KeyLimits> limits,
      boolean createsPrivateBuckets) {
    this.accessKey = accessKey;
    this.secretKey = secretKey;
    this.user = user;
    this.store = store;
    this.limits = limits;
    this.createsPrivateBuckets = createsPrivateBuckets;
  }

  public String accessKey() {
    return accessKey;
  }

  public User user() {
    return user;
  }

  public ObjectStore store() {
    return store;
  }

  Optional<KeyLimits> limits() {
    return limits;
  }

  /** Whether its buckets are private even without that ACL. */
  public boolean createsPrivateBuckets() {
    return createsPrivateBuckets;
  }

  /** Stores a setting in this key's name. */
  public void set(FileStatus bucket, Setting setting, String document) {
    String name = bucket.path().name();
    store
        .buckets()
        .set(
            bucket,
            setting,
            new StoredSetting(name, accessKey, sign(bucket, setting, name, document), document));
  }

  boolean hasSigned(FileStatus bucket, Setting setting, StoredSetting stored) {
    return MessageDigest.isEqual(
        sign(bucket, setting, stored.bucketName(), stored.document()).getBytes(UTF_8),
        stored.signature().getBytes(UTF_8));
  }

  private String sign(FileStatus bucket, Setting setting, String name, String document) {
    String text =
        String.join("\0", setting.name(), Long.toString(bucket.id().value()), name, document);
    return Digests.hex(
        Digests.hmac(
            "HmacSHA256", ("leasefs-setting" + secretKey).getBytes(UTF_8), text.getBytes(UTF_8)));
  }
}
