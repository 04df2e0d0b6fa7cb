package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * One client's small files: written in bursts by put or by create and close, then read, appended to
 * or deleted. The {@link RecordLedger} checks their content.
 */
final class SmallFileWorkload {
  private static final int BURST_ONE_IN = 8;
  private static final int MAX_FILES = 10;

  private final EventLoop loop;
  private final ClientStack stack;
  private final SimulatedProcess process;
  private final RecordLedger records;
  private final SmallFileClient files;
  private final SimulatedClient client;
  private final Random random;
  private int started;
  private int pending;

  SmallFileWorkload(
      SimulatedClient client, RecordLedger records, SmallFileClient files, Random random) {
    this.stack = client.stack();
    this.loop = stack.loop;
    this.process = stack.process;
    this.records = records;
    this.files = files;
    this.client = client;
    this.random = random;
  }

  void turn() {
    if (started < MAX_FILES && random.nextInt(BURST_ONE_IN) == 0) {
      for (int left = 1 + random.nextInt(3); left > 0; left--) {
        start();
      }
    }
  }

  boolean isDone() {
    return pending == 0;
  }

  private void start() {
    FilePath path = FilePath.parse("/small/" + client.writer() + "-" + ++started);
    var request =
        new SmallFiles.Create(
            path, true, stack.swarm.replication(), 1 << 20, stack.swarm.durability(), 0644);
    records.mayBeGone(path);
    if (random.nextBoolean()) {
      RecordLedger.Entry content = record(path);
      await(
          path,
          files.put(request, content.bytes(), false, Optional.empty()),
          status -> written(path, content));
    } else {
      await(path, files.create(request), appender -> created(path, appender));
    }
  }

  private void created(FilePath path, AsyncAppender appender) {
    records.isBack(path);
    switch (random.nextInt(5)) {
      case 0 -> await(path, files.closeLater(appender), status -> reopen(path, () -> {}));
      case 1 -> reopen(path, () -> closeWithContent(path, appender));
      default -> closeWithContent(path, appender);
    }
  }

  private void closeWithContent(FilePath path, AsyncAppender appender) {
    RecordLedger.Entry content = record(path);
    await(
        path,
        files.close(appender, content.bytes(), Optional.empty(), false, () -> {}),
        closed -> {
          if (closed.isPresent()) {
            written(path, content);
          } else {
            append(path, appender, content, () -> {});
          }
        });
  }

  private void written(FilePath path, RecordLedger.Entry content) {
    records.isBack(path);
    records.acknowledgedAsWholeFile(content);
    switch (random.nextInt(5)) {
      case 0 -> reopen(path, () -> {});
      case 1 -> {
        records.mayBeGone(path);
        await(path, stack.delete(path, false, true), done -> {});
      }
      case 2 -> client.read(path, ChunkApi.ReadMode.STRICT, false, () -> {});
      default -> {}
    }
  }

  private void reopen(FilePath path, Runnable then) {
    await(
        path,
        stack.openFiles.openForWrite(path, 0),
        appender -> append(path, appender, record(path), then));
  }

  private void append(
      FilePath path, AsyncAppender appender, RecordLedger.Entry record, Runnable then) {
    await(
        path,
        appender.append(record.bytes()),
        written -> {
          records.acknowledged(record, written.result().orElseThrow());
          await(path, appender.close(Optional.empty(), false), status -> then.run());
        });
  }

  private RecordLedger.Entry record(FilePath path) {
    int most = random.nextInt(4) == 0 ? 100_000 : 3_000;
    return records.submit(
        path,
        client.writer(),
        client.nextNumber(),
        RecordLedger.HEADER_BYTES + random.nextInt(most));
  }

  /** No other client uses these paths, so a definite error means a lost or duplicated change. */
  private <T> void await(FilePath path, CompletableFuture<T> step, Consumer<T> then) {
    pending++;
    Futures.onDone(
        step.thenAccept(then),
        done -> pending--,
        failure -> {
          pending--;
          loop.note(process.host() + " gives up on " + path + ": " + failure);
          stack.gaveUpOpening(failure);
          if (failure.code().reaction() == ErrorCode.Reaction.TELL) {
            loop.violated(
                "I9", path + " failed with " + failure.code() + ": " + failure.getMessage());
          }
        });
  }
}
