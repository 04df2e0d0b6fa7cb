package io.leasefs.cli.transfer;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.Destination;
import io.leasefs.cli.command.FencingToken;
import io.leasefs.cli.output.Progress;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.transfer.AttributePolicy.Kept;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Upload local files, directories or standard input.",
    footer =
        """

        Each file appears complete or not at all, with its mode and modification time. A file
        that changes while it is read is an error. If DST is a directory or ends in '/', the
        sources are placed in it. With -r -f, a directory is merged into an existing one.

        Symbolic links, pipes and devices named on the command line are read. Inside a
        directory, links are stored as links, and the others need -a (or else exit 1).
        Without -a, the umask limits modes, and a replaced file does not become more open.
        Resume an interrupted upload with 'leasefs sync'.

        Examples:
          mkdir -p site && echo hello > site/index.html
          leasefs put -p site/index.html /docs/
          leasefs put -r site /www          # creates /www, or /www/site if it exists
          tar -c site | leasefs put - /site.tar
        """)
final class PutCommand extends TransferCommand {
  @Option(
      names = {"-f", "--force"},
      description = "Replace existing files; the old ones go to the trash, or become old versions.")
  private boolean force;

  @Option(
      names = {"-p", "--parents"},
      description = "Create missing parent directories.")
  private boolean parents;

  @Option(
      names = {"-r", "-R", "--recursive"},
      description = "Include directories and their contents.")
  private boolean recursive;

  @Option(
      names = {"-a", "--archive"},
      description =
          "Like -r, and keep exact modes, owners, ACLs, extended attributes and special files, or else exit with 1.")
  private boolean archive;

  @Option(names = "--follow-links", description = "With -r: follow symbolic links.")
  private boolean followLinks;

  @Mixin private StorageOptions storage = new StorageOptions();

  @Option(names = "--direct", description = "Write in place; a failure leaves a partial file.")
  private boolean direct;

  @Option(
      names = "--size",
      paramLabel = "N",
      description = "Fail unless the input has exactly this size.")
  private @Nullable String size;

  @Mixin private FencingToken token = new FencingToken();

  @Parameters(
      paramLabel = "SRC... DST",
      arity = "2..*",
      hideParamSyntax = true,
      description = "Local paths, or '-' for standard input, then the destination.")
  private List<String> paths = new ArrayList<>();

  @Override
  Kept kept() {
    return archive ? Kept.EVERYTHING : Kept.NOTHING_ELSE;
  }

  @Override
  int transfer() throws Exception {
    String typed = paths.getLast();
    List<String> sources = paths.subList(0, paths.size() - 1);
    checkSize(sources);
    if (direct && token.value() != 0) {
      throw invalid("--direct cannot be combined with --token", "omit --direct");
    }
    if (direct && archive) {
      throw invalid("--direct cannot be combined with --archive", "omit --direct");
    }
    LinkPolicy links = followLinks ? LinkPolicy.FOLLOW : LinkPolicy.KEEP;
    LocalTree local = localTree(links, /* replace= */ false, LocalTree.Verifier.NONE);
    ClusterTree cluster =
        new ClusterTree(
            client(),
            direct ? ClusterTree.WriteMode.IN_PLACE : ClusterTree.WriteMode.atomic(force),
            storage.settings(parents),
            Optional::of,
            this::attributesNotSet);
    cluster.setToken(token.value());
    Destination destination =
        new Destination(
            typed,
            client().find(typed).map(FileStatus::folder).orElse(typed.endsWith("/")),
            sources.size());
    if (storage.replication > 1) {
      warnOfTooFewServers(storage.replication);
    }
    return eachArgument(sources, source -> put(local, source, cluster, destination));
  }

  @Override
  protected boolean isClusterPath(String label, int index, int count) {
    return super.isClusterPath(label, index, count) && index == count - 1;
  }

  private void checkSize(List<String> sources) throws IOException {
    if (size == null || sources.equals(List.of("-"))) {
      return;
    }
    long announced = Quantities.parseSize(size);
    Path file = localPath(sources.getFirst());
    if (sources.size() > 1 || Files.isDirectory(file)) {
      throw invalid("--size applies to one file or to standard input", "omit --size");
    }
    if (Files.isRegularFile(file) && Files.size(file) != announced) {
      throw invalid(
          file + ": has " + Files.size(file) + " bytes, not " + announced + " as given by --size",
          "omit --size");
    }
  }

  private void put(LocalTree local, String source, ClusterTree cluster, Destination destination)
      throws IOException, InterruptedException {
    if (source.equals("-")) {
      String target = destination.of("", /* sourceIsDirectory= */ false);
      if (target.endsWith("/")) {
        throw new LeaseFsException(
            ErrorCode.IS_A_DIRECTORY,
            FilePath.parse(target) + ": is a directory",
            "give a file name for standard input");
      }
      putStream(source, cluster, FilePath.parse(target));
      return;
    }
    TreeEntry<Path> entry = local.stat(localPath(source));
    String name = Objects.toString(entry.path().toAbsolutePath().normalize().getFileName(), "");
    FilePath target = FilePath.parse(destination.of(name, entry.isDirectory()));
    if (entry.special() != null && !archive) {
      putStream(source, cluster, target); // A named pipe or device is read to its end.
      return;
    }
    switch (entry.kind()) {
      case FILE, SPECIAL ->
          printResult(
              target,
              copyFile(
                  localTree(LinkPolicy.FOLLOW, /* replace= */ false, LocalTree.Verifier.NONE),
                  entry,
                  cluster,
                  target));
      case DIRECTORY -> putTree(local, entry, cluster, target);
      case LINK, UNSUPPORTED -> throw new IllegalStateException("stat follows links: " + source);
    }
  }

  private void putStream(String source, ClusterTree cluster, FilePath target) throws IOException {
    long total = size == null ? -1 : Quantities.parseSize(size);
    try (InputStream in = openInput(source);
        Progress progress = progress("put " + target, total)) {
      InputStream checked =
          total < 0
              ? in
              : new ExactlySized(in, source.equals("-") ? "standard input" : source, total);
      printResult(
          target,
          cluster.putStream(
              target,
              policy(cluster, cluster).forStream(target),
              copying.throttle().limit(checked),
              progress::add));
      progress.finish("");
    }
  }

  private void putTree(
      LocalTree local, TreeEntry<Path> source, ClusterTree cluster, FilePath target)
      throws IOException, InterruptedException {
    if (!recursive && !archive) {
      throw needsRecursion(source.path());
    }
    if (!force
        && !target.isRoot()
        && cluster.find(target).filter(TreeEntry::isDirectory).isPresent()) {
      throw new LeaseFsException(
          ErrorCode.ALREADY_EXISTS,
          target + ": exists already",
          "-f replaces files in it and keeps the others; 'leasefs sync' copies only what differs");
    }
    CopyReport report = copyTree(local, source, cluster, target);
    out().jsonAnswer("path", target.text(), "files", report.files(), "lengthBytes", report.bytes());
    report.throwIfIncomplete();
  }

  private void printResult(FilePath target, long length) {
    out().jsonAnswer("path", target.text(), "lengthBytes", length);
  }

  @Override
  String resumeHint(String source, String target) {
    String flags =
        (archive ? " -a" : "")
            + (followLinks ? " --follow-links" : "")
            + storage.typed()
            + copying.typed();
    return "resume with: leasefs sync" + flags + " " + source + " " + target;
  }
}
