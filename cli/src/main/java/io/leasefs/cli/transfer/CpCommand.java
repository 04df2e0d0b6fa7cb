package io.leasefs.cli.transfer;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.Destination;
import io.leasefs.cli.command.GlobOption;
import io.leasefs.cli.command.TargetOptions;
import io.leasefs.cli.transfer.AttributePolicy.Kept;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.model.FilePath;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Copy files and directories within the cluster.",
    preprocessor = Reflink.Bare.class,
    footer =
        """

        With -r, symbolic links are copied as links, and hard links within a tree are kept.
        Without -p, the umask limits modes, and a replaced file does not become more open.

        With --reflink, a copy shares its source's chunks until either is overwritten. A new
        directory is then one instant of its source, unless -p, --include or --exclude is given.

        Examples:
          echo hello | leasefs put -f -p - /docs/hello.txt
          leasefs cp /docs/hello.txt /docs/copy.txt
          leasefs cp -r /docs /docs-old
          leasefs cp -r --reflink /docs /docs-draft
        """)
final class CpCommand extends TransferCommand {
  @Option(
      names = {"-r", "-R", "--recursive"},
      description = "Include directories and their contents.")
  private boolean recursive;

  @Option(
      names = {"-f", "--force"},
      description = "Replace existing files.")
  private boolean force;

  @Option(
      names = {"-n", "--no-clobber"},
      description = "Skip files whose target exists.")
  private boolean keepExisting;

  @Option(
      names = {"-p", "--preserve"},
      description =
          "Keep exact modes, owners, times, extended attributes and file defaults, or else exit with 1. Inherit no default ACL.")
  private boolean preserve;

  @Option(
      names = {"-a", "--archive"},
      description = "The same as -r -p.")
  private boolean archive;

  @Option(
      names = "--reflink",
      paramLabel = "WHEN",
      arity = "0..1",
      description =
          "Share data instead of copying it: ${COMPLETION-CANDIDATES}. Without a value: always.")
  private Reflink reflink = Reflink.NEVER;

  @Mixin private TargetOptions targets = new TargetOptions();
  @Mixin private GlobOption glob = new GlobOption();

  @Parameters(
      paramLabel = "SRC... DST",
      arity = "1..*",
      hideParamSyntax = true,
      description = "Sources, then a new name or an existing directory.")
  private List<String> paths = new ArrayList<>();

  @Override
  Kept kept() {
    return preserve || archive
        ? Kept.EVERYTHING
        : reflink == Reflink.NEVER ? Kept.NOTHING_ELSE : Kept.XATTRS;
  }

  @Override
  int transfer() throws Exception {
    List<String> sources = glob.expand(this, targets.sources(paths));
    Destination destination = targets.destination(this, paths, sources.size());
    return eachArgument(
        sources,
        typed -> {
          // "DIR/." stands for the contents of DIR.
          boolean contents = typed.endsWith("/.");
          String path = contents ? typed.substring(0, typed.length() - 1) : typed;
          TreeEntry<FilePath> source = ClusterTree.entry(client().stat(path));
          copy(
              source,
              FilePath.parse(
                  destination.of(
                      contents && source.isDirectory() ? "" : source.name(),
                      source.isDirectory())));
        });
  }

  private void copy(TreeEntry<FilePath> source, FilePath target)
      throws IOException, InterruptedException {
    if (source.isDirectory() && !recursive && !archive) {
      throw needsRecursion(source.path());
    }
    if (source.isLink() && !recursive && !archive) {
      throw isLink(source);
    }
    if (source.isLink() && target.equals(source.path())) {
      throw invalid(target + ": cannot copy a link onto itself");
    }
    if (source.isDirectory() && target.isWithin(source.path())) {
      throw invalid(target + ": cannot copy " + source.path() + " into itself");
    }
    ClusterTree cluster =
        new ClusterTree(
            client(),
            ClusterTree.WriteMode.atomic(force && !keepExisting),
            options -> options.withParents(source.isDirectory()),
            millis -> preserve || archive ? Optional.of(millis) : Optional.empty(),
            this::attributesNotSet);
    cluster.setReflink(reflink);
    if (preserve || archive) {
      cluster.keepFileDefaults();
    }
    boolean copiedFile =
        !source.isDirectory() && (!keepExisting || !client().exists(target.text()));
    if (source.isDirectory()) {
      copyDirectory(cluster, source, target);
    } else if (copiedFile) {
      long _ = copyFile(cluster, source, cluster, target);
    }
    if (out().isJson() && copiedFile) {
      out().changed(client().stat(target.text()));
    }
  }

  private void copyDirectory(ClusterTree cluster, TreeEntry<FilePath> source, FilePath target)
      throws IOException, InterruptedException {
    if (cloneWhole(source.path(), target)) {
      if (out().isJson()) {
        MasterApi.Usage usage = client().usage(target.text());
        printTree(target, usage.files(), usage.lengthBytes());
      }
    } else {
      CopyReport report = copyTree(cluster, source, cluster, target);
      printTree(target, report.files(), report.bytes());
      report.throwIfIncomplete();
    }
  }

  /** Clones a tree in one operation, if the result needs no choice or change for single files. */
  private boolean cloneWhole(FilePath source, FilePath target) {
    return reflink != Reflink.NEVER
        && !preserve
        && !archive
        && copying.filter().coversEverything()
        && !client().exists(target.text())
        && client().exists(target.parent().text())
        && reflink.tryClone(() -> client().clone(source.text(), target.text())).isPresent();
  }

  private void printTree(FilePath target, long files, long bytes) {
    out().jsonAnswer("path", target.text(), "files", files, "lengthBytes", bytes);
  }

  @Override
  TreeCopy.Rules rules() {
    return keepExisting ? TreeCopy.Rules.skipping(TreeCopy.Skip.ALL) : super.rules();
  }

  @Override
  String resumeHint(String source, String target) {
    return "remove " + target + " if it is new, and run the command again with -f";
  }
}
