package io.leasefs.client.meta;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RequestId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The entries cached under one session. Thread-safe; a hit on a path takes no lock. */
final class CacheSession {

  /**
   * A leased lookup.
   *
   * @param found empty if the path does not exist
   * @param located whether chunks were requested, which needs permission to read the file
   */
  record Entry(Optional<FileLayout> found, boolean located, long fetchedNanos) {
    static final Entry ABSENT = new Entry(Optional.empty(), false, 0);

    /** An estimate of the memory of the parts that can be large. */
    int bytes() {
      return found
          .map(it -> CHUNK_BYTES * it.chunks().size() + it.status().details().xattrs().sizeBytes())
          .orElse(0);
    }
  }

  /** What is known of a leased directory besides its status. */
  private static final class Directory {
    final CachedListing listing = new CachedListing();
    final SiblingLookups lookups = new SiblingLookups();
  }

  private static final int CHUNK_BYTES = 512;

  /** A selective cache takes larger entries only while it has this much room for each entry. */
  private static final long SMALL_BYTES = 1024;

  final Caching.Session id;

  private final int maxNames;
  private final boolean selective;
  private final Clock clock;
  private final Consumer<FilePath> dropped;
  private final Map<String, Entry> entries = new ConcurrentHashMap<>();
  private final Map<String, Directory> directories = new ConcurrentHashMap<>();
  private volatile SendTime renewed;

  // Guarded by this.
  private final NavigableSet<String> sortedPaths = new TreeSet<>();
  private final Map<FileId, FilePath> pathsById = new HashMap<>();
  private final LentNames lent;
  private long releases;
  private int names;
  private long bytes;
  private long revocations;
  private boolean ended;

  CacheSession(
      Caching.Session id,
      int maxNames,
      boolean selective,
      Clock clock,
      SendTime requested,
      Consumer<FilePath> dropped) {
    this.maxNames = maxNames;
    this.selective = selective;
    this.id = id;
    this.releases = id.releases();
    this.dropped = dropped;
    this.clock = clock;
    this.lent = new LentNames(clock.nanos());
    this.renewed = requested;
  }

  @Nullable Entry get(String path) {
    Entry entry = entries.get(path);
    return entry != null && isValid() ? entry : null;
  }

  CachedListing listing(FilePath path) {
    Directory directory = directories.get(path.text());
    return directory != null && isValid() ? directory.listing : CachedListing.NONE;
  }

  /** A cached page; null if it lacks a name, or attributes that are asked for. */
  synchronized @Nullable List<FileStatus> page(
      FilePath path, String after, int limit, boolean attributes) {
    List<FileStatus> listed = listing(path).page(after, limit);
    if (listed == null) {
      return null;
    }
    List<FileStatus> page = new ArrayList<>(listed.size());
    for (FileStatus name : listed) {
      Entry entry = entries.get(name.path().text());
      if (entry == null && attributes) {
        return null;
      }
      page.add(entry == null ? name : entry.found().map(FileLayout::status).orElse(name));
    }
    return page;
  }

  /** Returns how long the entries stay valid without a renewal. */
  long remainingNanos() {
    return renewed.remainingNanos(clock, id.ttlNanos());
  }

  private boolean isValid() {
    return remainingNanos() > 0;
  }

  /** See {@link MetadataCache#lendName}. */
  synchronized long lendName(FileId directory, FilePath path, Optional<FileId> file) {
    return leadsTo(path.parent(), Optional.of(directory)) && leadsTo(path, file)
        ? lent.lend(path, clock.nanos(), remainingNanos())
        : 0;
  }

  private boolean leadsTo(FilePath path, Optional<FileId> file) {
    Entry entry = entries.get(path.text());
    return entry != null && entry.found().map(FileLayout::file).equals(file);
  }

  /** How long lent names still need the leases of entries that have been dropped. */
  synchronized long loanWaitNanos() {
    return loanWaitNanos(List.of());
  }

  private long loanWaitNanos(List<FilePath> alsoDropped) {
    return lent.waitNanos(
        path -> entries.containsKey(path.text()) && !alsoDropped.contains(path), clock.nanos());
  }

  /** The session as a request for leases must name it. */
  synchronized Caching.Session asking() {
    return new Caching.Session(
        id.id(),
        id.client(),
        id.ttlNanos(),
        releases,
        /* cooperative= */ false,
        /* knowsAcls= */ false);
  }

  /**
   * Makes one attempt to send changes together with the leases that they would revoke, and caches
   * the new attributes in the reply. The master revokes whatever is not released, so correctness
   * depends neither on {@link AffectedPaths} nor on whether a change is answered.
   */
  CompletableFuture<SmallFiles.BatchResult> writeFiles(
      MasterApi master, RequestId id, SmallFiles.Batch batch) {
    Caching.Release release = release(batch.members());
    if (release == null) {
      return master.writeFiles(id, batch);
    }
    return master
        .cacheWriteFiles(id, batch, release)
        .thenApply(reply -> {
          put(release, reply.lookups());
          return reply.result();
        });
  }

  /** Whether this change should go through {@link #writeFiles}. */
  synchronized boolean mayRelease(SmallFiles.Change change) {
    return !selective || !inTheWay(new AffectedPaths(List.of(change), pathsById)).isEmpty();
  }

  /**
   * Drops the entries that are in the way of these changes. Returns null if there are none, or if a
   * lent name needs them. The master then revokes them.
   */
  synchronized Caching.@Nullable Release release(List<SmallFiles.Change> changes) {
    AffectedPaths affected = new AffectedPaths(changes, pathsById);
    List<FilePath> released = inTheWay(affected);
    if (released.isEmpty() || loanWaitNanos(released) > 0) {
      return null;
    }
    released.forEach(this::remove);
    releases++;
    return new Caching.Release(
        asking(), released, selective ? List.of() : List.copyOf(affected.modified));
  }

  private List<FilePath> inTheWay(AffectedPaths affected) {
    return Stream.concat(affected.modified.stream(), affected.replaced.stream().flatMap(this::tree))
        .filter(path -> entries.containsKey(path.text()))
        .distinct()
        .limit(Caching.Release.MAX_PATHS)
        .toList();
  }

  private Stream<FilePath> tree(FilePath top) {
    Set<String> below = sortedPaths.subSet(top.text() + '/', top.text() + (char) ('/' + 1));
    return Stream.concat(
        Stream.of(top), below.stream().limit(Caching.Release.MAX_PATHS).map(FilePath::new));
  }

  /** Keeps the leased lookups in the reply to a change. */
  synchronized void put(Caching.Release release, List<Caching.Lookup> lookups) {
    for (int i = 0; i < lookups.size(); i++) {
      put(release.session(), release.wanted().get(i), lookups.get(i), false);
    }
  }

  /** Keeps a leased reply, unless its lease may have been revoked or released since. */
  synchronized boolean put(
      Caching.Session asked, FilePath path, Caching.Lookup reply, boolean located) {
    if (asked.releases() < releases) {
      return false;
    }
    if (!reply.leased() || ended || revocations > reply.revocations()) {
      return false;
    }
    if (located || !entries.containsKey(path.text())) {
      Entry entry = new Entry(reply.found(), located, clock.nanos());
      int more = entry.bytes() - entries.getOrDefault(path.text(), Entry.ABSENT).bytes();
      if (selective && more > SMALL_BYTES && bytes + more > maxNames * SMALL_BYTES) {
        return false;
      }
      bytes += more;
      entries.put(path.text(), entry);
      sortedPaths.add(path.text());
      reply.found().ifPresent(found -> pathsById.put(found.file(), found.status().path()));
    }
    return true;
  }

  /** Keeps the leased parts of a page that was requested with this name and limit. */
  synchronized void put(Caching.Session asked, Caching.Listing reply, String after, int limit) {
    List<FileStatus> page = new ArrayList<>();
    for (Caching.Lookup entry : reply.entries()) {
      FileLayout found = entry.found().orElseThrow();
      page.add(found.status());
      put(asked, found.status().path(), entry, !found.chunks().isEmpty());
    }
    FilePath path = reply.directory().found().orElseThrow().status().path();
    if (put(asked, path, reply.directory(), false)) {
      Directory directory = directories.computeIfAbsent(path.text(), text -> new Directory());
      names += directory.listing.add(after, page, page.size() < limit, maxNames - names);
    }
  }

  /** Counts an entry that was fetched on its own, under the current lease of its directory. */
  synchronized void countLookup(FilePath path) {
    String parent = path.parent().text();
    if (!selective && entries.containsKey(parent)) {
      directories.computeIfAbsent(parent, text -> new Directory()).lookups.count(path.name());
    }
  }

  /** See {@link SiblingLookups#claim}. */
  synchronized Optional<SiblingLookups.Page> claimListing(
      FileStatus status, String name, int capacity) {
    return Optional.ofNullable(directories.get(status.path().text()))
        .flatMap(directory -> directory.lookups.claim(status, name, capacity));
  }

  /** Reports the page that was listed instead of looking up this path. */
  synchronized void listedFor(FilePath path, List<FileStatus> page) {
    Directory directory = directories.get(path.parent().text());
    if (directory != null) {
      directory.lookups.listed(path.name(), page);
    }
  }

  synchronized void remove(FilePath path) {
    Directory directory = directories.remove(path.text());
    names -= directory == null ? 0 : directory.listing.size();
    Entry entry = entries.remove(path.text());
    if (entry != null) {
      sortedPaths.remove(path.text());
      lent.leaseEnded(path);
      bytes -= entry.bytes();
      entry.found().ifPresent(found -> pathsById.remove(found.file(), found.status().path()));
    }
    dropped.accept(path);
  }

  /** Applies a reply and returns the number of revocations to acknowledge. */
  synchronized long apply(Caching.Renewal reply, SendTime requested) {
    reply.revoked().forEach(this::remove);
    revocations += reply.revoked().size();
    if (reply.renewed()) {
      renewed = requested;
    }
    return revocations;
  }

  synchronized void end() {
    ended = true;
    entries.keySet().forEach(path -> remove(new FilePath(path)));
  }

  int size() {
    return entries.size();
  }
}
