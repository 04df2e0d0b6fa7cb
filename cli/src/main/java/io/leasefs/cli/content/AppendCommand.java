package io.leasefs.cli.content;

import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.command.FencingToken;
import io.leasefs.cli.command.Umask;
import io.leasefs.cli.content.Fates.Fate;
import io.leasefs.cli.output.Progress;
import io.leasefs.cli.transfer.Contents;
import io.leasefs.client.FileWriter;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Append a local file or standard input to a file.",
    footer =
        """

        After a failure, the error says which bytes of the input are in the file.

        Examples:
          echo first | leasefs append --create - /web.log
          echo second > more.log && leasefs append more.log /web.log
        """)
final class AppendCommand extends InputCommand {
  /** The longest that data from a slow input stays unflushed. */
  private static final long FLUSH_GAP_NANOS = 100_000_000;

  @Option(names = "--create", description = "Create the file if it does not exist.")
  private boolean create;

  @Mixin private FencingToken token = new FencingToken();

  @Parameters(index = "1", paramLabel = "DST", description = "File in the cluster.")
  private String target = "";

  private @Nullable FileWriter opened;

  @Override
  protected int run() throws IOException {

    try (InputStream in = openInput(source);
        Progress progress = progress("append " + target, sourceBytes());
        FileWriter writer = open()) {
      opened = writer;
      InputStream flushing = new PausingInput(in, FLUSH_GAP_NANOS, writer::flush);
      long written = Contents.copy(flushing, writer, progress::add);
      writer.flush();
      progress.finish("");
      out().jsonAnswer("path", target, "appendedBytes", written);
    }
    return ExitCode.DONE;
  }

  @Override
  protected LeaseFsException withOutcome(LeaseFsException failure) {
    if (opened == null) {
      return failure;
    }
    Fates fates = new Fates("bytes");
    fates.add(Fate.IN, opened.acknowledged());
    fates.add(Fate.UNKNOWN, opened.inDoubt());
    return fates.addTo(failure);
  }

  private FileWriter open() {
    try {
      return client().append(target, token.value());
    } catch (LeaseFsException e) {
      if (create && e.code() == ErrorCode.NOT_FOUND) {
        if (token.value() == 0) {
          return client().create(target, Umask.newFile());
        }
        var _ = client().touch(target, Umask.newFile(), System.currentTimeMillis());
        return client().append(target, token.value());
      }
      throw e;
    }
  }
}
