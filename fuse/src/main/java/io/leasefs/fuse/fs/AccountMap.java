package io.leasefs.fuse.fs;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import com.google.common.hash.Hashing;
import io.leasefs.common.model.AccountNames;
import io.leasefs.fuse.kernel.LocalAccounts;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Maps the cluster's names of users, or of groups, to this machine's numbers and back. */
final class AccountMap {
  private static final int NOBODY = 65534;
  private static final int MAX_CACHED = 10_000;
  private static final Duration LIFETIME = Duration.ofMinutes(1);

  /** In an ACL, an unknown name gets an id with this top byte, which no account has. */
  private static final int PLACEHOLDER = 0xfe000000;

  private static final int TOP_BYTE = 0xff000000;
  private static final int INVALID = -1;

  private final LoadingCache<String, Optional<Integer>> ids;
  private final LoadingCache<Integer, String> names;
  private final Cache<Integer, String> placeholders =
      CacheBuilder.newBuilder().maximumSize(MAX_CACHED).build();

  /**
   * @param fixed names that take precedence over the local accounts; of several with the same
   *     number, the first is stored
   */
  AccountMap(LocalAccounts accounts, Map<String, Integer> fixed) {
    this.ids =
        cache(name ->
            Optional.ofNullable(fixed.get(name))
                .or(() -> accounts.idOf(name))
                .or(() -> parse(name)));
    this.names =
        cache(id ->
            fixed.entrySet().stream()
                .filter(entry -> entry.getValue().equals(id) && !entry.getKey().isEmpty())
                .map(Map.Entry::getKey)
                .findFirst()
                .or(() -> accounts.nameOf(id).filter(AccountNames::isValid))
                .orElseGet(() -> Integer.toUnsignedString(id)));
  }

  int idOf(String name) {
    return ids.getUnchecked(name).orElse(NOBODY);
  }

  boolean knows(String name) {
    return ids.getUnchecked(name).isPresent();
  }

  /** Unlike {@link #idOf}, gives an unknown name an id of its own, which no process has. */
  int idInAcl(String name) {
    return ids.getUnchecked(name).orElseGet(() -> placeholderOf(name));
  }

  /** The inverse of {@link #idInAcl}. Empty for a placeholder that this mount has not shown. */
  Optional<String> nameInAcl(int id) {
    return (id & TOP_BYTE) == PLACEHOLDER || id == INVALID
        ? Optional.ofNullable(placeholders.getIfPresent(id))
        : Optional.of(nameOf(id));
  }

  private int placeholderOf(String name) {
    int hash = Hashing.murmur3_32_fixed().hashString(name, StandardCharsets.UTF_8).asInt();
    int id = PLACEHOLDER | (hash & ~TOP_BYTE);
    placeholders.put(id, name);
    return id;
  }

  /** An id without a usable name is stored in decimal. */
  String nameOf(int id) {
    return names.getUnchecked(id);
  }

  private static Optional<Integer> parse(String name) {
    try {
      return Optional.of(Integer.parseUnsignedInt(name)).filter(id -> id != INVALID);
    } catch (NumberFormatException unknown) {
      return Optional.empty();
    }
  }

  private static <K, V> LoadingCache<K, V> cache(Function<K, V> loader) {
    return CacheBuilder.newBuilder()
        .maximumSize(MAX_CACHED)
        .expireAfterWrite(LIFETIME)
        .build(CacheLoader.from(loader::apply));
  }
}
