package io.leasefs.cli.transfer;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.command.LocalFailure;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.transfer.AttributePolicy.Kept;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.text.Printable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Make a directory match another, copying only what differs.",
    footer =
        """

        The contents of SRC go into DST, with or without a trailing '/'. A file is skipped if
        its size and modification time match, so running sync again resumes an interrupted
        copy. Symbolic links are copied as links. -v lists the changes. A file that is open for
        writing in the cluster, or that the cluster cannot read, is never skipped.
        Without -a, the umask limits modes, and nothing in DST becomes more open.
        --checksum --dry-run verifies a copy, and exits with 1 if it differs.

        Files that are replaced or deleted in the cluster go to the trash, or become old
        versions. Local files are deleted permanently, so --get --delete asks for confirmation,
        as does --delete with an empty SRC. Entries that --include or --exclude leave out are
        never deleted.

        Examples:
          mkdir -p site && echo hello > site/index.html
          leasefs sync site /www
          leasefs sync --delete --dry-run site /www
          leasefs sync --get /www site-copy
          leasefs sync --remote /www /www-copy
        """)
final class SyncCommand extends TransferCommand {
  @Option(names = "--get", description = "Download: SRC is in the cluster and DST is local.")
  private boolean download;

  @Option(names = "--remote", description = "Both SRC and DST are in the cluster.")
  private boolean remote;

  @Option(
      names = {"-a", "--archive"},
      description =
          "Keep exact modes, owners, ACLs, extended attributes and special files, or else exit with 1.")
  private boolean archive;

  @Option(names = "--delete", description = "Remove entries of DST that SRC does not have.")
  private boolean delete;

  @Option(
      names = {"-n", "--dry-run"},
      description = "Print the changes without making them.")
  private boolean dryRun;

  @Option(
      names = {"-c", "--checksum"},
      description = "Compare files by size and CRC32C instead of size and time.")
  private boolean checksum;

  @Option(
      names = "--links",
      description = "With --get: turn files named NAME.leasefs-link back into symbolic links.")
  private boolean links;

  @Option(names = "--follow-links", description = "Upload what symbolic links point to.")
  private boolean followLinks;

  @Mixin private StorageOptions storage = new StorageOptions();

  @Parameters(
      index = "0",
      paramLabel = "SRC",
      description = "Source directory; local unless --get or --remote is given.")
  private String source = "";

  @Parameters(
      index = "1",
      paramLabel = "DST",
      description = "Destination directory; created if missing.")
  private String target = "";

  @Override
  Kept kept() {
    return archive ? Kept.EVERYTHING : remote ? Kept.ABSENCE_OF_ACL : Kept.NOTHING_ELSE;
  }

  @Override
  int transfer() throws IOException, InterruptedException {
    String uploadFlags = ((followLinks ? " --follow-links" : "") + storage.typed()).strip();
    if (download && !uploadFlags.isEmpty()) {
      throw invalid(uploadFlags + ": cannot be used with --get");
    }
    if (links && !download) {
      throw invalid("--links: needs --get", "omit it, because symbolic links are stored as links");
    }
    if (remote && (download || followLinks)) {
      throw invalid("--remote: cannot be used with --get or --follow-links");
    }
    LocalTree local = localTree(linkPolicy(), /* replace= */ true, LocalTree.Verifier.NONE);
    CopyReport report;
    if (remote) {
      ClusterTree copies = clusterTree(target);
      copies.keepFileDefaults();
      report = sync(clusterTree(source), clusterSource(), copies, separateTarget());
    } else if (download) {
      report = sync(clusterTree(source), clusterSource(), local, localPath(target));
    } else {
      report = sync(local, localSource(local), clusterTree(target), FilePath.parse(target));
    }
    if (out().isJson()) {
      out()
          .event(
              Json.object(
                  "source", source,
                  "target", target,
                  "dryRun", dryRun,
                  "files", report.files(),
                  "lengthBytes", report.bytes(),
                  "unchanged", report.unchangedFiles(),
                  "deleted", report.deletedEntries()),
              "");
    }
    out().flush();
    long adjusted = archive ? report.adjustedEntries() : 0;
    note(
        String.format(
            "%s%d copied (%s), %d unchanged, %d deleted%s",
            dryRun ? "dry run: " : "",
            report.files(),
            Quantities.human(report.bytes()),
            report.unchangedFiles(),
            report.deletedEntries(),
            adjusted > 0 ? ", " + adjusted + " with new attributes" : ""));
    report.throwIfIncomplete();
    long differences = report.changedEntries() + adjusted;
    return checksum && dryRun && differences > 0 ? ExitCode.FAILED : ExitCode.DONE;
  }

  private LinkPolicy linkPolicy() {
    if (links) {
      return LinkPolicy.TRANSLATE;
    }
    return followLinks ? LinkPolicy.FOLLOW : LinkPolicy.KEEP;
  }

  private ClusterTree clusterTree(String top) {
    ClusterTree tree =
        new ClusterTree(
            client(),
            ClusterTree.WriteMode.REPLACE,
            storage.settings(/* parents= */ true),
            Optional::of,
            this::attributesNotSet);
    tree.findLossesIn(FilePath.parse(top));
    return tree;
  }

  @Override
  protected boolean isClusterPath(String label, int index, int count) {
    return label.equals("SRC") ? download || remote : label.equals("DST") && !download;
  }

  private TreeEntry<FilePath> clusterSource() {
    return ClusterTree.entry(client().withFlushedLength(client().stat(source)));
  }

  private FilePath separateTarget() {
    FilePath from = FilePath.parse(source);
    FilePath to = FilePath.parse(target);
    if (to.isWithin(from) || from.isWithin(to)) {
      throw invalid(
          from + " and " + to + " overlap",
          from.names().contains(SnapshotApi.DIRECTORY_NAME)
              ? "to return to a snapshot, use 'leasefs snapshot restore'"
              : "neither directory may contain the other");
    }
    return to;
  }

  private TreeEntry<Path> localSource(LocalTree local) throws IOException {
    try {
      return local.stat(localPath(source));
    } catch (NoSuchFileException e) {
      throw LocalFailure.of(e)
          .hinting("check the name; if SRC is in the cluster, add --get or --remote");
    }
  }

  private <S, T> CopyReport sync(FileTree<S> from, TreeEntry<S> top, FileTree<T> to, T path)
      throws IOException, InterruptedException {
    if (!top.isDirectory()) {
      throw new LeaseFsException(
          ErrorCode.NOT_A_DIRECTORY,
          source + ": not a directory",
          "copy a single file with 'leasefs put' or 'leasefs get'");
    }
    if (download && delete && !dryRun) {
      confirm("permanently delete local files in " + target + " that are not in " + source);
    } else if (delete
        && !dryRun
        && !from.list(top.path()).hasNext()
        && to.find(path).isPresent()
        && to.list(path).hasNext()) {
      confirm(source + " is empty: remove everything in " + target);
    }
    return copyTree(from, top, to, path);
  }

  @Override
  TreeCopy.Rules rules() {
    return new TreeCopy.Rules(
        checksum ? TreeCopy.Skip.SAME_CHECKSUM : TreeCopy.Skip.SAME_TIME, delete, dryRun);
  }

  @Override
  String resumeHint(String from, String to) {
    return "run the command again to resume";
  }

  @Override
  void onAction(String action, String path) {
    if (dryRun || verbose()) {
      out().event(Json.object("action", action, "path", path), action + " " + Printable.of(path));
    }
  }
}
