package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;
import static io.leasefs.client.edge.Futures.tolerate;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.RangeSet;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Sends the data of files to the target, and verifies it. */
final class FileSender {
  private static final int MAX_OPEN_FILES = 32;

  private final Transfer transfer;
  private final ClusterCalls source;
  private final ClusterCalls target;
  private final Throttle throttle;
  private final ReplicationRule replication;
  private final Permits openFiles;

  FileSender(Transfer transfer, Throttle throttle, ReplicationRule replication) {
    this.transfer = transfer;
    this.source = transfer.source();
    this.target = transfer.target();
    this.throttle = throttle;
    this.replication = replication;
    this.openFiles = new Permits(transfer.steps(), MAX_OPEN_FILES);
  }

  /** Creates a file with the wanted content in the staging directory. */
  CompletableFuture<FileStatus> send(FileStatus wanted, Counters.Share share) {
    if (wanted.isSymlink()) {
      FilePath part = transfer.staging().part(wanted);
      var link = new PathChange.CreateSymlink(wanted.details().linkTarget().orElseThrow());
      return tolerate(target.apply(part, link), ErrorCode.ALREADY_EXISTS)
          .thenCompose(_ -> target.stat(part));
    }
    return wanted.lengthBytes() == 0
        ? createEmpty(wanted)
        : source.sealedChunks(wanted.path()).thenCompose(chunks -> send(chunks, share));
  }

  CompletableFuture<FileStatus> send(ChunkMap wanted, Counters.Share share) {
    return isSmall(wanted.status())
        ? transfer.probe(wanted, wanted.all()).thenCompose(_ -> sendSmall(wanted, share))
        : opening(() -> sendLarge(wanted, share));
  }

  CompletableFuture<FileStatus> createEmpty(FileStatus wanted) {
    return put(wanted, ByteBuffer.allocate(0));
  }

  /** Writes ranges into a copy, and completes with whether it then has the wanted content. */
  CompletableFuture<Boolean> patch(
      ChunkMap wanted, RangeSet<Long> changed, FileStatus copy, Counters.Share share) {
    return opening(() -> patchOpened(wanted, changed, copy, share));
  }

  /** Writes ranges into a copy of the wanted file's first {@code end} bytes. */
  CompletableFuture<Void> fill(
      ChunkMap wanted,
      RangeSet<Long> ranges,
      long end,
      FileStatus copy,
      DonorReader donors,
      Counters.Share share) {
    return opening(
        () -> new RangeCopy(transfer, throttle, wanted, end, copy, donors, share).fill(ranges));
  }

  /** Bounds the tasks that open or clone a file. They must not wait for each other. */
  <T> CompletableFuture<T> opening(Supplier<CompletableFuture<T>> task) {
    return openFiles.with(1, task);
  }

  /** Gives up on a copy that has a fencing token or an exclusive writer, or is too short. */
  private CompletableFuture<Boolean> patchOpened(
      ChunkMap wanted, RangeSet<Long> changed, FileStatus copy, Counters.Share share) {
    return tolerate(
            wholeCopy(wanted, copy, share).run(changed),
            ErrorCode.FENCED,
            ErrorCode.FILE_IN_USE,
            ErrorCode.INVALID_ARGUMENT)
        .thenApply(verified -> verified.orElse(false));
  }

  private RangeCopy wholeCopy(ChunkMap wanted, FileStatus copy, Counters.Share share) {
    return new RangeCopy(
        transfer,
        throttle,
        wanted,
        wanted.status().lengthBytes(),
        copy,
        new DonorReader(target),
        share);
  }

  private CompletableFuture<FileStatus> sendSmall(ChunkMap wanted, Counters.Share share) {
    var all = new DataRange(0, wanted.status().lengthBytes());
    return throttle.move(
        all,
        () ->
            transfer
                .reading(wanted, all, source.read(transfer.reader(wanted), all))
                .thenCompose(content -> {
                  if (Crc32c.of(content) != wanted.checksum()) {
                    throw mismatch(wanted);
                  }
                  share.sent(content.remaining());
                  return put(wanted.status(), content);
                }));
  }

  private CompletableFuture<FileStatus> sendLarge(ChunkMap wanted, Counters.Share share) {
    FilePath part = transfer.staging().part(wanted.status());
    return target
        .find(part)
        .thenCompose(begun ->
            begun.isPresent()
                ? patchOpened(wanted, wanted.all(), begun.get(), share)
                : completedFuture(false))
        .thenCompose(finished -> finished ? done() : sendFromStart(wanted, share))
        .thenCompose(_ -> target.stat(part));
  }

  private CompletableFuture<Void> sendFromStart(ChunkMap wanted, Counters.Share share) {
    return createEmpty(wanted.status())
        .thenCompose(empty -> wholeCopy(wanted, empty, share).run(wanted.all()))
        .thenAccept(verified -> {
          if (!verified) {
            throw mismatch(wanted);
          }
        });
  }

  private CompletableFuture<FileStatus> put(FileStatus wanted, ByteBuffer content) {
    var file =
        new SmallFiles.Create(
                transfer.staging().part(wanted),
                false,
                replication.of(wanted),
                wanted.chunkBytes(),
                wanted.durability(),
                wanted.mode())
            .exactly();
    return target.call(files -> files.put(file, content, Xattrs.NONE));
  }

  static boolean isSmall(FileStatus file) {
    return file.lengthBytes() <= SmallFiles.MAX_FILE_BYTES && !file.isSparse();
  }

  private static LeaseFsException mismatch(ChunkMap wanted) {
    return LeaseFsException.at(
        wanted.status().path().text(), ErrorCode.CORRUPT, "its copy has another checksum");
  }
}
