package io.leasefs.s3;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.activity.ActivityMeter;
import io.leasefs.s3.protocol.S3Request;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/**
 * Counts one request for {@code leasefs top}, under its access key. Bytes count as they pass, so a
 * long transfer shows while it runs. A request that is not authenticated does not count. Not
 * thread-safe.
 */
final class RequestActivity {
  private @Nullable ActivityMeter meter;
  private String accessKey = "";
  private String path = "/";
  private boolean namesObject;

  /**
   * Starts counting.
   *
   * @param accessKey empty for an anonymous request
   */
  void admitted(LeaseFs client, String accessKey, S3Request request) {
    this.meter = InternalAccess.activity(client);
    this.accessKey = accessKey;
    this.path = "/" + request.bucket() + "/" + request.key();
    this.namesObject = !request.key().isEmpty();
  }

  /** Returns a request body that counts as written. */
  InputStream counting(InputStream body) {
    return new FilterInputStream(body) {
      @Override
      public int read(byte[] bytes, int from, int length) throws IOException {
        int count = in.read(bytes, from, length);
        if (meter != null && count > 0) {
          meter.countS3Bytes(accessKey, path, 0, count);
        }
        return count;
      }
    };
  }

  /** Counts a part of the answer as read, unless it is a listing or another document. */
  void sent(int status, int bytes) {
    if (meter != null && namesObject && status < 300 && bytes > 0) {
      meter.countS3Bytes(accessKey, path, bytes, 0);
    }
  }

  void finished(long nanos) {
    if (meter != null) {
      meter.countS3Request(accessKey, path, nanos);
    }
  }
}
