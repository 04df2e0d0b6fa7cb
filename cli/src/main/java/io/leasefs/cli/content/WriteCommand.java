package io.leasefs.cli.content;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.command.FencingToken;
import io.leasefs.cli.command.LocalFailure;
import io.leasefs.cli.output.Progress;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.common.api.Frame;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Overwrite or extend a file at an offset.",
    footer =
        """

        The file must exist, and the offset must not be past its end. Up to 1 MiB
        within one chunk is written atomically; more is written in parts, in order.

        Examples:
          echo hello world | leasefs put -f - /greeting.txt
          echo there | leasefs write --offset 6 - /greeting.txt
        """)
final class WriteCommand extends InputCommand {
  @Option(
      names = "--offset",
      paramLabel = "N",
      required = true,
      description = "Start at this byte, such as 0 or 4KiB.")
  private String offset = "";

  @Mixin private FencingToken token = new FencingToken();

  @Parameters(index = "1", paramLabel = "PATH", description = "File in the cluster.")
  private String target = "";

  private long written;

  @Override
  protected int run() {
    long start = Quantities.parseSize(offset);
    try (InputStream in = openInput(source);
        Progress progress = progress("write " + target, sourceBytes())) {
      requireWithinFile(start);
      try (LeaseFsChannel channel = client().newByteChannel(target, token.value())) {
        copy(in, channel.position(start), progress);
      }
      progress.finish("");
    } catch (IOException e) {
      throw e.getCause() instanceof LeaseFsException failure ? failure : LocalFailure.of(e);
    }
    out().jsonAnswer("path", target, "offset", start, "writtenBytes", written);
    return ExitCode.DONE;
  }

  private void requireWithinFile(long start) {
    FileStatus file = client().withFlushedLength(client().stat(target));
    long length = file.lengthBytes();
    // Opening a directory, or a file that the caller may not write, reports the better error.
    if (start > length && !file.folder() && !file.lengthIncomplete()) {
      throw invalid(
          target + ": offset " + start + " is past the end of the file (" + length + " bytes)",
          "files have no holes; use an offset from 0 to " + length);
    }
  }

  private void copy(InputStream in, LeaseFsChannel channel, Progress progress) throws IOException {
    byte[] bytes = new byte[Frame.MAX_PAYLOAD];
    int count;
    do {
      count = in.readNBytes(bytes, 0, bytes.length);
      ByteBuffer part = ByteBuffer.wrap(bytes, 0, count);
      try {
        progress.add(channel.write(part));
      } finally {
        written += part.position();
      }
    } while (count == bytes.length);
  }

  @Override
  protected LeaseFsException withOutcome(LeaseFsException failure) {
    return written == 0
        ? failure
        : failure.saying(
            failure.getMessage()
                + "; at least the first "
                + written
                + " bytes of the input were written");
  }
}
