package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.rules.LoadRules;
import io.leasefs.simulator.runtime.SplitMixRandom;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.PrimitiveIterator;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * A client whose operations move data as fast as the cluster allows. A file's path determines its
 * content.
 */
final class BulkClient {
  static final int MAX_FILE_BYTES = 4 << 20;

  private static final int FRAMES_IN_FLIGHT = 8;
  private static final int RECORDS_IN_FLIGHT = 4;
  private static final int CONTENT_SHIFTS = 1 << 16;
  private static final byte[] CONTENT = new byte[MAX_FILE_BYTES + CONTENT_SHIFTS];

  static {
    new SplitMixRandom(0).nextBytes(CONTENT);
  }

  final ClientStack stack;
  private final SmallFileClient smallFiles;
  private final LoadRules rules;
  private long acknowledged;

  BulkClient(ClientStack stack, LoadRules rules) {
    this.stack = stack;
    this.smallFiles = stack.newSmallFileClient();
    this.rules = rules;
  }

  long acknowledged() {
    return acknowledged;
  }

  CompletableFuture<AsyncAppender> create(FilePath path, int chunkBytes) {
    return stack.openFiles.create(stack.streamedFile(path, true, chunkBytes));
  }

  /**
   * Writes a stream and closes the file.
   *
   * @param afterFrame receives the offset of each acknowledged frame; the close awaits its result
   */
  CompletableFuture<?> stream(
      AsyncAppender file, int bytes, int frameBytes, IntFunction<CompletableFuture<?>> afterFrame) {
    return repeat(
            bytes / frameBytes,
            FRAMES_IN_FLIGHT,
            i -> {
              int offset = i * frameBytes;
              boolean last = offset + frameBytes == bytes;
              return write(
                      content(file.status().path(), offset, frameBytes),
                      data -> file.appendCut(data, last))
                  .thenCompose(_ -> afterFrame.apply(offset));
            })
        .thenCompose(_ -> file.close(Optional.empty(), false));
  }

  CompletableFuture<?> writeFile(FilePath path, int bytes, int chunkBytes, int frameBytes) {
    return create(path, chunkBytes)
        .thenCompose(file -> stream(file, bytes, frameBytes, _ -> Futures.done()));
  }

  CompletableFuture<?> appendRecords(FilePath path, int count, int bytes) {
    return stack
        .openFiles
        .openForWrite(path, 0)
        .thenCompose(file ->
            repeat(count, RECORDS_IN_FLIGHT, i -> write(content(path, i, bytes), file::append))
                .thenCompose(_ -> file.close(Optional.empty(), false)));
  }

  /** Writes the bytes that the file has already, so that its readers know what to expect. */
  CompletableFuture<?> overwrite(FilePath path, int count, int bytes) {
    return stack.edit(
        path,
        editor ->
            repeat(
                count,
                1,
                i ->
                    write(
                        content(path, i * bytes, bytes),
                        data -> editor.write((long) i * bytes, data))));
  }

  CompletableFuture<?> put(FilePath path, int bytes) {
    return write(
        content(path, 0, bytes),
        data -> smallFiles.put(stack.smallFile(path), data, false, Optional.empty()));
  }

  CompletableFuture<?> read(FilePath path, int offset, int bytes) {
    rules.reads(bytes);
    ByteBuffer found = ByteBuffer.allocate(bytes);
    return AsyncReader.open(path, stack.source, stack.safeReadMode())
        .thenCompose(reader -> ClientStack.scan(reader, offset, found))
        .thenRun(() -> {
          if (!found.flip().equals(content(path, offset, bytes))) {
            stack.violated("I8", path + " has wrong content");
          }
        });
  }

  /** Runs the steps in the order of their numbers, several at a time. */
  static CompletableFuture<?> repeat(
      int count, int parallel, IntFunction<CompletableFuture<?>> step) {
    PrimitiveIterator.OfInt numbers = IntStream.range(0, count).iterator();
    CompletableFuture<?>[] workers = new CompletableFuture<?>[parallel];
    Arrays.setAll(workers, _ -> runRemaining(numbers, step));
    return CompletableFuture.allOf(workers);
  }

  private static CompletableFuture<Void> runRemaining(
      PrimitiveIterator.OfInt numbers, IntFunction<CompletableFuture<?>> step) {
    return numbers.hasNext()
        ? step.apply(numbers.nextInt()).thenCompose(_ -> runRemaining(numbers, step))
        : Futures.done();
  }

  private CompletableFuture<?> write(
      ByteBuffer data, Function<ByteBuffer, CompletableFuture<?>> send) {
    rules.writes(data.remaining());
    return send.apply(data).thenRun(() -> acknowledged++);
  }

  static ByteBuffer content(FilePath path, int offset, int bytes) {
    int shift = Math.floorMod(path.text().hashCode(), CONTENT_SHIFTS);
    if (offset + bytes <= MAX_FILE_BYTES) {
      return ByteBuffer.wrap(CONTENT).slice(shift + offset, bytes);
    }
    // A longer file repeats the content.
    ByteBuffer all = ByteBuffer.allocate(bytes);
    while (all.hasRemaining()) {
      int from = (shift + offset + all.position()) % CONTENT.length;
      all.put(CONTENT, from, Math.min(all.remaining(), CONTENT.length - from));
    }
    return all.flip();
  }
}
