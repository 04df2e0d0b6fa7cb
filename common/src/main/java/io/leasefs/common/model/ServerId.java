package io.leasefs.common.model;

import static io.leasefs.common.error.LeaseFsException.invalid;

import org.jspecify.annotations.Nullable;

/** The operator-assigned name of a chunkserver or master, such as {@code cs1}. */
public record ServerId(String name) implements Comparable<ServerId> {
  public ServerId {
    if (!isValid(name)) {
      throw invalid(
          "not a server name: '" + name + "'",
          "use 1 to 64 letters, digits, '.', '_' or '-', a letter or digit first");
    }
  }

  /** No regular expression, because every message between chunkservers carries several names. */
  private static boolean isValid(String name) {
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      boolean alphanumeric =
          (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
      if (!alphanumeric && (i == 0 || ".-_".indexOf(c) < 0)) {
        return false;
      }
    }
    return !name.isEmpty() && name.length() <= 64;
  }

  // The generated methods use method handles, which are slow under the servers' inlining limits.
  @Override
  public final boolean equals(@Nullable Object other) {
    return other instanceof ServerId id && name.equals(id.name);
  }

  @Override
  public final int hashCode() {
    return name.hashCode();
  }

  @Override
  public int compareTo(ServerId other) {
    return name.compareTo(other.name);
  }

  @Override
  public String toString() {
    return name;
  }
}
