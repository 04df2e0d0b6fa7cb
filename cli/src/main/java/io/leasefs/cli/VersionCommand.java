package io.leasefs.cli;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    description = "Show the version of this program and of the cluster.",
    footer =
        """

        Examples:
          leasefs version
          leasefs version --check-cluster || test $? = 10   # 10: they differ
        """)
public final class VersionCommand extends BaseCommand {
  @Option(names = "--check-cluster", description = "Ask the master for its version too.")
  private boolean checkCluster;

  public static String version() {
    return property("version");
  }

  /** The commit of this build, or "unknown" if it was not recorded. */
  public static String commit() {
    return property("commit");
  }

  private static String property(String name) {
    Properties properties = new Properties();
    try (InputStream in = VersionCommand.class.getResourceAsStream("/leasefs-version.properties")) {
      if (in != null) {
        properties.load(in);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    String value = properties.getProperty(name, "unknown");
    // Only Maven fills in the placeholder.
    return value.isEmpty() || value.startsWith("${") ? "unknown" : value;
  }

  /** A one-line description of this build. */
  static String line() {
    return "leasefs " + version() + " (Java " + Runtime.version() + ", commit " + commit() + ")";
  }

  @Override
  protected int run() {
    String ours = version();
    if (!checkCluster) {
      return done(
          Json.object("version", ours, "commit", commit(), "java", Runtime.version().toString()),
          line());
    }
    String theirs = client().greeting().version();
    out()
        .answer(
            Json.object(
                "version",
                ours,
                "commit",
                commit(),
                "clusterVersion",
                theirs,
                "equal",
                ours.equals(theirs)),
            "leasefs " + ours + "\ncluster " + theirs);
    return ours.equals(theirs) ? ExitCode.DONE : ExitCode.CHECK_FAILED;
  }
}
