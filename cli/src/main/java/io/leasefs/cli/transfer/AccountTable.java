package io.leasefs.cli.transfer;

import static io.leasefs.server.linux.NativeFunction.memoryAt;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import com.google.common.primitives.Longs;
import io.leasefs.cli.command.NativeCalls;
import io.leasefs.common.model.AccountNames;
import io.leasefs.common.model.AclEntry;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * This machine's users or groups. An id without a name that the cluster accepts has its number as
 * its name. Thread-safe.
 */
final class AccountTable {
  static final AccountTable USERS = new AccountTable("getpwuid", "getpwnam");
  static final AccountTable GROUPS = new AccountTable("getgrgid", "getgrnam");

  private static final int MAX_CACHED = 10_000;

  /**
   * Both {@code struct passwd} and {@code struct group} begin with a name, a password and an id.
   */
  private static final int ID_OFFSET = 16;

  private final LoadingCache<Integer, String> names;
  private final LoadingCache<String, Optional<Integer>> ids;

  private AccountTable(String byId, String byName) {
    var cache = CacheBuilder.newBuilder().maximumSize(MAX_CACHED);
    names = cache.build(CacheLoader.from(id -> findName(byId, id)));
    ids = cache.build(CacheLoader.from(name -> findId(byName, name)));
  }

  /** The table for the names in this kind of ACL entry. */
  static AccountTable of(AclEntry.Kind kind) {
    return kind == AclEntry.Kind.USER ? USERS : GROUPS;
  }

  /** The account of this process. */
  static FileTree.Caller caller() {
    int user = (int) NativeCalls.call("geteuid");
    String group = GROUPS.nameOf((int) NativeCalls.call("getegid"));
    try (Arena arena = Arena.ofConfined()) {
      int count = Math.max(0, (int) NativeCalls.call("getgroups", 0, 0));
      MemorySegment further = arena.allocate(JAVA_INT, count + 1L);
      further.setAtIndex(JAVA_INT, count, (int) NativeCalls.call("getegid"));
      long _ = NativeCalls.call("getgroups", count, further.address());
      List<String> all = Arrays.stream(further.toArray(JAVA_INT)).mapToObj(GROUPS::nameOf).toList();
      return new FileTree.Caller(USERS.nameOf(user), group, all, user == 0);
    }
  }

  String nameOf(int id) {
    return names.getUnchecked(id);
  }

  Optional<Integer> idOf(String name) {
    return ids.getUnchecked(name);
  }

  // These two are synchronized, because the C library returns a buffer that its next call reuses.
  private static synchronized String findName(String function, int id) {
    long entry = NativeCalls.call(function, Integer.toUnsignedLong(id));
    String name = entry == 0 ? "" : memoryAt(memoryAt(entry).get(JAVA_LONG, 0)).getString(0);
    return AccountNames.isValid(name) ? name : Integer.toUnsignedString(id);
  }

  private static synchronized Optional<Integer> findId(String function, String name) {
    try (Arena arena = Arena.ofConfined()) {
      long entry = NativeCalls.call(function, arena.allocateFrom(name).address());
      return entry != 0
          ? Optional.of(memoryAt(entry).get(JAVA_INT, ID_OFFSET))
          : Optional.ofNullable(Longs.tryParse(name))
              .filter(id -> id >= 0 && id < Integer.toUnsignedLong(-1))
              .map(Long::intValue);
    }
  }
}
