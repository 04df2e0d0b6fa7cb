package io.leasefs.server.admin;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.server.config.Config;
import io.leasefs.server.config.ConfigKey;
import java.util.Locale;

/** What the web console may do with files. Each level includes those before it. */
public enum ConsoleAccess {
  /** Show names and attributes. */
  LIST,
  /** Also preview and download. */
  READ,
  /** Also upload, delete and restore. */
  WRITE;

  public static final ConfigKey<ConsoleAccess> KEY =
      ConfigKey.of(
              "console.access",
              "what the web console may do with files: list, read or write; by default write in"
                  + " secure mode, otherwise read if admin is on loopback and list if it is not",
              ConsoleAccess::parse)
          .optional();

  /** The configured level, or the default for this admin port. */
  public static ConsoleAccess of(Config config, AdminServer admin) {
    return config.find(KEY).orElse(byDefault(admin.tls().isPresent(), admin.isLoopback()));
  }

  /** A port that was opened for Prometheus must not serve file content without a login. */
  static ConsoleAccess byDefault(boolean secure, boolean loopback) {
    return secure ? WRITE : loopback ? READ : LIST;
  }

  /** Fails with PERMISSION unless this level includes {@code needed}. */
  public void require(ConsoleAccess needed) {
    if (compareTo(needed) < 0) {
      throw new LeaseFsException(
          ErrorCode.PERMISSION,
          (needed == WRITE ? "changes" : "downloads") + " are disabled in this console",
          "start the master with " + KEY.flag() + " " + needed);
    }
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }

  private static ConsoleAccess parse(String text) {
    for (ConsoleAccess level : values()) {
      if (level.toString().equals(text)) {
        return level;
      }
    }
    throw invalid("not an access level: '" + text + "'", "use list, read or write");
  }
}
