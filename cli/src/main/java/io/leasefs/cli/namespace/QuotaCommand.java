package io.leasefs.cli.namespace;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.SizeOption;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.common.model.RetainedBytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs quota get|ls|set|clear}. */
@Command(
    description = "Limit the bytes and files in a directory.",
    subcommands = {
      QuotaCommand.Get.class,
      QuotaCommand.Ls.class,
      QuotaCommand.Set.class,
      QuotaCommand.Clear.class
    },
    footer =
        """
        Bytes are counted before replication, and files include directories. Retained bytes are those
        that the trash, snapshots and deleted open files keep; they have their own limit.
        Without it, the old versions of a bucket may take as many bytes as its files may.

        Examples:
          leasefs mkdir -p /projects
          leasefs quota set --bytes 10GiB --files 100000 /projects
          leasefs quota get -h /projects
        """)
final class QuotaCommand extends CommandGroup {
  private static final String NO_LIMIT = "none";

  @Command(
      name = "get",
      description = "Show the quotas of directories and their use.",
      footer =
          """

          Examples:
            leasefs quota get -h /
            leasefs quota get --json /
          """)
  static final class Get extends BaseCommand implements ReadOnlyCommand {
    @Mixin private SizeOption sizes = new SizeOption();

    @Option(
        names = "--id",
        paramLabel = "ID",
        description = "The directory with this id, as an alert or a metric names it.")
    private @Nullable Long id;

    @Parameters(paramLabel = "PATH", arity = "0..*", description = "Directories.")
    private List<String> paths = new ArrayList<>();

    @Override
    protected int run() throws Exception {
      if (paths.isEmpty() == (id == null) || (id != null && id < 0)) {
        throw usageError("give either a PATH, or --id with the number of a directory");
      }
      if (id != null) {
        paths = List.of(client().stat(FilePath.ofId(new FileId(id)).text()).path().text());
      }
      Listing listing = listing(this);
      int exit = each(paths, path -> add(listing, path, client().quota(path.text()), sizes));
      listing.finish();
      return exit;
    }
  }

  @Command(
      name = "ls",
      description = "Search a tree for directories that have a quota.",
      footer =
          """

          Examples:
            leasefs quota ls -h
            leasefs quota ls --json /
          """)
  static final class Ls extends WalkingCommand implements ReadOnlyCommand {
    @Mixin private SizeOption sizes = new SizeOption();

    @Parameters(paramLabel = "PATH", arity = "0..1", description = "Default: /")
    private String path = "/";

    @Override
    int walk() {
      Listing listing = listing(this);
      TreeWalk.walk(
          client().stat(path),
          Integer.MAX_VALUE,
          this::listOrSkip,
          (entry, _, _) -> {
            if (entry.folder()) {
              doOrSkip(() -> addIfLimited(listing, entry.path()));
            }
          });
      listing.finish();
      return ExitCode.DONE;
    }

    private void addIfLimited(Listing listing, FilePath directory) {
      QuotaUsage usage = client().quota(directory.text());
      if (!usage.quota().equals(Quota.NONE)) {
        add(listing, directory, usage, sizes);
      }
    }
  }

  @Command(
      name = "set",
      description = "Set some of the limits of directories.",
      footer =
          """

          Examples:
            leasefs mkdir -p /projects
            leasefs quota set --bytes 10GiB --retained 20GiB /projects
            leasefs quota set --bytes none --files 5000 /projects
          """)
  static final class Set extends BaseCommand {
    @Option(
        names = "--bytes",
        paramLabel = "SIZE",
        description = "Total length of the files, or 'none'.")
    private @Nullable String bytes;

    @Option(
        names = "--files",
        paramLabel = "N",
        description = "Number of files and directories, or 'none'.")
    private @Nullable String files;

    @Option(
        names = "--retained",
        paramLabel = "SIZE",
        description = "Bytes in the trash, snapshots and deleted open files, or 'none'.")
    private @Nullable String retained;

    @Parameters(paramLabel = "PATH", arity = "1..*", description = "Directories.")
    private List<String> paths = new ArrayList<>();

    @Override
    protected int run() throws Exception {
      if (bytes == null && files == null && retained == null) {
        throw invalid("no limit given", "pass --bytes, --files or --retained");
      }
      Quota _ = update(Quota.NONE); // Rejects an invalid limit once, not for each path.
      return each(paths, this::set);
    }

    private void set(FilePath path) {
      QuotaUsage before = client().quota(path.text());
      Quota quota = update(before.quota());
      long evicted = mostEvicted(before, quota);
      if (evicted > mostEvicted(before, before.quota())) {
        confirm(
            "lower the quota of %s, which permanently deletes up to %s of its old versions in the trash"
                .formatted(path, Quantities.human(evicted)));
      }
      client().setQuota(path.text(), quota);
      out()
          .answer(
              json(
                  path,
                  new QuotaUsage(quota, before.usedBytes(), before.usedFiles(), before.retained())),
              "");
      long retainedBytes = before.retained().map(RetainedBytes::totalBytes).orElse(0L);
      if (exceeds(before.usedBytes(), quota.maxBytes())
          || exceeds(before.usedFiles(), quota.maxFiles())
          || exceeds(retainedBytes, quota.maxRetainedBytes())) {
        note("leasefs: warning: " + path + " already exceeds this quota");
      }
    }

    /** An upper bound, because only some of the entries in the trash may leave it early. */
    private static long mostEvicted(QuotaUsage usage, Quota quota) {
      RetainedBytes retained = usage.retained().orElse(new RetainedBytes(0, 0, 0));
      long excess =
          Math.max(
              excess(retained.trashBytes(), quota.maxBytes()),
              excess(retained.totalBytes(), quota.maxRetainedBytes()));
      return Math.min(retained.trashBytes(), excess);
    }

    private static long excess(long used, long limit) {
      return exceeds(used, limit) ? used - limit : 0;
    }

    private Quota update(Quota current) {
      return new Quota(
          bytes == null ? current.maxBytes() : parseBytes(bytes),
          files == null ? current.maxFiles() : parseFiles(files),
          retained == null ? current.maxRetainedBytes() : parseBytes(retained));
    }

    private static long parseBytes(String text) {
      return text.equals(NO_LIMIT) ? Quota.UNLIMITED : Quantities.parseSize(text);
    }

    private static long parseFiles(String text) {
      if (text.equals(NO_LIMIT)) {
        return Quota.UNLIMITED;
      }
      if (!text.matches("[0-9]{1,18}")) {
        throw invalid("--files: not a number of files: '" + text + "'", "write it as 5000 or none");
      }
      return Long.parseLong(text);
    }

    private static boolean exceeds(long used, long limit) {
      return limit != Quota.UNLIMITED && used > limit;
    }
  }

  @Command(
      name = "clear",
      description = "Remove all limits of directories.",
      footer =
          """

          Examples:
            leasefs mkdir -p /projects
            leasefs quota clear /projects
            leasefs quota clear --json /projects
          """)
  static final class Clear extends BaseCommand {
    @Parameters(paramLabel = "PATH", arity = "1..*", description = "Directories.")
    private List<String> paths = new ArrayList<>();

    @Override
    protected int run() throws Exception {
      return each(
          paths,
          path -> {
            client().setQuota(path.text(), Quota.NONE);
            out().answer(json(path, client().quota(path.text())), "");
          });
    }
  }

  private static Listing listing(BaseCommand command) {
    return command
        .out()
        .listing(
            ">BYTES", ">MAX-BYTES", ">FILES", ">MAX-FILES", ">RETAINED", ">MAX-RETAINED", "PATH");
  }

  private static void add(Listing listing, FilePath path, QuotaUsage usage, SizeOption sizes) {
    listing.add(
        path.text(),
        json(path, usage),
        cell(usage.usedBytes(), sizes::format),
        cell(usage.quota().maxBytes(), sizes::format),
        Long.toString(usage.usedFiles()),
        cell(usage.quota().maxFiles(), Long::toString),
        usage.retained().map(retained -> cell(retained.totalBytes(), sizes::format)).orElse("-"),
        cell(usage.quota().maxRetainedBytes(), sizes::format),
        path.text());
  }

  private static String cell(long value, LongFunction<String> format) {
    return value == Quota.UNLIMITED ? NO_LIMIT : format.apply(value);
  }

  private static Map<String, Object> json(FilePath path, QuotaUsage usage) {
    Quota quota = usage.quota();
    return Json.object(
        "path", path.text(),
        "usedBytes", usage.usedBytes(),
        "maxBytes", quota.maxBytes() == Quota.UNLIMITED ? null : quota.maxBytes(),
        "usedFiles", usage.usedFiles(),
        "maxFiles", quota.maxFiles() == Quota.UNLIMITED ? null : quota.maxFiles(),
        "retainedBytes", usage.retained().map(RetainedBytes::totalBytes).orElse(null),
        "trashBytes", usage.retained().map(RetainedBytes::trashBytes).orElse(null),
        "snapshotBytes", usage.retained().map(RetainedBytes::snapshotBytes).orElse(null),
        "openBytes", usage.retained().map(RetainedBytes::openBytes).orElse(null),
        "maxRetainedBytes",
            quota.maxRetainedBytes() == Quota.UNLIMITED ? null : quota.maxRetainedBytes());
  }
}
