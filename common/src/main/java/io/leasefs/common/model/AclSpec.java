package io.leasefs.common.model;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.AclEntry.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/**
 * Entries to add to an {@link Acl} or to remove from it, with the rules of {@code setfacl}. A list
 * that they change gets the mask that limits nothing, unless they give one. New default entries are
 * completed from the access entries.
 */
public record AclSpec(List<AclEntry> access, List<AclEntry> defaults) {
  private static final Splitter ENTRIES =
      Splitter.on(CharMatcher.anyOf(",\n")).trimResults().omitEmptyStrings();

  public AclSpec {
    access = List.copyOf(access);
    defaults = List.copyOf(defaults);
  }

  /**
   * Parses entries such as {@code u:alice:rw,default:group::r-x}. Commas or lines separate them,
   * and {@code #} begins a comment.
   */
  public static AclSpec parse(String text) {
    return parse(text, true);
  }

  /** Parses entries without permissions, such as {@code u:alice,d:g:staff}, for removal. */
  public static AclSpec parseNames(String text) {
    return parse(text, false);
  }

  private static AclSpec parse(String text, boolean withPermissions) {
    List<AclEntry> access = new ArrayList<>();
    List<AclEntry> defaults = new ArrayList<>();
    for (String entry : ENTRIES.split(text.replaceAll("#[^\n]*", ""))) {
      List<String> fields = Splitter.on(':').trimResults().splitToList(entry);
      if (fields.get(0).equals("d") || fields.get(0).equals("default")) {
        defaults.add(entry(entry, fields.subList(1, fields.size()), withPermissions));
      } else {
        access.add(entry(entry, fields, withPermissions));
      }
    }
    return new AclSpec(access, defaults);
  }

  private static AclEntry entry(String text, List<String> fields, boolean withPermissions) {
    if (fields.isEmpty() || fields.size() > 3) {
      throw malformed(text, withPermissions);
    }
    // The mask and others may leave out the empty name, as in "o:r".
    boolean brief = withPermissions && fields.size() == 2;
    String name = fields.size() > 1 && !brief ? fields.get(1) : "";
    String letters = brief || fields.size() == 3 ? fields.get(fields.size() - 1) : "";
    Kind kind =
        switch (fields.get(0)) {
          case "u", "user" -> name.isEmpty() ? Kind.OWNER : Kind.USER;
          case "g", "group" -> name.isEmpty() ? Kind.OWNING_GROUP : Kind.GROUP;
          case "m", "mask" -> Kind.MASK;
          case "o", "other" -> Kind.OTHER;
          default -> throw malformed(text, withPermissions);
        };
    boolean hasName = kind != Kind.MASK && kind != Kind.OTHER;
    if ((hasName ? brief : !name.isEmpty())
        || !letters.matches(withPermissions ? "[0-7]|[-rwx]+" : "")) {
      throw malformed(text, withPermissions);
    }
    return new AclEntry(kind, name, bits(letters));
  }

  private static int bits(String letters) {
    return letters.matches("[0-7]")
        ? Integer.parseInt(letters)
        : (letters.contains("r") ? FileMode.READ : 0)
            | (letters.contains("w") ? FileMode.WRITE : 0)
            | (letters.contains("x") ? FileMode.EXECUTE : 0);
  }

  private static LeaseFsException malformed(String entry, boolean withPermissions) {
    return invalid(
        "not an ACL entry: '" + entry + "'",
        withPermissions
            ? "write it like user:alice:rw-, group::r-x, other::--- or default:group:staff:rwx"
            : "write it like user:alice or default:group:staff");
  }

  /** Returns the ACL of only these entries. */
  public Acl toAcl() {
    return new Acl(masked(access, access), masked(completed(defaults, access), defaults));
  }

  /** Returns an ACL with these entries added or replaced, as by {@code setfacl -m}. */
  public Acl addTo(Acl acl, int mode) {
    List<AclEntry> newAccess = acl.accessOr(mode);
    if (!access.isEmpty()) {
      newAccess = masked(merged(newAccess, access), access);
    }
    return new Acl(
        newAccess,
        defaults.isEmpty()
            ? acl.defaults()
            : masked(completed(merged(acl.defaults(), defaults), newAccess), defaults));
  }

  /**
   * Returns an ACL without the entries for these users and groups, as by {@code setfacl -x}. Fails
   * with INVALID_ARGUMENT for the mask of a list that still names anyone.
   */
  public Acl removeFrom(Acl acl, int mode) {
    return new Acl(without(acl.accessOr(mode), access), without(acl.defaults(), defaults));
  }

  /** Returns an ACL in which each list that is given is replaced, as by {@code setfacl --set}. */
  public Acl replaceIn(Acl acl, int mode) {
    List<AclEntry> newAccess = access.isEmpty() ? acl.accessOr(mode) : masked(access, access);
    return new Acl(
        newAccess,
        defaults.isEmpty() ? acl.defaults() : masked(completed(defaults, newAccess), defaults));
  }

  private static List<AclEntry> merged(List<AclEntry> old, List<AclEntry> added) {
    TreeSet<AclEntry> all = new TreeSet<>(AclEntry.ORDER);
    all.addAll(old);
    for (AclEntry entry : added) {
      all.remove(entry);
      all.add(entry);
    }
    return List.copyOf(all);
  }

  private static List<AclEntry> without(List<AclEntry> old, List<AclEntry> removed) {
    TreeSet<AclEntry> rest = new TreeSet<>(AclEntry.ORDER);
    rest.addAll(old);
    removed.forEach(rest::remove);
    return rest.size() == old.size() ? old : masked(List.copyOf(rest), removed);
  }

  private static List<AclEntry> completed(List<AclEntry> defaults, List<AclEntry> access) {
    List<AclEntry> all = new ArrayList<>(defaults);
    for (AclEntry entry : defaults.isEmpty() ? List.<AclEntry>of() : access) {
      if (!entry.kind().isNamed() && entry.kind() != Kind.MASK && !has(defaults, entry.kind())) {
        all.add(entry);
      }
    }
    return all;
  }

  private static List<AclEntry> masked(List<AclEntry> entries, List<AclEntry> given) {
    boolean needsMask =
        has(entries, Kind.MASK) || has(entries, Kind.USER) || has(entries, Kind.GROUP);
    if (!needsMask || has(given, Kind.MASK)) {
      return entries;
    }
    List<AclEntry> all = new ArrayList<>(entries);
    all.removeIf(entry -> entry.kind() == Kind.MASK);
    int mask = 0;
    for (AclEntry entry : all) {
      mask |= entry.kind().isMasked() ? entry.permissions() : 0;
    }
    all.add(new AclEntry(Kind.MASK, mask));
    return all;
  }

  private static boolean has(List<AclEntry> entries, Kind kind) {
    return entries.stream().anyMatch(entry -> entry.kind() == kind);
  }
}
