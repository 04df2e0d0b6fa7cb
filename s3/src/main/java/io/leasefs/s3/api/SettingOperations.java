package io.leasefs.s3.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.policy.BucketPolicy;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.StrictJson;
import io.leasefs.s3.protocol.Tags;
import io.leasefs.s3.protocol.XmlElement;
import io.leasefs.s3.protocol.XmlWriter;
import io.leasefs.s3.settings.CorsRules;
import io.leasefs.s3.settings.LifecycleRules;
import io.leasefs.s3.settings.PublicAccessBlock;
import io.leasefs.s3.store.ObjectAcl;
import io.leasefs.s3.store.Setting;
import io.leasefs.s3.store.StoredSetting;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stores, returns and deletes the settings of a bucket. */
final class SettingOperations {
  private static final Logger LOG = LoggerFactory.getLogger(SettingOperations.class);
  private static final String XML = "application/xml";
  private static final String ENFORCED = "BucketOwnerEnforced";

  private SettingOperations() {}

  static S3Response get(S3Call call, Setting setting, S3Error absent) {
    return S3Response.of(
        setting == Setting.POLICY ? "application/json" : XML,
        inForce(call, setting, stored(call, setting, absent).document())
            .orElseThrow(() -> DefaultSettings.absent(call, absent))
            .getBytes(UTF_8));
  }

  /** Leaves out what needs the permissions of a key for which this gateway does not act. */
  private static Optional<String> inForce(S3Call call, Setting setting, String document) {
    if (setting == Setting.POLICY && call.settings().grantor().isEmpty()) {
      return call.settings().policy().withoutAllows(document);
    }
    return setting == Setting.LIFECYCLE && call.settings().expirer().isEmpty()
        ? Optional.empty()
        : Optional.of(document);
  }

  private static StoredSetting stored(S3Call call, Setting setting, S3Error absent) {
    return call.store()
        .buckets()
        .setting(call.bucket(), setting)
        .orElseThrow(() -> DefaultSettings.absent(call, absent));
  }

  static S3Response lifecycle(S3Call call) {
    // Terraform waits until it reads back this default, although there are no transitions.
    return get(call, Setting.LIFECYCLE, S3Error.NO_SUCH_LIFECYCLE_CONFIGURATION)
        .header("x-amz-transition-default-minimum-object-size", "all_storage_classes_128K");
  }

  static S3Response policyStatus(S3Call call) {
    var _ = stored(call, Setting.POLICY, S3Error.NO_SUCH_BUCKET_POLICY);
    boolean isPublic = call.settings().grantor().isPresent() && call.settings().policy().isPublic();
    return S3Response.of(new XmlWriter("PolicyStatus").add("IsPublic", isPublic));
  }

  static S3Response delete(S3Call call, Setting setting) {
    call.store().buckets().remove(directory(call), setting);
    return S3Response.noContent();
  }

  static S3Response putCors(S3Call call) {
    return putXml(call, Setting.CORS, RequestContent.xml(call, CorsRules.ROOT), CorsRules::parse);
  }

  static S3Response putLifecycle(S3Call call) {
    XmlElement rules =
        LifecycleRules.withIds(RequestContent.document(call), () -> UUID.randomUUID().toString());
    return putXml(call, Setting.LIFECYCLE, rules, LifecycleRules::parse);
  }

  static S3Response putPublicAccessBlock(S3Call call) {
    XmlElement block = RequestContent.xml(call, PublicAccessBlock.ROOT);
    return putXml(call, Setting.PUBLIC_ACCESS_BLOCK, block, PublicAccessBlock::parse);
  }

  static S3Response putTags(S3Call call) {
    Tags tags = Tags.ofDocument(RequestContent.document(call), Tags.MAX_OF_BUCKET);
    if (tags.isEmpty()) {
      return delete(call, Setting.TAGS);
    }
    put(call, Setting.TAGS, tags.toDocument().finish());
    return S3Response.noContent();
  }

  static S3Response putPolicy(S3Call call) {
    byte[] document = RequestContent.document(call);
    BucketPolicy policy =
        BucketPolicy.parse(
            StrictJson.text(document, S3Error.MALFORMED_POLICY), call.bucket().name());
    policy.checkKeys(call.access()::isKnownKey);
    if (policy.isPublic() && call.settings().publicAccess().blocksPolicy()) {
      throw S3Error.ACCESS_DENIED.exception(
          "The policy is public, and the bucket has BlockPublicPolicy.");
    }
    put(call, Setting.POLICY, document);
    List<String> unaffected =
        policy.allowedKeys().stream().filter(call.access()::hasFullAccess).toList();
    if (!unaffected.isEmpty()) {
      LOG.warn(
          "an Allow does not limit keys that have full access; write KEY:policy in the key file bucket={} keys={}",
          call.bucket().name(),
          unaffected);
    }
    return S3Response.noContent();
  }

  static S3Response putAcl(S3Call call) {
    if (!hasPrivateAcl(call) || RequestContent.document(call).length > 0) {
      throw DefaultSettings.noAcls(call);
    }
    call.store().buckets().makePrivate(directory(call));
    return S3Response.ok();
  }

  static boolean hasPrivateAcl(S3Call call) {
    return ObjectAcl.of(call.request()) == ObjectAcl.PRIVATE;
  }

  /** ACLs are always disabled, so the only change accepted is to disable them. */
  static S3Response putOwnership(S3Call call) {
    FileStatus bucket = directory(call);
    List<XmlElement> rules = RequestContent.xml(call, "OwnershipControls").only("Rule").children();
    if (rules.size() != 1
        || !rules
            .getFirst()
            .onlyValues("ObjectOwnership")
            .require("ObjectOwnership")
            .equals(ENFORCED)) {
      throw S3Error.NOT_IMPLEMENTED.exception("ACLs cannot be enabled. Use a bucket policy.");
    }
    call.store().buckets().remove(bucket, Setting.NO_OWNERSHIP_CONTROLS);
    return S3Response.ok();
  }

  /** Changes no access, but Terraform waits until the controls are reported as missing. */
  static S3Response deleteOwnership(S3Call call) {
    put(call, Setting.NO_OWNERSHIP_CONTROLS, new byte[0]);
    return S3Response.noContent();
  }

  static S3Response ownership(S3Call call) {
    if (StoredSetting.of(directory(call), Setting.NO_OWNERSHIP_CONTROLS).isPresent()) {
      throw DefaultSettings.absent(call, S3Error.OWNERSHIP_CONTROLS_NOT_FOUND_ERROR);
    }
    return S3Response.of(
        new XmlWriter("OwnershipControls").begin("Rule").add("ObjectOwnership", ENFORCED));
  }

  /** Validates exactly what is stored. */
  private static S3Response putXml(
      S3Call call, Setting setting, XmlElement root, Consumer<byte[]> parser) {
    byte[] document = root.toDocument();
    parser.accept(document);
    put(call, setting, document);
    return S3Response.ok();
  }

  private static void put(S3Call call, Setting setting, byte[] document) {
    String text = text(document);
    call.access().caller().set(directory(call), setting, text);
  }

  /** Fails if the document is too large to be stored. */
  static String text(byte[] document) {
    if (document.length > StoredSetting.MAX_DOCUMENT_BYTES) {
      throw S3Error.MAX_MESSAGE_LENGTH_EXCEEDED.exception(
          "A setting has at most " + StoredSetting.MAX_DOCUMENT_BYTES + " bytes.");
    }
    return new String(document, UTF_8);
  }

  /** The directory whose owner and policy have been checked, even if another has its name now. */
  static FileStatus directory(S3Call call) {
    return call.access().view(call.bucket()).directory().orElseThrow(call.bucket()::missing);
  }
}
