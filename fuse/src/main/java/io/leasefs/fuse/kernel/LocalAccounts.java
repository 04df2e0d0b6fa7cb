package io.leasefs.fuse.kernel;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.leasefs.server.linux.NativeFunction;
import java.lang.foreign.Arena;
import java.util.Optional;

/** Looks up this machine's users and groups through the C library, and so through NSS. */
public final class LocalAccounts {

  public static final LocalAccounts USERS = new LocalAccounts("getpwnam_r", "getpwuid_r", "getuid");
  public static final LocalAccounts GROUPS =
      new LocalAccounts("getgrnam_r", "getgrgid_r", "getgid");

  /** In both {@code struct passwd} and {@code struct group}, the name comes first. */
  private static final int ID_OFFSET = 16;

  private static final int STRUCT_BYTES = 64;

  /** Holds a group's list of members. */
  private static final int BUFFER_BYTES = 1 << 20;

  private record Account(String name, int id) {}

  private final NativeFunction byName;
  private final NativeFunction byId;
  private final NativeFunction own;

  private LocalAccounts(String byName, String byId, String own) {
    this.byName = NativeFunction.libc(byName, 5);
    this.byId = NativeFunction.libc(byId, 5);
    this.own = NativeFunction.libc(own, 0);
  }

  /** Returns the id of this process. */
  public int ownId() {
    return own.callForInt();
  }

  public Optional<Integer> idOf(String name) {
    try (Arena arena = Arena.ofConfined()) {
      return find(byName, arena.allocateFrom(name).address()).map(Account::id);
    }
  }

  public Optional<String> nameOf(int id) {
    return find(byId, Integer.toUnsignedLong(id)).map(Account::name);
  }

  private static Optional<Account> find(NativeFunction function, long key) {
    try (Arena arena = Arena.ofConfined()) {
      long entry = arena.allocate(STRUCT_BYTES, Long.BYTES).address();
      long result = arena.allocate(JAVA_LONG).address();
      function.call(key, entry, arena.allocate(BUFFER_BYTES).address(), BUFFER_BYTES, result);
      return NativeMemory.getLong(result) == 0
          ? Optional.empty()
          : Optional.of(
              new Account(
                  NativeMemory.getString(NativeMemory.getLong(entry)),
                  NativeMemory.getInt(entry + ID_OFFSET)));
    }
  }
}
