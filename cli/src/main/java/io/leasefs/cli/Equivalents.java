package io.leasefs.cli;

import java.util.Optional;

/** Hints for commands that other systems have, and that have another name here. */
final class Equivalents {
  private Equivalents() {}

  /** Returns the hint for an unknown command, given with its parents, such as "leasefs dfs". */
  static Optional<String> of(String command) {
    return Optional.ofNullable(
        switch (command) {
          case "leasefs dfs", "leasefs fs" ->
              "omit that word and the dash: 'hdfs dfs -ls /' is 'leasefs ls /'";
          case "leasefs getmerge" -> "use: leasefs cat --glob 'DIR/*' > FILE";
          case "leasefs count" -> "use 'leasefs du -s PATH', or 'leasefs quota get PATH'";
          case "leasefs copyFromLocal", "leasefs upload" -> "use 'leasefs put SRC DST'";
          case "leasefs copyToLocal", "leasefs download" -> "use 'leasefs get SRC DST'";
          case "leasefs appendToFile" -> "use 'leasefs append SRC PATH'";
          case "leasefs expunge" -> "use 'leasefs trash empty'";
          case "leasefs mini status" ->
              "'leasefs status' shows the current cluster, and 'leasefs context ls' lists all";
          default -> null;
        });
  }
}
