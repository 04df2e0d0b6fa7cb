package io.leasefs.cli.namespace;

import io.leasefs.cli.command.GlobOption;
import io.leasefs.cli.command.Waiting;
import io.leasefs.cli.output.FileRows;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Set the number of replicas of files.",
    footer =
        """

        At a terminal, it asks before it lowers the number for any file.

        Examples:
          echo hello | leasefs put -f -p - /logs/old.log
          leasefs setrep 2 /logs/old.log
          leasefs setrep -R -w 3 /logs
        """)
final class SetrepCommand extends WalkingCommand {
  @Option(
      names = {"-R", "--recursive"},
      description = "Change all files in directories, recursively.")
  private boolean recursive;

  @Option(
      names = {"-w", "--wait"},
      description = "Wait until replication is complete.")
  private boolean wait;

  @Mixin private GlobOption glob = new GlobOption();

  @Parameters(index = "0", paramLabel = "N", description = "Number of replicas, 1 to 16.")
  private int replicas;

  @Parameters(index = "1..*", paramLabel = "PATH", arity = "1..*", description = "Files.")
  private List<String> paths = new ArrayList<>();

  @Override
  int walk() throws Exception {
    List<FileStatus> changed = new ArrayList<>();
    int exit =
        each(
            glob.expand(this, paths),
            path -> {
              FileStatus top = client().stat(path.text());
              if (top.folder() && !recursive) {
                throw new LeaseFsException(
                    ErrorCode.IS_A_DIRECTORY,
                    path + ": is a directory",
                    "change the files in it with -R");
              }
              if (asksAtTerminal()) {
                confirmLowering(top);
              }
              eachFile(top, file -> doOrSkip(() -> set(file)));
              changed.add(top);
            });
    if (!changed.isEmpty() && replicas > 1) {
      warnOfTooFewServers(replicas);
    }
    if (wait) {
      changed.forEach(top ->
          eachFile(
              top,
              file -> {
                if (file.equals(top) || file.replication() == replicas) {
                  awaitCopies(file);
                }
              }));
    }
    return exit;
  }

  private void confirmLowering(FileStatus top) {
    long files = FileCount.of(client(), top, file -> file.replication() > replicas);
    if (files > 0 && replicas > 0) {
      confirm(
          "%s: lower the number of replicas of %s to %d"
              .formatted(top.path(), Quantities.count(files, "file", "files"), replicas));
    }
  }

  private void eachFile(FileStatus top, Consumer<FileStatus> action) {
    TreeWalk.walk(
        top,
        Integer.MAX_VALUE,
        this::listOrSkip,
        (entry, _, _) -> {
          if (FileRows.isRegular(entry)) {
            action.accept(entry);
          }
        });
  }

  private void set(FileStatus status) {
    FileStatus now =
        client()
            .setAttributes(
                status.path().text(),
                new MasterApi.Attributes(
                    Optional.of(replicas), Optional.empty(), Optional.empty()));

    out().changed(now);
  }

  private void awaitCopies(FileStatus file) {
    Waiting waiting = waiting(file.path() + ": " + replicas + " replicas of every chunk");
    waiting.until(() -> {
      long remaining =
          client().layoutById(file.id()).storedChunks().stream()
              .mapToLong(chunk -> Math.abs(chunk.configuration().members().size() - replicas))
              .sum();
      waiting.reportRemaining(remaining);
      return remaining == 0;
    });
  }
}
