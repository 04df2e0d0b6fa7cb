package io.leasefs.common.model;

import static io.leasefs.common.error.LeaseFsException.invalid;

import java.util.regex.Pattern;

/** The form of the names of users and groups. */
public final class AccountNames {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9._@-]{0,63}");

  private AccountNames() {}

  public static boolean isValid(String name) {
    return NAME.matcher(name).matches();
  }

  /** Returns a valid user or group name. Fails with INVALID_ARGUMENT for any other. */
  public static String check(String name) {
    if (!isValid(name)) {
      throw invalid(
          "not a user or group name: '" + name + "'",
          "use 1 to 64 letters, digits, '_', '.', '@' or '-', and start with a letter, digit or '_'");
    }
    return name;
  }
}
