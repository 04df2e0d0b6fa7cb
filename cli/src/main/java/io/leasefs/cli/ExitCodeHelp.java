package io.leasefs.cli;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Chooses the exit codes that a command's help lists. */
final class ExitCodeHelp {
  /** Every code with its meaning. */
  static final ImmutableMap<String, String> MEANINGS =
      ImmutableMap.<String, String>builder()
          .put("0", "success")
          .put("1", "failed, or failed for some of several paths")
          .put("2", "invalid usage or configuration")
          .put("3", "not found")
          .put("4", "exists already, not empty, is or is not a directory")
          .put("5", "not permitted")
          .put("6", "cluster unreachable or timed out: safe to retry")
          .put("7", "data is corrupt or lost")
          .put("8", "lock lost, or fenced by a writer with a newer token")
          .put("9", "no space, quota exceeded or too few servers")
          .put("10", "a test or check was negative")
          .put("130", "interrupted")
          .put("141", "pipe closed")
          .put("143", "terminated")
          .buildOrThrow();

  /** The codes that only some commands have. */
  private static final String SPECIFIC = "3 4 7 8 9 10";

  /** A subcommand that is not named has the codes of its parent. */
  private static final Map<String, String> CODES_BY_COMMAND =
      byCommand(
          Map.ofEntries(
              Map.entry(
                  "",
                  "df, whoami, events, console, throttle, upgrade, config, completion, help, trash,"
                      + " lease ls, lock ls, node ls, masters ls, quarantine ls, context ls"),
              Map.entry("3", "lock, node, quarantine, identity, fault, history, trash rm"),
              Map.entry(
                  "3 4",
                  "ls, tree, find, stat, du, rmdir, chmod, chown, chgrp, setrep, quota, lease, why,"
                      + " disk, ec, chunk, masters, context, init, certs, snapshot ls,"
                      + " snapshot diff, snapshot schedules, getfacl, setfacl,"
                      + " versioning, retention, changes"),
              Map.entry("3 4 7", "cat, head, tail, checksum, md5sum, sha256sum, chunk verify"),
              Map.entry("3 4 7 10", "mirror verify"),
              Map.entry("3 4 7 8 9 10", "mirror repair, mirror switch"),
              Map.entry("3 4 7 9 10", "get"),
              Map.entry("3 4 7 8 9", "sync, cp, mirror"),
              Map.entry("3 4 8 9", "put, append, write, truncate, record"),
              Map.entry(
                  "3 4 9",
                  "mv, ln, rm, restore, mkdir, touch, snapshot, trash restore, masters backup"),
              Map.entry("3 4 10", "fsck, rebalance"),
              Map.entry("3 8", "elect, lock release"),
              Map.entry("3 10", "wait, node ok-to-stop"),
              Map.entry("8 10", "lock run, lock acquire"),
              Map.entry("10", "test, status, doctor, version, simulate")));

  private ExitCodeHelp() {}

  /** The codes of a command such as "lease ls", without those that every command has. */
  static Map<String, String> of(String command) {
    String parent = command.replaceFirst(" .*", "");
    String codes =
        CODES_BY_COMMAND.getOrDefault(command, CODES_BY_COMMAND.getOrDefault(parent, SPECIFIC));
    return Maps.filterKeys(MEANINGS, List.of(codes.split(" ", -1))::contains);
  }

  /** The page of {@code help exit-codes}. */
  static String page() {
    StringBuilder page = new StringBuilder("Exit codes:\n");
    MEANINGS.forEach((code, meaning) -> page.append("  %-5s %s\n".formatted(code, meaning)));
    return page
        + """

        Any command can exit with 0, 1, 2, 5, 6, 130, 141 or 143. The help of a command
        lists its other codes. In addition, any request fails with 9 if the masters stay
        overloaded, and with 7 if their log has lost entries.
        """;
  }

  private static Map<String, String> byCommand(Map<String, String> commandsByCodes) {
    Map<String, String> inverse = new HashMap<>();
    commandsByCodes.forEach((codes, commands) -> {
      for (String command : commands.split(", ", -1)) {
        inverse.put(command, codes);
      }
    });
    return inverse;
  }
}
