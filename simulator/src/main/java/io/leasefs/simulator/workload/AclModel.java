package io.leasefs.simulator.workload;

import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/**
 * The permissions of one inode, after acl(5). It shares no rule with the production code.
 *
 * @param access permission bits by subject, such as {@code user:ann} or {@code mask:}
 * @param defaults likewise; empty if there is no default ACL
 */
record AclModel(Map<String, Integer> access, Map<String, Integer> defaults) {
  private static final String OWNER = "user:";
  private static final String GROUP = "group:";
  private static final String MASK = "mask:";
  private static final String OTHER = "other:";

  static AclModel ofMode(int mode) {
    return new AclModel(Map.of(OWNER, 0, GROUP, 0, OTHER, 0), Map.of()).chmod(mode);
  }

  /** A mode that disagrees with the ACL appears as a further subject, which no model has. */
  static AclModel of(FileStatus status) {
    Map<String, Integer> access = bySubject(status.acl().access());
    Map<String, Integer> defaults = bySubject(status.acl().defaults());
    AclModel seen =
        new AclModel(access.isEmpty() ? ofMode(status.mode()).access : access, defaults);
    if (seen.mode() != (status.mode() & 0777)) {
      access.put("mode", status.mode());
    }
    return seen;
  }

  private static Map<String, Integer> bySubject(List<AclEntry> entries) {
    Map<String, Integer> bits = new TreeMap<>();
    for (AclEntry entry : entries) {
      String text = entry.toString();
      bits.put(text.substring(0, text.lastIndexOf(':')), entry.permissions());
    }
    return bits;
  }

  /** A complete list, which may name the users ann and bob and the groups red and blue. */
  static Map<String, Integer> anyEntries(Random random) {
    Map<String, Integer> entries = new TreeMap<>(ofMode(random.nextInt(01000)).access);
    for (String named : List.of("user:ann", "user:bob", "group:red", "group:blue")) {
      if (random.nextBoolean()) {
        entries.put(named, random.nextInt(8));
        entries.put(MASK, random.nextInt(8));
      }
    }
    return entries;
  }

  int mode() {
    return bits(OWNER) << 6 | bits(groupClass()) << 3 | bits(OTHER);
  }

  AclModel chmod(int mode) {
    Map<String, Integer> changed = new TreeMap<>(access);
    changed.put(OWNER, mode >> 6 & 7);
    changed.put(groupClass(), mode >> 3 & 7);
    changed.put(OTHER, mode & 7);
    return new AclModel(changed, defaults);
  }

  /** The permissions of a new entry of this directory. */
  AclModel child(int mode, int umask, boolean directory) {
    if (defaults.isEmpty()) {
      return ofMode(mode & ~umask);
    }
    AclModel inherited = new AclModel(defaults, directory ? defaults : Map.of());
    return inherited.chmod(inherited.mode() & mode);
  }

  /** For a user who is not the owner. An empty group name stands for the owning group. */
  boolean permits(String user, Set<String> groups, int wanted) {
    int mask = access.getOrDefault(MASK, 7);
    if (access.containsKey(OWNER + user)) {
      return (wanted & ~(bits(OWNER + user) & mask)) == 0;
    }
    List<String> matching = groups.stream().map(GROUP::concat).filter(access::containsKey).toList();
    return matching.isEmpty()
        ? (wanted & ~bits(OTHER)) == 0
        : matching.stream().anyMatch(group -> (wanted & ~(bits(group) & mask)) == 0);
  }

  private String groupClass() {
    return access.containsKey(MASK) ? MASK : GROUP;
  }

  private int bits(String subject) {
    return access.getOrDefault(subject, 0);
  }
}
