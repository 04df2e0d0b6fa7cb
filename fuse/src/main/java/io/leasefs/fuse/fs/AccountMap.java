package io.leasefs.fuse.fs;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.security.Identity;
import io.leasefs.fuse.kernel.LocalAccounts;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Maps the cluster's names of users, or of groups, to this machine's numbers and back. */
final class AccountMap {
  private static final int NOBODY = 65534;
  private static final int MAX_CACHED = 10_000;
  private static final Duration LIFETIME = Duration.ofMinutes(1);

  private final LoadingCache<String, Integer> ids;
  private final LoadingCache<Integer, String> names;

  /**
   * @param fixed names that take precedence over the local accounts; of several with the same
   *     number, the first is stored
   */
  AccountMap(LocalAccounts accounts, Map<String, Integer> fixed) {
    this.ids =
        cache(
            name ->
                Optional.ofNullable(fixed.get(name))
                    .or(() -> accounts.idOf(name))
                    .orElseGet(() -> parse(name)));
    this.names =
        cache(
            id ->
                fixed.entrySet().stream()
                    .filter(entry -> entry.getValue().equals(id) && !entry.getKey().isEmpty())
                    .map(Map.Entry::getKey)
                    .findFirst()
                    .or(() -> accounts.nameOf(id).filter(AccountMap::isStorable))
                    .orElseGet(() -> Integer.toUnsignedString(id)));
  }

  int idOf(String name) {
    return ids.getUnchecked(name);
  }

  /** An id without a usable name is stored in decimal. */
  String nameOf(int id) {
    return names.getUnchecked(id);
  }

  private static int parse(String name) {
    try {
      return Integer.parseUnsignedInt(name);
    } catch (NumberFormatException unknown) {
      return NOBODY;
    }
  }

  private static boolean isStorable(String name) {
    try {
      var _ = Identity.checkName(name);
      return true;
    } catch (LeaseFsException invalid) {
      return false;
    }
  }

  private static <K, V> LoadingCache<K, V> cache(Function<K, V> loader) {
    return CacheBuilder.newBuilder()
        .maximumSize(MAX_CACHED)
        .expireAfterWrite(LIFETIME)
        .build(CacheLoader.from(loader::apply));
  }
}
