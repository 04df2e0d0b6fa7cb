package io.leasefs.csi.volume;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.time.Duration;
import java.util.concurrent.locks.ReentrantLock;

/** Runs the calls for one key in their order of arrival, so that none overtakes its own retry. */
public final class KeyedLocks {
  /** Longer than a client's default timeout, for which a holder may wait during an outage. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(40);

  private final LoadingCache<String, ReentrantLock> locks =
      CacheBuilder.newBuilder().weakValues().build(CacheLoader.from(() -> new ReentrantLock(true)));

  /** A lock that this thread holds. */
  public interface Held extends AutoCloseable {
    @Override
    void close();
  }

  /** Fails with BUSY if earlier calls take too long. */
  public Held lock(String key) {
    ReentrantLock lock = locks.getUnchecked(key);
    if (!Uninterruptibles.tryLockUninterruptibly(lock, MAX_WAIT)) {
      throw LeaseFsException.at(key, ErrorCode.BUSY, "an earlier call is still in progress");
    }
    return lock::unlock;
  }
}
