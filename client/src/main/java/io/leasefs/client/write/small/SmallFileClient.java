package io.leasefs.client.write.small;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.ClientSession;
import io.leasefs.client.meta.FileErrors;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.append.OpenFiles;
import io.leasefs.client.write.frame.WriteLimits;
import io.leasefs.client.write.small.ChangeBatcher.Answer;
import io.leasefs.client.write.small.ChunkUploader.Stored;
import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SmallFiles.Batch;
import io.leasefs.common.api.SmallFiles.BatchResult;
import io.leasefs.common.api.SmallFiles.Change;
import io.leasefs.common.api.SmallFiles.Close;
import io.leasefs.common.api.SmallFiles.Content;
import io.leasefs.common.api.SmallFiles.Create;
import io.leasefs.common.api.SmallFiles.Failed;
import io.leasefs.common.api.SmallFiles.Put;
import io.leasefs.common.api.SmallFiles.Succeeded;
import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.SessionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The client's side of the small-file protocol. Thread-safe and non-blocking; callers bound how
 * many operations are pending. Content is copied before a call returns.
 */
public final class SmallFileClient {
  /**
   * Each further attempt means that a server or session failed between storing and committing, or
   * that the master had to seal open chunks to find room in a quota.
   */
  private static final int MAX_COMMIT_ATTEMPTS = 16;

  private final Executor serial = SerialExecutor.direct();
  private final MasterRouter router;
  private final OpenFiles openFiles;
  private final ClientSession session;
  private final WriterMarks marks;
  private final ChangeBatcher batcher;
  private final BatchPacer pacer;
  private final DefaultsLookup defaults;
  private final Function<Integer, ChunkUploader> newUploader;

  /** Closes that their callers did not wait for. */
  private final Map<FileId, CompletableFuture<FileStatus>> deferred = new ConcurrentHashMap<>();

  // Confined to the serial executor.
  private final Map<Integer, ChunkUploader> uploaders = new TreeMap<>();
  private int pendingWrites;

  public SmallFileClient(
      ClientEdges edges,
      MasterRouter router,
      ClientSession session,
      OpenFiles openFiles,
      WriteLimits limits) {
    this.router = router;
    this.openFiles = openFiles;
    this.session = session;
    this.defaults = new DefaultsLookup(router);
    this.pacer = new BatchPacer(serial, edges);
    this.marks = new WriterMarks(router, session, edges.scheduler());
    this.batcher = new ChangeBatcher(serial, edges.scheduler(), router, marks, pacer);
    this.newUploader =
        replication ->
            new ChunkUploader(replication, serial, edges, router, session, batcher, pacer, limits);
  }

  /** The marks that travel with this client's batches. */
  public WriterMarks marks() {
    return marks;
  }

  /** Creates and opens a file without a chunk. The appender's first write adds one. */
  public CompletableFuture<AsyncAppender> create(Create request) {
    return create(request, List.of());
  }

  /**
   * Like {@link #create(Create)}, and changes the new file in the same step. The caller must know
   * that the masters support such a group.
   */
  public CompletableFuture<AsyncAppender> create(Create request, List<PathChange> settings) {
    List<Change> members = new ArrayList<>(List.of(request));
    settings.forEach(setting -> members.add(setting.at(request.path())));
    Change creation = settings.isEmpty() ? request : new ChangeGroup(members);
    return new Write(request.path(), Optional.empty(), none -> creation, false)
        .start()
        .thenCompose(answer ->
            openFiles.opened(
                new OpenFile(
                    answer.statusOrThrow(),
                    answer.session(),
                    answer.openNumber(),
                    Optional.empty(),
                    Optional.empty()),
                0,
                request.exclusive()));
  }

  /**
   * Writes the whole content of a file from {@link #create} and closes it.
   *
   * @param committing runs before the master is asked; until then, a failure has left the file
   *     unchanged
   * @return empty if the master declined; the file is then unchanged and the appender still usable
   */
  public CompletableFuture<Optional<FileStatus>> close(
      AsyncAppender appender,
      ByteBuffer content,
      Optional<Publication> publication,
      boolean endSession,
      Runnable committing) {
    return close(appender, content, publication, Optional.empty(), endSession, committing);
  }

  /** Like the other close, without a publication, and reports when the application last wrote. */
  public CompletableFuture<Optional<FileStatus>> closeWritten(
      AsyncAppender appender, ByteBuffer content, Optional<Long> writtenMillis) {
    return close(appender, content, Optional.empty(), writtenMillis, false, () -> {});
  }

  private CompletableFuture<Optional<FileStatus>> close(
      AsyncAppender appender,
      ByteBuffer content,
      Optional<Publication> publication,
      Optional<Long> writtenMillis,
      boolean endSession,
      Runnable committing) {
    FileStatus file = appender.status();
    Optional<Upload> upload =
        Upload.of(
            Optional.of(file.id()),
            file.replication(),
            file.chunkBytes(),
            file.durability(),
            content,
            false);
    Function<Optional<Content>, Change> change =
        stored -> {
          committing.run();
          return new Close(
              file.id(),
              appender.openNumber(),
              stored,
              publication,
              appender.isExclusive(),
              writtenMillis);
        };
    return new Write(file.path(), upload, change, endSession)
        .start()
        .thenApply(answer -> {
          if (!(answer.outcome() instanceof Succeeded closed)) {
            return Optional.empty();
          }
          appender.closedInBatch();
          return Optional.of(closed.status());
        });
  }

  /**
   * Closes a file to which nothing was written with the next batch. The file is already durable, so
   * the caller need not wait.
   */
  public CompletableFuture<FileStatus> closeLater(AsyncAppender appender) {
    Close close =
        new Close(
            appender.status().id(),
            appender.openNumber(),
            Optional.empty(),
            Optional.empty(),
            /* exclusive= */ false,
            Optional.empty());
    appender.closedInBatch();
    CompletableFuture<FileStatus> closed = new CompletableFuture<>();
    deferred.put(close.file(), closed);
    Futures.ignore(closed.whenComplete((status, failure) -> deferred.remove(close.file())));
    serial.execute(() -> {
      Futures.pass(batcher.add(close, false).thenApply(Answer::statusOrThrow), closed);
      batcher.flushSoon();
    });
    return closed;
  }

  /** Completes when every earlier {@link #closeLater} has succeeded or failed. */
  public CompletableFuture<Boolean> flushCloses() {
    if (deferred.isEmpty()) {
      return CompletableFuture.completedFuture(true);
    }
    serial.execute(() -> {
      pacer.callerArrived();
      batcher.flush();
    });
    return CompletableFuture.allOf(deferred.values().toArray(new CompletableFuture<?>[0]))
        .handle((done, failure) -> failure == null);
  }

  /** Creates a complete file atomically. Its replication and chunk size must not be left at 0. */
  public CompletableFuture<FileStatus> put(
      Create file, ByteBuffer content, boolean replace, Optional<Long> modifiedMillis) {
    return put(file, content, replace, modifiedMillis, PublishOptions.NONE);
  }

  /**
   * Like {@link #put(Create, ByteBuffer, boolean, Optional)}, with options that the master must
   * support.
   */
  public CompletableFuture<FileStatus> put(
      Create file,
      ByteBuffer content,
      boolean replace,
      Optional<Long> modifiedMillis,
      PublishOptions options) {
    return put(file, content, replace, modifiedMillis, options, /* synced= */ false);
  }

  /**
   * Like {@link #put(Create, ByteBuffer, boolean, Optional, PublishOptions)}.
   *
   * @param synced whether the replicas must be on disk before the commit, whatever the durability
   */
  public CompletableFuture<FileStatus> put(
      Create file,
      ByteBuffer content,
      boolean replace,
      Optional<Long> modifiedMillis,
      PublishOptions options,
      boolean synced) {
    return put(List.of(), file, content, replace, modifiedMillis, options, synced);
  }

  /** Like the other puts, in one atomic group with the changes that precede it. */
  public CompletableFuture<FileStatus> put(
      List<PathChange.At> before,
      Create file,
      ByteBuffer content,
      boolean replace,
      Optional<Long> modifiedMillis,
      PublishOptions options,
      boolean synced) {
    if (file.chunkBytes() < ChunkSpec.MIN_CAPACITY || file.chunkBytes() > ChunkSpec.MAX_CAPACITY) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          "chunk size " + file.chunkBytes() + ": must be 1 MiB to 1 GiB");
    }
    Optional<Upload> upload =
        Upload.of(
            Optional.empty(),
            file.replication(),
            file.chunkBytes(),
            file.durability(),
            content,
            synced);
    Function<Create, CompletableFuture<Answer>> write =
        as ->
            new Write(
                    file.path(),
                    upload.map(one -> one.withSettings(as.settings())),
                    stored -> after(before, new Put(as, stored, replace, modifiedMillis, options)),
                    false)
                .start();
    CompletableFuture<Answer> answer =
        upload.isPresent() && defaults.shouldPrecede(file)
            ? defaults.resolve(file).thenCompose(write)
            : write
                .apply(file)
                .thenCompose(first ->
                    first.outcome() instanceof Failed failed
                            && failed.reason() == ErrorReason.OTHER_FILE_DEFAULTS
                        ? defaults.resolve(file).thenCompose(write)
                        : CompletableFuture.completedFuture(first));
    return FileErrors.withPath(file.path(), answer.thenApply(Answer::statusOrThrow));
  }

  private static Change after(List<PathChange.At> before, Change last) {
    return before.isEmpty()
        ? last
        : new ChangeGroup(Stream.<Change>concat(before.stream(), Stream.of(last)).toList());
  }

  /**
   * Applies an atomic group in one batch with other callers' changes, and returns the status after
   * its last member. The caller must know that the masters support all of its members.
   */
  public CompletableFuture<FileStatus> applyBatched(FilePath subject, ChangeGroup group) {
    SmallFiles.verify(Batch.of(List.of(group)));
    return new Write(subject, Optional.empty(), none -> group, false)
        .start()
        .thenApply(Answer::statusOrThrow);
  }

  /**
   * Applies an atomic group, and returns the status after each member. The group travels alone,
   * because a master refuses the whole batch if its feature level does not allow a member.
   */
  public CompletableFuture<List<FileStatus>> apply(String what, ChangeGroup group) {
    Batch batch = Batch.of(List.of(group));
    SmallFiles.verify(batch);
    return apply(what, batch, 1);
  }

  private CompletableFuture<List<FileStatus>> apply(String what, Batch batch, int attempt) {
    return router
        .writeFiles(what, batch)
        .thenCompose(answer ->
            mayApplyAgain(answer, attempt)
                ? apply(what, batch, attempt + 1)
                : CompletableFuture.completedFuture(statuses(answer)));
  }

  private static boolean mayApplyAgain(BatchResult result, int attempts) {
    return result.outcomes().get(0) instanceof Failed failed
        && failed.code() == ErrorCode.BUSY
        && mayCommitAgain(failed, attempts);
  }

  private static List<FileStatus> statuses(BatchResult result) {
    return result.outcomes().stream()
        .map(outcome -> new Answer(outcome, result.session(), 0).statusOrThrow())
        .toList();
  }

  /**
   * Commits a holder's steps in order, and stops at the first that fails. The caller sends one list
   * at a time, which must fit into a batch.
   */
  public CompletableFuture<Void> commitInOrder(SessionId delegations, List<Draft> drafts) {
    OrderedCommit commit =
        new OrderedCommit(serial, router, marks, session, this::store, delegations, drafts);
    serial.execute(commit::attempt);
    return commit.result;
  }

  private CompletableFuture<Stored> store(Upload upload) {
    return uploaders.computeIfAbsent(upload.replication(), newUploader).store(upload);
  }

  /**
   * Whether a change that was rejected like this may succeed with newly stored content. The master
   * paces and bounds the wait for a delegation.
   */
  static boolean mayCommitAgain(Failed failed, int attempts) {
    return (failed.code() == ErrorCode.STALE_VERSION || failed.code() == ErrorCode.BUSY)
        && (attempts < MAX_COMMIT_ATTEMPTS
            || failed.reason() == ErrorReason.WAITING_FOR_DELEGATION);
  }

  /**
   * Stores a file's content, if any, then commits it. Only a definite rejection leads to another
   * attempt, so a change takes effect at most once.
   */
  private final class Write {
    private final FilePath path;
    private final Optional<Upload> upload;
    private final Function<Optional<Content>, Change> change;
    private final boolean endSession;
    private final CompletableFuture<Answer> result = new CompletableFuture<>();
    private int attempts;

    Write(
        FilePath path,
        Optional<Upload> upload,
        Function<Optional<Content>, Change> change,
        boolean endSession) {
      this.path = path;
      this.upload = upload;
      this.change = change;
      this.endSession = endSession;
    }

    CompletableFuture<Answer> start() {
      serial.execute(() -> {
        pendingWrites++;
        pacer.callerArrived();
        attempt();
      });
      return result;
    }

    private void attempt() {
      attempts++;
      if (upload.isEmpty()) {
        commit(Optional.empty());
        return;
      }
      Futures.onDone(store(upload.get()), stored -> commit(Optional.of(stored)), this::fail);
    }

    private void commit(Optional<Stored> stored) {
      boolean last = endSession && pendingWrites == 1 && openFiles.count() == 1;
      if (last) {
        uploaders.values().forEach(ChunkUploader::sessionEnding);
      }
      Futures.onDone(
          batcher.add(change.apply(stored.map(Stored::content)), last),
          answer -> answered(stored, answer),
          failure -> {
            stored.ifPresent(chunk -> chunk.range().done(1));
            fail(failure);
          });
      batcher.flush();
    }

    private void answered(Optional<Stored> stored, Answer answer) {
      stored.ifPresent(chunk -> chunk.range().done(1));
      if (answer.outcome() instanceof Failed failed && mayCommitAgain(failed, attempts)) {
        stored.ifPresent(chunk -> chunk.range().retire());
        attempt();
      } else {
        pendingWrites--;
        // A caller with large files takes too long to return for others to wait for it.
        if (upload.filter(Upload::isLarge).isEmpty()) {
          pacer.callerAnswered();
        }
        result.complete(answer);
      }
    }

    private void fail(LeaseFsException failure) {
      pendingWrites--;
      result.completeExceptionally(FileErrors.about(path, failure));
    }
  }
}
