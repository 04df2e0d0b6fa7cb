package io.leasefs.s3.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.policy.Action;
import io.leasefs.s3.protocol.PercentEncoding;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.Tags;
import io.leasefs.s3.protocol.Timestamps;
import io.leasefs.s3.protocol.XmlElement;
import io.leasefs.s3.protocol.XmlWriter;
import io.leasefs.s3.store.Buckets;
import io.leasefs.s3.store.Setting;
import java.util.List;
import java.util.Map;

/** The operations on buckets themselves. */
final class BucketOperations {
  private static final int MAX_BUCKETS = 10_000;
  private static final String CONFIGURATION = "CreateBucketConfiguration";

  private BucketOperations() {}

  static S3Response list(S3Call call) {
    S3Request request = call.request();
    int limit = Math.clamp(request.number("max-buckets", MAX_BUCKETS), 1, MAX_BUCKETS);
    List<FileStatus> found =
        call.store()
            .buckets()
            .list(
                request.text("prefix"),
                request.text("continuation-token"),
                bucket ->
                    request
                            .parameter("bucket-region")
                            .map(Buckets.region(bucket)::equals)
                            .orElse(true)
                        && call.access().shows(bucket),
                limit + 1);
    XmlWriter result =
        Owners.add(new XmlWriter("ListAllMyBucketsResult"), "Owner", call.store().user())
            .begin("Buckets");
    found.stream()
        .limit(limit)
        .forEach(bucket ->
            result
                .begin("Bucket")
                .add("Name", bucket.path().name())
                .add("CreationDate", Timestamps.xml(bucket.createdMillis()))
                .add("BucketRegion", Buckets.region(bucket))
                .end());
    result.end().addIfSet("Prefix", request.text("prefix"));
    if (found.size() > limit) {
      result.add("ContinuationToken", found.get(limit - 1).path().name());
    }
    return S3Response.of(result);
  }

  static S3Response create(S3Call call) {
    byte[] document = RequestContent.document(call);
    XmlElement configuration =
        document.length == 0
            ? new XmlElement(CONFIGURATION, "", List.of())
            : XmlElement.parse(document, CONFIGURATION);
    Tags tags =
        configuration
            .child("Tags")
            .map(all -> Tags.of(all.only("Tag").children(), Tags.MAX_OF_BUCKET))
            .orElse(Tags.NONE);
    if (!tags.isEmpty()) {
      var _ = call.access().onBucket(Action.PUT_BUCKET_TAGGING, call.bucket(), Map.of());
    }
    boolean withLock = LockHeaders.enablesLock(call.request());
    if (withLock) {
      for (Action action :
          List.of(Action.PUT_BUCKET_VERSIONING, Action.PUT_BUCKET_OBJECT_LOCK_CONFIGURATION)) {
        var _ = call.access().onBucket(action, call.bucket(), Map.of());
      }
    }
    call.store()
        .buckets()
        .create(call.bucket(), locationIn(configuration), isPrivate(call), withLock);
    // An existing bucket may lack its tags because an earlier attempt failed here.
    if (!tags.isEmpty() && call.store().buckets().setting(call.bucket(), Setting.TAGS).isEmpty()) {
      FileStatus bucket = call.store().buckets().require(call.bucket());
      call.access()
          .caller()
          .set(bucket, Setting.TAGS, new String(tags.toDocument().finish(), UTF_8));
    }
    return S3Response.ok().header("Location", "/" + PercentEncoding.encode(call.bucket().name()));
  }

  /** A location is only a label, since a cluster answers for every region. */
  private static String locationIn(XmlElement configuration) {
    for (XmlElement setting : configuration.children()) {
      boolean isEmpty = setting.children().isEmpty() && setting.text().isBlank();
      if (!isEmpty && !setting.name().matches("Tags|LocationConstraint")) {
        throw S3Error.NOT_IMPLEMENTED.exception(
            "The bucket setting " + setting.name() + " is not implemented.");
      }
    }
    String location = configuration.value("LocationConstraint").orElse("");
    if (!location.matches("[\\w.:-]{0,64}")) {
      throw S3Error.INVALID_ARGUMENT.exception("LocationConstraint must be the name of a region.");
    }
    return location;
  }

  private static boolean isPrivate(S3Call call) {
    return SettingOperations.hasPrivateAcl(call) || call.access().caller().createsPrivateBuckets();
  }

  static S3Response head(S3Call call) {
    FileStatus bucket = call.store().buckets().require(call.bucket());
    return S3Response.ok()
        .header("x-amz-bucket-region", Buckets.region(bucket))
        .header("x-amz-access-point-alias", false);
  }

  static S3Response location(S3Call call) {
    return S3Response.of(
        new XmlWriter("LocationConstraint")
            .text(Buckets.locationConstraint(call.store().buckets().require(call.bucket()))));
  }

  static S3Response delete(S3Call call) {
    call.store().buckets().delete(call.bucket());
    return S3Response.noContent();
  }
}
