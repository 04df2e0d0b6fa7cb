package io.leasefs.cli.namespace;

import io.leasefs.cli.command.GlobOption;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.output.FileRows;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Output;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.SizeOption;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "List files and directories.",
    footer =
        """

        Columns: mode, replication, 'open' while the file is being written, size, modification
        time (UTC) and path. Symbolic links are shown with their targets, and are not followed.
        A '+' after the mode marks an entry with an ACL; see 'leasefs getfacl'.

        Examples:
          leasefs mkdir -p /logs/2026
          leasefs ls /
          leasefs ls -h -t /logs     # newest first, with readable sizes
          leasefs ls -R -1 /         # every path, one per line
        """)
final class LsCommand extends WalkingCommand implements ReadOnlyCommand {
  @Option(
      names = {"-d", "--directory"},
      description = "List directories themselves, not their contents.")
  private boolean itself;

  @Mixin private SizeOption sizes = new SizeOption();

  @Option(
      names = {"-R", "--recursive"},
      description = "List subdirectories recursively.")
  private boolean recursive;

  @Option(
      names = "-l",
      description = "Also show owner, group, number of chunks or entries, and id.")
  private boolean wide;

  @Option(names = "-1", description = "Print only paths, one per line.")
  private boolean names;

  @Option(
      names = {"-a", "-A", "--all"},
      description = "Ignored: names that begin with '.' are always listed.")
  @SuppressWarnings("UnusedVariable")
  private boolean all;

  @Option(names = "-t", description = "Newest first.")
  private boolean byTime;

  @Option(names = "-S", description = "Largest first.")
  private boolean bySize;

  @Option(
      names = {"-r", "--reverse"},
      description = "Reverse the order.")
  private boolean reverse;

  @Mixin private GlobOption glob = new GlobOption();

  @Parameters(paramLabel = "PATH", description = "Default: /", defaultValue = "/")
  private List<String> paths = new ArrayList<>();

  @Override
  int walk() throws Exception {
    Output out = names ? out().names() : wide ? out().wide() : out();
    Listing listing = out.listing("", ">", "+", "+", "", ">", "", "+>", "+", "").withoutHeader();
    if (byTime && bySize) {
      throw usageError("-t, -S: only one of these can be given");
    }
    List<FileStatus> named = new ArrayList<>();
    int exit = each(glob.expand(this, paths), path -> named.add(client().stat(path.text())));
    if (isSorted()) {
      named.sort(Comparator.comparing(this::listsContents).thenComparing(order()));
    }
    for (FileStatus top : named) {
      if (listsContents(top)) {
        TreeWalk.walk(
            list(top.path().text()),
            recursive ? Integer.MAX_VALUE : 0,
            this::list,
            (entry, _, _) -> add(listing, entry));
      } else {
        add(listing, top);
      }
    }
    listing.finish();
    return exit;
  }

  private boolean listsContents(FileStatus status) {
    return status.folder() && !itself;
  }

  private boolean isSorted() {
    return byTime || bySize || reverse;
  }

  private Iterator<FileStatus> list(String directory) {
    Iterator<FileStatus> entries = listOrSkip(directory);
    if (!isSorted()) {
      return entries;
    }
    List<FileStatus> sorted = new ArrayList<>();
    entries.forEachRemaining(sorted::add);
    sorted.sort(order());
    return sorted.iterator();
  }

  private Comparator<FileStatus> order() {
    Comparator<FileStatus> order = Comparator.comparing(FileStatus::path);
    if (bySize) {
      order = Comparator.comparingLong(FileStatus::lengthBytes).reversed().thenComparing(order);
    }
    if (byTime) {
      order = Comparator.comparingLong(FileStatus::modifiedMillis).reversed().thenComparing(order);
    }
    return reverse ? order.reversed() : order;
  }

  private void add(Listing listing, FileStatus status) {
    if (status.lengthIncomplete() && !names) {
      warnOfIncompleteLength(status.path());
    }
    listing.add(
        status.path().text(),
        FileRows.json(status),
        FileRows.mode(status) + FileRows.aclSuffix(status),
        FileRows.isRegular(status) ? Integer.toString(status.replication()) : "-",
        FileStatus.displayName(status.owner()),
        FileStatus.displayName(status.group()),
        status.openWriters() > 0 || status.lengthIncomplete() || status.details().beingWritten()
            ? "open"
            : "",
        FileRows.size(status, sizes),
        Quantities.minute(status.modifiedMillis()),
        status.folder()
            ? Quantities.count(status.chunkCount(), "entry", "entries")
            : Quantities.count(status.chunkCount(), "chunk", "chunks"),
        "id=" + status.id(),
        status.path().text() + FileRows.linkSuffix(status));
  }
}
