package io.leasefs.common.model;

import static io.leasefs.common.error.LeaseFsException.invalid;

import java.util.Comparator;

/**
 * One entry of an {@link Acl}.
 *
 * @param name a user or group for the kinds USER and GROUP, and otherwise empty
 * @param permissions a sum of {@link FileMode#READ}, {@link FileMode#WRITE} and {@link
 *     FileMode#EXECUTE}
 */
public record AclEntry(Kind kind, String name, int permissions) {
  /** The order of {@code getfacl}. Entries for the same user or group compare as equal. */
  static final Comparator<AclEntry> ORDER =
      Comparator.comparing(AclEntry::kind).thenComparing(AclEntry::name);

  /** Whom an entry is for. */
  public enum Kind {
    OWNER("user"),
    USER("user"),
    OWNING_GROUP("group"),
    GROUP("group"),
    /** The most that USER, OWNING_GROUP and GROUP entries grant. */
    MASK("mask"),
    OTHER("other");

    private final String word;

    Kind(String word) {
      this.word = word;
    }

    public boolean isNamed() {
      return this == USER || this == GROUP;
    }

    /** Whether the mask limits entries of this kind. */
    public boolean isMasked() {
      return isNamed() || this == OWNING_GROUP;
    }
  }

  public AclEntry {
    if (kind.isNamed()) {
      AccountNames.check(name);
    } else if (!name.isEmpty()) {
      throw invalid("only the ACL entry of a named user or group has a name");
    }
    if ((permissions & ~FileMode.ALL) != 0) {
      throw invalid("the permissions of an ACL entry are 0 to 7, not " + permissions);
    }
  }

  /** An entry of a kind that has no name. */
  public AclEntry(Kind kind, int permissions) {
    this(kind, "", permissions);
  }

  public AclEntry withPermissions(int bits) {
    return bits == permissions ? this : new AclEntry(kind, name, bits);
  }

  /** The text form, such as {@code user:alice:rw-}. */
  @Override
  public String toString() {
    return kind.word + ":" + name + ":" + FileMode.letters(permissions);
  }
}
