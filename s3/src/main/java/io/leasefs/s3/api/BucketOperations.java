package io.leasefs.s3.api;

import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.protocol.PercentEncoding;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.Timestamps;
import io.leasefs.s3.protocol.XmlElement;
import io.leasefs.s3.protocol.XmlWriter;
import java.util.List;

/** The operations on buckets themselves. */
final class BucketOperations {
  private static final int MAX_BUCKETS = 10_000;

  private BucketOperations() {}

  static S3Response list(S3Call call) {
    S3Request request = call.request();
    int limit = Math.clamp(request.number("max-buckets", MAX_BUCKETS), 1, MAX_BUCKETS);
    List<FileStatus> found =
        call.store()
            .buckets()
            .list(request.text("prefix"), request.text("continuation-token"), limit + 1);
    XmlWriter result = new XmlWriter("ListAllMyBucketsResult").begin("Buckets");
    found.stream()
        .limit(limit)
        .forEach(
            bucket ->
                result
                    .begin("Bucket")
                    .add("Name", bucket.path().name())
                    .add("CreationDate", Timestamps.xml(bucket.createdMillis()))
                    .end());
    result.end().addIfSet("Prefix", request.text("prefix"));
    if (found.size() > limit) {
      result.add("ContinuationToken", found.get(limit - 1).path().name());
    }
    return S3Response.of(result);
  }

  /** Accepts any location, since a cluster answers for every region. */
  static S3Response create(S3Call call) {
    byte[] document = RequestContent.document(call, ChecksumHeaders.sent(call.request()));
    if (document.length > 0) {
      for (XmlElement setting :
          XmlElement.parse(document, "CreateBucketConfiguration").children()) {
        if (!setting.name().equals("LocationConstraint") && !setting.children().isEmpty()) {
          throw S3Error.NOT_IMPLEMENTED.exception(
              "The bucket setting " + setting.name() + " is not implemented.");
        }
      }
    }
    call.store().buckets().create(call.bucket());
    return S3Response.ok().header("Location", "/" + PercentEncoding.encode(call.bucket().name()));
  }

  static S3Response head(S3Call call) {
    call.store().buckets().require(call.bucket());
    return S3Response.ok().header("x-amz-bucket-region", "us-east-1");
  }

  static S3Response delete(S3Call call) {
    call.store().buckets().delete(call.bucket());
    return S3Response.noContent();
  }

  /** Reports a setting that always has its default. */
  static S3Response emptySetting(S3Call call, String root) {
    call.store().buckets().require(call.bucket());
    return S3Response.of(new XmlWriter(root));
  }
}
