package io.leasefs.s3.access;

import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.policy.Action;
import io.leasefs.s3.policy.ConditionKey;
import io.leasefs.s3.policy.PolicyRequest;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.ObjectStore;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Applies the buckets' policies to the actions of one request. Not thread-safe. */
public final class Authorizer {
  private final SettingsReader reader;
  private final Optional<Account> caller;
  private final Map<ConditionKey, String> facts;
  private final Map<String, BucketView> buckets = new HashMap<>();

  /**
   * @param caller empty for an unsigned request
   * @param facts what is known about the connection and the client
   */
  public Authorizer(
      SettingsReader reader, Optional<Account> caller, Map<ConditionKey, String> facts) {
    this.reader = reader;
    this.caller = caller;
    this.facts = facts;
  }

  public static S3Exception denied() {
    return S3Error.ACCESS_DENIED.exception("Access is denied.");
  }

  public boolean isAnonymous() {
    return caller.isEmpty();
  }

  /** Fails with AccessDenied if the request is not signed. */
  public Account caller() {
    return caller.orElseThrow(Authorizer::denied);
  }

  public boolean isKnownKey(String accessKey) {
    return reader.isKnownKey(accessKey);
  }

  /** Returns a bucket as it was when this request first asked for it. */
  public BucketView view(Bucket bucket) {
    return buckets.computeIfAbsent(
        bucket.name(), _ -> reader.read(bucket, caller.map(Account::user)));
  }

  /** Like {@link #view}, but empty instead of asking the master. */
  public Optional<BucketView> seen(String bucket) {
    return Optional.ofNullable(buckets.get(bucket));
  }

  /** Fails with AccessDenied if the bucket exists and has another owner than the expected one. */
  public void checkOwner(Bucket bucket, String expected) {
    if (view(bucket)
        .directory()
        .filter(it -> !FileStatus.displayName(it.owner()).equals(expected))
        .isPresent()) {
      throw isAnonymous()
          ? denied()
          : S3Error.ACCESS_DENIED.exception("The bucket does not have the expected owner.");
    }
  }

  /** Fails with AccessDenied if the action is denied, or if nothing allows it. */
  public Permit onObject(Action action, ObjectKey key) {
    return required(permit(action, key.bucket(), key.text(), facts));
  }

  /** Whether a further action may run with the permissions that have been chosen. */
  public boolean allows(Action action, ObjectKey key, ObjectStore chosen) {
    return permit(action, key.bucket(), key.text(), facts).includes(chosen);
  }

  /** Like {@link #onObject}, for the other actions. */
  public Permit onBucket(Action action, Bucket bucket, Map<ConditionKey, String> listing) {
    Map<ConditionKey, String> all = new HashMap<>(facts);
    all.putAll(listing);
    return required(
        action.isGrantable() ? permit(action, bucket, "", all) : control(action, bucket));
  }

  private Permit control(Action action, Bucket bucket) {
    Account account = caller();
    BucketView view = view(bucket);
    BucketSettings settings = view.settings();
    if (action.kind() != Action.Kind.EXISTENCE
        && !view.directory().map(account.user()::mayConfigure).orElse(true)) {
      throw S3Error.ACCESS_DENIED.exception(
          "Only the bucket's owner or an administrator may do this.");
    }
    boolean setPolicy = account.accessKey().equals(settings.policyKey());
    if (!setPolicy
        && action != Action.CREATE_BUCKET
        && settings.policy().restricts(account.accessKey())) {
      throw S3Error.ACCESS_DENIED.exception(
          "A key that the bucket's policy restricts cannot control the bucket.");
    }
    // No policy locks its author out, and one without a known author does not lock the owner out.
    boolean exempt =
        action.kind() == Action.Kind.POLICY && (setPolicy || settings.grantor().isEmpty());
    return exempt ? new Permit(caller, Optional.empty()) : permit(action, bucket, "", facts);
  }

  private Permit permit(Action action, Bucket bucket, String key, Map<ConditionKey, String> known) {
    BucketSettings settings = view(bucket).settings();
    PolicyRequest request =
        new PolicyRequest(caller.map(Account::accessKey).orElse(""), action, key, known);
    return switch (settings.policy().decide(request)) {
      case DENY -> new Permit(Optional.empty(), Optional.empty());
      case NONE -> new Permit(caller, Optional.empty());
      case ALLOW ->
          new Permit(
              caller,
              settings
                  .grantor()
                  .filter(
                      _ -> !settings.publicAccess().restricts() || !settings.policy().isPublic()));
    };
  }

  private Permit required(Permit permit) {
    if (permit.isEmpty()) {
      throw isAnonymous()
          ? denied()
          : S3Error.ACCESS_DENIED.exception("The bucket's policy denies this request.");
    }
    return permit;
  }
}
