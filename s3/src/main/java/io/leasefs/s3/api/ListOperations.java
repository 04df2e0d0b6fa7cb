package io.leasefs.s3.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.VersionId;
import io.leasefs.s3.protocol.PercentEncoding;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.Timestamps;
import io.leasefs.s3.protocol.XmlWriter;
import io.leasefs.s3.store.ObjectListing;
import io.leasefs.s3.store.StoredObject;
import io.leasefs.s3.store.Upload;
import io.leasefs.s3.store.UploadListing;
import io.leasefs.s3.store.VersionListing;
import io.leasefs.s3.store.VersionMarker;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** The four listings of a bucket. An instance answers one request. */
final class ListOperations {
  private static final Pattern MUST_ENCODE = Pattern.compile("[%+\\p{Cntrl}&&[^\t\n\r]]");

  private final S3Call call;
  private final S3Request request;
  private final String encoding;

  ListOperations(S3Call call) {
    this.call = call;
    this.request = call.request();
    this.encoding = request.text("encoding-type");
    if (!encoding.isEmpty() && !encoding.equals("url")) {
      throw S3Error.INVALID_ARGUMENT.exception("encoding-type must be 'url'.");
    }
  }

  S3Response objects() {
    ObjectListing.Query query = query(request.text("marker"), "max-keys");
    ObjectListing page = call.store().list(call.bucket(), query);
    XmlWriter xml =
        begin("ListBucketResult", query, page.isTruncated(), encodeSparingly(query.prefix()))
            .add("Marker", encode(query.marker()))
            .addIfSet("NextMarker", encode(page.next()));
    page.objects()
        .forEach(object -> addObject(xml.begin("Contents"), object, /* withOwner= */ true).end());
    return finish(xml, page.commonPrefixes());
  }

  S3Response objectsV2() {
    if (!request.text("list-type").equals("2")) {
      throw S3Error.INVALID_ARGUMENT.exception("list-type must be 2.");
    }
    String token = request.text("continuation-token");
    ObjectListing.Query query =
        query(token.isEmpty() ? request.text("start-after") : markerOf(token), "max-keys");
    ObjectListing page = call.store().list(call.bucket(), query);
    XmlWriter xml =
        begin("ListBucketResult", query, page.isTruncated(), encode(query.prefix()))
            .add("KeyCount", page.objects().size() + page.commonPrefixes().size())
            .addIfSet("StartAfter", encode(request.text("start-after")))
            .addIfSet(
                "NextContinuationToken",
                Base64.getUrlEncoder()
                    .withoutPadding()
                    .encodeToString(page.next().getBytes(UTF_8)));
    request.parameter("continuation-token").ifPresent(sent -> xml.add("ContinuationToken", sent));
    boolean withOwner = request.text("fetch-owner").equalsIgnoreCase("true");
    page.objects().forEach(object -> addObject(xml.begin("Contents"), object, withOwner).end());
    return finish(xml, page.commonPrefixes());
  }

  S3Response versions() {
    ObjectListing.Query query = query(request.text("key-marker"), "max-keys");
    VersionListing page =
        call.access().view(call.bucket()).isVersioned()
            ? call.store().listVersions(call.bucket(), query, versionMarker(query))
            : VersionListing.of(call.store().list(call.bucket(), query));
    XmlWriter xml =
        begin("ListVersionsResult", query, page.truncated(), encode(query.prefix()))
            .add("KeyMarker", encode(query.marker()))
            .add("VersionIdMarker", request.text("version-id-marker"));
    page.next()
        .ifPresent(next ->
            xml.add("NextKeyMarker", encode(page.items().getLast().key()))
                .add("NextVersionIdMarker", next.text()));
    List<String> commonPrefixes = new ArrayList<>();
    for (VersionListing.Item item : page.items()) {
      switch (item) {
        case VersionListing.Version version when version.object().isUnfinished() -> {}
        case VersionListing.Version(StoredObject object, VersionId id, boolean latest) ->
            addObject(xml.begin("Version"), object, /* withOwner= */ true)
                .add("VersionId", id.text())
                .add("IsLatest", latest)
                .end();
        case VersionListing.Marker(String key, ObjectVersion marker) ->
            Owners.add(
                    xml.begin("DeleteMarker").add("Key", encode(key)),
                    "Owner",
                    marker.status().owner())
                .add("LastModified", Timestamps.xml(marker.status().modifiedMillis()))
                .add("VersionId", marker.id().text())
                .add("IsLatest", marker.latest())
                .end();
        case VersionListing.Prefix(String prefix) -> commonPrefixes.add(prefix);
      }
    }
    return finish(xml, commonPrefixes);
  }

  private VersionMarker versionMarker(ObjectListing.Query query) {
    Optional<String> marker = request.parameter("version-id-marker").filter(id -> !id.isEmpty());
    if (marker.isPresent() && query.marker().isEmpty()) {
      throw S3Error.INVALID_ARGUMENT.exception("version-id-marker needs a key-marker.");
    }
    return marker
        .map(text -> VersionMarker.parse(text, VersionOperations::parse))
        .orElse(VersionMarker.END_OF_KEY);
  }

  S3Response uploads() {
    ObjectListing.Query query = query(request.text("key-marker"), "max-uploads");
    UploadListing page =
        call.store().uploads().list(call.bucket(), query, request.text("upload-id-marker"));
    XmlWriter xml =
        addQuery(new XmlWriter("ListMultipartUploadsResult").add("Bucket", request.bucket()), query)
            .add("Prefix", encode(query.prefix()))
            .add("MaxUploads", query.maxKeys())
            .add("IsTruncated", !page.nextKey().isEmpty())
            .add("KeyMarker", encode(query.marker()))
            .add("UploadIdMarker", request.text("upload-id-marker"))
            .add("NextKeyMarker", encode(page.nextKey()))
            .add("NextUploadIdMarker", page.nextId());
    for (Upload upload : page.uploads()) {
      xml.begin("Upload").add("Key", encode(upload.key().text())).add("UploadId", upload.id());
      MultipartOperations.describe(xml, upload)
          .add("Initiated", Timestamps.xml(upload.directory().createdMillis()))
          .end();
    }
    return finish(xml, page.commonPrefixes());
  }

  private ObjectListing.Query query(String marker, String limit) {
    int maxKeys = Math.min(request.number(limit, ObjectListing.MAX_KEYS), ObjectListing.MAX_KEYS);
    return new ObjectListing.Query(
        request.text("prefix"), request.text("delimiter"), marker, maxKeys);
  }

  private static String markerOf(String token) {
    try {
      return UTF_8
          .newDecoder()
          .decode(ByteBuffer.wrap(Base64.getUrlDecoder().decode(token)))
          .toString();
    } catch (IllegalArgumentException | CharacterCodingException e) {
      throw S3Error.INVALID_ARGUMENT.exception("The continuation token is not valid.");
    }
  }

  private XmlWriter begin(
      String root, ObjectListing.Query query, boolean truncated, String prefix) {
    return addQuery(new XmlWriter(root).add("Name", request.bucket()), query)
        .add("Prefix", prefix)
        .add("MaxKeys", query.maxKeys())
        .add("IsTruncated", truncated);
  }

  private XmlWriter addQuery(XmlWriter xml, ObjectListing.Query query) {
    return xml.addIfSet("Delimiter", encode(query.delimiter())).addIfSet("EncodingType", encoding);
  }

  private XmlWriter addObject(XmlWriter xml, StoredObject object, boolean withOwner) {
    xml.add("Key", encode(object.key()))
        .add("LastModified", Timestamps.xml(object.lastModifiedMillis()))
        .add("ETag", object.quotedEtag())
        .add("Size", object.size())
        .add("StorageClass", "STANDARD");
    object
        .metadata()
        .checksum()
        .ifPresent(checksum ->
            xml.add("ChecksumAlgorithm", checksum.algorithm())
                .add("ChecksumType", checksum.type()));
    if (withOwner) {
      Owners.add(xml, "Owner", object.status().owner());
    }
    return xml;
  }

  private S3Response finish(XmlWriter xml, List<String> commonPrefixes) {
    commonPrefixes.forEach(
        prefix -> xml.begin("CommonPrefixes").add("Prefix", encode(prefix)).end());
    return S3Response.of(xml);
  }

  /** Some SDKs decode the Prefix of a version 1 listing and others do not. */
  private String encodeSparingly(String text) {
    return MUST_ENCODE.matcher(text).replaceAll(match -> encode(match.group()));
  }

  private String encode(String text) {
    return encoding.isEmpty() ? text : PercentEncoding.encodePath(text);
  }
}
