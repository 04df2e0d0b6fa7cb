package io.leasefs.s3.api;

import io.leasefs.s3.checksum.Checksum;
import io.leasefs.s3.checksum.ChecksumAlgorithm;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.XmlElement;
import io.leasefs.s3.protocol.XmlWriter;
import io.leasefs.s3.store.StoredObject;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Reads and writes the x-amz-checksum- headers and their XML counterparts. */
final class ChecksumHeaders {
  static final String ALGORITHM = "x-amz-checksum-algorithm";
  static final String TYPE = "x-amz-checksum-type";
  static final String MODE = "x-amz-checksum-mode";
  private static final Set<String> SETTINGS = Set.of(ALGORITHM, TYPE, MODE);

  private ChecksumHeaders() {}

  /** The checksum that a request sends in a header. */
  static Optional<Checksum> sent(S3Request request) {
    List<Checksum> sent =
        request.headersUnder(ChecksumAlgorithm.HEADER_PREFIX).entrySet().stream()
            .filter(header -> !SETTINGS.contains(header.getKey()))
            .map(header -> new Checksum(algorithmOf(header.getKey()), header.getValue()))
            .filter(checksum -> !isPlaceholder(request, checksum))
            .toList();
    if (sent.size() > 1) {
      throw S3Error.INVALID_REQUEST.exception("A request can have only one x-amz-checksum- value.");
    }
    return sent.stream().findFirst();
  }

  /** The SDK for JavaScript presigns a URL with the checksum of an empty body, whatever is sent. */
  private static boolean isPlaceholder(S3Request request, Checksum checksum) {
    ChecksumAlgorithm algorithm = checksum.algorithm();
    return request.text(algorithm.header()).equals(checksum.value())
        && checksum.equals(Checksum.of(algorithm, algorithm.newDigest().digest()));
  }

  /** The algorithm of the checksum that follows the body. */
  static Optional<ChecksumAlgorithm> inTrailer(S3Request request) {
    return request.header("x-amz-trailer").map(ChecksumHeaders::algorithmOf);
  }

  /** The algorithm that a copy or a multipart upload asks for. */
  static Optional<ChecksumAlgorithm> requested(S3Request request) {
    return request.header(ALGORITHM).map(ChecksumAlgorithm::parse);
  }

  private static ChecksumAlgorithm algorithmOf(String header) {
    return ChecksumAlgorithm.parse(header.substring(header.lastIndexOf('-') + 1));
  }

  static Optional<Checksum> in(XmlElement element) {
    return Arrays.stream(ChecksumAlgorithm.values())
        .flatMap(algorithm ->
            element.find(algorithm.xmlName()).map(value -> new Checksum(algorithm, value)).stream())
        .findFirst();
  }

  static S3Response add(S3Response response, StoredObject object) {
    return add(response, object, object.metadata().checksum());
  }

  /** Adds the checksum of the object or of one part, if it is known, with the object's type. */
  static S3Response add(S3Response response, StoredObject object, Optional<Checksum> checksum) {
    checksum.ifPresent(known ->
        response
            .header(known.algorithm().header(), known.value())
            .header(TYPE, object.metadata().checksum().orElseThrow().type()));
    return response;
  }

  static XmlWriter addWithType(XmlWriter xml, StoredObject object) {
    return add(xml, object)
        .addIfSet("ChecksumType", object.metadata().checksum().map(Checksum::type).orElse(""));
  }

  static XmlWriter add(XmlWriter xml, StoredObject object) {
    object
        .metadata()
        .checksum()
        .ifPresent(checksum -> xml.add(checksum.algorithm().xmlName(), checksum.value()));
    return xml;
  }
}
