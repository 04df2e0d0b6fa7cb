package io.leasefs.cli.namespace;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.config.DataSize;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs defaults get|set|clear}. */
@Command(
    description = "Set the chunk size, replication and durability of new files.",
    subcommands = {
      DefaultsCommand.Get.class,
      DefaultsCommand.Set.class,
      DefaultsCommand.Clear.class
    },
    footer =
        """

        A new file gets the defaults of its directory, unless its creator chooses other settings.
        A new subdirectory starts with the defaults of its parent. Existing files do not change.

        Examples:
          leasefs mkdir -p /databases
          leasefs defaults set --chunk-size 2MiB /databases
          leasefs defaults get /databases
        """)
final class DefaultsCommand extends CommandGroup {
  private static final String CLUSTER = "cluster";

  @Command(
      name = "get",
      description = "Show the settings that new files get, and where each comes from.",
      footer =
          """

          Examples:
            leasefs defaults get /
            leasefs defaults get --json /
          """)
  static final class Get extends BaseCommand implements ReadOnlyCommand {
    @Parameters(paramLabel = "PATH", arity = "1..*", description = "Directories.")
    private List<String> paths = new ArrayList<>();

    @Override
    protected int run() throws Exception {
      Listing listing = out().listing("CHUNK-SIZE", "REPLICATION", "DURABILITY", "PATH");
      int exit = each(paths, path -> add(listing, directory(this, path)));
      listing.finish();
      return exit;
    }

    private void add(Listing listing, FileStatus directory) {
      Map<String, Object> row = json(directory, client().greeting());
      FileDefaults all = effective(directory, client().greeting());
      listing.add(
          directory.path().text(),
          row,
          new DataSize(all.chunkBytes()) + " (" + row.get("chunkBytesFrom") + ")",
          all.replication() + " (" + row.get("replicationFrom") + ")",
          row.get("durability") + " (" + row.get("durabilityFrom") + ")",
          directory.path().text());
    }
  }

  /** What set and clear share. */
  abstract static class Change extends WalkingCommand {
    @Option(
        names = {"-R", "--recursive"},
        description = "Also change the subdirectories that exist already.")
    private boolean recursive;

    @Parameters(paramLabel = "PATH", arity = "1..*", description = "Directories.")
    private List<String> paths = new ArrayList<>();

    final int changeAll(UnaryOperator<FileDefaults> update) throws Exception {
      return each(paths, path -> changeTree(directory(this, path), update));
    }

    private void changeTree(FileStatus top, UnaryOperator<FileDefaults> update) {
      change(top, update);
      if (recursive) {
        TreeWalk.walk(
            top,
            Integer.MAX_VALUE,
            this::listOrSkip,
            (entry, _, _) -> {
              if (entry.folder() && !entry.equals(top)) {
                doOrSkip(() -> change(entry, update));
              }
            });
      }
      boolean hasSubdirectories = top.details().links() > 2;
      if (hasSubdirectories && !recursive) {
        note(
            "leasefs: the subdirectories of "
                + top.path()
                + " keep their defaults; -R changes them too");
      }
    }

    private void change(FileStatus directory, UnaryOperator<FileDefaults> update) {
      FileDefaults wanted = update.apply(directory.fileDefaults());
      FileStatus changed = client().setFileDefaults(directory.path().text(), wanted);
      out().answer(json(changed, client().greeting()), "");
    }
  }

  @Command(
      name = "set",
      description = "Set some of the defaults of directories.",
      footer =
          """

          Examples:
            leasefs mkdir -p /databases
            leasefs defaults set --chunk-size 2MiB --durability synced /databases
            leasefs defaults set -R --replication 2 --chunk-size cluster /databases
          """)
  static final class Set extends Change {
    @Option(
        names = "--chunk-size",
        paramLabel = "SIZE",
        description = "1MiB to 1GiB, or 'cluster'.")
    private @Nullable String chunkSize;

    @Option(names = "--replication", paramLabel = "N", description = "1 to 16, or 'cluster'.")
    private @Nullable String replication;

    @Option(
        names = "--durability",
        paramLabel = "KIND",
        description =
            "When data is fsynced: 'on-close', which is the cluster's, 'synced' at every write, or"
                + " 'replicated' in the background.")
    private @Nullable String durability;

    @Override
    int walk() throws Exception {
      if (chunkSize == null && replication == null && durability == null) {
        throw invalid("no setting given", "pass --chunk-size, --replication or --durability");
      }
      FileDefaults given = update(FileDefaults.NONE); // Rejects a value once, not for each path.
      int exit = changeAll(this::update);
      if (exit == 0 && given.replication() > 1) {
        warnOfTooFewServers(given.replication());
      }
      return exit;
    }

    private FileDefaults update(FileDefaults current) {
      return new FileDefaults(
              replication == null ? current.replication() : parseReplication(replication),
              chunkSize == null ? current.chunkBytes() : parseChunkSize(chunkSize),
              durability == null ? current.durability() : parseDurability(durability))
          .checked();
    }

    private static long parseChunkSize(String text) {
      if (text.equals(CLUSTER)) {
        return 0;
      }
      long bytes = Quantities.parseSize(text);
      if (bytes == 0) {
        throw invalid("--chunk-size: must be 1 MiB to 1 GiB, or 'cluster'");
      }
      return bytes;
    }

    private static int parseReplication(String text) {
      if (text.equals(CLUSTER)) {
        return 0;
      }
      if (!text.matches("[1-9][0-9]{0,8}")) {
        throw invalid(
            "--replication: not a number of replicas: '" + text + "'", "write 1 to 16, or cluster");
      }
      return Integer.parseInt(text);
    }

    private static Durability parseDurability(String text) {
      return text.equals(CLUSTER) ? FileDefaults.NONE.durability() : Durability.parse(text);
    }
  }

  @Command(
      name = "clear",
      description = "Give the new files of directories the cluster's defaults again.",
      footer =
          """

          Examples:
            leasefs mkdir -p /databases
            leasefs defaults clear /databases
            leasefs defaults clear -R /databases
          """)
  static final class Clear extends Change {
    @Override
    int walk() throws Exception {
      return changeAll(_ -> FileDefaults.NONE);
    }
  }

  private static FileStatus directory(BaseCommand command, FilePath path) {
    FileStatus status = command.client().stat(path.text());
    if (!status.folder()) {
      throw LeaseFsException.at(
          path.text(),
          ErrorCode.NOT_A_DIRECTORY,
          "is not a directory; stat shows the settings of a file");
    }
    return status;
  }

  private static FileDefaults effective(FileStatus directory, MasterApi.Greeting cluster) {
    return directory
        .fileDefaults()
        .orElse(
            new FileDefaults(
                cluster.replication(),
                cluster.chunkBytes(),
                Durability.ON_CLOSE.at(cluster.featureLevel())));
  }

  private static Map<String, Object> json(FileStatus directory, MasterApi.Greeting cluster) {
    FileDefaults own = directory.fileDefaults();
    FileDefaults all = effective(directory, cluster);
    return Json.object(
        "path", directory.path().text(),
        "chunkBytes", all.chunkBytes(),
        "chunkBytesFrom", source(own.chunkBytes() != 0),
        "replication", all.replication(),
        "replicationFrom", source(own.replication() != 0),
        "durability", all.durability().text(),
        "durabilityFrom", source(own.durability() != FileDefaults.NONE.durability()));
  }

  private static String source(boolean own) {
    return own ? "directory" : CLUSTER;
  }
}
