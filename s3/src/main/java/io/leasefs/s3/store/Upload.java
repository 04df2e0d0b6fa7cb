package io.leasefs.s3.store;

import com.google.common.base.Enums;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.s3.checksum.Checksum;
import io.leasefs.s3.checksum.ChecksumAlgorithm;
import io.leasefs.s3.protocol.PercentEncoding;
import io.leasefs.s3.protocol.Tags;
import io.leasefs.s3.protocol.Timestamps;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;

/**
 * A multipart upload in progress.
 *
 * @param directory holds the parts, and belongs to the identity that began the upload
 */
public record Upload(ObjectKey key, FileStatus directory, Plan plan) {
  /**
   * What the first request has asked for.
   *
   * @param headers those of the future object
   * @param algorithm the checksum that each part has
   * @param fullObject whether the object's checksum covers its bytes instead of its parts'
   *     checksums
   */
  public record Plan(
      SortedMap<String, String> headers,
      Tags tags,
      ObjectLock lock,
      ObjectAcl acl,
      Optional<ChecksumAlgorithm> algorithm,
      boolean fullObject) {
    private static Plan of(Fields fields) {
      return new Plan(
          fields.headers(),
          S3Attributes.parseTags(fields.get("tags")),
          lockIn(fields),
          Enums.getIfPresent(ObjectAcl.class, fields.get("acl")).or(ObjectAcl.INHERITED),
          Optional.of(fields.get("algorithm"))
              .filter(name -> !name.isEmpty())
              .map(ChecksumAlgorithm::parse),
          fields.get("type").equals(Checksum.FULL_OBJECT));
    }

    Fields toFields(ObjectKey key, Durability durability) {
      return new Fields()
          .put("durability", durability.name())
          .put("key", PercentEncoding.encodePath(key.text()))
          .putHeaders(headers)
          .put("tags", tags.toHeader())
          .put("lock-mode", lock.retention().map(it -> it.mode().name()).orElse(""))
          .put("lock-until", lock.retention().map(it -> Timestamps.exactXml(it.until())).orElse(""))
          .put("legal-hold", lock.legalHold() ? "ON" : lock.holdReleased() ? "OFF" : "")
          .put("acl", acl.name())
          .put("algorithm", algorithm.map(Enum::name).orElse(""))
          .put("type", checksumType());
    }

    /** The value of x-amz-checksum-type; empty without an algorithm. */
    public String checksumType() {
      return algorithm.map(_ -> fullObject ? Checksum.FULL_OBJECT : Checksum.COMPOSITE).orElse("");
    }

    /** The lock of the object, without a retention that has ended during the upload. */
    ObjectLock lockAt(Instant now) {
      return new ObjectLock(
          lock.retention().filter(it -> it.until().isAfter(now)),
          lock.legalHold(),
          lock.holdReleased());
    }
  }

  /** Returns empty if the entry is not the directory of an upload. */
  static Optional<Upload> of(Bucket bucket, FileStatus directory) {
    return S3Attributes.upload(directory)
        .filter(_ -> StagingName.isId(StagingName.idOf(directory)))
        .map(fields ->
            new Upload(
                new ObjectKey(bucket, PercentEncoding.decode(fields.get("key"))),
                directory,
                Plan.of(fields)));
  }

  private static ObjectLock lockIn(Fields fields) {
    Optional<Retention> retention =
        Enums.getIfPresent(RetentionMode.class, fields.get("lock-mode"))
            .toJavaUtil()
            .flatMap(mode ->
                Timestamps.parseXml(fields.get("lock-until"))
                    .map(until -> new Retention(mode, until)));
    String hold = fields.get("legal-hold");
    return new ObjectLock(retention, hold.equals("ON"), hold.equals("OFF"));
  }

  /**
   * Only parts of one durability can be joined, so it is fixed when the upload begins. Returns
   * empty if the entry is not the directory of an upload.
   */
  static Optional<Durability> durabilityOfParts(FileStatus directory) {
    return S3Attributes.upload(directory)
        .map(fields ->
            Enums.getIfPresent(Durability.class, fields.get("durability")).or(Durability.ON_CLOSE));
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
