package io.leasefs.common.security;

import static io.leasefs.common.error.LeaseFsException.invalid;

import java.util.Locale;

/** The kind of an {@link Identity}, which decides the RPCs that it may call. */
public enum Role {
  USER,
  ADMIN,
  CHUNKSERVER,
  MASTER;

  /** Parses the name that certificates and commands use. Fails with INVALID_ARGUMENT. */
  public static Role parse(String text) {
    for (Role role : values()) {
      if (role.toString().equals(text)) {
        return role;
      }
    }
    throw invalid("not a role: '" + text + "'", "use user, admin, chunkserver or master");
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
