package io.leasefs.s3.store;

import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.checksum.Checksum;
import io.leasefs.s3.checksum.ChecksumAlgorithm;
import io.leasefs.s3.protocol.PercentEncoding;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;

/**
 * A multipart upload in progress.
 *
 * @param headers those of the future object
 * @param algorithm the checksum that each part has
 * @param fullObject whether the object's checksum covers its bytes instead of its parts' checksums
 */
public record Upload(
    ObjectKey key,
    String id,
    long initiatedMillis,
    SortedMap<String, String> headers,
    Optional<ChecksumAlgorithm> algorithm,
    boolean fullObject) {

  /** Returns empty if the entry is not the directory of an upload. */
  static Optional<Upload> of(Bucket bucket, FileStatus directory) {
    return S3Attributes.upload(directory)
        .map(
            fields ->
                new Upload(
                    new ObjectKey(bucket, PercentEncoding.decode(fields.get("key"))),
                    StagingName.idOf(directory),
                    directory.createdMillis(),
                    fields.headers(),
                    Optional.of(fields.get("algorithm"))
                        .filter(name -> !name.isEmpty())
                        .map(ChecksumAlgorithm::parse),
                    fields.get("type").equals(Checksum.FULL_OBJECT)));
  }

  Fields toFields() {
    return new Fields()
        .put("key", PercentEncoding.encodePath(key.text()))
        .putHeaders(headers)
        .put("algorithm", algorithm.map(Enum::name).orElse(""))
        .put("type", checksumType());
  }

  /** The value of x-amz-checksum-type; empty without an algorithm. */
  public String checksumType() {
    return algorithm.map(_ -> fullObject ? Checksum.FULL_OBJECT : Checksum.COMPOSITE).orElse("");
  }

  String path() {
    return StagingName.path(key.bucket(), id);
  }

  /** The names of parts sort by number. */
  static String partName(int number) {
    return String.format(Locale.ROOT, "%05d", number);
  }
}
