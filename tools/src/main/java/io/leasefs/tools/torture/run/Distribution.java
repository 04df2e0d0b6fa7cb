package io.leasefs.tools.torture.run;

import static io.leasefs.common.error.LeaseFsException.invalid;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The distribution that this process was started from. */
public final class Distribution {
  /** With these, a child chooses the same JDK and start-up caches as this process did. */
  private static final List<String> INHERITED = List.of("LEASEFS_JAVA_HOME", "LEASEFS_NO_AOT");

  private Distribution() {}

  /** The words that run its {@code bin/leasefs}. */
  public static List<String> launcher() {
    String home = System.getProperty("leasefs.home");
    if (home == null || !Files.isRegularFile(Path.of(home, "bin", "leasefs"))) {
      throw invalid(
          "cannot find the script that sets the default JVM flags",
          "start this command with bin/leasefs");
    }
    List<String> words = new ArrayList<>(List.of("env"));
    for (String variable : INHERITED) {
      String value = System.getenv(variable);
      if (value != null) {
        words.add(variable + "=" + value);
      }
    }
    words.addAll(List.of("bash", Path.of(home, "bin", "leasefs").toString()));
    return words;
  }
}
