package io.leasefs.simulator.mirror;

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

  /** Evaluates modes without the master's code. It keeps its results, which are few. */
  static final class Modes {
    private record Key(String owner, String group, int mode) {}

    private final Map<Key, Users> known = new HashMap<>();

    /** Those to whom an entry's mode gives this one bit of rwx. */
    Users granted(FileStatus entry, int bit) {
      return known.computeIfAbsent(
          new Key(entry.owner(), entry.group(), entry.mode() & (bit * 0111)), Modes::evaluate);
    }

    private static Users evaluate(Key key) {
      int group = NAMES.contains(key.group) ? NAMES.indexOf(key.group) : NAMES.size();
      BigInteger bits = BigInteger.ZERO;
      for (int caller = 0; caller < CALLERS; caller++) {
        boolean owns = caller % USERS == NAMES.indexOf(key.owner);
        boolean member = (((caller / USERS) >> group) & 1) != 0;
        if ((key.mode & (owns ? 0700 : member ? 070 : 07)) != 0) {
          bits = bits.setBit(caller);
        }
      }
      return new Users(bits);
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
