package io.leasefs.common.api;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.model.ClientId;
import java.util.HexFormat;

/**
 * Identifies a client: one process's connection to the cluster. A client uses several {@link
 * ClientId}s for its writers and sessions, and this is the high half that they share.
 */
@Internal
public record ClientKey(long value) implements Comparable<ClientKey> {
  /** The number of hexadecimal digits in the text of a key. */
  public static final int DIGITS = 16;

  public static ClientKey of(ClientId id) {
    return new ClientKey(id.high());
  }

  /** The lowest key with this prefix. Fails with INVALID_ARGUMENT if no key can have it. */
  public static ClientKey first(String prefix) {
    return padded(prefix, "0");
  }

  /** The highest key with this prefix. */
  public static ClientKey last(String prefix) {
    return padded(prefix, "f");
  }

  private static ClientKey padded(String prefix, String digit) {
    if (prefix.length() > DIGITS || !prefix.chars().allMatch(HexFormat::isHexDigit)) {
      throw invalid(
          "a client's id has at most " + DIGITS + " hexadecimal digits", "see 'leasefs client ls'");
    }
    return new ClientKey(
        HexFormat.fromHexDigitsToLong(prefix + digit.repeat(DIGITS - prefix.length())));
  }

  @Override
  public int compareTo(ClientKey other) {
    return Long.compareUnsigned(value, other.value);
  }

  @Override
  public String toString() {
    return HexFormat.of().toHexDigits(value);
  }
}
