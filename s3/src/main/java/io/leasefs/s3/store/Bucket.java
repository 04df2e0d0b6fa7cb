package io.leasefs.s3.store;

import io.leasefs.common.model.FilePath;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;

/**
 * The name of a top-level directory. It need not follow S3's naming rules, which apply only to new
 * buckets.
 */
public record Bucket(String name) {
  public Bucket {
    if (!isValid(name)) {
      throw S3Error.INVALID_BUCKET_NAME.exception(
          "A bucket is a top-level directory whose name does not begin with a dot.");
    }
  }

  static boolean isValid(String name) {
    return !name.startsWith(".") && !name.contains("/") && ObjectKey.problem(name).isEmpty();
  }

  String path() {
    return "/" + name;
  }

  String child(String relativePath) {
    return "/" + name + "/" + relativePath;
  }

  /** Returns the key of a path inside this bucket. */
  String keyOf(FilePath path) {
    return path.text().substring(path().length() + 1);
  }

  public S3Exception missing() {
    return S3Error.NO_SUCH_BUCKET
        .exception("The bucket '" + name + "' does not exist.")
        .with("BucketName", name);
  }
}
