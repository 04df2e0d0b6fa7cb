package io.leasefs.client.meta;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.CacheSession.Entry;
import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers lookups and listings under cache leases; see {@link io.leasefs.common.api.Caching}. The
 * first lookup opens a session, which lasts until the cache is idle or the leader changes. The
 * master bounds the number of entries by revoking the oldest. Thread-safe and non-blocking.
 */
public final class MetadataCache {
  private static final Logger log = LoggerFactory.getLogger(MetadataCache.class);

  private static final long IDLE_NANOS = 60_000_000_000L;

  /** Leases do not cover replica locations, so these are fetched again from time to time. */
  private static final long LOCATION_NANOS = 60_000_000_000L;

  /** How long lookups bypass the cache after the master has refused a session. */
  private static final long REFUSED_NANOS = 60_000_000_000L;

  /** The same if the master was only overloaded, which uncached lookups would prolong. */
  private static final long BUSY_NANOS = 1_000_000_000L;

  private static final long CLOSE_NANOS = 1_000_000_000L;

  private static final int SELECTIVE_ENTRIES = 32_768;

  private final ClientEdges edges;
  private final MasterRouter router;
  private final String name;
  private final int maxEntries;
  private final boolean selective;
  private final LongAdder hits = new LongAdder();
  private final LongAdder misses = new LongAdder();
  private final List<Consumer<FilePath>> listeners = new CopyOnWriteArrayList<>();
  private volatile @Nullable CacheSession current;

  // Guarded by this.
  private @Nullable CompletableFuture<Optional<CacheSession>> opened;
  private boolean closed;
  private long lookupsSeen;
  private long usedNanos;

  public MetadataCache(ClientEdges edges, MasterRouter router, String name, int maxEntries) {
    this(edges, router, name, maxEntries, /* selective= */ false);
  }

  /**
   * A cache that leases only the paths that it is asked for: neither their siblings, nor what its
   * client has changed. Writers then meet as few leases as possible.
   */
  public static MetadataCache selective(ClientEdges edges, MasterRouter router, String name) {
    return new MetadataCache(edges, router, name, SELECTIVE_ENTRIES, /* selective= */ true);
  }

  private MetadataCache(
      ClientEdges edges, MasterRouter router, String name, int maxEntries, boolean selective) {
    this.selective = selective;
    this.edges = edges;
    this.router = router;
    this.name = name;
    this.maxEntries = maxEntries;
    router.releaseWith(() -> current);
  }

  /** The cached status of an existing path; null otherwise. Does not parse the path. */
  public @Nullable FileStatus cachedStatus(String path) {
    Entry entry = cached(path);
    if (entry == null || entry.found().isEmpty()) {
      return null;
    }
    hits.increment();
    return entry.found().get().status();
  }

  /** Adds a listener that is called after an entry is dropped and before its lease is given up. */
  public void whenDropped(Consumer<FilePath> listener) {
    listeners.add(listener);
  }

  /** How long this status of a path stays leased unless it is dropped; 0 if it is not cached. */
  public long remainingNanos(String path, FileStatus status) {
    CacheSession session = current;
    if (session == null) {
      return 0;
    }
    long remaining = session.remainingNanos();
    Entry entry = session.get(path);
    return entry != null && entry.found().filter(found -> found.status().equals(status)).isPresent()
        ? remaining
        : 0;
  }

  /**
   * How long a cache that cannot be invalidated may keep an entry of a directory; 0 if not at all.
   *
   * @param file what the path names; empty if it does not exist
   */
  public long lendName(FileId directory, FilePath path, Optional<FileId> file) {
    CacheSession session = current;
    return session == null ? 0 : session.lendName(directory, path, file);
  }

  /** The cached first page of a file's layout; null unless the path names this file. */
  public @Nullable FileLayout cachedLayout(FilePath path, FileId file) {
    Entry entry = cached(path.text());
    return entry != null && hasLocations(entry)
        ? entry.found().filter(layout -> layout.file().equals(file)).orElse(null)
        : null;
  }

  /** Like {@link MasterApi#stat}. */
  public CompletableFuture<FileStatus> stat(FilePath path) {
    return lookUp("stat " + path, path, 0, FileLayout::status, master -> master.stat(path));
  }

  /**
   * See {@link Caching#settingsOf}. It also fails if the master is too old, so a failure says
   * nothing about the directory.
   */
  public CompletableFuture<FileStatus> settings(FilePath directory) {
    return lookUp(
        "stat " + directory,
        Caching.settingsOf(directory),
        Caching.SETTINGS,
        FileLayout::status,
        master -> master.stat(directory));
  }

  /** The first page of a file's layout. A directory either fails or has no chunks. */
  public CompletableFuture<FileLayout> layout(FilePath path) {
    return lookUp(
        "open " + path,
        path,
        LocationCache.PAGE,
        layout -> layout,
        master -> master.layout(path, 0, LocationCache.PAGE));
  }

  /** Like {@link MasterApi#list}. */
  public CompletableFuture<List<FileStatus>> list(FilePath path, String after, int limit) {
    return list(path, after, limit, true);
  }

  /** Like {@link #list}, but only the entries' paths, ids and types are sure to be current. */
  public CompletableFuture<List<FileStatus>> names(FilePath path, String after, int limit) {
    return list(path, after, limit, false);
  }

  /** As much of the result of {@link #names} as is cached. */
  public List<FileStatus> cachedNames(FilePath path, String after, int limit) {
    CacheSession session = current;
    return session == null ? List.of() : session.listing(path).known(after, limit);
  }

  private CompletableFuture<List<FileStatus>> list(
      FilePath path, String after, int limit, boolean attributes) {
    CacheSession session = current;
    List<FileStatus> page =
        session == null || limit < 1 ? null : session.page(path, after, limit, attributes);
    if (page != null) {
      hits.increment();
      return CompletableFuture.completedFuture(page);
    }
    misses.increment();
    boolean leasable =
        path.anchor().isEmpty() && limit >= 1 && limit <= Caching.Listing.MAX_ENTRIES;
    CompletableFuture<Optional<Caching.Listing>> leased =
        !leasable
            ? CompletableFuture.completedFuture(Optional.empty())
            : cached(path.text()) != null
                ? fetchListing(path, after, limit)
                : stat(path).thenCompose(status -> fetchListing(path, after, limit));
    return leased.thenCompose(reply ->
        reply
            .filter(listing -> !attributes || hasCurrentAttributes(listing))
            .map(listing -> CompletableFuture.completedFuture(listing.statuses()))
            .orElseGet(
                () -> router.ask("list " + path, master -> master.list(path, after, limit))));
  }

  /** A subdirectory without a lease may be delegated. Only an ordinary listing recalls it. */
  private static boolean hasCurrentAttributes(Caching.Listing listing) {
    return listing.entries().stream()
        .allMatch(entry -> entry.leased() || !entry.found().orElseThrow().status().isDirectory());
  }

  /** Empty unless the path is a leased directory that fits the cache, and the master lists it. */
  private CompletableFuture<Optional<Caching.Listing>> fetchListing(
      FilePath path, String after, int limit) {
    CacheSession session = current;
    if (session == null
        || listable(session, path)
            .filter(status -> status.chunkCount() <= capacity() / 2)
            .isEmpty()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    return fetchPage(session, path, after, limit);
  }

  private CompletableFuture<Optional<Caching.Listing>> fetchPage(
      CacheSession session, FilePath path, String after, int limit) {
    Caching.Session asked = session.asking();
    return router
        .ask("list " + path, master -> master.cacheList(asked, path, after, limit))
        .handle((reply, thrown) -> {
          if (thrown == null) {
            session.put(asked, reply, after, limit);
            return Optional.of(reply);
          }
          LeaseFsException failure = Futures.failureOf(thrown);
          if (failure.code().reaction() != ErrorCode.Reaction.TELL) {
            throw failure;
          }

          return Optional.empty();
        });
  }

  private Optional<FileStatus> listable(CacheSession session, FilePath path) {
    return Optional.ofNullable(session.get(path.text()))
        .flatMap(Entry::found)
        .map(FileLayout::status)
        .filter(FileStatus::isDirectory);
  }

  /** Discards an entry whose replica locations have failed. */
  public void forget(FilePath path) {
    CacheSession session = current;
    if (session != null) {
      session.remove(path);
    }
  }

  public long hits() {
    return hits.sum();
  }

  public long misses() {
    return misses.sum();
  }

  public int size() {
    CacheSession session = current;
    return session == null ? 0 : session.size();
  }

  /** Gives up all leases. Completes within a second, with whether the master has confirmed it. */
  public CompletableFuture<Boolean> close() {
    CacheSession session;
    synchronized (this) {
      closed = true;
      session = current;
    }
    if (session == null) {
      return CompletableFuture.completedFuture(true);
    }
    CompletableFuture<Boolean> confirmed = end(session).handle((done, failure) -> failure == null);
    edges.scheduler().after(CLOSE_NANOS, () -> confirmed.complete(false));
    return confirmed;
  }

  private @Nullable Entry cached(String path) {
    CacheSession session = current;
    return session == null ? null : session.get(path);
  }

  private boolean hasLocations(Entry entry) {
    return edges.clock().nanos() - entry.fetchedNanos() < LOCATION_NANOS
        && (entry.located() || entry.found().isEmpty());
  }

  private <T> CompletableFuture<T> lookUp(
      String what,
      FilePath path,
      int maxChunks,
      Function<FileLayout, T> part,
      Function<MasterApi, CompletableFuture<T>> uncached) {
    Function<Optional<FileLayout>, T> answer =
        found ->
            part.apply(
                found.orElseThrow(() ->
                    new LeaseFsException(
                        ErrorCode.NOT_FOUND,
                        ErrorReason.NO_SUCH_PATH,
                        path + ErrorReason.NO_SUCH_PATH.text())));
    Entry entry = usable(path, maxChunks);
    if (entry != null) {
      hits.increment();
      return CompletableFuture.completedFuture(entry.found()).thenApply(answer);
    }
    misses.increment();
    return session(what)
        .thenCompose(session ->
            session.isPresent()
                ? fetchWithSiblings(what, session.get(), path, maxChunks).thenApply(answer)
                : router.ask(what, uncached));
  }

  private @Nullable Entry usable(FilePath path, int maxChunks) {
    Entry entry = cached(path.text());
    if (entry != null && (maxChunks <= 0 || hasLocations(entry))) {
      return entry;
    }
    CacheSession session = current;
    return session != null && !path.isRoot() && session.listing(path.parent()).lacks(path.name())
        ? Entry.ABSENT
        : null;
  }

  /** Lists the directory instead if a program is looking up its entries one by one. */
  private CompletableFuture<Optional<FileLayout>> fetchWithSiblings(
      String what, CacheSession session, FilePath path, int maxChunks) {
    Optional<SiblingLookups.Page> page =
        listable(session, path.parent())
            .flatMap(parent -> session.claimListing(parent, path.name(), capacity()));
    if (page.isEmpty()) {
      return fetch(what, session, path, maxChunks);
    }
    return fetchPage(session, path.parent(), page.get().after(), page.get().limit())
        .thenCompose(listed -> {
          listed.ifPresent(reply -> session.listedFor(path, reply.statuses()));
          Entry entry = usable(path, maxChunks);
          return entry != null
              ? CompletableFuture.completedFuture(entry.found())
              : fetch(what, session, path, maxChunks);
        });
  }

  private CompletableFuture<Optional<FileLayout>> fetch(
      String what, CacheSession session, FilePath path, int maxChunks) {
    Caching.Session asked = session.asking();
    long askedAt = edges.clock().nanos();
    return router
        .ask(what, master -> master.cacheLookup(asked, path, maxChunks))
        .thenApply(reply -> {
          reply.readToken().ifPresent(token -> edges.network().useReadToken(token, askedAt));
          // A listing would not bring the chunks that a known entry has always lacked.
          Entry known = session.get(path.text());
          if (session.put(asked, path, reply, maxChunks > 0)
              && reply.found().isPresent()
              && (known == null || known.located())) {
            session.countLookup(path);
          }
          return reply.found();
        });
  }

  /** The current session or a new one; empty if the master refuses. */
  private CompletableFuture<Optional<CacheSession>> session(String what) {
    CompletableFuture<Optional<CacheSession>> result = new CompletableFuture<>();
    synchronized (this) {
      if (closed) {
        return CompletableFuture.completedFuture(Optional.empty());
      }
      if (opened != null) {
        return opened;
      }
      opened = result;
    }
    int capacity = capacity();
    Futures.onDone(
        router.askTimed(
            what, 0, master -> master.openCacheSession(router.client(), name, capacity)),
        open -> {
          CacheSession session =
              new CacheSession(
                  open.reply(),
                  capacity,
                  selective,
                  edges.clock(),
                  open.requested(),
                  this::dropped);
          current = session;
          renew(session, 0);
          result.complete(Optional.of(session));
        },
        failure -> {
          if (failure.code().reaction() == ErrorCode.Reaction.RETRY) {
            reset();
            result.completeExceptionally(failure);
          } else {
            log.warn("continuing without the metadata cache: {}", failure.getMessage());
            long pauseNanos = failure.code() == ErrorCode.BUSY ? BUSY_NANOS : REFUSED_NANOS;
            edges.scheduler().after(pauseNanos, this::reset);
            result.complete(Optional.empty());
          }
        });
    return result;
  }

  private void dropped(FilePath path) {
    listeners.forEach(listener -> listener.accept(path));
  }

  private void renew(CacheSession session, long acknowledged) {
    if (!isInUse(edges.clock().nanos()) || exceedsShare(session)) {
      Futures.ignore(end(session));
      return;
    }
    Optional<ActivityReport> report = edges.activity().takeForRenewal();
    Futures.onDone(
        router.askTimed(
            "renewal of cache leases",
            session.id.pollNanos(),
            master -> master.renewCacheSession(session.id, acknowledged, report)),
        renewal -> {
          if (renewal.reply().ended()) {
            Futures.ignore(end(session));
          } else {
            long revocations = session.apply(renewal.reply(), renewal.requested());
            Futures.ignore(afterLoans(session).thenRun(() -> renew(session, revocations)));
          }
        },
        failure -> Futures.ignore(end(session)));
  }

  private int capacity() {
    return edges.memory().of(maxEntries);
  }

  /** A session keeps the capacity with which it was opened, so a smaller one must replace it. */
  private boolean exceedsShare(CacheSession session) {
    return capacity() < maxEntries && session.size() > 2L * capacity();
  }

  private synchronized boolean isInUse(long now) {
    long lookups = hits() + misses();
    if (lookups != lookupsSeen) {
      lookupsSeen = lookups;
      usedNanos = now;
    }
    return !closed && now - usedNanos < IDLE_NANOS;
  }

  /** Closing the session releases the changes that wait for it, so the entries go first. */
  private CompletableFuture<Void> end(CacheSession session) {
    session.end();
    reset();
    return afterLoans(session)
        .thenCompose(over ->
            router.ask("release of cache leases", master -> master.closeCacheSession(session.id)));
  }

  /** Completes when the master may learn which entries the session has dropped. */
  private CompletableFuture<Void> afterLoans(CacheSession session) {
    long wait = session.loanWaitNanos();
    return wait == 0 ? Futures.done() : edges.pause(wait);
  }

  private synchronized void reset() {
    current = null;
    opened = null;
  }
}
