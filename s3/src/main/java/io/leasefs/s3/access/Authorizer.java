package io.leasefs.s3.access;

import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.policy.Action;
import io.leasefs.s3.policy.BucketPolicy;
import io.leasefs.s3.policy.ConditionKey;
import io.leasefs.s3.policy.PolicyRequest;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.Tags;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.ObjectStore;
import io.leasefs.s3.store.StoredObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Applies the key's limits and the buckets' policies to the actions of one request. Not
 * thread-safe.
 */
public final class Authorizer {
  private final SettingsReader reader;
  private final Optional<Account> caller;
  private final Map<ConditionKey, String> facts;
  private final Map<String, BucketView> buckets = new HashMap<>();
  private final Map<ObjectKey, Tags> testedTags = new HashMap<>();

  /**
   * @param caller empty for an unsigned request
   * @param facts what is known about the connection and the client
   */
  public Authorizer(
      SettingsReader reader, Optional<Account> caller, Map<ConditionKey, String> facts) {
    this.reader = reader;
    this.caller = caller;
    this.facts = new HashMap<>(facts);
  }

  /** Adds what is known once the request has been authenticated or routed. */
  public void addFacts(Map<ConditionKey, String> more) {
    facts.putAll(more);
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
    return reader.account(accessKey).isPresent();
  }

  /**
   * Whether a key may do everything that is not denied, so that allowing it something has no
   * effect.
   */
  public boolean hasFullAccess(String accessKey) {
    return reader
        .account(accessKey)
        .filter(it -> it.limits().isEmpty() && it.user().isUnrestricted())
        .isPresent();
  }

  /** Whether ListBuckets shows a bucket to the caller. */
  public boolean shows(FileStatus bucket) {
    Account account = caller();
    KeyLimits limits = account.limits().orElse(null);
    if (limits == null || limits.reach(bucket.path().name())) {
      return true;
    }
    return limits.followsPolicies()
        && reader
            .ofListed(bucket, account.user())
            .map(BucketView::settings)
            .filter(this::invitesCaller)
            .isPresent();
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

  /**
   * Fails with AccessDenied if a limited key has no right in a bucket. It comes before any other
   * answer that would tell whether the bucket exists.
   */
  public void checkReach(Bucket bucket) {
    KeyLimits limits = limits().orElse(null);
    if (limits != null
        && !limits.reach(bucket.name())
        && !(limits.followsPolicies() && invitesCaller(view(bucket).settings()))) {
      throw refusal();
    }
  }

  private boolean invitesCaller(BucketSettings settings) {
    return settings.activeGrantor().isPresent() && settings.policy().mayAllow(accessKey());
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

  /**
   * Fails with AccessDenied if the action is denied, or if nothing allows it. Whoever creates, tags
   * or locks an object must also call {@link #onDescribed}, {@link #allows} or {@link #allowsWith},
   * which decide the conditions on what the object gets.
   */
  public Permit onObject(Action action, ObjectKey key) {
    return required(permit(action, key, newTags(action)));
  }

  /** Like {@link #onObject}, once the facts of the request's body have been added. */
  public Permit onDescribed(Action action, ObjectKey key) {
    return required(permit(action, key, Optional.of(Tags.NONE)));
  }

  /**
   * Whether a limited key may act on the keys below this one but not on the key itself, which is
   * then the name of its directory without the slash. Tools look for an object of that name before
   * they list the directory. The caller must be told that there is none, whatever is stored.
   */
  public boolean namesOwnDirectory(Action action, ObjectKey key) {
    return limits().isPresent()
        && !key.isDirectory()
        && isUngranted(action, key)
        && !permit(key.bucket(), supposed(action, key.text() + "/")).isEmpty();
  }

  /**
   * Whether a limited key may write only further down than this directory. Tools put every
   * directory on the way to their own, which the caller may do without any effect.
   */
  public boolean isAboveOwnDirectory(ObjectKey key) {
    return limits().filter(it -> it.writeBelow(key)).isPresent()
        && isUngranted(Action.PUT_OBJECT, key);
  }

  /** Whether nothing allows an action, and nothing denies it either. */
  private boolean isUngranted(Action action, ObjectKey key) {
    PolicyRequest request = supposed(action, key.text());
    return permit(key.bucket(), request).isEmpty()
        && view(key.bucket()).settings().policy().decide(request) != BucketPolicy.Decision.DENY
        && permit(action, key, request.newTags()).isEmpty();
  }

  /**
   * Returns the prefix of the highest directory above a key in which limits and policies let the
   * caller store an object of that name. It is empty for the bucket.
   */
  public String ownPrefix(ObjectKey key, ObjectStore chosen) {
    String text = key.text();
    String name = text.substring(text.lastIndexOf('/') + 1);
    String prefix = "";
    while (prefix.length() + name.length() < text.length()
        && !permit(key.bucket(), supposed(Action.PUT_OBJECT, prefix + name)).includes(chosen)) {
      prefix = text.substring(0, text.indexOf('/', prefix.length()) + 1);
    }
    return prefix;
  }

  /** Whether no limit or policy makes this request's rights differ from its identity's. */
  boolean hasOnlyFilePermissions() {
    if (isAnonymous() || limits().isPresent()) {
      return false;
    }
    return buckets.values().stream()
        .map(BucketView::settings)
        .noneMatch(settings ->
            settings.policy().restricts(accessKey())
                || (invitesCaller(settings) && !hasFullAccess(accessKey())));
  }

  /** Whether the caller may be told about a directory, such as how much of its quota is used. */
  boolean mayDescribe(FilePath directory) {
    List<String> names = directory.names();
    if (names.isEmpty() || seen(names.getFirst()).isEmpty()) {
      return false;
    }
    String prefix = names.stream().skip(1).map(name -> name + "/").collect(Collectors.joining());
    return !permit(new Bucket(names.getFirst()), supposed(Action.PUT_OBJECT, prefix)).isEmpty();
  }

  /** A request that is decided without a look at what is stored. */
  private PolicyRequest supposed(Action action, String key) {
    return new PolicyRequest(accessKey(), action, key, facts, () -> Tags.NONE, newTags(action));
  }

  private static Optional<Tags> newTags(Action action) {
    return action.describesObject() ? Optional.empty() : Optional.of(Tags.NONE);
  }

  /** Whether a further action may run with the permissions that have been chosen. */
  public boolean allows(Action action, ObjectKey key, ObjectStore chosen) {
    return allowsWith(Tags.NONE, action, key, chosen);
  }

  /** Like {@link #allows}, for an action that gives the object these tags. */
  public boolean allowsWith(Tags tags, Action action, ObjectKey key, ObjectStore chosen) {
    return permit(action, key, Optional.of(tags)).includes(chosen);
  }

  /**
   * Fails if a condition has tested other tags than those of the object that is about to be read.
   */
  public void checkSameTags(ObjectKey key, StoredObject object) {
    Tags tested = testedTags.get(key);
    if (tested != null && !tested.equals(object.metadata().tags())) {
      throw S3Error.SERVICE_UNAVAILABLE.exception(
          "The object's tags have just changed. Try again.");
    }
  }

  /** Like {@link #onObject}, for the other actions. */
  public Permit onBucket(Action action, Bucket bucket, Map<ConditionKey, String> listing) {
    Map<ConditionKey, String> all = new HashMap<>(facts);
    all.putAll(listing);
    PolicyRequest request = new PolicyRequest(accessKey(), action, "", all);
    return required(action.isGrantable() ? permit(bucket, request) : control(bucket, request));
  }

  private Permit control(Bucket bucket, PolicyRequest request) {
    Account account = caller();
    if (!isWithinLimits(bucket, request) || view(bucket).hasHiddenSettings()) {
      return Permit.NONE;
    }
    Action action = request.action();
    BucketView view = view(bucket);
    BucketSettings settings = view.settings();
    if (action.kind() != Action.Kind.EXISTENCE && !mayConfigure(account, view)) {
      throw S3Error.ACCESS_DENIED.exception(
          "Only the bucket's owner or an administrator may do this.");
    }
    boolean setPolicy = account.accessKey().equals(settings.policyKey());
    boolean onPolicy = action.kind() == Action.Kind.POLICY;
    if (onPolicy && (setPolicy || replacesAuthor(account, view))) {
      return new Permit(caller, Optional.empty());
    }
    if (!setPolicy
        && action != Action.CREATE_BUCKET
        && settings.policy().restricts(account.accessKey())) {
      throw S3Error.ACCESS_DENIED.exception(
          "A key that the bucket's policy restricts cannot control the bucket.");
    }
    // A policy whose signature does not hold may have been forged to lock the owner out.
    return onPolicy && settings.grantor().isEmpty()
        ? new Permit(caller, Optional.empty())
        : permit(bucket, request);
  }

  /**
   * Whether an owner's key takes over a policy that its author can no longer change. A key that is
   * denied by name does not, since the author may only be at another gateway.
   */
  private boolean replacesAuthor(Account owner, BucketView view) {
    return reader
            .account(view.settings().policyKey())
            .filter(author -> mayConfigure(author, view))
            .isEmpty()
        && !view.settings().policy().deniesByName(owner.accessKey());
  }

  private static boolean mayConfigure(Account account, BucketView view) {
    return account.limits().isEmpty()
        && view.directory().map(account.user()::mayConfigure).orElse(true);
  }

  private Permit permit(Action action, ObjectKey key, Optional<Tags> newTags) {
    Map<ConditionKey, String> all = new HashMap<>(facts);
    key.version().ifPresent(id -> all.put(ConditionKey.VERSION_ID, id.text()));
    return permit(
        key.bucket(),
        new PolicyRequest(
            accessKey(),
            action,
            key.text(),
            all,
            () -> testedTags.computeIfAbsent(key, this::readTags),
            newTags));
  }

  private Permit permit(Bucket bucket, PolicyRequest request) {
    boolean within = isWithinLimits(bucket, request);
    if (!within && limits().filter(KeyLimits::followsPolicies).isEmpty()) {
      return Permit.NONE;
    }
    BucketSettings settings = view(bucket).settings();
    BucketPolicy.Decision decision = settings.policy().decide(request);
    Optional<Account> grantor =
        decision == BucketPolicy.Decision.ALLOW ? settings.activeGrantor() : Optional.empty();
    return decision != BucketPolicy.Decision.DENY && (within || grantor.isPresent())
        ? new Permit(caller, grantor)
        : Permit.NONE;
  }

  /**
   * Fails if neither the caller nor the policy's author may read them, as a denial may depend on
   * them.
   */
  private Tags readTags(ObjectKey key) {
    try {
      return required(new Permit(caller, view(key.bucket()).settings().grantor()))
          .attempt(store -> store.tags(key));
    } catch (S3Exception failure) {
      if (failure.error() == S3Error.NO_SUCH_VERSION) {
        return Tags.NONE;
      }
      throw failure;
    }
  }

  private boolean isWithinLimits(Bucket bucket, PolicyRequest request) {
    return limits()
        .map(it -> it.cover(bucket, view(bucket).directory().isPresent(), request))
        .orElse(true);
  }

  private Optional<KeyLimits> limits() {
    return caller.flatMap(Account::limits);
  }

  private String accessKey() {
    return caller.map(Account::accessKey).orElse("");
  }

  private Permit required(Permit permit) {
    if (permit.isEmpty()) {
      throw refusal();
    }
    return permit;
  }

  private S3Exception refusal() {
    // A limited key must not learn that a bucket outside its limits exists.
    if (!isAnonymous()
        && limits().isEmpty()
        && buckets.values().stream().anyMatch(BucketView::hasHiddenSettings)) {
      return S3Error.ACCESS_DENIED.exception(
          "The gateway needs an identity that may read the bucket's directory, to check its policy.");
    }
    return isAnonymous()
        ? denied()
        : S3Error.ACCESS_DENIED.exception(
            limits().isPresent()
                ? "The key's limits or the bucket's policy do not allow this request."
                : "The bucket's policy denies this request.");
  }
}
