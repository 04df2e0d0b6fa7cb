package io.leasefs.cli.content;

import io.leasefs.cli.command.ClosedPipe;
import io.leasefs.cli.transfer.Contents;
import io.leasefs.client.FileReader;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    description = "Print the end of files, and optionally follow them.",
    preprocessor = ExcerptCommand.ShortCount.class,
    footer =
        """

        With -n +N or -c +N, printing starts at line or byte N. Several files get headers,
        unless -q is given.

        With -f, the name is followed: a file that replaces the old one, or that was truncated,
        is printed from its beginning, and a removed file is waited for.

        Examples:
          seq 100 | leasefs put -f - /numbers
          leasefs tail -n 50 /numbers
          leasefs tail -f /numbers   # until Ctrl-C
        """)
final class TailCommand extends ExcerptCommand {
  private static final long LOOK_MILLIS = 200;

  @Option(
      names = {"-f", "-F", "--follow"},
      description = "Keep printing as the files grow.")
  private boolean follow;

  private final List<Position> positions = new ArrayList<>();

  /** How far a file has been printed. */
  private static final class Position {
    final FilePath path;
    FileId file;
    long offset;
    boolean missing;

    Position(FilePath path, FileId file, long offset) {
      this.path = path;
      this.file = file;
      this.offset = offset;
    }
  }

  @Override
  protected int run() throws Exception {
    int exit = super.run();
    if (follow) {
      ClosedPipe.endsProcess(streams());
    }
    while (follow && !positions.isEmpty()) {
      out().flush();
      Thread.sleep(LOOK_MILLIS);
      for (Position position : positions) {
        follow(position);
      }
    }
    return exit;
  }

  @Override
  void print(FilePath path, FileReader reader, Count count) throws IOException {
    long start = startOfExcerpt(reader, count);
    long printed = Contents.copy(reader, start, Long.MAX_VALUE, out().stream());
    positions.add(new Position(path, reader.file(), start + printed));
  }

  private static long startOfExcerpt(FileReader reader, Count count) throws IOException {
    if (!count.sign().equals("+")) {
      return startOfLast(reader, count);
    }
    long skipped = Math.max(0, count.value() - 1);
    return count.bytes()
        ? Math.min(skipped, reader.length())
        : Contents.copyLines(reader, skipped, OutputStream.nullOutputStream());
  }

  /** Follows the name, as {@code tail -F} does. */
  private void follow(Position position) throws IOException {
    try (FileReader reader = client().open(position.path.text())) {
      position.missing = false;
      long length = reader.length();
      if (!reader.file().equals(position.file)) {
        warn(position.path + ": was replaced; following the new file");
        position.file = reader.file();
        position.offset = 0;
      } else if (length < position.offset && isShorter(position)) {
        warn(position.path + ": was truncated");
        position.offset = 0;
      }
      if (length > position.offset) {
        printHeader(position.path);
        position.offset += Contents.copy(reader, position.offset, Long.MAX_VALUE, out().stream());
      }
    } catch (LeaseFsException e) {
      if (e.code() != ErrorCode.NOT_FOUND) {
        throw e;
      }
      if (!position.missing) {
        warn(position.path + ": was removed; waiting for it to reappear");
      }
      position.missing = true;
    }
  }

  /** A default read can end too early after a failover, which is not a truncation. */
  private boolean isShorter(Position position) {
    try (FileReader strict = client().open(position.path.text(), ReadMode.STRICT)) {
      return strict.length() < position.offset;
    }
  }
}
