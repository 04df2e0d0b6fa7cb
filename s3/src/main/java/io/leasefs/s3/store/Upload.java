package io.leasefs.s3.store;

import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.checksum.Checksum;
import io.leasefs.s3.checksum.ChecksumAlgorithm;
import io.leasefs.s3.protocol.PercentEncoding;
import io.leasefs.s3.protocol.Tags;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;

/**
 * A multipart upload in progress.
 *
 * @param directory holds the parts, and belongs to the identity that began the upload
 * @param headers those of the future object
 * @param algorithm the checksum that each part has
 * @param fullObject whether the object's checksum covers its bytes instead of its parts' checksums
 */
public record Upload(
    ObjectKey key,
    FileStatus directory,
    SortedMap<String, String> headers,
    Tags tags,
    Optional<ChecksumAlgorithm> algorithm,
    boolean fullObject) {
  /** Returns empty if the entry is not the directory of an upload. */
  static Optional<Upload> of(Bucket bucket, FileStatus directory) {
    return S3Attributes.upload(directory)
        .filter(_ -> StagingName.isId(StagingName.idOf(directory)))
        .map(
            fields ->
                new Upload(
                    new ObjectKey(bucket, PercentEncoding.decode(fields.get("key"))),
                    directory,
                    fields.headers(),
                    S3Attributes.parseTags(fields.get("tags")),
                    Optional.of(fields.get("algorithm"))
                        .filter(name -> !name.isEmpty())
                        .map(ChecksumAlgorithm::parse),
                    fields.get("type").equals(Checksum.FULL_OBJECT)));
  }

  /**
   * Only parts of one durability can be joined, so it is fixed when the upload begins. Returns
   * empty if the entry is not the directory of an upload.
   */
  static Optional<Durability> durabilityOfParts(FileStatus directory) {
    return S3Attributes.upload(directory)
        .map(
            fields ->
                fields.get("durability").equals(Durability.SYNCED.name())
                    ? Durability.SYNCED
                    : Durability.REPLICATED);
  }

  static Fields toFields(
      ObjectKey key,
      SortedMap<String, String> headers,
      Tags tags,
      Optional<ChecksumAlgorithm> algorithm,
      boolean fullObject,
      Durability durability) {
    return new Fields()
        .put("durability", durability.name())
        .put("key", PercentEncoding.encodePath(key.text()))
        .putHeaders(headers)
        .put("tags", tags.toHeader())
        .put("algorithm", algorithm.map(Enum::name).orElse(""))
        .put("type", checksumType(algorithm, fullObject));
  }

  /** The value of x-amz-checksum-type; empty without an algorithm. */
  public String checksumType() {
    return checksumType(algorithm, fullObject);
  }

  private static String checksumType(Optional<ChecksumAlgorithm> algorithm, boolean fullObject) {
    return algorithm.map(_ -> fullObject ? Checksum.FULL_OBJECT : Checksum.COMPOSITE).orElse("");
  }

  public String id() {
    return StagingName.idOf(directory);
  }

  String path() {
    return directory.path().text();
  }

  /** The names of parts sort by number. */
  static String partName(int number) {
    return String.format(Locale.ROOT, "%05d", number);
  }
}
