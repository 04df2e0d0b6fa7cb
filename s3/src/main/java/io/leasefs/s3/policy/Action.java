package io.leasefs.s3.policy;

import com.google.common.base.Ascii;
import com.google.common.collect.ImmutableList;
import io.leasefs.s3.protocol.Wildcards;
import java.util.Arrays;
import java.util.Optional;

/** What a request does, as policies name it: {@code GET_OBJECT} is {@code s3:GetObject}. */
public enum Action {
  GET_OBJECT(Kind.OBJECT),
  GET_OBJECT_VERSION(GET_OBJECT),
  GET_OBJECT_ATTRIBUTES(GET_OBJECT),
  GET_OBJECT_VERSION_ATTRIBUTES(GET_OBJECT_ATTRIBUTES, GET_OBJECT_VERSION),
  GET_OBJECT_ACL(Kind.OBJECT),
  GET_OBJECT_VERSION_ACL(GET_OBJECT_ACL),
  GET_OBJECT_LEGAL_HOLD(Kind.OBJECT),
  GET_OBJECT_RETENTION(Kind.OBJECT),
  GET_OBJECT_TAGGING(Kind.OBJECT),
  GET_OBJECT_VERSION_TAGGING(GET_OBJECT_TAGGING),
  PUT_OBJECT(Kind.OBJECT),
  PUT_OBJECT_ACL(Kind.OBJECT),
  PUT_OBJECT_LEGAL_HOLD(Kind.OBJECT),
  PUT_OBJECT_RETENTION(Kind.OBJECT),
  PUT_OBJECT_TAGGING(Kind.OBJECT),
  PUT_OBJECT_VERSION_TAGGING(PUT_OBJECT_TAGGING),
  DELETE_OBJECT(Kind.OBJECT),
  DELETE_OBJECT_VERSION(DELETE_OBJECT),
  DELETE_OBJECT_TAGGING(Kind.OBJECT),
  DELETE_OBJECT_VERSION_TAGGING(DELETE_OBJECT_TAGGING),
  BYPASS_GOVERNANCE_RETENTION(Kind.OBJECT),
  ABORT_MULTIPART_UPLOAD(Kind.OBJECT),
  LIST_MULTIPART_UPLOAD_PARTS(Kind.OBJECT),
  LIST_BUCKET(Kind.LISTING),
  HEAD_BUCKET(LIST_BUCKET),
  LISTEN_BUCKET_NOTIFICATION(LIST_BUCKET),
  LIST_BUCKET_VERSIONS(LIST_BUCKET),
  LIST_BUCKET_MULTIPART_UPLOADS(Kind.LISTING),
  GET_ACCELERATE_CONFIGURATION(Kind.DESCRIPTION),
  GET_ANALYTICS_CONFIGURATION(Kind.DESCRIPTION),
  GET_BUCKET_ACL(Kind.DESCRIPTION),
  GET_BUCKET_CORS(Kind.DESCRIPTION),
  GET_BUCKET_LOCATION(Kind.DESCRIPTION),
  GET_BUCKET_LOGGING(Kind.DESCRIPTION),
  GET_BUCKET_NOTIFICATION(Kind.DESCRIPTION),
  GET_BUCKET_OBJECT_LOCK_CONFIGURATION(Kind.DESCRIPTION),
  GET_BUCKET_OWNERSHIP_CONTROLS(Kind.DESCRIPTION),
  GET_BUCKET_POLICY_STATUS(Kind.DESCRIPTION),
  GET_BUCKET_PUBLIC_ACCESS_BLOCK(Kind.DESCRIPTION),
  GET_BUCKET_REQUEST_PAYMENT(Kind.DESCRIPTION),
  GET_BUCKET_TAGGING(Kind.DESCRIPTION),
  GET_BUCKET_VERSIONING(Kind.DESCRIPTION),
  GET_BUCKET_WEBSITE(Kind.DESCRIPTION),
  GET_ENCRYPTION_CONFIGURATION(Kind.DESCRIPTION),
  GET_INTELLIGENT_TIERING_CONFIGURATION(Kind.DESCRIPTION),
  GET_INVENTORY_CONFIGURATION(Kind.DESCRIPTION),
  GET_LIFECYCLE_CONFIGURATION(Kind.DESCRIPTION),
  GET_METRICS_CONFIGURATION(Kind.DESCRIPTION),
  GET_REPLICATION_CONFIGURATION(Kind.DESCRIPTION),
  PUT_BUCKET_ACL(Kind.SETTING),
  PUT_BUCKET_CORS(Kind.SETTING),
  DELETE_BUCKET_CORS(PUT_BUCKET_CORS),
  PUT_BUCKET_NOTIFICATION(Kind.SETTING),
  PUT_BUCKET_OBJECT_LOCK_CONFIGURATION(Kind.SETTING),
  PUT_BUCKET_OWNERSHIP_CONTROLS(Kind.SETTING),
  PUT_BUCKET_PUBLIC_ACCESS_BLOCK(Kind.SETTING),
  PUT_BUCKET_TAGGING(Kind.SETTING),
  PUT_BUCKET_VERSIONING(Kind.SETTING),
  PUT_ENCRYPTION_CONFIGURATION(Kind.SETTING),
  PUT_LIFECYCLE_CONFIGURATION(Kind.SETTING),
  GET_BUCKET_POLICY(Kind.POLICY),
  PUT_BUCKET_POLICY(Kind.POLICY),
  DELETE_BUCKET_POLICY(Kind.POLICY),
  CREATE_BUCKET(Kind.EXISTENCE),
  DELETE_BUCKET(Kind.EXISTENCE);

  /** What an action concerns. All but the first have the bucket as their resource. */
  public enum Kind {
    OBJECT,
    LISTING,
    /** Reads a setting. */
    DESCRIPTION,
    /** Changes a setting. */
    SETTING,
    /** Reads or changes the policy. */
    POLICY,
    /** Creates or deletes the bucket. */
    EXISTENCE
  }

  private final Kind kind;
  private final ImmutableList<String> names;

  Action(Kind kind) {
    this.kind = kind;
    this.names = ImmutableList.of(policyName());
  }

  /** A variant that reaches the same data, so that a statement on the general action covers it. */
  Action(Action... general) {
    ImmutableList.Builder<String> all = ImmutableList.<String>builder().add(policyName());
    Arrays.stream(general).forEach(action -> all.addAll(action.names));
    this.kind = general[0].kind;
    this.names = all.build();
  }

  private String policyName() {
    return "s3:" + Ascii.toLowerCase(name().replace("_", ""));
  }

  public Kind kind() {
    return kind;
  }

  /** Whether a policy can allow it. Nobody gains control of a bucket through its policy. */
  public boolean isGrantable() {
    return kind == Kind.OBJECT || kind == Kind.LISTING || kind == Kind.DESCRIPTION;
  }

  public boolean onlyReads() {
    return kind == Kind.LISTING || this == LIST_MULTIPART_UPLOAD_PARTS || name().startsWith("GET_");
  }

  /** The variant of this action for a request that names a version, if it does. */
  public Action onVersion(Optional<?> version) {
    if (version.isEmpty()) {
      return this;
    }
    return switch (this) {
      case DELETE_OBJECT -> DELETE_OBJECT_VERSION;
      case DELETE_OBJECT_TAGGING -> DELETE_OBJECT_VERSION_TAGGING;
      case GET_OBJECT -> GET_OBJECT_VERSION;
      case GET_OBJECT_ACL -> GET_OBJECT_VERSION_ACL;
      case GET_OBJECT_ATTRIBUTES -> GET_OBJECT_VERSION_ATTRIBUTES;
      case GET_OBJECT_TAGGING -> GET_OBJECT_VERSION_TAGGING;
      case PUT_OBJECT_TAGGING -> PUT_OBJECT_VERSION_TAGGING;
      default -> this;
    };
  }

  /** Whether it gives an object tags or a lock, which the first check may not know yet. */
  public boolean describesObject() {
    return name().startsWith("PUT_OBJECT") && this != PUT_OBJECT_ACL;
  }

  /**
   * @param strictly whether an action on versions must be named as such, so that {@code
   *     s3:GetObject} does not name {@code GET_OBJECT_VERSION}
   */
  boolean isNamedBy(String pattern, boolean strictly) {
    String lower = Ascii.toLowerCase(pattern);
    boolean needsVersion = strictly && policyName().contains("version");
    return names.stream()
        .filter(name -> !needsVersion || name.contains("version"))
        .anyMatch(name -> Wildcards.matches(lower, name));
  }
}
