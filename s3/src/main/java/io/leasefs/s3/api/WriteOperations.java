package io.leasefs.s3.api;

import io.leasefs.s3.access.Authorizer;
import io.leasefs.s3.checksum.Checksum;
import io.leasefs.s3.checksum.ChecksumAlgorithm;
import io.leasefs.s3.protocol.ByteRange;
import io.leasefs.s3.protocol.EntityTags;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.Timestamps;
import io.leasefs.s3.protocol.XmlWriter;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.ObjectMetadata;
import io.leasefs.s3.store.OpenObject;
import io.leasefs.s3.store.StoredObject;
import io.leasefs.s3.store.WriteCondition;
import java.util.Optional;

/** PutObject and CopyObject. */
final class WriteOperations {
  private WriteOperations() {}

  static S3Response put(S3Call call) {
    if (call.access().isAboveOwnDirectory(call.key())) {
      return skipDirectory(call);
    }
    StoredObject object =
        call.store().put(call.key(), RequestContent.ofObject(call), conditionOf(call));
    return call.withStored(
        ChecksumHeaders.add(S3Response.ok().header("ETag", object.quotedEtag()), object), object);
  }

  /** The directory appears with the first object below it. Its metadata is not the caller's. */
  private static S3Response skipDirectory(S3Call call) {
    RequestContent content = RequestContent.ofPlainBytes(call);
    if (!WriteCondition.of(call.request()).isNone() || content.read(new byte[1]) > 0) {
      throw Authorizer.denied();
    }
    call.store().buckets().require(call.bucket());
    return S3Response.ok().header("ETag", EntityTags.quote(content.verify().etag()));
  }

  static S3Response copy(S3Call call) {
    S3Request request = call.request();
    ObjectKey from = CopySource.key(call);
    boolean replacesHeaders = replaces(request, "x-amz-metadata-directive");
    boolean replacesTags = replaces(request, "x-amz-tagging-directive");
    Optional<ChecksumAlgorithm> algorithm = ChecksumHeaders.requested(request);
    try (OpenObject open = CopySource.open(call)) {
      StoredObject source = open.object();

      if (from.equals(call.key()) && !replacesHeaders && !replacesTags && algorithm.isEmpty()) {
        throw S3Error.INVALID_REQUEST.exception(
            "Copying an object to itself requires new metadata or a new checksum.");
      }
      ObjectMetadata metadata =
          source
              .metadata()
              .withHeaders(
                  replacesHeaders ? ObjectHeaders.of(request) : source.metadata().headers())
              .withTags(
                  replacesTags
                      ? TagOperations.sent(call)
                      : TagOperations.permitted(call, CopySource.tags(call, source)));
      WriteCondition condition = conditionOf(call);
      boolean needsChecksum =
          algorithm.isPresent() && !algorithm.equals(metadata.checksum().map(Checksum::algorithm));
      StoredObject copy =
          needsChecksum || source.size() == 0
              ? call.store()
                  .put(
                      call.key(),
                      CopySource.content(
                          open,
                          new ByteRange(0, source.size()),
                          algorithm.or(() -> metadata.checksum().map(Checksum::algorithm)),
                          metadata.headers(),
                          metadata.tags()),
                      condition)
              : call.store().copy(open, call.key(), call.ownPrefix(), metadata, condition);
      S3Response response =
          S3Response.of(ChecksumHeaders.addWithType(copied("CopyObjectResult", copy), copy));
      return call.withStored(VersionOperations.withSourceVersion(response, call, source), copy);
    }
  }

  private static WriteCondition conditionOf(S3Call call) {
    return WriteCondition.of(call.request()).withLock(LockHeaders.sent(call));
  }

  static XmlWriter copied(String root, StoredObject copy) {
    return new XmlWriter(root)
        .add("ETag", copy.quotedEtag())
        .add("LastModified", Timestamps.xml(copy.lastModifiedMillis()));
  }

  private static boolean replaces(S3Request request, String directive) {
    return switch (request.header(directive).orElse("COPY")) {
      case "COPY" -> false;
      case "REPLACE" -> true;
      default -> throw S3Error.INVALID_ARGUMENT.exception(directive + " must be COPY or REPLACE.");
    };
  }
}
