package io.leasefs.cli.transfer;

import com.google.common.util.concurrent.RateLimiter;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** Limits the combined rate of several streams. Thread-safe. */
final class Throttle {
  /** A wait cannot be interrupted, so each read takes only a small share of a second. */
  private static final int READS_PER_SECOND = 50;

  private final @Nullable RateLimiter limiter;
  private final long maxReadBytes;

  /** A rate of 0 means no limit. */
  Throttle(long bytesPerSecond) {
    limiter = bytesPerSecond == 0 ? null : RateLimiter.create((double) bytesPerSecond);
    maxReadBytes = Math.max(1, bytesPerSecond / READS_PER_SECOND);
  }

  InputStream limit(InputStream source) {
    RateLimiter shared = limiter;
    if (shared == null) {
      return source;
    }
    InputStream limited =
        new FilterInputStream(source) {
          @Override
          public int read() throws IOException {
            shared.acquire();
            return in.read();
          }

          @Override
          public int read(byte[] buffer, int offset, int length) throws IOException {
            int count = in.read(buffer, offset, (int) Math.min(length, maxReadBytes));
            if (count > 0) {
              shared.acquire(count);
            }
            return count;
          }
        };
    return source instanceof SparseInput file ? file.through(limited) : limited;
  }
}
