package io.leasefs.tools.torture;

import io.leasefs.client.CacheOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.List;

/** Changes a file whose status another client has cached, and checks what that client sees. */
final class CacheWorkload implements Workload {
  static final String NAME = "cache";
  private static final int WRITE_BYTES = 8 << 10;

  private final LeaseFs caching;

  CacheWorkload(Clients clients) {
    this.caching = clients.user(NAME, config -> config.withCache(CacheOptions.named("torture")));
  }

  @Override
  public List<Step> steps() {
    return List.of(new Step("cached-stat", this::changeCachedFile));
  }

  private void changeCachedFile(CheckedDirectory directory) throws InterruptedException {
    long hits = caching.cacheStatistics().hits();
    String name = directory.newFile(WRITE_BYTES);
    String renamed = directory.newName();
    verifyTwice(directory);

    var _ = caching.exists(directory.path(renamed));
    directory.rename(name, renamed);
    verifyTwice(directory);

    directory.concat(renamed, List.of(directory.newFile(WRITE_BYTES)));
    verifyTwice(directory);

    directory.append(renamed, directory.randomContent(WRITE_BYTES));
    verifyTwice(directory);

    directory.delete(renamed, true);
    verifyTwice(directory);
    if (caching.cacheStatistics().hits() == hits) {
      throw new LeaseFsException(ErrorCode.BUSY, "no lookup was answered from the cache");
    }
  }

  /** The first pass would find stale entries, and fills the cache for the second. */
  private void verifyTwice(CheckedDirectory directory) throws InterruptedException {
    directory.verifyWith(caching);
    directory.verifyWith(caching);
  }
}
