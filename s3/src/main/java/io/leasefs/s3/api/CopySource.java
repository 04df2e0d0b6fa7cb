package io.leasefs.s3.api;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.s3.checksum.ChecksumAlgorithm;
import io.leasefs.s3.policy.Action;
import io.leasefs.s3.protocol.ByteRange;
import io.leasefs.s3.protocol.PercentEncoding;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.Tags;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.Content;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.ObjectStore;
import io.leasefs.s3.store.OpenObject;
import io.leasefs.s3.store.StoredObject;
import java.util.Optional;
import java.util.SortedMap;

/** Resolves the x-amz-copy-source headers. */
final class CopySource {
  static final String HEADER = "x-amz-copy-source";
  private static final String VERSION = "?versionId=";

  private CopySource() {}

  static ObjectKey key(S3Call call) {
    ObjectKey key = withoutVersion(call.request());
    return VersionOperations.key(key.bucket(), key.text(), version(call.request()), call.access());
  }

  private static Optional<String> version(S3Request request) {
    String source = request.header(HEADER).orElseThrow();
    int at = source.indexOf(VERSION);
    return at < 0 ? Optional.empty() : Optional.of(source.substring(at + VERSION.length()));
  }

  static ObjectKey withoutVersion(S3Request request) {
    // Some clients leave the UTF-8 bytes of the key unescaped.
    String source = new String(request.header(HEADER).orElseThrow().getBytes(ISO_8859_1), UTF_8);
    int version = source.indexOf(VERSION);
    String path =
        PercentEncoding.decode(
            source.substring(
                source.startsWith("/") ? 1 : 0, version < 0 ? source.length() : version));
    int slash = path.indexOf('/');
    if (slash < 0) {
      throw S3Error.INVALID_ARGUMENT.exception(HEADER + " must have the form BUCKET/KEY.");
    }
    return new ObjectKey(new Bucket(path.substring(0, slash)), path.substring(slash + 1));
  }

  /** Opens the source, under its own bucket's policy, and checks the conditions on it. */
  static OpenObject open(S3Call call) {
    S3Request request = call.request();
    call.access().checkReach(withoutVersion(request).bucket());
    ObjectKey key = key(call);
    request
        .header("x-amz-source-expected-bucket-owner")
        .ifPresent(owner -> call.access().checkOwner(key.bucket(), owner));
    OpenObject source =
        Permissions.toRead(Action.GET_OBJECT.onVersion(version(request)), key, call.access())
            .attempt(store -> open(store, key));
    // A reader holds nothing until its first read.
    call.access().checkSameTags(key, source.object());
    checkConditions(request, source.object());
    return source;
  }

  /** The headers of a failure are left out, since they would seem to describe the target. */
  private static OpenObject open(ObjectStore store, ObjectKey key) {
    try {
      return store.open(key);
    } catch (S3Exception failure) {
      throw switch (failure.error()) {
        case METHOD_NOT_ALLOWED ->
            S3Error.INVALID_REQUEST.exception("The source of a copy cannot be a delete marker.");
        case NO_SUCH_KEY -> key.missing();
        default -> failure;
      };
    }
  }

  /** A range of the source, for a copy whose ETag or checksum has to be computed. */
  static Content content(
      OpenObject source,
      ByteRange range,
      Optional<ChecksumAlgorithm> algorithm,
      SortedMap<String, String> headers,
      Tags tags) {
    if (range.length() > RequestContent.MAX_OBJECT_BYTES) {
      throw S3Error.ENTITY_TOO_LARGE.exception(
          "A copy that has to read its source has at most 5 GiB.");
    }
    ContentDigests digests = new ContentDigests(algorithm);
    return source.content(range, digests::update, () -> digests.finish(headers).withTags(tags));
  }

  /** The tags of the source, if the caller may read them. */
  static Tags tags(S3Call call, StoredObject source) {
    if (source.metadata().tags().isEmpty()) {
      return Tags.NONE;
    }
    ObjectKey key = key(call);
    Action action = Action.GET_OBJECT_TAGGING.onVersion(key.version());
    var _ = call.access().onObject(action, key).attempt(store -> store.stat(key));
    return source.metadata().tags();
  }

  private static void checkConditions(S3Request request, StoredObject source) {
    ReadConditions conditions = new ReadConditions(request, HEADER + "-", source);
    if (conditions.fail() || conditions.isNotModified()) {
      throw S3Exception.preconditionFailed();
    }
  }
}
