package io.leasefs.simulator.mirror;

import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.AclEntry.Kind;
import io.leasefs.common.model.FileStatus;
import java.math.BigInteger;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A set of callers who are not administrators. A caller is one user with any combination of groups.
 * One user and one group stand for all that the writers do not name.
 */
record Users(BigInteger bits) {
  static final List<String> NAMES = List.of("a", "b", "c", "d");

  private static final int USERS = NAMES.size() + 1;
  private static final int CALLERS = USERS << (NAMES.size() + 1);

  static final Users NONE = new Users(BigInteger.ZERO);
  static final Users ALL = new Users(BigInteger.ONE.shiftLeft(CALLERS).subtract(BigInteger.ONE));

  /** Evaluates modes and ACLs without the master's code. It keeps its results, which are few. */
  static final class Modes {
    private record Key(String owner, String group, int mode, int bit, List<AclEntry> acl) {}

    private final Map<Key, Users> known = new HashMap<>();

    /** Those to whom an entry's mode and ACL give this one bit of rwx. */
    Users granted(FileStatus entry, int bit) {
      return known.computeIfAbsent(
          new Key(
              entry.owner(), entry.group(), entry.mode() & (bit * 0111), bit, entry.acl().access()),
          Modes::evaluate);
    }

    private static Users evaluate(Key key) {
      BigInteger bits = BigInteger.ZERO;
      for (int caller = 0; caller < CALLERS; caller++) {
        if (admits(key, caller)) {
          bits = bits.setBit(caller);
        }
      }
      return new Users(bits);
    }

    private static boolean admits(Key key, int caller) {
      if (isUser(caller, key.owner)) {
        return (key.mode & 0700) != 0;
      }
      boolean member = isMember(caller, key.group);
      boolean granted = member && key.acl.isEmpty();
      for (AclEntry entry : key.acl) {
        boolean grants = (entry.permissions() & key.bit) != 0;
        if (entry.kind() == Kind.USER && isUser(caller, entry.name())) {
          return grants && (key.mode & 070) != 0;
        }
        if ((entry.kind() == Kind.GROUP && isMember(caller, entry.name()))
            || (entry.kind() == Kind.OWNING_GROUP && isMember(caller, key.group))) {
          member = true;
          granted |= grants;
        }
      }
      return member ? granted && (key.mode & 070) != 0 : (key.mode & 07) != 0;
    }

    private static boolean isUser(int caller, String name) {
      return caller % USERS == NAMES.indexOf(name);
    }

    private static boolean isMember(int caller, String name) {
      int group = NAMES.contains(name) ? NAMES.indexOf(name) : NAMES.size();
      return (((caller / USERS) >> group) & 1) != 0;
    }
  }

  Users and(Users other) {
    return new Users(bits.and(other.bits));
  }

  Users or(Users other) {
    return new Users(bits.or(other.bits));
  }

  Users without(Users other) {
    return new Users(bits.andNot(other.bits));
  }

  boolean isEmpty() {
    return bits.signum() == 0;
  }

  /** Describes one of them. */
  String example() {
    int caller = bits.getLowestSetBit();
    return "user %s with the groups %s (a bit for each of %s, from the right)"
        .formatted(
            caller % USERS < NAMES.size() ? NAMES.get(caller % USERS) : "nobody",
            Integer.toBinaryString(caller / USERS),
            NAMES);
  }
}
