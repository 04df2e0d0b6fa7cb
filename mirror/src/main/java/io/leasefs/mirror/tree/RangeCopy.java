package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.SealedChunk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Writes ranges of one file into a copy whose other bytes are already right.
 *
 * <p>A range that reaches the end is cut off and appended, and the others are overwritten. In a
 * sparse file all ranges first become holes, into which the data is written. Pieces are sent in
 * order, and the offset reached is saved now and then, so that a later run continues there.
 * Everything before a saved offset is synced, and so is the whole copy at the end.
 */
final class RangeCopy {
  private static final int PIECES_IN_FLIGHT = 16;
  private static final int PIECES_PER_SAVE = 8;

  private final Transfer transfer;
  private final Steps steps;
  private final ClusterCalls source;
  private final ClusterCalls target;
  private final Throttle throttle;
  private final ChunkMap wanted;
  private final long lengthBytes;
  private final AsyncReader reader;
  private final DonorReader donors;
  private final FileStatus copy;
  private final FilePath progress;
  private final Counters.Share share;
  private final CopySync copySync;
  private final RangeSet<Long> unsynced = TreeRangeSet.create();

  /** Completes when the writes of all pieces so far have begun. */
  private CompletableFuture<Void> begun = done();

  /** Completes when they have ended. */
  private CompletableFuture<Void> written = done();

  /** Completes when the offsets so far are saved. Writes do not wait for it. */
  private CompletableFuture<Void> saved = done();

  private long offsetToSave;
  private boolean saveWaits;
  private long pieces;
  private Optional<SealedChunk> seal = Optional.empty();

  /** The copy gets the first {@code lengthBytes} of the wanted file. */
  RangeCopy(
      Transfer transfer,
      Throttle throttle,
      ChunkMap wanted,
      long lengthBytes,
      FileStatus copy,
      DonorReader donors,
      Counters.Share share) {
    this.transfer = transfer;
    this.steps = transfer.steps();
    this.source = transfer.source();
    this.target = transfer.target();
    this.throttle = throttle;
    this.wanted = wanted;
    this.lengthBytes = lengthBytes;
    this.reader = transfer.reader(wanted);
    this.donors = donors;
    this.copy = copy;
    this.progress = transfer.staging().progress(copy);
    this.share = share;
    this.copySync = new CopySync(transfer, copy);
  }

  /** Completes with whether the whole copy then has the checksum of the original. */
  CompletableFuture<Boolean> run(RangeSet<Long> changed) {
    return resume(changed)
        .thenCompose(_ -> target.sealedChunks(copy.path()))
        .thenCompose(has ->
            wanted.hasChecksumOf(has)
                ? syncBefore(lengthBytes).thenApply(_ -> true)
                : completedFuture(false));
  }

  /** Like {@link #run}, but the caller verifies the copy once it is complete. */
  CompletableFuture<Void> fill(RangeSet<Long> changed) {
    return resume(changed).thenCompose(_ -> syncBefore(lengthBytes));
  }

  private CompletableFuture<Void> resume(RangeSet<Long> changed) {
    return savedOffset()
        .thenApply(offset -> changed.subRangeSet(Range.atLeast(offset)))
        .thenCompose(left ->
            transfer.probe(wanted, left).thenCompose(_ -> steps.closing(write(left), () -> saved)));
  }

  private CompletableFuture<ByteBuffer> read(DataRange range) {
    return transfer.reading(wanted, range, source.read(reader, range));
  }

  private CompletableFuture<Void> write(RangeSet<Long> ranges) {
    unsynced.addAll(ranges);
    share.setLeft(wanted.storedBytes(ranges));

    Range<Long> tail = ranges.rangeContaining(lengthBytes - 1);
    long keptBytes = tail == null ? lengthBytes : tail.lowerEndpoint();
    RangeSet<Long> inner = ranges.subRangeSet(Range.lessThan(keptBytes));
    if (wanted.status().isSparse()) {
      return edit(keptBytes, editor -> writeSparse(editor, inner, ranges));
    }
    if (inner.isEmpty() && endsAt(keptBytes)) {
      return tail == null ? done() : append(ranges.subRangeSet(tail));
    }
    Supplier<CompletableFuture<Void>> edited =
        () -> edit(keptBytes, editor -> overwrite(editor, inner, TreeRangeSet.create()));
    if (tail == null) {
      return edited.get();
    }
    // The copy has no opening between the two steps, but is not whole.
    return target
        .call(files -> files.markWriting(copy.id()))
        .thenCompose(unmark ->
            edited
                .get()
                .thenCompose(_ -> append(ranges.subRangeSet(tail)))
                .whenComplete((_, _) -> unmark.run()));
  }

  private boolean endsAt(long offset) {
    return copy.lengthBytes() == offset && !copy.lengthIncomplete();
  }

  /** Opens the copy and cuts it to a length, before the other edits. */
  private CompletableFuture<Void> edit(
      long keptBytes, Function<AsyncEditor, CompletableFuture<Void>> edits) {
    return target
        .call(files -> files.openEditor(copy.path()))
        .thenCompose(editor -> {
          CompletableFuture<Void> cut =
              endsAt(keptBytes) ? done() : steps.call(() -> editor.truncate(keptBytes));
          return steps.closing(cut.thenCompose(_ -> edits.apply(editor)), editor::close);
        });
  }

  /** Only whole chunks become holes, so what is left of the others is overwritten with zeros. */
  private CompletableFuture<Void> writeSparse(
      AsyncEditor editor, RangeSet<Long> inner, RangeSet<Long> ranges) {
    List<HoleChange> holes = new ArrayList<>();
    for (Range<Long> range : inner.asRanges()) {
      holes.add(new HoleChange.Punch(range.lowerEndpoint(), range.upperEndpoint()));
    }
    holes.add(new HoleChange.Extend(lengthBytes));
    return transfer
        .forEach(holes, 1, hole -> steps.call(() -> editor.makeHole(hole)))
        .thenCompose(_ -> target.chunks(copy.path()))
        .thenCompose(chunks -> overwrite(editor, ranges, chunks.holes()));
  }

  private CompletableFuture<Void> overwrite(
      AsyncEditor editor, RangeSet<Long> ranges, RangeSet<Long> zeroed) {
    return send(ranges, zeroed, (offset, bytes) -> writeFully(editor, offset, bytes));
  }

  private CompletableFuture<Void> writeFully(AsyncEditor editor, long offset, ByteBuffer bytes) {
    if (!bytes.hasRemaining()) {
      return done();
    }
    return steps
        .call(() -> counted(() -> editor.write(offset, bytes), AsyncEditor.Part::bytes))
        .thenCompose(part -> {
          int count = part.bytes();
          part.place().ifPresent(place -> copySync.overwritten(place, bytes.slice(0, count)));
          return writeFully(editor, offset + count, bytes.slice(count, bytes.remaining() - count));
        });
  }

  private CompletableFuture<Void> append(RangeSet<Long> tail) {
    return target
        .call(files -> files.openAppender(copy.path()))
        .thenCompose(appender ->
            steps.closing(
                send(tail, TreeRangeSet.create(), (at, bytes) -> appendAt(appender, at, bytes)),
                () -> appender.close(seal, false)));
  }

  private <T> CompletableFuture<T> counted(
      Supplier<CompletableFuture<T>> write, ToLongFunction<T> bytes) {
    return target.activity().write(copy.path().text(), write, bytes);
  }

  private CompletableFuture<Void> appendAt(AsyncAppender appender, long offset, ByteBuffer bytes) {
    int length = bytes.remaining();
    boolean last = offset + length == lengthBytes;
    return steps
        .call(() -> counted(() -> appender.appendCut(bytes, last), _ -> length))
        .thenAccept(result -> {
          if (last) {
            seal = result.seal();
          }
        });
  }

  private interface Writer {
    CompletableFuture<Void> write(long offset, ByteBuffer bytes);
  }

  private CompletableFuture<Void> send(
      RangeSet<Long> ranges, RangeSet<Long> zeroed, Writer writer) {
    var cursor =
        new Pieces(this::findData, donors::endOfPiece, ranges, zeroed, throttle.pieceBytes());
    return ForEach.run(steps, cursor, PIECES_IN_FLIGHT, piece -> sendPiece(piece, writer));
  }

  private CompletableFuture<Optional<DataRange>> findData(long start) {
    var first = new DataRange(start, start + 1);
    return transfer.reading(wanted, first, steps.call(() -> reader.findData(start)));
  }

  /** Reads may end in any order, but each write begins after that of the previous piece. */
  private CompletableFuture<Void> sendPiece(DataRange piece, Writer writer) {
    if (saved.isCompletedExceptionally()) {
      return saved;
    }
    var read = new CompletableFuture<ByteBuffer>();
    var ended = new CompletableFuture<Void>();
    CompletableFuture<Void> started =
        read.thenAcceptBoth(
            begun, (bytes, _) -> Futures.pass(writer.write(piece.start(), bytes), ended));
    begun = started;
    var sentBytes = new AtomicLong();
    CompletableFuture<Void> moved =
        throttle.move(
            piece,
            () -> {
              Futures.pass(readNearest(piece, sentBytes), read);
              return started.thenCompose(_ -> ended);
            });
    Futures.onDone(moved, _ -> share.sent(sentBytes.get()), read::completeExceptionally);
    written = CompletableFuture.allOf(written, moved);
    if (++pieces % PIECES_PER_SAVE == 0) {
      written = written.thenRun(() -> saveSoon(piece.end()));
    }
    return written;
  }

  private CompletableFuture<ByteBuffer> readNearest(DataRange piece, AtomicLong sentBytes) {
    return donors
        .read(piece)
        .thenCompose(bytes -> {
          if (bytes.isPresent()) {
            return completedFuture(bytes.get());
          }
          sentBytes.set(piece.end() - piece.start());
          return read(piece);
        });
  }

  /** One save runs at a time, and the next one takes the newest offset. */
  private void saveSoon(long offset) {
    offsetToSave = offset;
    if (!saveWaits) {
      saveWaits = true;
      saved = saved.thenCompose(_ -> syncAndSave(offsetToSave));
    }
  }

  private CompletableFuture<Void> syncAndSave(long offset) {
    saveWaits = false;
    return syncBefore(offset).thenCompose(_ -> Notes.write(target, progress, copy, offset));
  }

  private CompletableFuture<Void> syncBefore(long offset) {
    RangeSet<Long> ranges = TreeRangeSet.create(unsynced.subRangeSet(Range.lessThan(offset)));
    unsynced.removeAll(ranges);
    return copySync.sync(ranges);
  }

  private CompletableFuture<Long> savedOffset() {
    return endsAt(0)
        ? completedFuture(0L)
        : Notes.read(target, progress).thenApply(offset -> offset.orElse(0L));
  }
}
