package io.leasefs.s3.api;

import com.google.common.base.Splitter;
import io.leasefs.s3.protocol.ByteRange;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.Timestamps;
import io.leasefs.s3.protocol.XmlWriter;
import io.leasefs.s3.store.ObjectMetadata;
import io.leasefs.s3.store.StoredObject;
import java.util.List;

/** GetObjectAttributes. */
final class AttributeOperations {
  private static final String HEADER = "x-amz-object-attributes";
  private static final List<String> KNOWN =
      List.of("ETag", "Checksum", "ObjectParts", "StorageClass", "ObjectSize");
  private static final int MAX_LISTED_PARTS = 1000;

  private AttributeOperations() {}

  static S3Response get(S3Call call) {
    List<String> wanted =
        Splitter.on(',').trimResults().splitToList(call.request().header(HEADER).orElse(""));
    if (!KNOWN.containsAll(wanted)) {
      throw S3Error.INVALID_ARGUMENT.exception(HEADER + " must list some of " + KNOWN + ".");
    }
    StoredObject object = call.store().stat(call.key());
    XmlWriter xml = new XmlWriter("GetObjectAttributesResponse");
    if (wanted.contains("ETag")) {
      xml.add("ETag", object.metadata().etag());
    }
    if (wanted.contains("Checksum") && object.metadata().checksum().isPresent()) {
      ChecksumHeaders.addWithType(xml.begin("Checksum"), object).end();
    }
    if (wanted.contains("ObjectParts")) {
      addParts(xml, call.request(), object.metadata());
    }
    if (wanted.contains("StorageClass")) {
      xml.add("StorageClass", "STANDARD");
    }
    if (wanted.contains("ObjectSize")) {
      xml.add("ObjectSize", object.size());
    }
    return VersionOperations.withVersion(S3Response.of(xml), call, object)
        .header("Last-Modified", Timestamps.http(object.lastModifiedMillis()));
  }

  private static void addParts(XmlWriter xml, S3Request request, ObjectMetadata metadata) {
    List<ByteRange> parts = metadata.parts().ranges();
    if (parts.isEmpty()) {
      return;
    }
    int limit = Math.min(number(request, "x-amz-max-parts", MAX_LISTED_PARTS), MAX_LISTED_PARTS);
    int marker = Math.min(number(request, "x-amz-part-number-marker", 0), parts.size());
    int last = Math.min(marker + limit, parts.size());
    xml.begin("ObjectParts")
        .add("PartsCount", parts.size())
        .add("PartNumberMarker", marker)
        .add("NextPartNumberMarker", last)
        .add("MaxParts", limit)
        .add("IsTruncated", limit > 0 && last < parts.size());
    for (int index = marker; index < last; index++) {
      xml.begin("Part").add("PartNumber", index + 1).add("Size", parts.get(index).length());
      metadata
          .partChecksum(index + 1)
          .ifPresent(part -> xml.add(part.algorithm().xmlName(), part.value()));
      xml.end();
    }
    xml.end();
  }

  private static int number(S3Request request, String header, int absent) {
    return request.header(header).map(text -> S3Request.nonNegative(header, text)).orElse(absent);
  }
}
