package io.leasefs.s3.api;

import io.leasefs.s3.checksum.Checksum;
import io.leasefs.s3.checksum.ChecksumAlgorithm;
import io.leasefs.s3.checksum.Digests;
import io.leasefs.s3.store.ObjectMetadata;
import java.security.MessageDigest;
import java.util.Optional;
import java.util.SortedMap;

/** Computes the ETag and the checksum of an object or part. */
final class ContentDigests {
  private final MessageDigest md5 = Digests.md5();
  private final Optional<ChecksumAlgorithm> algorithm;
  private final Optional<MessageDigest> checksum;

  ContentDigests(Optional<ChecksumAlgorithm> algorithm) {
    this.algorithm = algorithm;
    this.checksum = algorithm.map(ChecksumAlgorithm::newDigest);
  }

  void update(byte[] bytes, int count) {
    md5.update(bytes, 0, count);
    checksum.ifPresent(digest -> digest.update(bytes, 0, count));
  }

  ObjectMetadata finish(SortedMap<String, String> headers) {
    return new ObjectMetadata(
        Digests.hex(md5.digest()),
        checksum.map(digest -> Checksum.of(algorithm.orElseThrow(), digest.digest())),
        headers);
  }
}
