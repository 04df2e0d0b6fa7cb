package io.leasefs.client.file;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.file.WriterOpener.Permission;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.frame.FileSync;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Chooses how the extents of one file reach the cluster. One call at a time, except {@link #adopt}.
 *
 * <ul>
 *   <li>A new file, or a long run of writes at the end, uses a pipelined <b>stream</b>. A stream
 *       appends, so it must be the exclusive writer; it ends regularly to let others in.
 *   <li>Other writes at an offset use an <b>editor</b>, through an {@link OverwritePipeline}.
 *   <li>Appends use a shared <b>appender</b>, and each extent is one record.
 * </ul>
 *
 * <p>The end of a stream would end a version. In a versioned bucket, a stream therefore carries
 * only the extent that travels with its close.
 */
final class ExtentSender {
  private static final long MAX_STREAM_NANOS = 10_000_000_000L;

  private final FileContext context;
  private final FileStatus file;
  private final WriterOpener opener;
  private final FilePath address;
  private final OpenFile owner;
  private final OverwritePipeline overwrites;
  private final AtomicReference<@Nullable AppendPipeline> stream = new AtomicReference<>();
  private final AtomicLong shownMillis = new AtomicLong(Long.MIN_VALUE);
  private @Nullable AsyncEditor editor;
  private @Nullable AppendPipeline appender;
  private Optional<Long> writtenMillis = Optional.empty();

  /** The end of the last extent, and the length of the run of adjacent extents that it ended. */
  private long runEnd;

  private long runBytes;

  /** Whether the file may have unsynced bytes that the editor has not written. */
  private boolean othersUnsynced = true;

  /** Whether a stream has left the file empty, and no extent has been sent since. */
  private boolean closedEmpty;

  /**
   * Whether the file must stay open while it is kept open. A stream needs a moment without writers.
   */
  private boolean withoutGaps;

  ExtentSender(FileContext context, FileStatus file, FilePath address, OpenFile owner) {
    this.context = context;
    this.file = file;
    this.address = address;
    this.owner = owner;
    this.opener = new WriterOpener(context, file.id(), address, this::endStreamForAnotherWriter);
    this.overwrites =
        new OverwritePipeline(
            (long) context.framesInFlight() * Frame.MAX_PAYLOAD,
            owner::writeGate,
            this::claim,
            this::grow,
            () -> Futures.ignore(owner.flush()));
  }

  /** Continues with the exclusive opening that has created the file. */
  void adopt(AsyncAppender creator) {
    stream.set(new AppendPipeline(context, creator, 0, owner::lostUnsynced));
  }

  boolean isOpen() {
    return isStreaming() || editor != null || appender != null;
  }

  /** The time that the writers will report when they close. */
  Optional<Long> writtenMillis() {
    return writtenMillis;
  }

  /** Has the writers report no earlier time than this. Any thread. */
  void shown(long millis) {
    shownMillis.accumulateAndGet(millis, Math::max);
  }

  boolean isStreaming() {
    return stream.get() != null;
  }

  /** Opens a writer now, so that the master checks the permissions. */
  CompletableFuture<Void> open(boolean appends) {
    return CompletableFuture.allOf(
        appends ? appender(Permission.UNCHECKED) : editor(Permission.UNCHECKED));
  }

  /** Opens an editor, which no stream replaces. */
  CompletableFuture<Void> openWithoutGaps(Permission permission) {
    withoutGaps = true;
    return CompletableFuture.allOf(editor(permission));
  }

  /** Completes when the next extent may follow. A failure is reported only by the extent. */
  CompletableFuture<Void> send(Extent extent) {
    if (extent.acknowledged.isDone()) {
      return Futures.done();
    }
    return Futures.start(() -> extent.isAppend() ? append(extent) : write(extent))
        .exceptionally(failure -> {
          extent.drop(failure);
          return null;
        });
  }

  private CompletableFuture<Void> append(Extent extent) {
    return overwrites
        .settle()
        .thenCompose(settled -> appender(Permission.GRANTED))
        .thenCompose(pipeline -> sendThrough(pipeline, extent));
  }

  private CompletableFuture<Void> write(Extent extent) {
    AppendPipeline current = stream.get();
    if (current != null
        && !owner.isVersioned()
        && current.continuesWith(extent)
        && (owner.keepsOpen() || current.ageNanos() < MAX_STREAM_NANOS)) {
      return sendThrough(current, extent);
    }
    long run = extent.offset == runEnd ? runBytes : 0;
    boolean streams =
        current == null
            && !owner.isVersioned()
            && run >= context.streamAfterBytes()
            && !(withoutGaps && owner.keepsOpen());
    runEnd = extent.end();
    runBytes = streams ? 0 : run + extent.length();
    return (streams ? settle().thenCompose(settled -> tryStream(extent.offset)) : settleAppends())
        .thenCompose(tried -> {
          AppendPipeline started = streams ? stream.get() : null;
          return started != null && started.continuesWith(extent)
              ? sendThrough(started, extent)
              : editor(Permission.GRANTED).thenCompose(open -> overwrites.send(open, extent));
        });
  }

  private CompletableFuture<Void> sendThrough(AppendPipeline pipeline, Extent extent) {
    Futures.ignore(context.marks().send(file.id()));
    return owner
        .writeGate()
        .thenCompose(passed -> claim(extent) ? pipeline.send(extent) : Futures.done());
  }

  private <T> CompletableFuture<T> afterWriteGate(T value) {
    return owner.writeGate().thenApply(passed -> value);
  }

  private boolean claim(Extent extent) {
    owner.checkMayWrite();
    boolean claimed = extent.claim();
    if (claimed) {
      writtenMillis = Optional.of(extent.writtenMillis);
      closedEmpty = false;
    }
    return claimed;
  }

  /** Starts a stream if the offset is the end of the file and nobody else is writing. */
  private CompletableFuture<Void> tryStream(long offset) {
    int own = (editor == null ? 0 : 1) + (appender == null ? 0 : 1);
    return Futures.whenOver(
        opener
            .status()
            .thenCombine(
                length(), (status, length) -> status.openWriters() <= own && length == offset)
            .thenCompose(
                alone -> alone ? close(null).thenCompose(closed -> openStream()) : Futures.done()));
  }

  /** Another client may have written since the check, so the length is measured again. */
  private CompletableFuture<Void> openStream() {
    return context
        .openings()
        .openExclusive(address)
        .thenCompose(exclusive ->
            (exclusive.status().chunkCount() == 0
                    ? CompletableFuture.completedFuture(0L)
                    : length())
                .handle((length, failure) -> {
                  stream.set(
                      new AppendPipeline(
                          context,
                          exclusive,
                          failure == null ? length : Long.MAX_VALUE,
                          owner::lostUnsynced));
                  return null;
                }));
  }

  /** Changes the length as far as the direction allows. */
  CompletableFuture<Void> resize(long wanted, Resize direction, long nowMillis) {
    return endStream(null)
        .thenCompose(ended -> settle())
        .thenCompose(
            settled -> direction == Resize.AT_LEAST ? reader().lengthUpTo(wanted) : length())
        .thenCompose(this::afterWriteGate)
        .thenCompose(length -> {
          if (!direction.changes(length, wanted)) {
            return Futures.done();
          }
          owner.checkMayWrite();
          writtenMillis = Optional.of(nowMillis);
          return wanted > length ? growFrom(length, wanted) : shrink(wanted, direction);
        });
  }

  /** The appender is closed first, because its next record could fail in a chunk that is gone. */
  private CompletableFuture<Void> shrink(long wanted, Resize direction) {
    othersUnsynced = true;
    return editor(Permission.GRANTED)
        .thenCompose(open ->
            (owner.keepsOpen() ? Futures.done() : closeAppender())
                .thenCompose(closed -> open.shorten(wanted)))
        // Another client has just made the file shorter still.
        .exceptionallyCompose(
            Futures.onError(
                ErrorCode.INVALID_ARGUMENT,
                () -> direction == Resize.EXACTLY ? grow(wanted) : Futures.done()));
  }

  /** Makes the file at least this long. */
  private CompletableFuture<Void> grow(long wanted) {
    return editor(Permission.GRANTED).thenCompose(open -> context.extend(open, wanted));
  }

  private CompletableFuture<Void> growFrom(long length, long wanted) {
    return editor(Permission.GRANTED).thenCompose(open -> open.extend(length, wanted));
  }

  /** Frees the chunks within a range. The caller overwrites what is left of it. */
  CompletableFuture<Void> freeChunks(HoleChange.Punch range, long nowMillis) {
    return endStream(null)
        .thenCompose(ended -> settle())
        .thenCompose(settled -> editor(Permission.GRANTED))
        .thenCompose(this::afterWriteGate)
        .thenCompose(open -> {
          owner.checkMayWrite();
          writtenMillis = Optional.of(nowMillis);
          if (range.end() - range.start() >= Frame.MAX_PAYLOAD) {
            return open.makeHole(range);
          }
          return open.isSparse() ? Futures.done() : open.makeHole(HoleChange.MARK);
        });
  }

  /** The exact length, or a failure. */
  private CompletableFuture<Long> length() {
    return reader().length();
  }

  private AsyncReader reader() {
    return context.reader(file.id(), file.path());
  }

  /** Completes when every extent that was sent has been acknowledged or has failed. */
  CompletableFuture<Void> settle() {
    return overwrites.settle().thenCompose(settled -> settleAppends());
  }

  private CompletableFuture<Void> settleAppends() {
    AppendPipeline pipeline = pipeline();
    return pipeline == null ? Futures.done() : pipeline.settle();
  }

  private @Nullable AppendPipeline pipeline() {
    AppendPipeline exclusive = stream.get();
    return exclusive != null ? exclusive : appender;
  }

  /** Makes all acknowledged bytes of the file durable on every replica. */
  CompletableFuture<Void> sync() {
    if (file.durability() == Durability.SYNCED) {
      return settle();
    }
    AsyncEditor open = editor;
    return settle()
        .thenCompose(settled -> open == null ? Futures.done() : open.sync())
        .thenCompose(synced -> syncOthers());
  }

  private CompletableFuture<Void> syncOthers() {
    AppendPipeline pipeline = pipeline();
    if (pipeline != null && !pipeline.hasFailed()) {
      return pipeline.sync();
    }
    if (editor != null && pipeline == null && !othersUnsynced) {
      return Futures.done();
    }
    return new FileSync(context.edges(), context.router(), context.timeoutNanos(), file)
        .sync(Optional.empty())
        .thenRun(() -> othersUnsynced = false);
  }

  /**
   * Has the writers' bytes fsynced if the file's durability asks for that at a close. Never fails.
   */
  CompletableFuture<Void> finish() {
    return finishOverwrites()
        .thenCompose(finished -> {
          AppendPipeline pipeline = pipeline();
          return pipeline == null ? Futures.done() : pipeline.finish();
        });
  }

  private CompletableFuture<Void> finishOverwrites() {
    return overwrites
        .settle()
        .thenCompose(settled -> editor == null ? Futures.done() : editor.finish())
        .exceptionally(failure -> {
          owner.lostUnsynced(failure);
          return null;
        });
  }

  /** Sends the extent, if any, and lets other clients write. Never fails. */
  CompletableFuture<Void> share(@Nullable Extent last) {
    if (last != null && owner.isVersioned()) {
      return send(last).thenCompose(sent -> share(null));
    }
    boolean streamed = isStreaming();
    return endStream(last)
        .thenCompose(ended -> settle())
        .thenCompose(settled ->
            streamed && !isOpen() && owner.keepsOpen()
                ? Futures.whenOver(appender(Permission.GRANTED))
                : Futures.done());
  }

  /** Whether {@link #close} would end one opening only, which lasts until the file is whole. */
  boolean closesAtOnce(@Nullable Extent last) {
    AppendPipeline current = stream.get();
    return current != null && (last == null || current.continuesWith(last));
  }

  /** Sends the extent, if any, and closes all writers. Never fails. */
  CompletableFuture<Void> close(@Nullable Extent last) {
    return resumeStream(last)
        .thenCompose(resumed -> endStream(last))
        .thenCompose(ended -> finishOverwrites())
        .thenCompose(finished -> closeAppender())
        .thenCompose(closed -> editor == null ? Futures.done() : context.marks().send(file.id()))
        .thenCompose(closed -> {
          AsyncEditor closing = editor;
          Optional<Long> time = takeWrittenMillis();
          editor = null;
          othersUnsynced = true;
          runBytes = 0;
          // If this fails, the editor's session expires and closes the file.
          return closing == null ? Futures.done() : Futures.whenOver(closing.close(time));
        });
  }

  /**
   * A shell that redirects output closes a duplicate of the new file's descriptor before it writes.
   * With a second stream, a small file still needs no chunk lease. Never fails.
   */
  private CompletableFuture<Void> resumeStream(@Nullable Extent content) {
    if (!closedEmpty || isOpen() || content == null || content.offset != 0) {
      return Futures.done();
    }
    closedEmpty = false;
    return Futures.start(this::openStream)
        .exceptionally(failure -> {
          // After a refusal an editor may succeed. After a timeout it would wait as long again.
          if (Futures.failureOf(failure).code().reaction() == ErrorCode.Reaction.RETRY) {
            content.drop(failure);
          }
          return null;
        });
  }

  /** An extent that continues the stream travels with its close. */
  private CompletableFuture<Void> endStream(@Nullable Extent last) {
    AppendPipeline closing = stream.get();
    if (last != null && (closing == null || !closing.continuesWith(last))) {
      return send(last).thenCompose(sent -> endStream(null));
    }
    if (closing == null) {
      return Futures.done();
    }
    CompletableFuture<Void> gate = last == null ? Futures.done() : owner.writeGate();
    if (!gate.isDone()) {
      return gate.thenCompose(passed -> endStream(last));
    }
    stream.set(null);
    othersUnsynced = true;
    runBytes = 0;
    closedEmpty = closing.isEmpty();
    Extent claimed = last != null && tryClaim(last) ? last : null;
    return closing.close(claimed, takeWrittenMillis());
  }

  /** Each report must be later than the last, and the next writer's extents may have this time. */
  private CompletableFuture<Void> endStreamForAnotherWriter() {
    if (!isStreaming()) {
      return Futures.done();
    }
    Optional<Long> time = takeWrittenMillis();
    writtenMillis = time.map(millis -> millis - 1);
    return endStream(null).thenRun(() -> writtenMillis = time);
  }

  /** Each report changes the file's time, so only the last writer to close makes one. */
  private Optional<Long> takeWrittenMillis() {
    long shown = shownMillis.getAndSet(Long.MIN_VALUE);
    Optional<Long> time = writtenMillis.map(written -> Math.max(written, shown));
    writtenMillis = Optional.empty();
    return time;
  }

  private boolean tryClaim(Extent extent) {
    try {
      return claim(extent);
    } catch (LeaseFsException refused) {
      extent.drop(refused);
      return false;
    }
  }

  private CompletableFuture<Void> closeAppender() {
    AppendPipeline closing = appender;
    if (closing == null) {
      return Futures.done();
    }
    appender = null;
    othersUnsynced = true;
    return closing.close(null, editor == null ? takeWrittenMillis() : Optional.empty());
  }

  private CompletableFuture<AsyncEditor> editor(Permission permission) {
    if (editor != null) {
      return CompletableFuture.completedFuture(editor);
    }
    return opener
        .editor(permission)
        .thenApply(opened -> {
          opened.useTenures(owner::tenure);
          opened.setSkipTrash(owner.skipTrash);
          owner.noteVersion(opened.openedStatus());
          opened.resumeOnlyAfter(() -> owner.writeGate().thenRun(owner::checkMayWrite));
          editor = opened;
          Futures.ignore(context.marks().send(file.id()));
          return opened;
        });
  }

  private CompletableFuture<AppendPipeline> appender(Permission permission) {
    if (appender != null && !appender.hasFailed()) {
      return CompletableFuture.completedFuture(appender);
    }
    return closeAppender()
        .thenCompose(closed -> opener.appender(permission))
        .thenApply(opened -> {
          owner.noteVersion(opened.status());
          appender = new AppendPipeline(context, opened, 0, owner::lostUnsynced);
          return appender;
        });
  }
}
