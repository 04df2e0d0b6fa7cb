package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.tolerate;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Lists;
import io.leasefs.client.activity.ActivityMeter;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.common.api.AdminApi.Severity;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The requests of one job to one cluster. Their futures complete as steps of that job. */
final class ClusterCalls {
  private static final long FIRST_PAUSE_NANOS = 10_000_000;
  private static final long MAX_PAUSE_NANOS = 1_000_000_000;
  private static final long MAX_SEAL_WAIT_NANOS = 60_000_000_000L;
  private static final int MAX_FINDINGS = 1_000;

  private final Steps steps;
  private final ClusterFiles files;

  ClusterCalls(Steps steps, ClusterFiles files) {
    this.steps = steps;
    this.files = files;
  }

  <T> CompletableFuture<T> call(Function<ClusterFiles, CompletableFuture<T>> request) {
    return steps.call(() -> request.apply(files));
  }

  <T> CompletableFuture<T> ask(String what, Function<MasterApi, CompletableFuture<T>> question) {
    return steps.call(() -> files.router().ask(what, question));
  }

  CompletableFuture<Optional<FileStatus>> find(FilePath path) {
    return steps.call(() -> files.find(path));
  }

  /** Nothing if the path is a directory, or leads through a file. */
  CompletableFuture<Optional<FileStatus>> findFile(FilePath path) {
    return tolerate(stat(path), ErrorCode.NOT_FOUND, ErrorCode.NOT_A_DIRECTORY)
        .thenApply(found -> found.filter(entry -> !entry.isDirectory()));
  }

  CompletableFuture<FileStatus> stat(FilePath path) {
    return find(path)
        .thenApply(found -> found.orElseThrow(() -> ErrorReason.NO_SUCH_PATH.at(path.text())));
  }

  Cursor<FileStatus> list(FilePath directory) {
    return Cursor.ofPages(after -> steps.call(() -> files.list(directory, after)));
  }

  CompletableFuture<FileStatus> apply(FilePath path, PathChange change) {
    return steps.call(() -> files.apply(List.of(change.at(path))));
  }

  /** Applies changes in order. As many of the last ones as fit in one batch are atomic. */
  CompletableFuture<Void> applyAll(List<PathChange.At> changes) {
    return Futures.forEach(
        Lists.partition(changes.reversed(), SmallFiles.MAX_BATCH).reversed(),
        backwards -> steps.call(() -> files.apply(backwards.reversed())));
  }

  /** Gives the entry at the path a mode, unless it has that already or has gone. */
  CompletableFuture<Void> setMode(FilePath path, FileStatus present, int mode) {
    return mode == present.mode()
        ? Futures.done()
        : Futures.ignoreErrors(apply(path, Attributes.setMode(mode)), ErrorCode.NOT_FOUND);
  }

  /** Deletes a file or tree without the trash. Completes with whether it existed. */
  CompletableFuture<Boolean> delete(FilePath path) {
    var delete = PathChange.Delete.treePermanently();
    return tolerate(apply(path, delete), ErrorCode.NOT_FOUND).thenApply(Optional::isPresent);
  }

  /** Renames to a free name. Completes with whether the source existed. */
  CompletableFuture<Boolean> move(FilePath from, FilePath to) {
    return tolerate(
            apply(from, new PathChange.Rename(to, PathChange.Rename.Mode.NO_REPLACE)),
            ErrorCode.NOT_FOUND)
        .thenApply(Optional::isPresent);
  }

  CompletableFuture<Void> truncate(FilePath file, long lengthBytes) {
    return steps
        .call(() -> files.openEditor(file))
        .thenCompose(
            editor -> steps.closing(steps.call(() -> editor.truncate(lengthBytes)), editor::close));
  }

  CompletableFuture<ChunkMap> chunks(FilePath file) {
    return steps
        .call(() -> files.layout(file, 0))
        .thenCompose(first -> addPages(file, new ChunkMap(first), first));
  }

  private CompletableFuture<ChunkMap> addPages(FilePath file, ChunkMap map, FileLayout page) {
    page.chunks().forEach(map::add);
    return page.complete()
        ? completedFuture(map)
        : steps
            .call(() -> files.layout(file, page.nextIndex()))
            .thenCompose(next -> addPages(file, map, next));
  }

  /** Waits until the master has the checksums of all chunks, which is soon after a close. */
  CompletableFuture<ChunkMap> sealedChunks(FilePath file) {
    return sealedChunks(file, 0);
  }

  private CompletableFuture<ChunkMap> sealedChunks(FilePath file, long waitedNanos) {
    return chunks(file)
        .thenCompose(map -> {
          if (map.isSealed()) {
            return completedFuture(map);
          }
          if (waitedNanos >= MAX_SEAL_WAIT_NANOS) {
            throw LeaseFsException.at(file.text(), ErrorCode.BUSY, "is still being written");
          }
          long nanos = Math.clamp(waitedNanos / 2, FIRST_PAUSE_NANOS, MAX_PAUSE_NANOS);
          return steps.pause(nanos).thenCompose(_ -> sealedChunks(file, waitedNanos + nanos));
        });
  }

  /** The chunks of a file that {@code fsck} finds to be corrupt or unavailable. */
  CompletableFuture<Set<ChunkHandle>> damagedChunks(FilePath file) {
    return steps
        .call(() ->
            files
                .router()
                .askAdmin("fsck " + file, 0, admin -> admin.check(file, "", MAX_FINDINGS)))
        .thenApply(found ->
            found.stream()
                .filter(one -> one.severity() != Severity.PENDING)
                .flatMap(one -> one.chunk().stream())
                .collect(Collectors.toSet()));
  }

  AsyncReader reader(ChunkMap file) {
    return files.reader(file.firstPage());
  }

  AsyncReader readerWithoutRetries(ChunkMap file) {
    return files.readerWithoutRetries(file.firstPage());
  }

  ActivityMeter activity() {
    return files.edges().activity();
  }

  /** Reads a range that lies within the file. */
  CompletableFuture<ByteBuffer> read(AsyncReader file, DataRange range) {
    ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(range.end() - range.start()));
    return steps
        .call(() ->
            activity()
                .read(
                    file.path().text(),
                    () -> file.read(range.start(), bytes),
                    _ -> bytes.position()))
        .thenApply(_ -> {
          if (bytes.hasRemaining()) {
            throw LeaseFsException.at(
                file.path().text(), ErrorCode.BUSY, "became shorter while it was read");
          }
          return bytes.flip();
        });
  }
}
