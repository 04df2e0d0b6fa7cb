package io.leasefs.client.token;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkTokens.Access;
import io.leasefs.common.api.ChunkTokens.Request;
import io.leasefs.common.api.ForwardingChunkApi;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/** Adds the right token to each call, and repeats a call whose token was stale. */
record TokenChunkServer(ChunkApi server, TokenCache tokens, ClientEdges edges)
    implements ForwardingChunkApi {
  @Override
  public FrameStream mutate(Consumer<NamedAnswer> answers, Consumer<String> broken) {
    return new TokenFrameStream(server, tokens, answers, broken);
  }

  @Override
  public CompletableFuture<ReadEnd> read(ReadRequest request, Sink<ReadPart> parts) {
    return call(
        Request.forRead(request.chunk(), request.lengthBytes()), api -> api.read(request, parts));
  }

  @Override
  public CompletableFuture<Void> sync(
      ChunkHandle chunk, long version, Optional<ChunkSeal> seal, ChunkPosition follows) {
    return call(new Request(Access.STATUS, chunk), api -> api.sync(chunk, version, seal, follows));
  }

  @Override
  public CompletableFuture<ReplicaStatus> inspect(ChunkHandle chunk, boolean verify) {
    return call(new Request(Access.READ, chunk), api -> api.inspect(chunk, verify));
  }

  @Override
  public CompletableFuture<Void> storeChunks(
      DiskId disk, List<SmallFiles.Chunk> chunks, List<ServerId> chain) {
    return chunks.isEmpty()
        ? server.storeChunks(disk, chunks, chain)
        : call(
            new Request(Access.STORE, chunks.get(0).spec().handle()),
            api -> api.storeChunks(disk, chunks, chain));
  }

  @Override
  public ChunkApi withAccessToken(String token) {
    return server.withAccessToken(token);
  }

  @Override
  public CompletableFuture<CopyEnd> copy(CopyRequest request, Sink<CopyPart> parts) {
    return server.copy(request, parts);
  }

  private <T> CompletableFuture<T> call(
      Request needed, Function<ChunkApi, CompletableFuture<T>> call) {
    CompletableFuture<T> result = new CompletableFuture<>();
    attempt(needed, call, 1, result);
    return result;
  }

  /** The pauses give a new leader's keys time to reach the server. */
  private <T> void attempt(
      Request needed,
      Function<ChunkApi, CompletableFuture<T>> call,
      int number,
      CompletableFuture<T> result) {
    Futures.onDone(
        tokens.get(needed).thenCompose(token -> call.apply(server.withAccessToken(token.text()))),
        result::complete,
        failure -> {
          if (failure.reason() == ErrorReason.STALE_TOKEN
              && RetryPolicy.DEFAULT.asksAgain(failure.code(), number)) {
            tokens.invalidate(needed);
            long pause = RetryPolicy.DEFAULT.pauseNanos(number, edges.random().nextLong());
            edges.scheduler().after(pause, () -> attempt(needed, call, number + 1, result));
          } else {
            result.completeExceptionally(failure);
          }
        });
  }
}
