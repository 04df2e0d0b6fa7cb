package io.leasefs.cli.lock;

import static io.leasefs.common.error.LeaseFsException.invalid;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Finds the options that the parser took from the arguments of a command given without "--". */
final class MisplacedOptions {
  /** Existing scripts may give these after the command, to choose the cluster and lock terms. */
  private static final Set<String> ACCEPTED =
      Set.of(
          "--",
          "--ttl",
          "--wait",
          "--owner",
          "-m",
          "--master",
          "--context",
          "--tls-cert",
          "--tls-key",
          "--tls-ca",
          "--timeout",
          "--deadline");

  private MisplacedOptions() {}

  /**
   * Returns the accepted options that follow the command's name, and throws for any other.
   *
   * @param all the whole command line
   * @param command the words of it that the parser left for the command
   */
  static List<String> check(List<String> all, List<String> command) {
    List<String> options = new ArrayList<>();
    int left = command.size();
    for (String word : all.reversed()) {
      if (left > 0 && word.equals(command.get(left - 1))) {
        left--;
      } else if (left > 0 && word.startsWith("-")) {
        options.addFirst(word);
      }
    }
    for (String option : options) {
      if (!ACCEPTED.contains(option.split("=", 2)[0])) {
        throw invalid(
            "'" + option + "' could be an option of lock run or of " + command.getFirst(),
            "put '--' before the command, and the options of lock run before that");
      }
    }
    return options;
  }
}
