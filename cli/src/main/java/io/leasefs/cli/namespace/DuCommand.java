package io.leasefs.cli.namespace;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.GlobOption;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.SizeOption;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.api.SnapshotApi.SnapshotStatus;
import io.leasefs.common.api.SpaceUsage;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.common.model.RetainedBytes;
import io.leasefs.common.text.Printable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Show the space used by files and directories.",
    footer =
        """

        BYTES is the length of the files; STORED includes their replicas. Without -s, -d or -a,
        each entry of a directory is shown, as by 'hdfs dfs -du'.

        Data that files share through 'cp --reflink' is stored once, and counts once in STORED.
        What only snapshots and the trash still hold is not in the table, but in notes below it.

        Examples:
          leasefs du -h /
          leasefs du -s -h /
        """)
final class DuCommand extends WalkingCommand implements ReadOnlyCommand {
  /** The snapshots in and below a directory. */
  private record Held(long count, long storedBytes) {
    Held plus(Held other) {
      return new Held(count + other.count, storedBytes + other.storedBytes);
    }
  }

  private final Map<FilePath, Held> held = new HashMap<>();

  /** The last row that stores less than its length, and whose shared data may not be counted. */
  private @Nullable FilePath unsearched;

  @Option(
      names = {"-s", "--summarize"},
      description = "Only the total of each path.")
  private boolean summary;

  @Mixin private SizeOption sizes = new SizeOption();

  @Option(
      names = {"-d", "--max-depth"},
      paramLabel = "N",
      description = "Show the directories down to N levels, each after its contents.")
  private @Nullable Integer maxDepth;

  @Option(
      names = {"-a", "--all"},
      description = "Show every file and directory, each after its contents.")
  private boolean all;

  @Option(
      names = {"-c", "--total"},
      description = "End with the sum of all paths.")
  private boolean total;

  @Option(
      names = {"-b", "--bytes"},
      description = "Ignored: sizes are in bytes by default.")
  @SuppressWarnings("UnusedVariable")
  private boolean bytes;

  @Mixin private GlobOption glob = new GlobOption();

  @Parameters(paramLabel = "PATH", description = "Default: /", defaultValue = "/")
  private List<String> paths = new ArrayList<>();

  @Override
  int walk() throws Exception {
    if (maxDepth != null && maxDepth < 0) {
      throw invalid("--max-depth: " + maxDepth + " is below 0", "give a number of levels");
    }
    Listing listing = out().listing(">BYTES", ">STORED", ">FILES", "PATH");
    List<FilePath> shown = new ArrayList<>();
    Set<FilePath> directories = new LinkedHashSet<>();
    int exit =
        each(
            glob.expand(this, paths),
            path -> {
              FileStatus top = client().stat(path.text());
              findSnapshots(top);
              show(listing, top);
              shown.add(path);
              if (top.folder()) {
                directories.add(path);
              }
            });
    if (total) {
      addTotal(listing, shown);
    }
    listing.finish();
    out().flush();
    shown.stream().distinct().forEach(this::noteSnapshots);
    directories.forEach(this::noteTrash);
    if (unsearched != null) {
      note(
          "%s: at this size, STORED leaves out any data that it shares with the trash; see 'leasefs df --report %s'"
              .formatted(unsearched, Printable.shellWord(reportable(unsearched).text())));
    }
    return exit;
  }

  /** The report takes only directories. */
  private FilePath reportable(FilePath path) {
    return client().stat(path.text()).folder() ? path : path.parent();
  }

  private void findSnapshots(FileStatus top) {
    if (!top.folder() || acceptsStaleLookups()) {
      return; // Only the leader lists snapshots.
    }
    // The walk reports a directory that it cannot list.
    List<SnapshotStatus> snapshots =
        Tolerated.get(() -> client().snapshots().listBelow(top.path().text()), ErrorCode.PERMISSION)
            .orElse(List.of());
    Map<FilePath, Held> below = new HashMap<>();
    for (SnapshotStatus snapshot : snapshots) {
      Held one = new Held(1, snapshot.storedBytes());
      FilePath at = snapshot.directory();
      for (; !at.equals(top.path()) && !at.isRoot(); at = at.parent()) {
        below.merge(at, one, Held::plus);
      }
      below.merge(top.path(), one, Held::plus);
    }
    held.putAll(below);
  }

  private void noteSnapshots(FilePath path) {
    Held snapshots = held.get(path);
    if (snapshots != null) {
      note(
          "%s: %s %s more; see 'leasefs snapshot ls -R %s'"
              .formatted(
                  path,
                  Quantities.count(snapshots.count(), "snapshot stores", "snapshots store"),
                  Quantities.human(snapshots.storedBytes()),
                  Printable.shellWord(path.text())));
    }
  }

  private void noteTrash(FilePath directory) {
    Supplier<QuotaUsage> usage = () -> client().quota(directory.text());
    long trashBytes =
        Tolerated.get(usage, ErrorCode.PERMISSION, ErrorCode.NOT_FOUND, ErrorCode.NOT_A_DIRECTORY)
            .flatMap(QuotaUsage::retained)
            .map(RetainedBytes::trashBytes)
            .orElse(0L);
    if (trashBytes > 0) {
      note(
          "%s: %s %s more, before replication; see 'leasefs df --report %s'"
              .formatted(
                  directory,
                  client().versions().isVersioned(directory.text())
                      ? "old versions and the trash hold"
                      : "the trash holds",
                  Quantities.human(trashBytes),
                  Printable.shellWord(directory.text())));
    }
  }

  private void show(Listing listing, FileStatus top) {
    if (summary || !top.folder()) {
      add(listing, top.path());
    } else if (maxDepth == null && !all) {
      listOrSkip(top.path().text())
          .forEachRemaining(entry -> doOrSkip(() -> add(listing, entry.path())));
    } else {
      TreeWalk.walkBottomUp(
          top,
          maxDepth == null ? Integer.MAX_VALUE : maxDepth,
          this::listOrSkip,
          (entry, _) -> {
            if (all || entry.folder()) {
              doOrSkip(() -> add(listing, entry.path()));
            }
          });
    }
  }

  /** A path inside another one counts once. */
  private void addTotal(Listing listing, List<FilePath> shown) {
    Set<FilePath> distinct = new LinkedHashSet<>(shown);
    long length = 0;
    long stored = 0;
    long files = 0;
    for (FilePath path : distinct) {
      if (Stream.iterate(path, below -> !below.isRoot(), FilePath::parent)
          .map(FilePath::parent)
          .noneMatch(distinct::contains)) {
        MasterApi.Usage usage = client().usage(path.text());
        length += usage.lengthBytes();
        stored += usage.storedBytes();
        files += usage.files();
      }
    }
    listing.add(
        "total",
        Json.object("path", "total", "lengthBytes", length, "storedBytes", stored, "files", files),
        sizes.format(length),
        sizes.format(stored),
        Long.toString(files),
        "total");
  }

  private void add(Listing listing, FilePath path) {
    MasterApi.Usage usage = client().usage(path.text());
    if (usage.lengthIncomplete()) {
      warnOfIncompleteLength(path);
    }
    if (usage.storedBytes() < usage.lengthBytes()
        && !SpaceUsage.isSearched(usage)
        && !path.names().contains(SnapshotApi.DIRECTORY_NAME)) {
      unsearched = path;
    }
    Map<String, Object> object =
        Json.object(
            "path", path.text(),
            "lengthBytes", usage.lengthBytes(),
            "lengthIncomplete", usage.lengthIncomplete(),
            "storedBytes", usage.storedBytes(),
            "files", usage.files(),
            "folders", usage.folders(),
            "chunks", usage.chunks());
    Held snapshots = held.get(path);
    if (snapshots != null) {
      object.put("snapshots", snapshots.count());
      object.put("snapshotStoredBytes", snapshots.storedBytes());
    }
    listing.add(
        path.text(),
        object,
        sizes.format(usage.lengthBytes()),
        sizes.format(usage.storedBytes()),
        Long.toString(usage.files()),
        path.text());
  }
}
