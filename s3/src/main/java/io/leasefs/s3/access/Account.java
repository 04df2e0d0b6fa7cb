package io.leasefs.s3.access;

import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.store.ObjectStore;
import io.leasefs.s3.store.Setting;
import io.leasefs.s3.store.StoredSetting;
import java.util.List;
import java.util.Optional;

/** An access key, and the objects as its identity sees them. */
public final class Account {
  private final String accessKey;
  private final SettingSigner signer;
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
    this.signer = new SettingSigner(accessKey, secretKey);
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

  /** Stores a setting in this key's name. An unchanged one stays valid at the other site. */
  public void set(FileStatus bucket, Setting setting, String document) {
    store.buckets().set(bucket, setting, sign(bucket, setting, document));
  }

  /** Returns what {@link #set} stores. */
  public StoredSetting sign(FileStatus bucket, Setting setting, String document) {
    String name = bucket.path().name();
    StoredSetting unbound =
        StoredSetting.ofAnyOrigin(bucket, setting)
            .filter(old -> old.bucketName().equals(name) && old.document().equals(document))
            .orElse(new StoredSetting(name, document, List.of()));
    return signer.bind(bucket, setting, unbound);
  }

  SettingSigner signer() {
    return signer;
  }
}
