package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.MasterApi;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leasefs trash ls|restore|empty}. */
@Command(
    description = "List, restore from or empty the trash.",
    subcommands = {TrashCommand.Ls.class, TrashCommand.Restore.class, TrashCommand.Empty.class},
    footer =
        """

        Examples:
          leasefs trash ls
          leasefs trash empty --yes
        """)
final class TrashCommand extends CommandGroup {
  @Command(
      name = "ls",
      description = "List the trash, newest first.",
      footer = {"", "Examples:", "  leasefs trash ls", "  leasefs trash ls --json"})
  static final class Ls extends BaseCommand implements ReadOnlyCommand {
    @Option(
        names = {"-h", "--human-readable"},
        description = "Sizes in KiB, MiB, GiB.")
    private boolean human;

    @Override
    protected int run() {
      Listing listing = out().listing("DELETED", ">SIZE", "KIND", "PATH");
      for (var entries = client().trashEntries().iterator(); entries.hasNext(); ) {
        MasterApi.Trashed entry = entries.next();
        listing.add(
            entry.path().text(),
            Json.object(
                "path", entry.path().text(),
                "id", entry.id().toString(),
                "folder", entry.folder(),
                "deleted", Quantities.instant(entry.deletedMillis()),
                "lengthBytes", entry.lengthBytes()),
            Quantities.minute(entry.deletedMillis()),
            entry.folder() ? "-" : Quantities.size(entry.lengthBytes(), human),
            entry.folder() ? "directory" : "file",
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
        defaultValue = "0",
        description = "Only entries deleted longer ago than this.")
    private String older = "0";

    @Option(names = "--dry-run", description = "Count the entries without deleting them.")
    private boolean dryRun;

    @Override
    protected int run() {
      long millis = Quantities.parseDuration(older) / 1_000_000;
      if (dryRun) {
        long before = System.currentTimeMillis() - millis;
        long count = client().trashEntries().filter(e -> e.deletedMillis() <= before).count();
        out()
            .answer(
                Json.object("wouldRemove", count),
                "would remove " + Quantities.count(count, "entry", "entries"));
        return ExitCode.DONE;
      }
      confirm("empty the trash permanently");
      int removed = client().emptyTrash(millis);
      out()
          .answer(
              Json.object("removed", removed),
              "removed " + Quantities.count(removed, "entry", "entries"));
      return ExitCode.DONE;
    }
  }
}
