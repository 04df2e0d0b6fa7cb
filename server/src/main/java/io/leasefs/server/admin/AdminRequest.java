package io.leasefs.server.admin;

import io.leasefs.common.security.Identity;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * A request to an admin page.
 *
 * @param method such as GET or POST
 * @param path the whole path, such as {@code /leases/0x51c}
 * @param query the parameters in order; the last value wins if one is repeated
 * @param body at most 1 MiB
 * @param caller empty without TLS, and for an anonymous request
 */
public record AdminRequest(
    String method, String path, Map<String, String> query, String body, Optional<Identity> caller) {

  public AdminRequest {
    query = new LinkedHashMap<>(query);
  }

  /**
   * A parameter that is a whole number from 0 to {@code max}.
   *
   * @throws IllegalArgumentException if it is given and is anything else
   */
  public int number(String name, int fallback, int max) {
    return (int) number(name, (long) fallback, (long) max);
  }

  /** Like {@link #number(String, int, int)}, for up to 18 digits. */
  public long number(String name, long fallback, long max) {
    String text = parameter(name).orElse(Long.toString(fallback));
    if (!text.matches("\\d{1,18}") || Long.parseLong(text) > max) {
      throw new IllegalArgumentException(name + " must be a whole number from 0 to " + max);
    }
    return Long.parseLong(text);
  }

  /**
   * Returns a query parameter that must be given.
   *
   * @throws IllegalArgumentException if it is missing
   */
  public String required(String name) {
    return parameter(name)
        .orElseThrow(() -> new IllegalArgumentException("the parameter " + name + " is missing"));
  }

  /** Returns a query parameter. */
  public Optional<String> parameter(String name) {
    return Optional.ofNullable(query.get(name));
  }
}
