package io.leasefs.cli.namespace;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ClosedPipe;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.OutputFormat;
import io.leasefs.client.ChangeFeed;
import io.leasefs.client.blocking.IoExceptions;
import io.leasefs.common.api.FileChange;
import io.leasefs.common.api.FileChange.Kind;
import io.leasefs.common.api.Following;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.text.Printable;
import io.leasefs.server.start.DurableFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Print the changes below a directory, and optionally follow them.",
    footer =
        """

        'written' means that the last writer has closed the file. 'rescan' means that the changes
        in a directory are not known, so you must read it again. Without --since and --follow,
        that is the only line.

        A cursor is a place in the sequence of changes. Each line of --json has one, and
        --save-cursor writes the last. Keep your old cursor until you have handled the changes.

        Examples:
          leasefs mkdir /data && leasefs changes /data --save-cursor cursor
          date | leasefs put - /data/today
          leasefs changes /data --since "$(cat cursor)" --save-cursor cursor.next
          leasefs changes /data --follow --json   # until Ctrl-C
        """)
final class ChangesCommand extends BaseCommand {
  private static final Duration FOLLOW_WAIT = Duration.ofSeconds(10);
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

  @Option(
      names = {"-f", "--follow"},
      description = "Keep printing new changes, and wait for the cluster if it is down.")
  private boolean follow;

  @Option(
      names = "--since",
      paramLabel = "CURSOR",
      description = "Begin after this cursor, at 'now', or with a rescan for 'scan'.")
  private @Nullable String since;

  @Option(
      names = "--save-cursor",
      paramLabel = "FILE",
      description = "Once all is printed, write the next run's cursor to this local file.")
  private @Nullable String cursorFile;

  @Option(
      names = "--kind",
      paramLabel = "KIND",
      split = ",",
      description = "Only these kinds, and always RESCAN. Any of: ${COMPLETION-CANDIDATES}.")
  private List<Kind> kinds = new ArrayList<>();

  @Parameters(paramLabel = "PATH", description = "A directory, in the cluster or on a mount.")
  private String typed = "";

  @Override
  protected int run() throws IOException, InterruptedException {
    if (since != null && since.isBlank()) {
      throw invalid(
          "--since: the cursor is empty",
          "check the file that holds it; to start afresh, give '--since scan'");
    }
    String start =
        since != null ? checked(since.strip()) : follow ? Following.NOW : ChangeFeed.SCAN_FIRST;
    Path saved = cursorFile == null ? null : cursorTarget(cursorFile);
    String directory = clusterOrMountedPath(typed).text();
    ChangeFeed feed = client().changes(directory, start);
    if (follow) {
      return follow(feed);
    }
    do {
      feed.poll(Duration.ZERO).forEach(this::print);
    } while (!feed.caughtUp());
    if (saved != null) {
      DurableFile.replace(saved, (feed.cursorBeforeScans() + "\n").getBytes(UTF_8));
    }
    return ExitCode.DONE;
  }

  private static String checked(String start) {
    try {
      return start.equals(Following.NOW) || start.equals(ChangeFeed.SCAN_FIRST)
          ? start
          : Following.Cursor.parse(start).text();
    } catch (LeaseFsException damaged) {
      throw damaged.hinting(
          "--since takes a cursor, as in \"$(cat FILE)\", or 'now' or 'scan', but not a time");
    }
  }

  private Path cursorTarget(String name) {
    if (follow) {
      throw invalid(
          "--save-cursor cannot be used with --follow",
          "save the cursor of each line of --json once you have handled that line");
    }
    Path file = localPath(name);
    if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)
        && !Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
      throw usageError("--save-cursor: " + name + " is not a regular file");
    }
    Path directory = file.toAbsolutePath().getParent();
    if (directory != null && Files.notExists(directory)) {
      throw new LeaseFsException(
          ErrorCode.NOT_FOUND, directory + ": no such local directory", "create it first");
    }
    return file;
  }

  /** Ends only with a failure that waiting cannot cure, or with the process. */
  private int follow(ChangeFeed feed) throws InterruptedException {
    ClosedPipe.endsProcess(streams());
    boolean warned = false;
    while (true) {
      try {
        feed.poll(FOLLOW_WAIT).forEach(this::print);
        warned = false;
      } catch (LeaseFsException failure) {
        if (!failure.code().isTransient() || IoExceptions.wasInterrupted(failure)) {
          throw failure;
        }
        if (!warned) {
          warn(failure.getMessage() + "; still trying");
        }
        warned = true;
        Thread.sleep(RETRY_PAUSE);
      }
    }
  }

  private void print(FileChange change) {
    if (!kinds.isEmpty() && !kinds.contains(change.kind()) && change.kind() != Kind.RESCAN) {
      return;
    }
    if (out().format() == OutputFormat.NAME) {
      change.from().ifPresent(from -> out().name(from.text()));
      out().name(change.path().text());
      out().flush();
    } else {
      out().event(json(change), Printable.of(line(change)));
    }
  }

  private static Map<String, Object> json(FileChange change) {
    return Json.object(
        "kind", change.kind().name().toLowerCase(Locale.ROOT),
        "path", change.path().text(),
        "from", change.from().map(FilePath::text).orElse(null),
        "folder", change.directory(),
        "subtree", change.kind() == Kind.RESCAN ? change.subtree() : null,
        "id", change.file().toString(),
        "lengthBytes", change.lengthBytes().isPresent() ? change.lengthBytes().getAsLong() : null,
        "time", change.time().toString(),
        "cursor", change.cursor());
  }

  private static String line(FileChange change) {
    String slash = change.directory() && !change.path().isRoot() ? "/" : "";
    return "%s  %-10s  %s"
        .formatted(
            change.time().truncatedTo(ChronoUnit.SECONDS),
            change.kind().name().toLowerCase(Locale.ROOT),
            change.from().map(from -> from.text() + slash + " -> ").orElse("")
                + change.path().text()
                + slash);
  }
}
