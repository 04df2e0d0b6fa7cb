package io.leasefs.client.read;

import io.leasefs.client.blocking.Waits;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.MasterApi.OpenChunk;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/** Adds the bytes of an open last chunk, which only its replicas know, to the master's lengths. */
public final class FileLengths {
  /** Long enough for the master to seal a chunk whose primary has stopped responding. */
  private static final long BRIEF_NANOS = 5_000_000_000L;

  private static final int MAX_PARALLEL = 256;

  /** What happens if a file's replicas do not answer. */
  public enum IfUnavailable {
    /** The length stays incomplete, so that the file can still be listed, moved and deleted. */
    SKIP,
    /** The call fails after the client's timeout. */
    FAIL
  }

  private final LongFunction<AsyncReader.Source> sources;
  private final ReadMode mode;
  private final long timeoutNanos;

  /**
   * @param sources returns a source whose reads have the given timeout
   */
  public FileLengths(LongFunction<AsyncReader.Source> sources, ReadMode mode, long timeoutNanos) {
    this.sources = sources;
    this.mode = mode;
    this.timeoutNanos = timeoutNanos;
  }

  public FileStatus complete(FileStatus status, IfUnavailable policy) {
    return status.lengthIncomplete() ? completeAll(List.of(status), policy).get(0) : status;
  }

  public List<FileStatus> completeAll(List<FileStatus> entries, IfUnavailable policy) {
    Map<FileId, FilePath> open = new LinkedHashMap<>();
    entries.stream()
        .filter(FileStatus::lengthIncomplete)
        .forEach(file -> open.put(file.id(), file.path()));
    if (open.isEmpty()) {
      return entries;
    }
    Map<FileId, Long> lengths = measure(open, policy);
    List<FileStatus> completed = new ArrayList<>();
    for (FileStatus entry : entries) {
      Long length = lengths.get(entry.id());
      completed.add(length == null ? entry : entry.withLength(length));
    }
    return completed;
  }

  public Usage complete(Usage usage, IfUnavailable policy) {
    if (usage.moreOpenChunks() && policy == IfUnavailable.FAIL) {
      throw new LeaseFsException(
          ErrorCode.BUSY,
          "more than " + usage.openChunks().size() + " files are open, too many to measure",
          "ask for the totals of smaller directories");
    }
    Map<FileId, FilePath> open = new LinkedHashMap<>();
    usage.openChunks().forEach(chunk -> open.put(chunk.file(), chunk.path()));
    Map<FileId, Long> lengths = measure(open, policy);
    long lengthBytes = usage.lengthBytes();
    long storedBytes = usage.storedBytes();
    List<OpenChunk> unknown = new ArrayList<>();
    for (OpenChunk chunk : usage.openChunks()) {
      Long length = lengths.get(chunk.file());
      if (length == null) {
        unknown.add(chunk);
      } else {
        lengthBytes += length - chunk.fileLengthBytes();
        storedBytes += (length - chunk.fileLengthBytes()) * chunk.replicas();
      }
    }
    return new Usage(
        usage.files(),
        usage.folders(),
        lengthBytes,
        Math.max(0, storedBytes),
        usage.chunks(),
        unknown,
        usage.moreOpenChunks());
  }

  /** Returns the lengths that could be determined. */
  private Map<FileId, Long> measure(Map<FileId, FilePath> files, IfUnavailable policy) {
    Map<FileId, Long> lengths = new HashMap<>();
    List<Map.Entry<FileId, FilePath>> all = List.copyOf(files.entrySet());
    for (int from = 0; from < all.size(); from += MAX_PARALLEL) {
      Map<FileId, CompletableFuture<OptionalLong>> running = new LinkedHashMap<>();
      for (var file : all.subList(from, Math.min(all.size(), from + MAX_PARALLEL))) {
        running.put(file.getKey(), measure(file.getKey(), file.getValue(), policy));
      }
      running.forEach((file, length) -> Waits.join(length).ifPresent(n -> lengths.put(file, n)));
    }
    return lengths;
  }

  private CompletableFuture<OptionalLong> measure(
      FileId file, FilePath path, IfUnavailable policy) {
    boolean skips = policy == IfUnavailable.SKIP;
    AsyncReader.Source source =
        sources.apply(skips ? Math.min(BRIEF_NANOS, timeoutNanos) : timeoutNanos);
    CompletableFuture<OptionalLong> result = new CompletableFuture<>();
    // A reader checks its timeout only after it has tried every replica.
    Scheduler.Cancellable timer =
        skips
            ? source
                .edges()
                .scheduler()
                .after(source.timeoutNanos(), () -> result.complete(OptionalLong.empty()))
            : () -> {};
    Futures.onDone(
        new AsyncReader(file, path, source, mode).length(),
        length -> {
          timer.cancel();
          result.complete(OptionalLong.of(length));
        },
        failure -> {
          timer.cancel();
          // The caller cannot read such a file, so no bytes are hidden from it.
          if (skips
              || failure.code() == ErrorCode.PERMISSION
              || failure.code() == ErrorCode.NOT_FOUND) {
            result.complete(OptionalLong.empty());
          } else {
            result.completeExceptionally(failure);
          }
        });
    return result;
  }
}
