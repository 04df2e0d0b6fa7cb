package io.leasefs.master.service;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.ChunkTokens;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.cache.CacheLeases;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.access.KnownNames;
import io.leasefs.server.security.TokenSigner;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Answers the lookups of caching clients. They run on the control loop, which owns the leases. */
final class CacheLookups {
  private static final int MAX_CHUNKS = 1_024;

  private final ControlLoop loop;
  private final Layouts layouts;
  private final Optional<TokenSigner> signer;

  CacheLookups(ControlLoop loop, Layouts layouts, Optional<TokenSigner> signer) {
    this.signer = signer;
    this.loop = loop;
    this.layouts = layouts;
  }

  CompletableFuture<Caching.Lookup> lookUp(
      Caching.Session session, FilePath path, int maxChunks, Optional<Identity> caller) {
    Optional<Identity> via = Caller.via();
    return read(
        session,
        path,
        caller,
        (caches, view) -> {
          Optional<FileLayout> found =
              maxChunks == Caching.SETTINGS
                  ? findSettings(view, path, caller)
                  : find(view, path, maxChunks, caller);
          Optional<ChunkTokens.Token> token =
              found
                  .filter(it -> maxChunks > 0 && !it.chunks().isEmpty())
                  .flatMap(it -> readToken(view, caller, via, it.chunks().getFirst().handle()));
          return caches.lease(session, view, path, found).with(found, token);
        });
  }

  /** Spares a reader the request for its first token. A hole has none. */
  private Optional<ChunkTokens.Token> readToken(
      StateView view, Optional<Identity> caller, Optional<Identity> via, ChunkHandle chunk) {
    if (caller.isEmpty() || signer.isEmpty()) {
      return Optional.empty();
    }
    var request = new ChunkTokens.Request(ChunkTokens.Access.READ, chunk);
    return Tolerated.get(
            () -> new TokenPolicy(view, caller.get()).grant(request), ErrorCode.values())
        .map(chunks -> signer.get().sign(via.orElse(caller.get()).name(), request, chunks));
  }

  private Optional<FileLayout> findSettings(
      StateView view, FilePath path, Optional<Identity> caller) {
    FilePath directory = path.parent();
    if (!directory.parent().isRoot() || !path.equals(Caching.settingsOf(directory))) {
      throw LeaseFsException.invalid(path + " does not name the settings of a top-level directory");
    }
    return find(view, directory, 0, caller).filter(found -> found.status().folder());
  }

  CompletableFuture<Caching.Listing> list(
      Caching.Session session, FilePath path, String after, int limit, Optional<Identity> caller) {
    return read(
        session,
        path,
        caller,
        (caches, view) -> {
          FileAccess access = view.access(caller);
          access.checkList(path);
          FileStatus directory = view.stat(path);
          if (!directory.folder()) {
            throw LeaseFsException.at(path.text(), ErrorCode.NOT_A_DIRECTORY, "is not a directory");
          }
          Function<FileStatus, Caching.Lookup> lease =
              status ->
                  caches.lease(
                      session, view, status.path(), Optional.of(entry(view, access, status)));
          List<FileStatus> page =
              view.list(path, after, Math.clamp(limit, 1, Caching.Listing.MAX_ENTRIES));
          Caching.Lookup top = lease.apply(directory);
          List<Caching.Lookup> entries = page.stream().map(lease).toList();
          Function<Caching.Lookup, Caching.Lookup> upToDate =
              one -> caches.upToDate(session, one.found().orElseThrow().status().path(), one);
          return new Caching.Listing(upToDate.apply(top), entries.stream().map(upToDate).toList());
        });
  }

  /**
   * Looks up what the author of an applied change wants. This neither recalls nor confirms the
   * leadership, because only leased results are used, and a later leader waits for those.
   */
  CompletableFuture<List<Caching.Lookup>> afterChange(
      Caching.Release release, Optional<Identity> caller) {
    if (release.wanted().isEmpty()) {
      return CompletableFuture.completedFuture(List.of());
    }
    return loop.urgently((leader, reply) -> {
      Function<StateView, List<Caching.Lookup>> reads =
          view ->
              release.wanted().stream()
                  .map(path ->
                      Tolerated.get(
                              () ->
                                  leader.caches.lease(
                                      release.session(),
                                      view,
                                      path,
                                      find(view, path, 0, caller)
                                          .map(found -> named(view, caller, path, found))),
                              ErrorCode.values())
                          .orElse(new Caching.Lookup(Optional.empty(), /* leased= */ false, 0)))
                  .toList();
      // The gate has queued the task that lets these paths be leased again.
      leader.tasks.background(reply, () -> reply.complete(leader.metadata.read(reads)));
    });
  }

  CompletableFuture<Caching.Lookup> delegate(
      Caching.Session session, FilePath directory, Optional<Identity> caller) {
    return loop.later((leader, reply) ->
        leader.leaderCheck.answer(
            reply, () -> leader.caches.grants().request(session, directory, caller, reply)));
  }

  /** Reads once other sessions have flushed the path, and this master is known to lead. */
  private <T> CompletableFuture<T> read(
      Caching.Session session,
      FilePath path,
      Optional<Identity> caller,
      BiFunction<CacheLeases, StateView, T> reads) {
    return loop.laterFor(
        session.client(),
        caller,
        (leader, reply) -> {
          Runnable answer =
              () -> reply.complete(leader.metadata.read(view -> reads.apply(leader.caches, view)));
          leader
              .caches
              .gate()
              .beforeLookup(
                  Optional.of(session),
                  Scope.ofPath(path),
                  reply,
                  () -> leader.leaderCheck.answer(reply, answer));
        });
  }

  /** These lookups are part of the reply to another request, so no {@link NameFilter} has them. */
  private static FileLayout named(
      StateView view, Optional<Identity> caller, FilePath path, FileLayout found) {
    KnownNames names = view.access(caller).knownNames(List.of(path), /* opened= */ false);
    return found.withPath(names.shown(found.status()).path());
  }

  private FileLayout entry(StateView view, FileAccess access, FileStatus status) {
    boolean located = !status.folder() && status.chunkCount() == 1 && access.mayRead(status.id());
    return access.withXattrs(
        located
            ? layouts.file(view, status.id(), 0, 1).withPath(status.path())
            : new FileLayout(
                status.id(), status, List.of(), status.folder() || status.chunkCount() == 0));
  }

  private Optional<FileLayout> find(
      StateView view, FilePath path, int maxChunks, Optional<Identity> caller) {
    view.access(caller).check(path, maxChunks > 0 ? FileMode.READ : 0);
    FileStatus status;
    try {
      status = view.stat(path);
    } catch (LeaseFsException e) {
      if (e.code() == ErrorCode.NOT_FOUND) {
        return Optional.empty();
      }
      throw e;
    }
    FileLayout layout =
        status.folder()
            ? new FileLayout(status.id(), status, List.of(), /* complete= */ true)
            : Layouts.named(
                view, path, layouts.file(view, status.id(), 0, Math.min(maxChunks, MAX_CHUNKS)));
    return Optional.of(
        view.access(caller)
            .withXattrs(maxChunks > 0 ? Layouts.refuseSymlink(path, layout) : layout));
  }
}
