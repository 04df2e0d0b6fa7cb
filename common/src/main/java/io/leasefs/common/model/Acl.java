package io.leasefs.common.model;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.model.AclEntry.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntBinaryOperator;
import java.util.function.Predicate;

/**
 * A POSIX access control list. Each list is empty or complete: it has entries for the owner, the
 * owning group and others, and a mask if it names anyone. The constructor sorts the entries, and
 * fails with INVALID_ARGUMENT for any other list.
 *
 * <p>The mode of a file repeats three of its access entries: the owner's, the mask and that of
 * others. In a {@link FileStatus}, the access entries are empty if the mode says everything.
 *
 * @param access who may use the file or directory
 * @param defaults what the new entries of a directory inherit
 */
public record Acl(List<AclEntry> access, List<AclEntry> defaults) {
  public static final Acl NONE = new Acl(List.of(), List.of());

  /** The most entries of each list, including those without a name. */
  public static final int MAX_ENTRIES = 32;

  /**
   * The limit on the length of all names in a list. A page of 1,000 statuses then fits in one
   * message.
   */
  public static final int MAX_NAME_CHARS = 768;

  private static final int PERMISSION_BITS = 0777;
  private static final int ENTRIES_OF_MODE = 3;
  private static final int ENTRY_BYTES = 8;

  public Acl {
    access = checked(access);
    defaults = checked(defaults);
  }

  /** Returns one list in its order. Fails unless it is empty or complete. */
  public static List<AclEntry> checked(List<AclEntry> entries) {
    if (entries.isEmpty()) {
      return List.of();
    }
    if (entries.size() > MAX_ENTRIES) {
      throw invalid(
          "an ACL has at most " + MAX_ENTRIES + " entries, and this one has " + entries.size(),
          "name groups instead of users");
    }
    if (entries.stream().mapToInt(entry -> entry.name().length()).sum() > MAX_NAME_CHARS) {
      throw invalid(
          "the names in an ACL have at most " + MAX_NAME_CHARS + " characters together",
          "name groups instead of users");
    }
    List<AclEntry> sorted = new ArrayList<>(entries);
    sorted.sort(AclEntry.ORDER);
    for (int i = 1; i < sorted.size(); i++) {
      if (AclEntry.ORDER.compare(sorted.get(i - 1), sorted.get(i)) == 0) {
        throw invalid("an ACL has both " + sorted.get(i - 1) + " and " + sorted.get(i));
      }
    }
    if (!has(sorted, Kind.OWNER) || !has(sorted, Kind.OWNING_GROUP) || !has(sorted, Kind.OTHER)) {
      throw invalid("an ACL needs the entries user::, group:: and other::");
    }
    if (sorted.size() > ENTRIES_OF_MODE && !has(sorted, Kind.MASK)) {
      throw invalid("an ACL that names a user or group needs the entry mask::");
    }
    return List.copyOf(sorted.equals(entries) ? entries : sorted);
  }

  /**
   * Parses the text form of {@code setfacl} and {@code getfacl}, such as {@code
   * u::rw,u:alice:r,g::-,o::-}. A missing mask is computed.
   */
  public static Acl parse(String text) {
    return AclSpec.parse(text).toAcl();
  }

  /** The three entries that mean the same as a mode. */
  public static List<AclEntry> entriesOf(int mode) {
    return List.of(
        new AclEntry(Kind.OWNER, (mode >> 6) & FileMode.ALL),
        new AclEntry(Kind.OWNING_GROUP, (mode >> 3) & FileMode.ALL),
        new AclEntry(Kind.OTHER, mode & FileMode.ALL));
  }

  public boolean isEmpty() {
    return access.isEmpty() && defaults.isEmpty();
  }

  /** The access entries, or if there are none, those of the mode. */
  public List<AclEntry> accessOr(int mode) {
    return access.isEmpty() ? entriesOf(mode) : access;
  }

  public Acl withAccess(List<AclEntry> entries) {
    return of(entries, defaults);
  }

  public Acl withDefaults(List<AclEntry> entries) {
    return of(access, entries);
  }

  /** Returns this ACL as a status has it: without access entries that only repeat the mode. */
  public Acl stored() {
    return access.size() == ENTRIES_OF_MODE ? of(List.of(), defaults) : this;
  }

  /** Returns the mode with the permission bits that the access entries imply, if there are any. */
  public int applyTo(int mode) {
    return access.isEmpty() ? mode : (mode & ~PERMISSION_BITS) | bitsOf(access);
  }

  /** Returns this ACL after a chmod, which sets the mask instead of the owning group's entry. */
  public Acl withMode(int mode) {
    return applyTo(mode) == mode ? this : of(combined(access, mode, (old, bits) -> bits), defaults);
  }

  /** Returns the mode after {@code setfacl -b}: the owning group keeps what the mask left it. */
  public int modeWithoutEntries(int mode) {
    return access.isEmpty() ? mode : mode & (~070 | (find(access, Kind.OWNING_GROUP) << 3));
  }

  /**
   * Returns the widest mode that, without this ACL, grants nobody more than the two do together. A
   * copy that cannot keep the ACL gets this mode.
   */
  public int narrow(int mode) {
    if (access.isEmpty()) {
      return mode;
    }
    int mask = maskOf(access);
    int group = find(access, Kind.OWNING_GROUP) & mask;
    int others = find(access, Kind.OTHER);
    for (AclEntry entry : access) {
      // A named user may or may not be in the owning group. Another group takes nothing from it.
      group &= entry.kind() == Kind.USER ? entry.permissions() : FileMode.ALL;
      others &= entry.kind().isNamed() ? entry.permissions() & mask : FileMode.ALL;
    }
    return (applyTo(mode) & ~077) | (group << 3) | others;
  }

  /**
   * Whether a user who is not a superuser has all these {@link FileMode} bits on an inode with this
   * ACL. Only the first class that matches counts: owner, named user, groups, others. One of the
   * user's groups must grant all the bits.
   *
   * @param isMember whether the user is in a group
   */
  public boolean permits(
      int mode, String owner, String group, String user, Predicate<String> isMember, int bits) {
    if (user.equals(owner)) {
      return ((mode >> 6) & bits) == bits;
    }
    if (access.isEmpty()) {
      return ((isMember.test(group) ? mode >> 3 : mode) & bits) == bits;
    }
    int mask = maskOf(access);
    boolean inGroup = false;
    for (AclEntry entry : access) {
      boolean grants = (entry.permissions() & mask & bits) == bits;
      if (entry.kind() == Kind.USER && entry.name().equals(user)) {
        return grants;
      }
      if ((entry.kind() == Kind.OWNING_GROUP && isMember.test(group))
          || (entry.kind() == Kind.GROUP && isMember.test(entry.name()))) {
        if (grants) {
          return true;
        }
        inGroup = true;
      }
    }
    return !inGroup && (mode & bits) == bits;
  }

  /** The mode and the ACL of a new file or directory. */
  public record Inherited(int mode, Acl acl) {}

  /**
   * Returns what a new entry gets in a directory with this ACL. Symbolic links inherit nothing.
   *
   * @param creationMode a mode, or a result of {@link FileMode#withUmask}
   */
  public Inherited inherit(int creationMode, boolean directory) {
    if (defaults.isEmpty()) {
      return new Inherited(FileMode.afterUmask(creationMode), NONE);
    }
    int mode = FileMode.beforeUmask(creationMode);
    Acl acl = of(combined(defaults, mode, (old, bits) -> old & bits), List.of());
    return new Inherited(
        acl.applyTo(mode), (directory ? acl.withDefaults(defaults) : acl).stored());
  }

  /** An upper bound of the bytes that it adds to a status in a message. */
  public int sizeBytes() {
    int bytes = 0;
    for (List<AclEntry> entries : List.of(access, defaults)) {
      for (AclEntry entry : entries) {
        bytes += ENTRY_BYTES + entry.name().length();
      }
    }
    return bytes;
  }

  /** The mask of a complete list; all bits if it has none. */
  public static int maskOf(List<AclEntry> entries) {
    return has(entries, Kind.MASK) ? find(entries, Kind.MASK) : FileMode.ALL;
  }

  /**
   * Whether one complete list is certain to grant no user any of these bits that another denies.
   * Both must belong to the same owning group. The owner is left out.
   */
  public static boolean grantsNoMore(List<AclEntry> one, List<AclEntry> other, int bits) {
    int toGroups = 0;
    for (AclEntry entry : one) {
      if (entry.kind() != Kind.OWNER && entry.kind() != Kind.MASK) {
        int granted = effective(one, entry) & bits;
        if ((granted & ~effectiveFor(other, entry)) != 0) {
          return false;
        }
        toGroups |= entry.kind() == Kind.GROUP || entry.kind() == Kind.OWNING_GROUP ? granted : 0;
      }
    }
    // Without an entry of its own, a user falls back to the groups, and a group to the others.
    int toOthers = find(one, Kind.OTHER) & bits;
    for (AclEntry entry : other) {
      int fallback = entry.kind() == Kind.USER ? toGroups | toOthers : toOthers;
      if (entry.kind().isNamed()
          && one.stream().noneMatch(same -> AclEntry.ORDER.compare(same, entry) == 0)
          && (fallback & ~effective(other, entry)) != 0) {
        return false;
      }
    }
    return true;
  }

  /**
   * The bits that a complete list is certain to grant to the user or group of another list's entry.
   */
  public static int effectiveFor(List<AclEntry> entries, AclEntry subject) {
    int everyone = FileMode.ALL;
    for (AclEntry entry : entries) {
      if (AclEntry.ORDER.compare(entry, subject) == 0) {
        return effective(entries, entry);
      }
      everyone &= entry.kind() == Kind.OWNER ? FileMode.ALL : effective(entries, entry);
    }
    return everyone;
  }

  private static int effective(List<AclEntry> entries, AclEntry entry) {
    return entry.permissions() & (entry.kind().isMasked() ? maskOf(entries) : FileMode.ALL);
  }

  /** The text form with commas, which {@link #parse} reads. */
  @Override
  public String toString() {
    List<String> parts = new ArrayList<>();
    access.forEach(entry -> parts.add(entry.toString()));
    defaults.forEach(entry -> parts.add("default:" + entry));
    return String.join(",", parts);
  }

  private static Acl of(List<AclEntry> access, List<AclEntry> defaults) {
    return access.isEmpty() && defaults.isEmpty() ? NONE : new Acl(access, defaults);
  }

  private static int bitsOf(List<AclEntry> entries) {
    return (find(entries, Kind.OWNER) << 6)
        | (find(entries, groupClass(entries)) << 3)
        | find(entries, Kind.OTHER);
  }

  /** Combines the three entries that a mode repeats with that mode's bits. */
  private static List<AclEntry> combined(List<AclEntry> entries, int mode, IntBinaryOperator how) {
    Kind group = groupClass(entries);
    List<AclEntry> result = new ArrayList<>(entries.size());
    for (AclEntry entry : entries) {
      Kind kind = entry.kind();
      int shift = kind == Kind.OWNER ? 6 : kind == group ? 3 : kind == Kind.OTHER ? 0 : -1;
      result.add(
          shift < 0
              ? entry
              : entry.withPermissions(
                  how.applyAsInt(entry.permissions(), (mode >> shift) & FileMode.ALL)));
    }
    return result;
  }

  private static Kind groupClass(List<AclEntry> entries) {
    return has(entries, Kind.MASK) ? Kind.MASK : Kind.OWNING_GROUP;
  }

  private static boolean has(List<AclEntry> entries, Kind kind) {
    return find(entries, kind) >= 0;
  }

  private static int find(List<AclEntry> entries, Kind kind) {
    for (AclEntry entry : entries) {
      if (entry.kind() == kind) {
        return entry.permissions();
      }
    }
    return -1;
  }
}
