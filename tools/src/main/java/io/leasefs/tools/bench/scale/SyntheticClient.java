package io.leasefs.tools.bench.scale;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.ClientSession;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.meta.MetadataCache;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SealedChunk;
import io.leasefs.common.model.SessionId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;

/** A client that makes the calls of a real one to the master, but sends no data. */
final class SyntheticClient {
  /** The size of a mount's metadata cache. */
  static final int CACHE_ENTRIES = 30_000;

  private final ClientEdges edges;
  private final MasterRouter router;
  private final SyntheticServers servers;
  private final Consumer<String> lost;
  private final ClientSession writerSession;

  /** {@code lost} is told of each session that ends against the client's will. */
  SyntheticClient(
      ClientEdges edges, MasterRouter router, SyntheticServers servers, Consumer<String> lost) {
    this.edges = edges;
    this.router = router;
    this.servers = servers;
    this.lost = lost;
    writerSession = new ClientSession(edges, router);
    writerSession.whenEnded(id -> lost.accept("the session " + id + " of a writer"));
  }

  <T> CompletableFuture<T> ask(Function<MasterApi, CompletableFuture<T>> question) {
    return router.ask("a lookup", question);
  }

  <T> CompletableFuture<T> change(BiFunction<MasterApi, RequestId, CompletableFuture<T>> change) {
    return router.change("a change", change);
  }

  <T> CompletableFuture<T> administer(Function<AdminApi, CompletableFuture<T>> request) {
    return router.askAdmin("an operator's request", 0, request);
  }

  /** Creates a file without a chunk, and keeps it open. */
  CompletableFuture<OpenFile> openEmpty(String path) {
    return create(path, false);
  }

  /** Creates a file and writes to its first chunk, which keeps its lease. */
  CompletableFuture<OpenFile> open(String path) {
    return create(path, true);
  }

  private CompletableFuture<OpenFile> create(String path, boolean firstChunk) {
    var request =
        new MasterApi.CreateFile(
            new FilePath(path),
            true,
            0,
            0,
            Durability.REPLICATED,
            0644,
            firstChunk,
            Optional.empty());
    return change((master, id) -> master.create(id, request, edges.locality()))
        .thenApply(file -> {
          file.last().ifPresent(servers::create);
          return file;
        });
  }

  /** Writes a file of full chunks. */
  CompletableFuture<FileStatus> write(String path, int chunks) {
    return open(path)
        .thenCompose(file -> {
          keepAlive(file);
          var last = CompletableFuture.completedFuture(file.last().orElseThrow());
          for (int i = 1; i < chunks; i++) {
            last = last.thenCompose(chunk -> addChunk(file, chunk));
          }
          return last.thenCompose(chunk ->
              close(file, Optional.of(new SealedChunk(chunk.handle(), fill(chunk))), false));
        });
  }

  private CompletableFuture<ChunkLayout> addChunk(OpenFile file, ChunkLayout last) {
    Optional<ChunkSeal> seal = Optional.of(fill(last));
    return change((master, id) ->
            master.addChunk(id, file.status().id(), last.index(), seal, 0, edges.locality()))
        .thenApply(added -> {
          servers.create(added.layout());
          return added.layout();
        });
  }

  private ChunkSeal fill(ChunkLayout chunk) {
    ChunkSeal seal = ChunkRange.seal(chunk.handle(), ChunkRange.CHUNK_BYTES);
    servers.seal(chunk.handle(), chunk.configuration(), seal);
    return seal;
  }

  /** Creates an empty file in a session that ends at once, as a short-lived process does. */
  CompletableFuture<SessionId> touch(String path) {
    return openEmpty(path)
        .thenCompose(file -> close(file, Optional.empty(), true).thenApply(_ -> file.session()));
  }

  private CompletableFuture<FileStatus> close(
      OpenFile file, Optional<SealedChunk> sealed, boolean endSession) {
    return change((master, id) ->
        master.close(
            id, file.status().id(), file.openNumber(), sealed, Optional.empty(), endSession));
  }

  /** The real client's cache, as a mount has it. */
  MetadataCache newCache() {
    return new MetadataCache(edges, router, "mount", CACHE_ENTRIES);
  }

  CompletableFuture<Caching.Session> openCacheSession() {
    return ask(master -> master.openCacheSession(router.client(), "mount", CACHE_ENTRIES));
  }

  CompletableFuture<Caching.Session> openDelegationSession() {
    return ask(master -> master.openDelegationSession(router.client(), "mount"))
        .thenApply(Delegating.Session::leases);
  }

  /** Renews the session of a writer from now on. */
  void keepAlive(OpenFile file) {
    writerSession.seen(file.session());
  }

  /** Renews a cache or delegation session from now on. */
  void keepAlive(Caching.Session session) {
    renew(session, 0);
  }

  private void renew(Caching.Session session, long acknowledged) {
    Futures.onDone(
        router.ask(
            "a renewal",
            session.pollNanos(),
            master -> master.renewCacheSession(session, acknowledged, Optional.empty())),
        renewal -> {
          if (renewal.ended()) {
            lost.accept("the session " + session.id() + " of a mount");
          } else {
            renew(session, acknowledged + renewal.revoked().size());
          }
        },
        failure ->
            lost.accept("the session " + session.id() + " of a mount: " + failure.getMessage()));
  }
}
