package io.leasefs.s3.store;

import io.leasefs.s3.checksum.Checksum;
import io.leasefs.s3.checksum.ChecksumAlgorithm;
import io.leasefs.s3.checksum.Digests;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.XmlElement;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The parts that a client asks to join, and what it expects of the result.
 *
 * @param size the expected size of the object
 */
public record PartList(List<Part> parts, Optional<Checksum> checksum, OptionalLong size) {
  private static final long MIN_PART_BYTES = 5 << 20;

  /** A part as the client knows it. The ETag has no quotes. */
  public record Part(int number, String etag, Optional<Checksum> checksum) {}

  public PartList {
    if (parts.isEmpty() || parts.size() > MultipartUploads.MAX_PARTS) {
      throw XmlElement.malformed("it must list 1 to " + MultipartUploads.MAX_PARTS + " parts");
    }
    for (int i = 1; i < parts.size(); i++) {
      if (parts.get(i).number() <= parts.get(i - 1).number()) {
        throw S3Error.INVALID_PART_ORDER.exception("The parts must be listed in ascending order.");
      }
    }
  }

  /** The ETag of the joined object, which identifies the content and order of its parts. */
  String etag() {
    MessageDigest md5 = Digests.md5();
    for (Part part : parts) {
      if (!part.etag().matches("[0-9a-f]{32}")) {
        throw invalid(part);
      }
      md5.update(HexFormat.of().parseHex(part.etag()));
    }
    return Digests.hex(md5.digest()) + "-" + parts.size();
  }

  /** Returns the listed parts. Fails if one is missing, different or too small. */
  List<StoredObject> select(Map<String, StoredObject> stored) {
    List<StoredObject> selected = new ArrayList<>();
    for (Part part : parts) {
      StoredObject found = stored.get(Upload.partName(part.number()));
      if (found == null
          || !found.metadata().etag().equals(part.etag())
          || (part.checksum().isPresent()
              && !part.checksum().equals(found.metadata().checksum()))) {
        throw invalid(part);
      }
      selected.add(found);
    }
    for (int i = 0; i < selected.size() - 1; i++) {
      if (selected.get(i).size() < MIN_PART_BYTES) {
        throw S3Error.ENTITY_TOO_SMALL.exception(
            "Part "
                + parts.get(i).number()
                + " is smaller than 5 MiB, which only the last part may be.");
      }
    }
    return selected;
  }

  /** Describes the object that the selected parts form. Fails if the client expects another. */
  ObjectMetadata describe(Upload upload, List<StoredObject> selected) {
    List<Long> sizes = selected.stream().map(StoredObject::size).toList();
    long total = sizes.stream().mapToLong(Long::longValue).sum();
    if (size.orElse(total) != total) {
      throw S3Error.INVALID_REQUEST.exception(
          "The parts have " + total + " bytes, not " + size.getAsLong() + ".");
    }
    Optional<Checksum> combined =
        upload.plan().algorithm().map(_ -> combine(selected, upload.plan().fullObject()));
    if (checksum.isPresent() && combined.isEmpty()) {
      combined = combineUndeclared(selected, checksum.get().algorithm());
    }
    Optional<Checksum> actual = combined;
    checksum.ifPresent(expected -> {
      if (actual
          .filter(it -> it.algorithm() == expected.algorithm() && it.matches(expected.value()))
          .isEmpty()) {
        throw S3Error.BAD_DIGEST.exception(
            "The " + expected.algorithm() + " of the object does not match its parts.");
      }
    });
    List<String> partChecksums =
        actual.isEmpty()
            ? List.of()
            : selected.stream()
                .map(part -> part.metadata().checksum().orElseThrow().value())
                .toList();
    return new ObjectMetadata(
        etag(),
        actual,
        upload.plan().headers(),
        PartSizes.of(sizes),
        upload.id(),
        partChecksums,
        upload.plan().tags());
  }

  /** A client may check a CRC of the whole object that it did not announce with the upload. */
  private static Optional<Checksum> combineUndeclared(
      List<StoredObject> selected, ChecksumAlgorithm algorithm) {
    boolean known =
        algorithm.isCombinable()
            && selected.stream()
                .allMatch(part ->
                    part.metadata()
                        .checksum()
                        .filter(it -> it.algorithm() == algorithm)
                        .isPresent());
    return known ? Optional.of(combine(selected, /* fullObject= */ true)) : Optional.empty();
  }

  private static Checksum combine(List<StoredObject> selected, boolean fullObject) {
    List<Checksum> checksums =
        selected.stream().map(part -> part.metadata().checksum().orElseThrow()).toList();
    if (!fullObject) {
      return Checksum.composite(checksums);
    }
    Checksum whole = checksums.getFirst();
    for (int i = 1; i < checksums.size(); i++) {
      whole = whole.append(checksums.get(i), selected.get(i).size());
    }
    return whole;
  }

  private static S3Exception invalid(Part part) {
    return S3Error.INVALID_PART.exception(
        "Part " + part.number() + " has not been uploaded with this ETag and checksum.");
  }
}
