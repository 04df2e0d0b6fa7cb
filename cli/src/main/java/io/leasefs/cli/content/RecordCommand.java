package io.leasefs.cli.content;

import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.command.FencingToken;
import io.leasefs.cli.command.Umask;
import io.leasefs.cli.content.Fates.Fate;
import io.leasefs.cli.output.Json;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.RecordAppender;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.append.WriteCore;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.AppendResult;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Append records atomically and print their offsets.",
    footer =
        """

        Each record, of at most 1 MiB, is stored whole and exactly once, even with concurrent
        writers. Bytes are stored unchanged: no newline is added or converted.

        Examples:
          echo started | leasefs record --create - /events
          seq 3 | leasefs record --per-line - /events
        """)
final class RecordCommand extends InputCommand {
  private static final int MAX_PENDING = 64;

  @Option(names = "--per-line", description = "Append each line, with its newline, as a record.")
  private boolean perLine;

  @Option(names = "--create", description = "Create the file if it does not exist.")
  private boolean create;

  @Option(
      names = "--same-chunk",
      description = "If the primary fails, wait for its successor instead of starting a new chunk.")
  private boolean sameChunk;

  @Mixin private FencingToken token = new FencingToken();

  @Parameters(index = "1", paramLabel = "DST", description = "File in the cluster.")
  private String target = "";

  private record Sent(int length, CompletableFuture<AppendResult> result) {}

  private final ArrayDeque<Sent> pending = new ArrayDeque<>();
  private final Fates fates = new Fates("records");

  /** The first record's failure, if any, after which no more records are sent. */
  private @Nullable LeaseFsException failure;

  @Override
  protected int run() throws IOException {
    try (InputStream in = openInput(source);
        RecordAppender appender = open()) {
      try {
        send(new BufferedInputStream(new PausingInput(in, 0, this::settle)), appender);
      } finally {
        tellAll();
      }
      throwFailure();
    }
    return ExitCode.DONE;
  }

  @Override
  protected LeaseFsException withOutcome(LeaseFsException why) {
    fates.add(Fate.UNKNOWN, pending.size()); // still pending if standard output failed
    return fates.count() == 0 ? why : fates.addTo(why);
  }

  @Override
  protected LeaseFsConfig clientConfig(LeaseFsConfig defaults) {
    return defaults.withWritesOn(!sameChunk);
  }

  private void send(InputStream in, RecordAppender appender) throws IOException {
    for (byte @Nullable [] record = next(in); record != null; record = next(in)) {
      if (record.length > RecordAppender.MAX_RECORD_BYTES) {
        throw new LeaseFsException(
            ErrorCode.RECORD_TOO_LARGE,
            "a record of more than 1 MiB",
            "split it, or use 'leasefs append'");
      }
      while (pending.size() >= MAX_PENDING
          || (!pending.isEmpty() && pending.element().result().isDone())) {
        reportOldest();
      }
      throwFailure();
      pending.add(new Sent(record.length, appender.appendAsync(ByteBuffer.wrap(record))));
    }
  }

  private void settle() {
    tellAll();
    throwFailure();
  }

  private void throwFailure() {
    if (failure != null) {
      throw failure;
    }
  }

  private RecordAppender open() {
    try {
      return client().recordAppender(target, token.value());
    } catch (LeaseFsException e) {
      if (create && e.code() == ErrorCode.NOT_FOUND) {
        // Creates no chunk; the first record does.
        var _ = client().touch(target, Umask.newFile(), System.currentTimeMillis());
        return client().recordAppender(target, token.value());
      }
      throw e;
    }
  }

  /** The next record; null at the end. */
  private byte @Nullable [] next(InputStream in) throws IOException {
    if (!perLine) {
      if (fates.count() > 0 || !pending.isEmpty()) {
        return null;
      }
      return in.readNBytes(RecordAppender.MAX_RECORD_BYTES + 1);
    }
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    int b;
    while ((b = in.read()) >= 0) {
      line.write(b);
      if (b == '\n' || line.size() > RecordAppender.MAX_RECORD_BYTES) {
        break;
      }
    }
    if (b < 0 && line.size() > 0) {
      note("leasefs: warning: the last line has no newline; the next record will continue it");
    }
    return line.size() == 0 ? null : line.toByteArray();
  }

  private void tellAll() {
    while (!pending.isEmpty()) {
      reportOldest();
    }
  }

  /**
   * Reports the oldest pending record. It relies on the client's timeout, because only the client
   * knows the outcome when that expires.
   */
  private void reportOldest() {
    Sent sent = pending.remove();
    AppendResult result;
    try {
      result = sent.result().get();
    } catch (ExecutionException e) {
      failed(Futures.failureOf(e));
      return;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // --deadline passed: do not wait for the others either
      failed(new LeaseFsException(ErrorCode.OUTCOME_UNKNOWN, "interrupted"));
      return;
    }
    long number = fates.count();
    fates.add(Fate.IN, 1);
    out()
        .event(
            Json.object(
                "number", number,
                "path", target,
                "fileOffset", result.fileOffset(),
                "lengthBytes", sent.length(),
                "chunk", result.chunk().toString(),
                "chunkOffset", result.chunkOffset(),
                "version", result.version(),
                "serial", result.serial(),
                "sequence", result.sequence()),
            String.format(
                "%-6d %s  chunk %s  offset %-10d %d B  seq %d",
                number,
                target,
                result.chunk(),
                result.fileOffset(),
                sent.length(),
                result.sequence()));
  }

  private void failed(LeaseFsException why) {
    fates.add(WriteCore.leavesDoubt(why.code()) ? Fate.UNKNOWN : Fate.NOT_IN, 1);
    if (failure == null) {
      failure = why;
    }
  }
}
