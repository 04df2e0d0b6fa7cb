package io.leasefs.s3.api;

import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import io.leasefs.s3.checksum.Checksum;
import io.leasefs.s3.checksum.ChecksumAlgorithm;
import io.leasefs.s3.protocol.ByteRange;
import io.leasefs.s3.protocol.EntityTags;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.Tags;
import io.leasefs.s3.protocol.Timestamps;
import io.leasefs.s3.protocol.XmlElement;
import io.leasefs.s3.protocol.XmlWriter;
import io.leasefs.s3.store.Content;
import io.leasefs.s3.store.MultipartUploads;
import io.leasefs.s3.store.ObjectAcl;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.OpenObject;
import io.leasefs.s3.store.PartList;
import io.leasefs.s3.store.StoredObject;
import io.leasefs.s3.store.Upload;
import io.leasefs.s3.store.WriteCondition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** The operations of one multipart upload. */
final class MultipartOperations {
  private static final int MAX_LISTED_PARTS = 1000;

  /** Some clients send a part as ListParts has described it. Its ETag implies the rest. */
  private static final String[] PART_ELEMENTS =
      Stream.concat(
              Stream.of("PartNumber", "ETag", "Size", "LastModified"),
              Stream.of(ChecksumAlgorithm.values()).map(ChecksumAlgorithm::xmlName))
          .toArray(String[]::new);

  private MultipartOperations() {}

  static S3Response create(S3Call call) {
    S3Request request = call.request();
    Optional<ChecksumAlgorithm> algorithm = ChecksumHeaders.requested(request);
    ObjectKey key = call.key();
    String ownPrefix = call.ownPrefix();
    Upload.Plan plan =
        new Upload.Plan(
            ObjectHeaders.of(request),
            TagOperations.sent(call),
            LockHeaders.sent(call),
            ObjectAcl.of(request),
            algorithm,
            isFullObject(request, algorithm));
    Upload upload = call.store().uploads().create(key, ownPrefix, plan);
    S3Response response =
        S3Response.of(begin("InitiateMultipartUploadResult", call).add("UploadId", upload.id()));
    algorithm.ifPresent(used ->
        response
            .header(ChecksumHeaders.ALGORITHM, used)
            .header(ChecksumHeaders.TYPE, plan.checksumType()));
    return response;
  }

  private static boolean isFullObject(S3Request request, Optional<ChecksumAlgorithm> algorithm) {
    String type =
        request
            .header(ChecksumHeaders.TYPE)
            .orElse(
                algorithm.equals(Optional.of(ChecksumAlgorithm.CRC64NVME))
                    ? Checksum.FULL_OBJECT
                    : Checksum.COMPOSITE);
    boolean fullObject = type.equals(Checksum.FULL_OBJECT);
    if (fullObject
        ? algorithm.filter(ChecksumAlgorithm::isCombinable).isEmpty()
        : !type.equals(Checksum.COMPOSITE)) {
      throw S3Error.INVALID_REQUEST.exception(
          ChecksumHeaders.TYPE + " must be COMPOSITE, or FULL_OBJECT with a CRC.");
    }
    return fullObject;
  }

  static S3Response putPart(S3Call call) {
    int number = partNumber(call.request());
    Upload upload = uploadToExtend(call);
    StoredObject part =
        call.store().uploads().putPart(upload, number, RequestContent.ofPart(call, upload));
    S3Response response = S3Response.ok().header("ETag", part.quotedEtag());
    part.metadata()
        .checksum()
        .ifPresent(checksum -> response.header(checksum.algorithm().header(), checksum.value()));
    return response;
  }

  static S3Response copyPart(S3Call call) {
    int number = partNumber(call.request());
    Upload upload = uploadToExtend(call);
    try (OpenObject source = CopySource.open(call)) {
      long size = source.object().size();
      ByteRange range =
          call.request()
              .header(CopySource.HEADER + "-range")
              .map(header -> ByteRange.ofCopySource(header, size))
              .orElse(new ByteRange(0, size));
      Content content =
          CopySource.content(
              source, range, upload.plan().algorithm(), Collections.emptySortedMap(), Tags.NONE);
      StoredObject part = call.store().uploads().putPart(upload, number, content);
      XmlWriter xml = ChecksumHeaders.add(WriteOperations.copied("CopyPartResult", part), part);
      return VersionOperations.withSourceVersion(S3Response.of(xml), call, source.object());
    }
  }

  static S3Response listParts(S3Call call) {
    int limit = Math.min(call.request().number("max-parts", MAX_LISTED_PARTS), MAX_LISTED_PARTS);
    int marker = call.request().number("part-number-marker", 0);
    Upload upload = upload(call);
    List<StoredObject> parts = call.store().uploads().parts(upload, marker, limit + 1);
    XmlWriter xml =
        describe(begin("ListPartsResult", call).add("UploadId", upload.id()), upload)
            .add("PartNumberMarker", marker)
            .add("MaxParts", limit)
            .add("IsTruncated", limit > 0 && parts.size() > limit);
    int last = marker;
    for (StoredObject part : parts.subList(0, Math.min(limit, parts.size()))) {
      last = Integer.parseInt(part.key());
      xml.begin("Part")
          .add("PartNumber", last)
          .add("LastModified", Timestamps.xml(part.status().modifiedMillis()))
          .add("ETag", part.quotedEtag())
          .add("Size", part.size());
      ChecksumHeaders.add(xml, part).end();
    }
    return S3Response.of(xml.add("NextPartNumberMarker", last));
  }

  /** Adds what the listings of parts and of uploads both say about an upload. */
  static XmlWriter describe(XmlWriter xml, Upload upload) {
    return Owners.add(xml, upload)
        .add("StorageClass", "STANDARD")
        .addIfSet("ChecksumAlgorithm", upload.plan().algorithm().map(Enum::name).orElse(""))
        .addIfSet("ChecksumType", upload.plan().checksumType());
  }

  static S3Response complete(S3Call call) {
    S3Request request = call.request();
    // Here the checksum header describes the object, not the body.
    XmlElement document =
        XmlElement.parse(
            RequestContent.document(call, Optional.empty()), "CompleteMultipartUpload");
    PartList parts =
        new PartList(parts(document), ChecksumHeaders.sent(request), objectSize(request));
    StoredObject object =
        call.store()
            .uploads()
            .complete(call.key(), request.text("uploadId"), parts, WriteCondition.of(request));
    XmlWriter xml =
        begin("CompleteMultipartUploadResult", call)
            .add("Location", call.origin() + request.rawPath())
            .add("ETag", object.quotedEtag());
    return call.withStored(S3Response.of(ChecksumHeaders.addWithType(xml, object)), object);
  }

  /** A client that has sent a part again may list it twice in a row. The later entry counts. */
  private static List<PartList.Part> parts(XmlElement document) {
    List<PartList.Part> parts = new ArrayList<>();
    for (XmlElement element : document.only("Part").children()) {
      PartList.Part part = part(element);
      if (!parts.isEmpty() && parts.getLast().number() == part.number()) {
        parts.removeLast();
      }
      parts.add(part);
    }
    return parts;
  }

  private static PartList.Part part(XmlElement element) {
    element.onlyValues(PART_ELEMENTS);
    Integer number = Ints.tryParse(element.require("PartNumber").strip());
    if (number == null) {
      throw XmlElement.malformed("a PartNumber is not an integer");
    }
    return new PartList.Part(
        number, EntityTags.unquote(element.require("ETag")), ChecksumHeaders.in(element));
  }

  private static OptionalLong objectSize(S3Request request) {
    Optional<String> text = request.header("x-amz-mp-object-size");
    Long size = Longs.tryParse(text.orElse("0"));
    if (size == null) {
      throw S3Error.INVALID_ARGUMENT.exception("x-amz-mp-object-size must be an integer.");
    }
    return text.isPresent() ? OptionalLong.of(size) : OptionalLong.empty();
  }

  static S3Response abort(S3Call call) {
    call.store().uploads().abort(upload(call));
    return S3Response.noContent();
  }

  static int partNumber(S3Request request) {
    int number = request.number("partNumber", 0);
    if (number < 1 || number > MultipartUploads.MAX_PARTS) {
      throw S3Error.INVALID_ARGUMENT.exception(
          "partNumber must be 1 to " + MultipartUploads.MAX_PARTS + ".");
    }
    return number;
  }

  private static Upload uploadToExtend(S3Call call) {
    return call.store().uploads().moveInto(call.ownPrefix(), upload(call));
  }

  private static Upload upload(S3Call call) {
    return call.store().uploads().require(call.key(), call.request().text("uploadId"));
  }

  private static XmlWriter begin(String root, S3Call call) {
    return new XmlWriter(root)
        .add("Bucket", call.request().bucket())
        .add("Key", call.request().key());
  }
}
