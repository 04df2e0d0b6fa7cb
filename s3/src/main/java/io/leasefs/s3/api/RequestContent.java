package io.leasefs.s3.api;

import io.leasefs.s3.auth.Payload;
import io.leasefs.s3.checksum.Checksum;
import io.leasefs.s3.checksum.ChecksumAlgorithm;
import io.leasefs.s3.checksum.Digests;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.Tags;
import io.leasefs.s3.protocol.XmlElement;
import io.leasefs.s3.store.Content;
import io.leasefs.s3.store.ObjectMetadata;
import io.leasefs.s3.store.Upload;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.stream.Stream;

/** The body of a request, checked against its length, its signed hash and its checksums. */
final class RequestContent implements Content {
  static final long MAX_OBJECT_BYTES = 5L << 30;

  private final Payload payload;
  private final long maxBytes;
  private final Optional<byte[]> expectedMd5;
  private final Optional<Checksum> expectedChecksum;
  private final boolean hasTrailer;
  private final ContentDigests digests;
  private final Optional<MessageDigest> sha256;
  private final SortedMap<String, String> headers;
  private Tags tags = Tags.NONE;
  private long received;

  private RequestContent(
      S3Call call,
      long maxBytes,
      Optional<Checksum> expected,
      Optional<ChecksumAlgorithm> required,
      SortedMap<String, String> headers) {
    Optional<ChecksumAlgorithm> trailer = ChecksumHeaders.inTrailer(call.request());
    List<ChecksumAlgorithm> algorithms =
        Stream.of(expected.map(Checksum::algorithm), trailer, required)
            .flatMap(Optional::stream)
            .distinct()
            .toList();
    if (algorithms.size() > 1 || (expected.isPresent() && trailer.isPresent())) {
      throw S3Error.INVALID_REQUEST.exception(
          "The request must have one checksum, with the algorithm of its upload.");
    }
    this.payload = call.payload();
    this.maxBytes = maxBytes;
    this.expectedMd5 = call.request().header("content-md5").map(RequestContent::parseMd5);
    this.expectedChecksum = expected;
    this.hasTrailer = trailer.isPresent();
    this.digests = new ContentDigests(algorithms.stream().findFirst());
    this.sha256 = payload.sha256().map(_ -> Digests.sha256());
    this.headers = headers;
    checkSize(payload.length().orElse(0));
  }

  static RequestContent ofObject(S3Call call) {
    RequestContent content = ofBytes(call, Optional.empty(), ObjectHeaders.of(call.request()));
    content.tags = TagOperations.sent(call);
    return content;
  }

  /** Ignores the metadata and tags that the request has. */
  static RequestContent ofPlainBytes(S3Call call) {
    return ofBytes(call, Optional.empty(), Collections.emptySortedMap());
  }

  static RequestContent ofPart(S3Call call, Upload upload) {
    return ofBytes(call, upload.plan().algorithm(), Collections.emptySortedMap());
  }

  private static RequestContent ofBytes(
      S3Call call, Optional<ChecksumAlgorithm> required, SortedMap<String, String> headers) {
    if (call.request().header("content-length").isEmpty()
        && call.request().header("transfer-encoding").isEmpty()) {
      throw S3Error.MISSING_CONTENT_LENGTH.exception("The header Content-Length is missing.");
    }
    return new RequestContent(
        call, MAX_OBJECT_BYTES, ChecksumHeaders.sent(call.request()), required, headers);
  }

  /** Reads, verifies and parses an XML body. */
  static XmlElement xml(S3Call call, String root) {
    return XmlElement.parse(document(call), root);
  }

  static byte[] document(S3Call call) {
    return document(call, ChecksumHeaders.sent(call.request()));
  }

  /** Reads and verifies an XML body, which {@code checksum} covers if it is present. */
  static byte[] document(S3Call call, Optional<Checksum> checksum) {
    RequestContent content =
        new RequestContent(
            call, XmlElement.MAX_BYTES, checksum, Optional.empty(), Collections.emptySortedMap());
    ByteArrayOutputStream document = new ByteArrayOutputStream();
    byte[] buffer = new byte[8192];
    for (int count = content.read(buffer); count > 0; count = content.read(buffer)) {
      document.write(buffer, 0, count);
    }
    content.verify();
    return document.toByteArray();
  }

  private static byte[] parseMd5(String text) {
    if (!text.matches("[A-Za-z0-9+/]{22}==")) {
      throw S3Error.INVALID_DIGEST.exception("Content-MD5 must be 16 bytes in Base64.");
    }
    return Base64.getDecoder().decode(text);
  }

  @Override
  public OptionalLong length() {
    return payload.length();
  }

  @Override
  public int read(byte[] buffer) {
    int count;
    try {
      count = payload.content().readNBytes(buffer, 0, buffer.length);
    } catch (IOException e) {
      throw S3Error.INCOMPLETE_BODY.exception("The request ended before its body was complete.");
    }
    received += count;
    checkSize(received);
    long declared = payload.length().orElse(received);
    if (received > declared || (count < buffer.length && received < declared)) {
      throw S3Error.INCOMPLETE_BODY.exception(
          "The body does not have the declared " + declared + " bytes.");
    }
    digests.update(buffer, count);
    sha256.ifPresent(digest -> digest.update(buffer, 0, count));
    return count;
  }

  private void checkSize(long bytes) {
    if (bytes > maxBytes) {
      S3Error error =
          maxBytes == MAX_OBJECT_BYTES
              ? S3Error.ENTITY_TOO_LARGE
              : S3Error.MAX_MESSAGE_LENGTH_EXCEEDED;
      throw error.exception("The body of this request has at most " + maxBytes + " bytes.");
    }
  }

  @Override
  public ObjectMetadata verify() {
    if (!sha256.map(digest -> Digests.hex(digest.digest())).equals(payload.sha256())) {
      throw S3Error.SHA256_MISMATCH.exception("The body does not match x-amz-content-sha256.");
    }
    ObjectMetadata metadata = digests.finish(headers).withTags(tags);
    if (expectedMd5.filter(md5 -> !Digests.hex(md5).equals(metadata.etag())).isPresent()) {
      throw S3Error.BAD_DIGEST.exception("The body does not match Content-MD5.");
    }
    if (payload.trailers().size() != (hasTrailer ? 1 : 0)) {
      throw S3Error.INVALID_REQUEST.exception(
          "The trailer is not the one that x-amz-trailer announces.");
    }
    metadata.checksum().ifPresent(this::verifyChecksum);
    return metadata;
  }

  private void verifyChecksum(Checksum actual) {
    String header = actual.algorithm().header();
    String expected =
        hasTrailer ? payload.trailers().get(header) : expectedChecksum.orElse(actual).value();
    if (!actual.value().equals(expected)) {
      throw S3Error.BAD_DIGEST.exception("The body does not match " + header + ".");
    }
  }
}
