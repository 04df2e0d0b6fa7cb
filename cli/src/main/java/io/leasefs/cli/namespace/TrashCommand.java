package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.SizeOption;
import io.leasefs.client.History.TrashEntry;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs trash ls|restore|rm|empty}. */
@Command(
    description = "List, restore from, purge or empty the trash.",
    subcommands = {
      TrashCommand.Ls.class,
      TrashCommand.Restore.class,
      TrashCommand.Rm.class,
      TrashCommand.Empty.class
    },
    footer =
        """

        The old versions of versioned buckets are not in the trash; see 'leasefs versioning'.

        Examples:
          leasefs trash ls
          leasefs trash empty --yes
        """)
final class TrashCommand extends CommandGroup {
  private static final String OLD_VERSIONS_STAY =
      "the old versions of a versioned bucket stay; 'leasefs versioning rm' deletes them";

  @Command(
      name = "ls",
      description = "List the trash, newest first.",
      footer =
          """

          The table has one line for an 'rm -r' on a mount. The other formats list every entry.

          Examples:
            leasefs trash ls
            leasefs trash ls --json /
          """)
  static final class Ls extends BaseCommand implements ReadOnlyCommand {
    @Mixin private SizeOption sizes = new SizeOption();

    @Parameters(
        paramLabel = "PATH",
        arity = "0..1",
        description = "Only what was removed at or below this path, in the cluster or on a mount.")
    private @Nullable String path;

    @Override
    protected int run() {
      FilePath top = path == null ? FilePath.ROOT : clusterOrMountedPath(path);
      Stream<MasterApi.Trashed> all =
          out().isTable()
              ? client().history().removals(top.text()).stream()
              : client().trashEntries().filter(entry -> entry.path().isWithin(top));
      Listing listing = out().listing("DELETED", ">SIZE", "KIND", "PATH");
      for (var entries = all.iterator(); entries.hasNext(); ) {
        MasterApi.Trashed entry = entries.next();
        listing.add(
            entry.path().text(),
            Json.object(
                "path", entry.path().text(),
                "id", entry.id().toString(),
                "folder", entry.folder(),
                "symlink", entry.symlink(),
                "deleted", Quantities.instant(entry.deletedMillis()),
                "lengthBytes", entry.lengthBytes()),
            Quantities.minute(entry.deletedMillis()),
            sizes.format(entry.lengthBytes()),
            entry.folder() ? "directory" : entry.symlink() ? "symlink" : "file",
            entry.path().text());
      }
      listing.finish();
      return ExitCode.DONE;
    }
  }

  @Command(
      name = "restore",
      description = "The same as 'leasefs restore'.",
      footer =
          """

          Examples:
            leasefs touch /a && leasefs rm /a
            leasefs trash restore /a
          """)
  static final class Restore extends RestoreCommand {}

  @Command(
      name = "rm",
      description = "Permanently delete the trash entries of a path.",
      footer =
          """

          Examples:
            leasefs touch /a && leasefs rm /a && leasefs trash rm --dry-run /a
            leasefs trash rm --yes /a
          """)
  static final class Rm extends BaseCommand {
    /** The question names this many entries. */
    private static final int SHOWN = 20;

    @Option(
        names = {"-r", "-R", "--recursive"},
        description = "Include the entries that were removed below the path.")
    private boolean recursive;

    @Option(
        names = "--id",
        paramLabel = "ID",
        description = "Only the entry with this id in 'leasefs history'.")
    private @Nullable String id;

    @Option(names = "--dry-run", description = "List the entries without deleting them.")
    private boolean dryRun;

    @Parameters(
        paramLabel = "PATH",
        arity = "1..*",
        description = "Original paths, in the cluster or on a mount.")
    private List<String> paths = new ArrayList<>();

    @Override
    protected int run() {
      List<FilePath> found = paths.stream().map(this::clusterOrMountedPath).toList();
      List<TrashEntry> entries = found.stream().flatMap(this::entriesOf).distinct().toList();
      long bytes = entries.stream().mapToLong(TrashEntry::lengthBytes).sum();
      if (dryRun) {
        list(entries);
        note("would remove " + total(entries.size(), bytes));
        return ExitCode.DONE;
      }
      entries.stream().limit(SHOWN).forEach(entry -> note(describe(entry)));
      if (entries.size() > SHOWN) {
        note("and " + (entries.size() - SHOWN) + " more, which --dry-run lists");
      }
      confirm("permanently delete " + total(entries.size(), bytes) + " from the trash");
      int removed = client().history().purge(entries);
      if (found.stream()
          .anyMatch(path ->
              path.isRoot()
                  ? hasVersionedBucket(client())
                  : client().versions().isVersioned(path.text()))) {
        note(OLD_VERSIONS_STAY);
      }
      return done(
          Json.object("removed", removed),
          "removed " + Quantities.count(removed, "entry", "entries"));
    }

    private Stream<TrashEntry> entriesOf(FilePath path) {
      List<TrashEntry> all = client().history().trash(path.text());
      List<TrashEntry> chosen =
          all.stream()
              .filter(entry -> recursive || entry.path().equals(path.text()))
              .filter(entry -> id == null || entry.id().equals(id))
              .toList();
      if (id == null && chosen.size() < all.size()) {
        throw usageError(path + ": the trash has entries below it; add -r to include them");
      }
      if (chosen.isEmpty()) {
        throw LeaseFsException.at(path.text(), ErrorCode.NOT_FOUND, "no such entry in the trash")
            .hinting(
                client().versions().isVersioned(path.text())
                    ? OLD_VERSIONS_STAY
                    : "'leasefs history PATH' lists the ids; a removed directory goes as a whole");
      }
      return chosen.stream();
    }

    private void list(List<TrashEntry> entries) {
      Listing listing = out().listing("DELETED", ">SIZE", ">ENTRIES", "ID", "PATH");
      for (TrashEntry entry : entries) {
        listing.add(
            entry.path(),
            Json.object(
                "path", entry.path(),
                "id", entry.id(),
                "folder", entry.directory(),
                "deleted", entry.removed().toString(),
                "lengthBytes", entry.lengthBytes(),
                "entries", entry.entries()),
            Quantities.minute(entry.removed().toEpochMilli()),
            Long.toString(entry.lengthBytes()),
            Long.toString(entry.entries()),
            entry.id(),
            entry.path());
      }
      listing.finish();
    }

    private static String describe(TrashEntry entry) {
      return "%s: %s%s, deleted %s"
          .formatted(
              entry.path(),
              entry.directory() ? "directory with " : "",
              Quantities.human(entry.lengthBytes()),
              Quantities.minute(entry.removed().toEpochMilli()));
    }
  }

  private static boolean hasVersionedBucket(LeaseFs client) {
    return !client.versions().buckets().isEmpty();
  }

  private static String total(long entries, long bytes) {
    return Quantities.count(entries, "entry", "entries") + " with " + Quantities.human(bytes);
  }

  @Command(
      name = "empty",
      description = "Permanently delete the contents of the trash.",
      footer =
          """

          Examples:
            leasefs trash empty --yes
            leasefs trash empty --older 1h --yes
          """)
  static final class Empty extends BaseCommand {
    @Option(
        names = "--older",
        paramLabel = "DURATION",
        description = "Only entries deleted longer ago than this.")
    private String older = "0";

    @Option(
        names = "--dry-run",
        description = "Count the entries and their bytes without deleting them.")
    private boolean dryRun;

    @Override
    protected int run() {
      long millis = Quantities.parseRetention(older) / 1_000_000;
      long before = System.currentTimeMillis() - millis;
      LongSummaryStatistics lengths =
          client()
              .trashEntries()
              .filter(entry -> entry.deletedMillis() <= before)
              .collect(Collectors.summarizingLong(MasterApi.Trashed::lengthBytes));
      if (dryRun) {
        return done(
            Json.object("wouldRemove", lengths.getCount(), "lengthBytes", lengths.getSum()),
            "would remove " + total(lengths.getCount(), lengths.getSum()));
      }
      confirm(
          "empty the trash permanently, which deletes "
              + total(lengths.getCount(), lengths.getSum()));
      int removed = client().emptyTrash(millis);
      if (hasVersionedBucket(client())) {
        note(OLD_VERSIONS_STAY);
      }
      return done(
          Json.object("removed", removed),
          "removed " + Quantities.count(removed, "entry", "entries"));
    }
  }
}
