package io.leasefs.mirror.tree;

import static io.leasefs.mirror.tree.Steps.done;
import static io.leasefs.mirror.tree.Steps.tolerate;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.collect.RangeSet;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.DirectoryComparison.Side;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Gives files in the target their content in the cheapest way, and verifies what it sends. */
final class FileContents {
  private static final int MAX_OPEN_FILES = 32;

  /** Reading a small file again costs a round trip for each chunk. */
  private static final int MAX_CHUNKS_TO_SEND_AGAIN = 16;

  private final Transfer transfer;
  private final ClusterCalls source;
  private final ClusterCalls target;
  private final Throttle throttle;
  private final ReplicationRule replication;
  private final boolean sameCluster;
  private final Permits openFiles;

  FileContents(Transfer transfer, Throttle throttle, ReplicationRule replication) {
    this.transfer = transfer;
    this.source = transfer.source();
    this.target = transfer.target();
    this.throttle = throttle;
    this.replication = replication;
    this.sameCluster = transfer.sameCluster();
    this.openFiles = new Permits(transfer.steps(), MAX_OPEN_FILES);
  }

  /** Completes with whether the copy now has the entry's content. If not, it must be replaced. */
  CompletableFuture<Boolean> update(Side entry, FileStatus copy, Counters.Share share) {
    FileStatus wanted = entry.status();
    if (entry.sameChunks()) {
      return completedFuture(true);
    }
    if (wanted.lengthBytes() == 0) {
      return completedFuture(
          copy.lengthBytes() == 0
              && !copy.lengthIncomplete()
              && wanted.details().linkTarget().equals(copy.details().linkTarget()));
    }
    CompletableFuture<ChunkMap> chunks = source.sealedChunks(wanted.path());
    if (entry.counterpart().isEmpty()) {
      return chunks.thenCompose(now -> isFinished(now, copy));
    }
    return Steps.afterBoth(
        source.sealedChunks(entry.counterpart().get().path()),
        chunks,
        (base, now) -> updateFrom(base, now, copy, share));
  }

  private CompletableFuture<Boolean> updateFrom(
      ChunkMap base, ChunkMap now, FileStatus copy, Counters.Share share) {
    RangeSet<Long> changed = now.changedSince(base);
    // An untouched copy would pass for a finished one.
    boolean looksSame =
        Attributes.sameTimeAndLength(now.status(), base.status()) && now.hasChecksumOf(base);
    boolean cheap = isSmall(now.status()) && now.status().chunkCount() <= MAX_CHUNKS_TO_SEND_AGAIN;
    boolean inPlace = !sameCluster && !cheap && !changed.equals(now.all());
    return (looksSame ? completedFuture(false) : isFinished(now, copy))
        .thenCompose(
            finished ->
                finished || !inPlace
                    ? completedFuture(finished)
                    : openFiles.with(1, () -> patch(now, changed, copy, share)));
  }

  /** A copy gets its modification time last. */
  private CompletableFuture<Boolean> isFinished(ChunkMap wanted, FileStatus copy) {
    return Attributes.sameTimeAndLength(wanted.status(), copy)
        ? target
            .chunks(copy.path())
            .thenCompose(
                has ->
                    has.isSealed() && has.hasChecksumOf(wanted)
                        ? isOnDisk(has)
                        : completedFuture(false))
        : completedFuture(false);
  }

  /**
   * The master also has the checksums of chunks that are not synced, or were lost for that reason.
   */
  private CompletableFuture<Boolean> isOnDisk(ChunkMap copy) {
    if (sameCluster) {
      return completedFuture(true); // It is a clone from a complete round.
    }
    CompletableFuture<Void> synced = new CopySync(transfer, copy.status()).sync(copy.all());
    return tolerate(synced.thenApply(_ -> true), ErrorCode.OUTCOME_UNKNOWN)
        .thenApply(Optional::isPresent);
  }

  /** Gives up on a copy that has a fencing token or an exclusive writer, or is too short. */
  private CompletableFuture<Boolean> patch(
      ChunkMap wanted, RangeSet<Long> changed, FileStatus copy, Counters.Share share) {
    return tolerate(
            new RangeCopy(transfer, throttle, wanted, copy, share).run(changed),
            ErrorCode.FENCED,
            ErrorCode.FILE_IN_USE,
            ErrorCode.INVALID_ARGUMENT)
        .thenApply(verified -> verified.orElse(false));
  }

  /**
   * Creates a file with the wanted content in the staging directory.
   *
   * @param twin a file in the target that has that content
   */
  CompletableFuture<FileStatus> build(
      FileStatus wanted, Optional<FileStatus> twin, Counters.Share share) {
    FilePath part = transfer.staging().part(wanted);
    if (wanted.isSymlink()) {
      var link = new PathChange.CreateSymlink(wanted.details().linkTarget().orElseThrow());
      return tolerate(target.apply(part, link), ErrorCode.ALREADY_EXISTS)
          .thenCompose(_ -> target.stat(part));
    }
    if (wanted.lengthBytes() == 0) {
      return put(wanted, ByteBuffer.allocate(0));
    }
    if (!sameCluster && twin.isEmpty()) {
      return send(wanted, share);
    }
    FilePath original = (sameCluster ? wanted : twin.orElseThrow()).path();
    FilePath clone = transfer.staging().cloned(wanted);
    return tolerate(
            openFiles.with(1, () -> target.call(files -> files.cloneFile(original, clone))),
            ErrorCode.ALREADY_EXISTS)
        .thenCompose(_ -> target.stat(clone))
        .exceptionallyCompose(
            failure ->
                Futures.failureOf(failure).reason() == ErrorReason.CLONE_LIMIT
                    ? send(wanted, share)
                    : failedFuture(failure));
  }

  private CompletableFuture<FileStatus> send(FileStatus wanted, Counters.Share share) {
    return isSmall(wanted)
        ? source.sealedChunks(wanted.path()).thenCompose(chunks -> sendSmall(chunks, share))
        : openFiles.with(
            1, () -> source.sealedChunks(wanted.path()).thenCompose(all -> sendLarge(all, share)));
  }

  private CompletableFuture<FileStatus> sendSmall(ChunkMap wanted, Counters.Share share) {
    var all = new DataRange(0, wanted.status().lengthBytes());
    return throttle.move(
        all,
        () ->
            source
                .read(source.reader(wanted), all)
                .thenCompose(
                    content -> {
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
        .thenCompose(
            begun ->
                begun.isPresent()
                    ? patch(wanted, wanted.all(), begun.get(), share)
                    : completedFuture(false))
        .thenCompose(finished -> finished ? done() : sendFromStart(wanted, share))
        .thenCompose(_ -> target.stat(part));
  }

  private CompletableFuture<Void> sendFromStart(ChunkMap wanted, Counters.Share share) {
    return put(wanted.status(), ByteBuffer.allocate(0))
        .thenCompose(
            empty -> new RangeCopy(transfer, throttle, wanted, empty, share).run(wanted.all()))
        .thenAccept(
            verified -> {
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
            wanted.mode());
    return target.call(files -> files.put(file, content, Xattrs.NONE));
  }

  private static boolean isSmall(FileStatus file) {
    return file.lengthBytes() <= SmallFiles.MAX_FILE_BYTES && !file.isSparse();
  }

  private static LeaseFsException mismatch(ChunkMap wanted) {
    return LeaseFsException.at(
        wanted.status().path().text(), ErrorCode.CORRUPT, "its copy has another checksum");
  }
}
