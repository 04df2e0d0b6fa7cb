package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.runtime.EventLoop;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** What clients were told is finished, and must therefore survive any power failure (I33). */
public final class FinishedWrites {
  public static final String NAME = "I33";

  private record Part(long offset, ByteBuffer bytes) {}

  /**
   * @param required whether the name must exist
   * @param whole whether the file has nothing but its only part
   */
  private record Expected(boolean required, boolean whole, List<Part> parts) {}

  private final EventLoop loop;
  private final Map<FilePath, Expected> files = new LinkedHashMap<>();
  private long count;

  public FinishedWrites(EventLoop loop) {
    this.loop = loop;
  }

  public long count() {
    return count;
  }

  /** The name is being given to complete content, so it must have all of it or not exist. */
  void mayAppear(FilePath path, byte[] content) {
    files.put(path, new Expected(/* required= */ false, /* whole= */ true, whole(content)));
  }

  void hasContent(FilePath path, byte[] content) {
    count++;
    files.put(path, new Expected(/* required= */ true, /* whole= */ true, whole(content)));
  }

  /** The file is being edited, so any content is right until that has finished. */
  void changes(FilePath path) {
    readable(path);
  }

  void readable(FilePath path) {
    files.put(path, anyContent());
  }

  void recordAt(FilePath path, long offset, byte[] record) {
    count++;
    files
        .computeIfAbsent(path, _ -> anyContent())
        .parts()
        .add(new Part(offset, ByteBuffer.wrap(record)));
  }

  private static Expected anyContent() {
    return new Expected(/* required= */ true, /* whole= */ false, new ArrayList<>());
  }

  private static List<Part> whole(byte[] content) {
    return List.of(new Part(0, ByteBuffer.wrap(content)));
  }

  /** Reads every file. Fails if one cannot be read. */
  public CompletableFuture<?> audit(ClientStack client) {
    List<Map.Entry<FilePath, Expected>> all = List.copyOf(files.entrySet());
    return BulkClient.repeat(
        all.size(), 4, i -> audit(client, all.get(i).getKey(), all.get(i).getValue()));
  }

  private CompletableFuture<?> audit(ClientStack client, FilePath path, Expected expected) {
    return Futures.tolerate(
            AsyncReader.open(path, client.source, client.safeReadMode()), ErrorCode.NOT_FOUND)
        .thenCompose(reader ->
            reader
                .map(open -> ClientStack.readAll(open).thenApply(Optional::of))
                .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty())))
        .thenAccept(content -> {
          loop.evaluated(NAME);
          if (content.isPresent()) {
            compare(path, expected, content.get());
          } else if (expected.required()) {
            loop.violated(NAME, path + " was finished, but does not exist");
          }
        });
  }

  private void compare(FilePath path, Expected expected, ByteBuffer content) {
    for (Part part : expected.parts()) {
      int length = part.bytes().remaining();
      long end = part.offset() + length;
      boolean fits = expected.whole() ? end == content.limit() : end <= content.limit();
      if (!fits || !content.slice((int) part.offset(), length).equals(part.bytes())) {
        loop.violated(
            NAME,
            "%s has %s bytes, but not the %s that were finished at offset %s"
                .formatted(path, content.limit(), length, part.offset()));
      }
    }
  }
}
