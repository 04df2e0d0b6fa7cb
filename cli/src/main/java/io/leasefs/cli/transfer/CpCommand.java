package io.leasefs.cli.transfer;

import io.leasefs.cli.command.Destination;
import io.leasefs.cli.output.FileRows;
import io.leasefs.cli.output.Json;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs cp}. */
@Command(
    description = "Copy files and directories within the cluster.",
    footer =
        """

        Examples:
          echo hello | leasefs put -f -p - /docs/hello.txt
          leasefs cp /docs/hello.txt /docs/copy.txt
          leasefs cp -r /docs /docs-old
        """)
final class CpCommand extends TransferCommand {
  @Option(names = "-r", description = "Include directories and their contents.")
  private boolean recursive;

  @Option(names = "-f", description = "Replace existing files.")
  private boolean force;

  @Parameters(
      paramLabel = "SRC... DST",
      arity = "2..*",
      hideParamSyntax = true,
      description = "Sources, then a new name or an existing directory.")
  private List<String> paths = new ArrayList<>();

  @Override
  protected int run() throws Exception {
    String typed = paths.getLast();
    List<String> sources = paths.subList(0, paths.size() - 1);
    Destination destination =
        new Destination(
            typed, client().find(typed).filter(FileStatus::folder).isPresent(), sources.size());
    return each(
        sources,
        path -> {
          TreeEntry<FilePath> source = ClusterTree.entry(client().stat(path.text()));
          copy(source, FilePath.parse(destination.of(source.name(), source.isDirectory())));
        });
  }

  private void copy(TreeEntry<FilePath> source, FilePath target)
      throws IOException, InterruptedException {
    if (source.isDirectory() && !recursive) {
      throw needsRecursion(source.path());
    }
    if (source.isDirectory() && target.isWithin(source.path())) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT, target + ": cannot copy " + source.path() + " into itself");
    }
    ClusterTree cluster =
        new ClusterTree(
            client(),
            ClusterTree.WriteMode.atomic(force),
            options -> options.withParents(source.isDirectory()),
            _ -> Optional.empty());
    if (source.isDirectory()) {
      CopyReport report = copyTree(cluster, source, cluster, target);
      out()
          .answer(
              Json.object(
                  "path", target.text(), "files", report.files(), "lengthBytes", report.bytes()),
              "");
      report.throwIfIncomplete();
    } else {
      long _ = copyFile(cluster, source, cluster, target);
      if (out().isJson()) {
        out().answer(FileRows.json(client().stat(target.text())), "");
      }
    }
  }

  @Override
  String resumeHint(String source, String target) {
    return "remove " + target + " if it is new, and run the command again with -f";
  }
}
