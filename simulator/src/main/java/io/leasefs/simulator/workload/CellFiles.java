package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.append.WriteCore;
import io.leasefs.client.write.append.Written;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.simulator.workload.CellLedger.Write;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/** One client's writes and reads of cells, each reported to a {@link CellLedger}. */
final class CellFiles {
  static final int CHUNK_BYTES = 1 << 20;

  private final ClientStack client;
  private final SmallFileClient smallFiles;
  private final CellLedger ledger;
  private final Random random;

  CellFiles(ClientStack client, CellLedger ledger, Random random) {
    this.client = client;
    this.smallFiles = client.newSmallFileClient();
    this.ledger = ledger;
    this.random = random;
  }

  /** Creates a file of one cell atomically, in one of the three ways that the client has. */
  CompletableFuture<Write> put(FilePath path, boolean deletable) {
    return put(path, deletable, PublishOptions.NONE);
  }

  CompletableFuture<Write> put(FilePath path, boolean deletable, PublishOptions options) {
    Write write = ledger.put(deletable);
    Publication publication = new Publication(path, deletable, Optional.empty(), options);
    CompletableFuture<?> stored =
        switch (random.nextInt(4)) {
          case 0 -> putStream(write, publication);
          case 1 -> putOnClose(write, publication);
          default ->
              smallFiles.put(
                  client.smallFile(path), write.bytes(), deletable, Optional.empty(), options);
        };
    return refusedIf(stored, write, code -> code.reaction() == ErrorCode.Reaction.TELL)
        .thenApply(_ -> {
          write.acknowledged();
          return write;
        });
  }

  private CompletableFuture<?> putStream(Write write, Publication publication) {
    var create = client.streamedFile(hiddenName(publication), false, CHUNK_BYTES);
    return publish(
        client.openFiles.create(create), appender -> writeAndClose(appender, write, publication));
  }

  private CompletableFuture<?> putOnClose(Write write, Publication publication) {
    return publish(
        smallFiles.create(client.smallFile(hiddenName(publication))),
        appender ->
            smallFiles
                .close(appender, write.bytes(), Optional.of(publication), false, () -> {})
                .thenCompose(closed ->
                    closed.isPresent()
                        ? CompletableFuture.completedFuture(true)
                        : writeAndClose(appender, write, publication).thenApply(_ -> true)));
  }

  private CompletableFuture<?> writeAndClose(
      AsyncAppender appender, Write write, Publication publication) {
    return send(appender, write, true)
        .thenCompose(written -> appender.close(written.seal(), Optional.of(publication), false));
  }

  /** Removes the hidden file if the put fails. */
  private CompletableFuture<?> publish(
      CompletableFuture<AsyncAppender> created, Function<AsyncAppender, CompletableFuture<?>> put) {
    return client
        .opening(created)
        .thenCompose(appender ->
            put.apply(appender)
                .whenComplete((_, failure) -> {
                  if (failure != null) {
                    discard(appender);
                  }
                }));
  }

  private void discard(AsyncAppender appender) {
    FilePath path = appender.status().path();
    Futures.ignore(
        client
            .opening(appender.close(Optional.empty(), false))
            .thenCompose(_ -> client.delete(path, false, true)));
  }

  /** Opens a file, appends one or two cells, and closes it. */
  CompletableFuture<?> append(FilePath path, boolean deletable) {
    return client
        .opening(client.openFiles.openForWrite(path, 0))
        .thenCompose(appender -> {
          CompletableFuture<Written> appended = append(appender, deletable);
          if (random.nextBoolean()) {
            appended = appended.thenCompose(_ -> append(appender, deletable));
          }
          return ClientStack.andFinally(
              appended,
              written -> client.opening(appender.close(written.flatMap(Written::seal), false)));
        });
  }

  private CompletableFuture<Written> append(AsyncAppender appender, boolean deletable) {
    Write write = ledger.append(appender.status().id(), deletable);
    return refusedIf(
            send(appender, write, random.nextBoolean()),
            write,
            code -> !WriteCore.leavesDoubt(code))
        .thenApply(written -> {
          write.acknowledgedAt(written.result().orElseThrow().fileOffset());
          return written;
        });
  }

  /** Overwrites a cell of a file whose cells never move. */
  CompletableFuture<?> overwrite(FilePath path, int index, Write cell) {
    return client.edit(
        path,
        editor -> {
          Write write = ledger.overwrite(editor.file(), cell);
          return refusedIf(
                  editor.write((long) index * ledger.cellBytes(), write.bytes()),
                  write,
                  code -> code != ErrorCode.OUTCOME_UNKNOWN && code != ErrorCode.FENCED)
              .thenRun(write::acknowledged);
        });
  }

  CompletableFuture<?> truncate(FilePath path, int cells) {
    return client.edit(path, editor -> editor.truncate((long) cells * ledger.cellBytes()));
  }

  CompletableFuture<List<Write>> read(FilePath path) {
    return AsyncReader.open(path, client.source, client.safeReadMode())
        .thenCompose(ClientStack::readAll)
        .thenApply(content -> ledger.read(path, content));
  }

  CompletableFuture<?> rename(FilePath from, FilePath to, boolean replace) {
    return client.router.change(
        "rename " + from, (master, id) -> master.rename(id, from, to, replace));
  }

  private static CompletableFuture<Written> send(
      AsyncAppender appender, Write write, boolean endsChunk) {
    ByteBuffer bytes = write.bytes();
    return appender.append(bytes, Checksums.of(bytes, Frame.PIECE), endsChunk);
  }

  private FilePath hiddenName(Publication publication) {
    return publication.target().parent().child(FilePath.HIDDEN_PREFIX + random.nextLong(1L << 62));
  }

  private static <T> CompletableFuture<T> refusedIf(
      CompletableFuture<T> request, Write write, Predicate<ErrorCode> definite) {
    return request.whenComplete((_, failure) -> {
      if (failure != null && definite.test(Futures.failureOf(failure).code())) {
        write.refused();
      }
    });
  }
}
