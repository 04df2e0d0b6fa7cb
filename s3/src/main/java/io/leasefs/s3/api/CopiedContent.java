package io.leasefs.s3.api;

import io.leasefs.s3.checksum.ChecksumAlgorithm;
import io.leasefs.s3.protocol.ByteRange;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.Tags;
import io.leasefs.s3.store.Content;
import io.leasefs.s3.store.ObjectMetadata;
import io.leasefs.s3.store.OpenObject;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;

/** A range of an existing object, for a copy whose ETag or checksum has to be computed. */
final class CopiedContent implements Content {
  private final S3Response.Body source;
  private final long length;
  private final ContentDigests digests;
  private final SortedMap<String, String> headers;
  private final Tags tags;
  private long copied;

  CopiedContent(
      OpenObject object,
      ByteRange range,
      Optional<ChecksumAlgorithm> algorithm,
      SortedMap<String, String> headers,
      Tags tags) {
    if (range.length() > RequestContent.MAX_OBJECT_BYTES) {
      throw S3Error.ENTITY_TOO_LARGE.exception(
          "A copy that has to read its source has at most 5 GiB.");
    }
    this.source = object.body(range);
    this.length = range.length();
    this.digests = new ContentDigests(algorithm);
    this.headers = headers;
    this.tags = tags;
  }

  @Override
  public OptionalLong length() {
    return OptionalLong.of(length);
  }

  @Override
  public int read(byte[] buffer) {
    int count = (int) Math.min(buffer.length, length - copied);
    source.fill(ByteBuffer.wrap(buffer, 0, count));
    digests.update(buffer, count);
    copied += count;
    return count;
  }

  @Override
  public ObjectMetadata verify() {
    return digests.finish(headers).withTags(tags);
  }
}
