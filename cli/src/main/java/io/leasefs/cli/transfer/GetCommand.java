package io.leasefs.cli.transfer;

import com.google.common.io.ByteStreams;
import io.leasefs.cli.command.Destination;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.command.GlobOption;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.transfer.AttributePolicy.Kept;
import io.leasefs.client.copy.ConsistentInput;
import io.leasefs.common.checksum.Zeros;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FilePath;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Download files and directories.",
    footer =
        """

        Each local file appears complete or not at all, with its mode and modification time.
        Without -a, the umask limits that mode, and a replaced file does not become more open.
        A file that is overwritten while it is read is an error.
        With -f, a DST that is a symbolic link, pipe or device is written through. Inside a
        directory these are reported and left alone, except that -f replaces a link by a link.
        With -r, symbolic links of the cluster become local ones.
        Resume an interrupted download with 'leasefs sync --get'.

        Examples:
          echo hello | leasefs put -f -p - /docs/hello.txt
          leasefs get /docs/hello.txt       # into the current directory
          leasefs get -r /docs docs-copy
          leasefs get /docs/hello.txt - | wc -c
        """)
final class GetCommand extends TransferCommand implements ReadOnlyCommand {
  @Option(
      names = {"-f", "--force"},
      description = "Replace existing local files.")
  private boolean force;

  @Option(
      names = {"-r", "-R", "--recursive"},
      description = "Include directories and their contents.")
  private boolean recursive;

  @Option(
      names = {"-a", "--archive"},
      description =
          "Like -r, and keep exact modes, owners, ACLs, extended attributes and special files, or else exit with 1.")
  private boolean archive;

  @Option(names = "--verify", description = "Read each local file back and verify its checksum.")
  private boolean verify;

  @Option(
      names = "--links",
      description = "Turn files named NAME.leasefs-link back into symbolic links.")
  private boolean links;

  @Option(
      names = "--salvage",
      description =
          "Write zeros for bytes that cannot be read, list them, and exit with 10 if there are any.")
  private boolean salvage;

  private volatile boolean incomplete;

  @Mixin private GlobOption glob = new GlobOption();

  @Parameters(
      paramLabel = "SRC... [DST]",
      arity = "1..*",
      hideParamSyntax = true,
      description =
          "Paths in the cluster, then the local destination, or '-' for standard output. Default: the current directory.")
  private List<String> paths = new ArrayList<>();

  @Override
  Kept kept() {
    return archive ? Kept.EVERYTHING : Kept.NOTHING_ELSE;
  }

  @Override
  int transfer() throws Exception {
    if (salvage && verify) {
      throw LeaseFsException.invalid("--salvage cannot be combined with --verify");
    }
    int exit = getAll();
    return exit == ExitCode.DONE && incomplete ? ExitCode.CHECK_FAILED : exit;
  }

  private synchronized void lost(String what) {
    incomplete = true;
    warn(what);
  }

  private int getAll() throws Exception {
    String typed = paths.size() == 1 ? "." : paths.getLast();
    List<String> sources = glob.expand(this, paths.subList(0, Math.max(1, paths.size() - 1)));
    if (typed.equals("-")) {
      return each(sources, path -> stream(path, out().stream()));
    }
    Destination destination =
        new Destination(typed, Files.isDirectory(localPath(typed)), sources.size());
    return each(sources, path -> get(ClusterTree.entry(client().stat(path.text())), destination));
  }

  @Override
  protected boolean isClusterPath(String label, int index, int count) {
    return label.equals("SRC... [DST]") && (count == 1 || index < count - 1);
  }

  private void get(TreeEntry<FilePath> source, Destination destination)
      throws IOException, InterruptedException {
    Path target = localPath(destination.of(source.name(), source.isDirectory()));
    ClusterTree cluster =
        new ClusterTree(
            client(),
            ClusterTree.WriteMode.CREATE,
            UnaryOperator.identity(),
            Optional::of,
            this::attributesNotSet);
    if (salvage) {
      cluster.salvage(this::lost);
    }
    LocalTree local =
        localTree(
            links ? LinkPolicy.TRANSLATE : LinkPolicy.KEEP,
            force,
            verify ? this::verify : LocalTree.Verifier.NONE);
    if (source.isLink() && !recursive && !archive) {
      throw isLink(source);
    }
    if (!source.isDirectory()) {
      long length = getFile(cluster, source, local, target);
      out()
          .jsonAnswer(
              "path", source.path().text(), "target", target.toString(), "lengthBytes", length);
      return;
    }
    if (!recursive && !archive) {
      throw needsRecursion(source.path());
    }
    CopyReport report = copyTree(cluster, source, local, target);
    out()
        .jsonAnswer(
            "path", source.path().text(),
            "target", target.toString(),
            "files", report.files(),
            "lengthBytes", report.bytes());
    report.throwIfIncomplete();
  }

  /** Like cp, writes through a link and into a pipe or device instead of replacing them. */
  private long getFile(
      ClusterTree cluster, TreeEntry<FilePath> source, LocalTree local, Path target)
      throws IOException {
    Path parent = target.toAbsolutePath().getParent();
    if (parent == null || !Files.isDirectory(parent)) {
      throw new LeaseFsException(
          ErrorCode.NOT_FOUND, target + ": its local directory does not exist", "create it first");
    }
    if (source.isLink() || source.special() != null) {
      return copyFile(cluster, source, local, target);
    }
    if (Files.exists(target) && Files.readAttributes(target, BasicFileAttributes.class).isOther()) {
      if (!force || verify) {
        throw new LeaseFsException(
            ErrorCode.ALREADY_EXISTS,
            target + ": is a pipe, socket or device",
            "write into it with -f and without --verify");
      }
      try (OutputStream out = Files.newOutputStream(target, StandardOpenOption.WRITE)) {
        return stream(source.path(), out);
      }
    }
    boolean follow = force && !local.standsForLink(source.name());
    return copyFile(
        cluster,
        source,
        local,
        follow ? local.find(target).map(TreeEntry::path).orElse(target) : target);
  }

  private long stream(FilePath source, OutputStream out) throws IOException {
    try (InputStream in =
        salvage
            ? new SalvageInput(client(), source, this::lost)
            : new ConsistentInput(client(), client().open(source.text()))) {
      long length = Contents.copy(copying.throttle().limit(in), out, _ -> {});
      out.flush();
      return length;
    }
  }

  @Override
  String resumeHint(String source, String target) {
    return "resume with: leasefs sync --get"
        + (archive ? " -a" : "")
        + (links ? " --links" : "")
        + copying.typed()
        + " "
        + source
        + " "
        + target;
  }

  private void verify(TreeEntry<?> source, Path written) throws IOException {
    try (InputStream file = Files.newInputStream(written)) {
      for (ChunkLayout chunk : client().layout(String.valueOf(source.path())).chunks()) {
        if (chunk.seal().isEmpty()) {
          throw new LeaseFsException(
              ErrorCode.BUSY,
              source.path() + ": is being written, so it has no checksum yet",
              "get it without --verify, or when it is closed");
        }
        long zeros = chunk.handle().holeBytes();
        if (zeros > 0 && isZeros(written, chunk.fileOffset(), zeros)) {
          file.skipNBytes(zeros);
          continue;
        }
        InputStream part = ByteStreams.limit(file, chunk.seal().get().lengthBytes());
        if (Contents.checksum(part) != chunk.seal().get().checksum()) {
          throw new LeaseFsException(
              ErrorCode.CORRUPT,
              source.path()
                  + ": chunk "
                  + chunk.index()
                  + " does not match its checksum on the local disk");
        }
      }
    }
  }

  /** Reads only the pages of the range that are in no local hole. */
  private static boolean isZeros(Path path, long offset, long bytes) throws IOException {
    LocalHoles holes = new LocalHoles(path);
    ByteBuffer piece = ByteBuffer.allocate(1 << 16);
    long end = offset + bytes;
    try (FileChannel file = FileChannel.open(path)) {
      for (long at = holes.holeEnd(offset); at < end; at = holes.holeEnd(at + piece.limit())) {
        piece.clear().limit((int) Math.min(piece.capacity(), end - at));
        if (file.read(piece, at) < 0 || !Zeros.areAll(piece.flip())) {
          return false;
        }
      }
    }
    return true;
  }
}
