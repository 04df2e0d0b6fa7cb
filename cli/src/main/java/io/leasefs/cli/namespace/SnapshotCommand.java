package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.SizeOption;
import io.leasefs.cli.output.Table;
import io.leasefs.client.SnapshotChange;
import io.leasefs.client.Snapshots;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.api.SnapshotApi.Difference;
import io.leasefs.common.api.SnapshotApi.SnapshotStatus;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.text.Printable;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs snapshot create|ls|diff|restore|rename|rm}, and the {@link ScheduleCommands}. */
@Command(
    description = "Take, compare and restore snapshots of directories.",
    subcommands = {
      SnapshotCommand.Create.class,
      SnapshotCommand.Ls.class,
      SnapshotCommand.Diff.class,
      SnapshotCommand.Restore.class,
      SnapshotCommand.Rename.class,
      SnapshotCommand.Rm.class,
      SnapshotLockCommand.class,
      ScheduleCommands.Schedule.class,
      ScheduleCommands.Unschedule.class,
      ScheduleCommands.Schedules.class,
      ScheduleCommands.Acknowledge.class
    },
    footer =
        """

        A snapshot is a read-only image of a directory at one instant. It copies no data.
        Every command can read it at DIR/.snapshot/NAME.

        Examples:
          echo hello | leasefs put -p - /docs/hello.txt
          leasefs snapshot create /docs monday
          leasefs cat /docs/.snapshot/monday/hello.txt
          leasefs snapshot rm /docs monday
        """)
final class SnapshotCommand extends CommandGroup {
  /** A subcommand whose argument DIR is a directory of the cluster. */
  abstract static class OnDirectory extends BaseCommand {
    @Override
    protected boolean isClusterPath(String label, int index, int count) {
      return label.equals("DIR");
    }
  }

  /** A subcommand on one snapshot. */
  abstract static class OnSnapshot extends OnDirectory {
    @Parameters(index = "0", paramLabel = "DIR", description = "The directory.")
    String directory = "";

    @Parameters(index = "1", paramLabel = "NAME", description = "The snapshot's name or path.")
    private String nameOrPath = "";

    final FilePath snapshotPath() {
      return SnapshotApi.path(FilePath.parse(directory), name());
    }

    final String name() {
      return nameOf(nameOrPath);
    }

    /** Also accepts the path of one of the directory's snapshots, as {@code ls} prints it. */
    final String nameOf(String argument) {
      String prefix = FilePath.parse(directory).child(SnapshotApi.DIRECTORY_NAME).text() + "/";
      return argument.startsWith(prefix) ? argument.substring(prefix.length()) : argument;
    }

    /** Prints the path of a snapshot's root. */
    final int print(FileStatus root) {
      return done(json(root.path(), root.createdMillis()), Printable.of(root.path().text()));
    }
  }

  @Command(
      name = "create",
      description = "Take a snapshot and print its path.",
      footer =
          """

          It holds every write that was acknowledged before. Writers pause briefly.

          Examples:
            leasefs mkdir -p /docs
            leasefs snapshot create /docs monday
            leasefs snapshot rm /docs monday
          """)
  static final class Create extends OnSnapshot {
    @Override
    protected int run() {
      return print(client().snapshots().create(directory, name()));
    }
  }

  @Command(
      name = "ls",
      description = "List the snapshots of a directory, oldest first.",
      footer =
          """

          BYTES is the length of a snapshot's files. STORED is the size of the replicas that only
          snapshots still need; a chunk that several share counts for the newest.
          On XFS and Btrfs they can take far less; 'leasefs df --report' measures that.
          If any is locked, LOCKED shows for how much longer.

          Examples:
            leasefs snapshot ls /
            leasefs snapshot ls -R -h /
          """)
  static final class Ls extends OnDirectory {
    @Option(
        names = {"-R", "--recursive"},
        description = "Include the snapshots of subdirectories.")
    private boolean recursive;

    @Mixin private SizeOption sizes = new SizeOption();

    @Parameters(paramLabel = "DIR", arity = "0..1", description = "Default: /")
    private String directory = "/";

    @Override
    protected int run() {
      Snapshots snapshots = client().snapshots();
      List<SnapshotStatus> found =
          recursive ? snapshots.listBelow(directory) : snapshots.list(directory);
      boolean locks = found.stream().anyMatch(snapshot -> snapshot.lockedMillis() > 0);
      new Table<>(
              found.stream().sorted(Comparator.comparingLong(SnapshotStatus::createdMillis)),
              Ls::withSizes)
          .named(snapshot -> snapshot.path().text())
          .column("CREATED", snapshot -> Quantities.minute(snapshot.createdMillis()))
          .column(">FILES", SnapshotStatus::files)
          .column(">BYTES", snapshot -> sizes.format(snapshot.lengthBytes()))
          .column(">STORED", snapshot -> sizes.format(snapshot.storedBytes()))
          .columnIf(locks, ">LOCKED", snapshot -> SnapshotLockCommand.cell(snapshot.lockedMillis()))
          .column("PATH", snapshot -> snapshot.path().text())
          .print(out());
      return ExitCode.DONE;
    }

    private static Map<String, Object> withSizes(SnapshotStatus snapshot) {
      Map<String, Object> object = json(snapshot.path(), snapshot.createdMillis());
      object.put("files", snapshot.files());
      object.put("directories", snapshot.directories());
      object.put("lengthBytes", snapshot.lengthBytes());
      object.put("storedBytes", snapshot.storedBytes());
      object.put("lockedMillis", snapshot.lockedMillis());
      return object;
    }
  }

  @Command(
      name = "diff",
      description = "List what has changed since a snapshot.",
      footer =
          """

          Each line begins with + (created), - (deleted) or M (modified). A created or deleted
          directory is one line. Without --renames, a rename is a deletion and a creation.

          Examples:
            leasefs mkdir -p /docs && leasefs snapshot create /docs monday
            leasefs touch /docs/new.txt
            leasefs snapshot diff /docs monday
            leasefs snapshot rm /docs monday
          """)
  static final class Diff extends OnSnapshot {
    @Parameters(
        index = "2",
        arity = "0..1",
        paramLabel = "LATER",
        description = "Another snapshot. Default: the directory as it is now.")
    private @Nullable String later;

    @Option(names = "--renames", description = "Show a renamed file or directory as R OLD -> NEW.")
    private boolean renames;

    @Override
    protected int run() {
      Snapshots snapshots = client().snapshots();
      Listing listing = out().listing("", "").withoutHeader();
      try (Stream<SnapshotChange> changes = changes(snapshots)) {
        changes.forEachOrdered(change -> add(listing, change));
      }
      listing.finish();
      return ExitCode.DONE;
    }

    private Stream<SnapshotChange> changes(Snapshots snapshots) {
      if (renames) {
        return later == null
            ? snapshots.changes(directory, name())
            : snapshots.changes(directory, name(), nameOf(later));
      }
      Stream<Difference> byPath =
          later == null
              ? snapshots.diff(directory, name())
              : snapshots.diff(directory, name(), nameOf(later));
      return byPath.map(one ->
          new SnapshotChange(
              SnapshotChange.Kind.valueOf(one.kind().name()),
              one.path(),
              one.directory(),
              Optional.empty()));
    }

    private static void add(Listing listing, SnapshotChange change) {
      String path = change.path().isEmpty() ? "." : change.path();
      String slash = change.directory() ? "/" : "";
      var object =
          Json.object(
              "change", change.kind().name().toLowerCase(Locale.ROOT),
              "path", path,
              "folder", change.directory());
      change.formerPath().ifPresent(former -> object.put("from", former));
      listing.add(
          path,
          object,
          switch (change.kind()) {
            case CREATED -> "+";
            case DELETED -> "-";
            case MODIFIED -> "M";
            case RENAMED -> "R";
          },
          change.formerPath().map(former -> former + slash + " -> ").orElse("") + path + slash);
    }
  }

  @Command(
      name = "restore",
      description = "Replace the contents of a directory with those of a snapshot.",
      footer =
          """

          This is one atomic step, and the snapshot remains. The former contents go to the trash
          as DIR/.before-restore. To recover single files, copy them from DIR/.snapshot/NAME.

          Examples:
            leasefs touch -p /docs/a && leasefs snapshot create /docs monday
            leasefs rm /docs/a
            leasefs snapshot restore /docs monday
            leasefs snapshot rm /docs monday
          """)
  static final class Restore extends OnSnapshot {
    @Override
    protected int run() {
      FileStatus restored = client().snapshots().restore(directory, name());
      out().jsonAnswer("restored", restored.path().text(), "snapshot", snapshotPath().text());
      return ExitCode.DONE;
    }
  }

  @Command(
      name = "rename",
      description = "Rename a snapshot and print its new path.",
      footer =
          """

          Examples:
            leasefs mkdir -p /docs && leasefs snapshot create /docs monday
            leasefs snapshot rename /docs monday release
            leasefs snapshot rm /docs release
          """)
  static final class Rename extends OnSnapshot {
    @Parameters(index = "2", paramLabel = "NEW", description = "Its new name.")
    private String newName = "";

    @Override
    protected int run() {
      return print(client().snapshots().rename(directory, name(), nameOf(newName)));
    }
  }

  @Command(
      name = "rm",
      description = "Delete a snapshot permanently.",
      footer =
          """

          At a terminal, it asks first.

          Examples:
            leasefs mkdir -p /docs && leasefs snapshot create /docs monday
            leasefs snapshot rm /docs monday
          """)
  static final class Rm extends OnSnapshot {
    @Override
    protected int run() {
      // A script has named this one snapshot, and one that rotates snapshots must keep working.
      if (streams().inIsTerminal()) {
        confirm("delete the snapshot " + snapshotPath() + " permanently");
      }
      client().snapshots().delete(directory, name());
      out().jsonAnswer("removed", snapshotPath().text());
      return ExitCode.DONE;
    }
  }

  private static Map<String, Object> json(FilePath root, long createdMillis) {
    return Json.object(
        "path", root.text(),
        "directory", root.parent().parent().text(),
        "name", root.name(),
        "created", Quantities.instant(createdMillis));
  }
}
