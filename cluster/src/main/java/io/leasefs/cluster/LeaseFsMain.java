package io.leasefs.cluster;

import io.leasefs.chunkserver.ChunkServerMain;
import io.leasefs.cli.Cli;
import io.leasefs.cli.CommandCatalogue;
import io.leasefs.cli.CommandCatalogue.Group;
import io.leasefs.cli.ProcessArguments;
import io.leasefs.cli.command.Streams;
import io.leasefs.master.MasterMain;
import io.leasefs.server.start.InstalledFiles;
import io.leasefs.server.start.LogSetup;
import java.util.Arrays;
import java.util.Set;

/** The entry point of {@code leasefs}, which runs one command. */
public final class LeaseFsMain {
  private static final Set<String> LONG_RUNNING =
      Set.of("master", "chunkserver", "mount", "s3", "csi", "mini", "mirror");

  private LeaseFsMain() {}

  public static void main(String[] arguments) {
    prepareIfLongRunning(arguments);
    // The services parse their own settings.
    switch (arguments.length == 0 ? "" : arguments[0]) {
      case "master" -> MasterMain.main(Arrays.copyOfRange(arguments, 1, arguments.length));
      case "chunkserver" ->
          ChunkServerMain.main(Arrays.copyOfRange(arguments, 1, arguments.length));
      default ->
          System.exit(cli(Streams.ofProcess()).run(ProcessArguments.markUndecoded(arguments)));
    }
  }

  /** Returns the CLI with all commands, using these streams. */
  public static Cli cli(Streams streams) {
    CommandCatalogue catalogue = CommandCatalogue.ofClient();
    catalogue.add(Group.SERVICES, "master", "io.leasefs.cluster.cli.ServiceCommand$MasterCommand");
    catalogue.add(
        Group.SERVICES, "chunkserver", "io.leasefs.cluster.cli.ServiceCommand$ChunkServerCommand");
    catalogue.add(Group.SERVICES, "mini", "io.leasefs.cluster.cli.MiniCommand");
    catalogue.add(Group.SERVICES, "mount", "io.leasefs.cluster.mount.MountCommand");
    catalogue.add(Group.SERVICES, "s3", "io.leasefs.cluster.s3.S3Command");
    catalogue.add(Group.SERVICES, "csi", "io.leasefs.csi.CsiCommand");
    catalogue.add(Group.TOOLS, "init", "io.leasefs.cluster.init.InitCommand");
    catalogue.add(Group.TOOLS, "certs", "io.leasefs.cluster.cli.CertsCommand");
    catalogue.add(Group.TESTING, "demo", "io.leasefs.tools.cli.DemoCommand");
    catalogue.add(Group.TESTING, "simulate", "io.leasefs.tools.cli.SimulateCommand");
    catalogue.add(Group.TESTING, "torture", "io.leasefs.tools.cli.TortureCommand");
    catalogue.add(Group.TESTING, "bench", "io.leasefs.tools.cli.BenchCommand");
    return new Cli(catalogue, streams);
  }

  /** After leading flags, any word may be the command. A wrong guess only costs time. */
  private static void prepareIfLongRunning(String[] arguments) {
    for (String word : arguments) {
      if (LONG_RUNNING.contains(word)) {
        InstalledFiles.holdOpen();
        LogSetup.forProcess();
        if (word.equals("mount") || word.equals("csi")) {
          // A mount runs fusermount3 when it ends. By default, Java starts a program through the
          // runtime's jspawnhelper, which refuses a JVM of another version.
          System.getProperties().putIfAbsent("jdk.lang.Process.launchMechanism", "FORK");
        }
      }
      if (!arguments[0].startsWith("-")) {
        return;
      }
    }
  }
}
