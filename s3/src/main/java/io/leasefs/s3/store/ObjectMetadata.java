package io.leasefs.s3.store;

import com.google.common.base.Splitter;
import io.leasefs.s3.checksum.Checksum;
import io.leasefs.s3.checksum.ChecksumAlgorithm;
import io.leasefs.s3.protocol.Tags;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * What S3 knows about an object beyond its file's status.
 *
 * @param etag without quotes
 * @param headers the content headers and user metadata, by lower-case name
 * @param uploadId the multipart upload that created the object, or empty
 * @param partChecksums the value of each part's checksum; empty if they are unknown
 * @param tags are stored apart from the rest, and survive changes of the content
 */
public record ObjectMetadata(
    String etag,
    Optional<Checksum> checksum,
    SortedMap<String, String> headers,
    PartSizes parts,
    String uploadId,
    List<String> partChecksums,
    Tags tags) {
  /** Leaves room for tags that are added later. */
  private static final int MAX_BYTES_WITH_PARTS = 6 << 10;

  /** The metadata of an object that was not uploaded in parts. */
  public ObjectMetadata(
      String etag, Optional<Checksum> checksum, SortedMap<String, String> headers) {
    this(etag, checksum, headers, PartSizes.NONE, "", List.of(), Tags.NONE);
  }

  ObjectMetadata withEtag(String replacement) {
    return new ObjectMetadata(replacement, checksum, headers, parts, uploadId, partChecksums, tags);
  }

  public ObjectMetadata withHeaders(SortedMap<String, String> replacement) {
    return new ObjectMetadata(etag, checksum, replacement, parts, uploadId, partChecksums, tags);
  }

  public ObjectMetadata withTags(Tags replacement) {
    return new ObjectMetadata(etag, checksum, headers, parts, uploadId, partChecksums, replacement);
  }

  /** The checksum of a part, counted from 1, if it is known. */
  public Optional<Checksum> partChecksum(int number) {
    return checksum
        .filter(_ -> number <= partChecksums.size())
        .map(whole -> new Checksum(whole.algorithm(), partChecksums.get(number - 1)));
  }

  /** Returns the fields to store for a file with this content. */
  Fields toFields(String contentStamp) {
    Fields fields =
        new Fields()
            .put("content", contentStamp)
            .put("etag", etag)
            .put("parts", parts.text())
            .put("upload", uploadId)
            .putHeaders(headers);
    checksum.ifPresent(present -> fields.put(present.algorithm().name(), present.value()));
    String ofParts = String.join(",", partChecksums);
    if (!ofParts.isEmpty()
        && fields.encode().length + ofParts.length() + tags.toHeader().length()
            <= MAX_BYTES_WITH_PARTS) {
      fields.put("part-checksums", ofParts);
    }
    return fields;
  }

  /** Returns empty if the fields describe other content, because the file has been modified. */
  static Optional<ObjectMetadata> fromFields(Fields fields, String contentStamp) {
    if (!fields.get("content").equals(contentStamp)) {
      return Optional.empty();
    }
    Optional<Checksum> checksum =
        Arrays.stream(ChecksumAlgorithm.values())
            .map(algorithm -> new Checksum(algorithm, fields.get(algorithm.name())))
            .filter(candidate -> !candidate.value().isEmpty())
            .findFirst();
    return Optional.of(
        new ObjectMetadata(
            fields.get("etag"),
            checksum,
            fields.headers(),
            new PartSizes(fields.get("parts")),
            fields.get("upload"),
            Splitter.on(',').omitEmptyStrings().splitToList(fields.get("part-checksums")),
            Tags.NONE));
  }
}
