package io.leasefs.client.lookup;

import io.leasefs.client.blocking.MasterCalls;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.edge.Network;
import io.leasefs.client.meta.FileErrors;
import io.leasefs.client.meta.LocationCache;
import io.leasefs.client.meta.MetadataCache;
import io.leasefs.client.read.FileLengths;
import io.leasefs.client.read.FileLengths.IfUnavailable;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MasterApi.TrashPage;
import io.leasefs.common.api.MasterApi.Trashed;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Looks up files and directories, fetching long answers page by page. Thread-safe. */
public final class Lookups {
  private static final int LIST_PAGE = 1000;

  /** The master locates up to eight chunks of each file in a page of this size. */
  private static final int LOCATED_PAGE = 512;

  /** An older page that was read ahead is fetched again, since commands may delete by its times. */
  private static final long FRESH_NANOS = 1_000_000_000L;

  private final MasterCalls masters;
  private final Network network;
  private final FileLengths lengths;
  private final @Nullable MetadataCache cache;

  public Lookups(
      MasterCalls masters, Network network, FileLengths lengths, @Nullable MetadataCache cache) {
    this.network = network;
    this.masters = masters;
    this.lengths = lengths;
    this.cache = cache;
  }

  public FileStatus stat(String path) {
    FileStatus logged = loggedStatus(path);
    return lengths.complete(
        logged, logged.openWriters() > 0 ? IfUnavailable.FAIL : IfUnavailable.SKIP);
  }

  public boolean exists(String path) {
    return Tolerated.get(() -> loggedStatus(path), ErrorCode.NOT_FOUND, ErrorCode.NOT_A_DIRECTORY)
        .isPresent();
  }

  /** The master's view, without the bytes appended to an open last chunk. */
  private FileStatus loggedStatus(String path) {
    if (cache == null) {
      return uncachedStatus(path);
    }
    FileStatus cached = cache.cachedStatus(path);
    if (cached != null) {
      return mayBeStale(cached) ? uncachedStatus(path) : cached;
    }
    masters.beforeRequest();
    FilePath parsed = FilePath.parse(path);
    return masters.counted(parsed, () -> Waits.join(cache.stat(parsed)));
  }

  /** The end of a writer's mark revokes no lease. A file with an opening is never cached. */
  private static boolean mayBeStale(FileStatus cached) {
    return cached.details().beingWritten() && cached.openWriters() == 0;
  }

  public FileStatus uncachedStatus(String path) {
    return masters.ask("stat", path, MasterApi::stat);
  }

  /** Returns a status that is not cached, and fails unless its length can be measured. */
  public FileStatus flushedStatus(String path) {
    return withFlushedLength(uncachedStatus(path));
  }

  public FileStatus withFlushedLength(FileStatus status) {
    return lengths.complete(status, IfUnavailable.FAIL);
  }

  public Usage withFlushedLength(Usage usage) {
    return lengths.complete(usage, IfUnavailable.FAIL);
  }

  public Usage usage(String path) {
    return lengths.complete(masters.ask("usage of", path, MasterApi::usage), IfUnavailable.SKIP);
  }

  public List<FileStatus> list(String path, String after, int limit) {
    FilePath parsed = FilePath.parse(path);
    return page(path, () -> loggedEntries(parsed, after, limit));
  }

  private List<FileStatus> page(String directory, Supplier<List<FileStatus>> logged) {
    return lengths.completeAll(
        masters.router().activity().callInDirectory(directory, logged), IfUnavailable.SKIP);
  }

  private List<FileStatus> loggedEntries(FilePath path, String after, int limit) {
    if (cache != null) {
      masters.beforeRequest();
      List<FileStatus> page = Waits.join(cache.list(path, after, limit));
      if (page.stream().noneMatch(Lookups::mayBeStale)) {
        return page;
      }
    }
    return masters.ask("list " + path, master -> master.list(path, after, limit));
  }

  public Listing list(String path) {
    Listing listing = new Listing(LIST_PAGE, after -> list(path, after, LIST_PAGE));
    boolean unused = listing.hasNext();
    return listing;
  }

  /**
   * Asks for a directory's first page, and waits for it only when the result is used. A failure at
   * any page ends the listing, and goes to {@code ifFailed}. A file has no entries.
   */
  public Iterator<FileStatus> startListing(
      FilePath directory, Consumer<LeaseFsException> ifFailed) {
    return start(directory, LIST_PAGE, after -> askForPage(directory, after, LIST_PAGE), ifFailed);
  }

  /**
   * Like {@link #startListing}, and puts the entries' layouts in a concurrent map. Those of large
   * or unreadable files are incomplete.
   */
  public Iterator<FileStatus> startLocatedListing(
      FilePath directory, Map<FilePath, FileLayout> layouts, Consumer<LeaseFsException> ifFailed) {
    Caching.Session none = Caching.Session.none(masters.router().client());
    Function<String, CompletableFuture<List<FileStatus>>> pages =
        after ->
            // A master that is read-only after a restore answers only ordinary listings.
            Futures.tolerate(
                    masters
                        .router()
                        .ask(
                            "list " + directory,
                            to -> to.cacheList(none, directory, after, LOCATED_PAGE)),
                    ErrorCode.LOG_SHORT)
                .thenCompose(located -> {
                  located.stream()
                      .flatMap(page -> page.entries().stream())
                      .forEach(
                          it -> it.found().ifPresent(one -> layouts.put(one.status().path(), one)));
                  // A subdirectory may be delegated. Only an ordinary listing recalls it.
                  return located
                      .map(page -> page.statuses())
                      .filter(page -> page.stream().noneMatch(FileStatus::folder))
                      .map(CompletableFuture::completedFuture)
                      .orElseGet(() -> askForPage(directory, after, LOCATED_PAGE));
                });
    return start(directory, LOCATED_PAGE, pages, ifFailed);
  }

  private CompletableFuture<List<FileStatus>> askForPage(FilePath path, String after, int limit) {
    return masters
        .router()
        .ask("list " + path, master -> master.list(path, after, limit))
        .thenApply(page -> page.size() == 1 && page.get(0).path().equals(path) ? List.of() : page);
  }

  private Listing start(
      FilePath directory,
      int pageSize,
      Function<String, CompletableFuture<List<FileStatus>>> pages,
      Consumer<LeaseFsException> ifFailed) {
    masters.beforeRequest();
    CompletableFuture<List<FileStatus>> first = pages.apply("");
    long asked = masters.nanos();
    return new Listing(
        pageSize,
        after -> {
          boolean usable =
              after.isEmpty()
                  && (!first.isDone()
                      || first.isCompletedExceptionally()
                      || masters.nanos() - asked < FRESH_NANOS);
          try {
            return page(directory.text(), () -> Waits.join(usable ? first : pages.apply(after)));
          } catch (LeaseFsException failure) {
            ifFailed.accept(failure);
            return List.of();
          }
        });
  }

  /**
   * Lists a file and the entries that follow it, as {@link MasterApi#cacheList} does without a
   * session, and keeps their access tokens.
   */
  public List<FileLayout> layoutsFrom(FilePath file, int limit) {
    String name = file.name();
    int last = name.offsetByCodePoints(name.length(), -1);
    int[] justBefore = {name.codePointAt(last) - 1, Character.MAX_CODE_POINT};
    String after = name.substring(0, last) + new String(justBefore, 0, justBefore.length);
    var none = Caching.Session.none(masters.router().client());
    long askedAt = masters.nanos();
    List<FileLayout> layouts = new ArrayList<>();
    for (Caching.Lookup entry :
        masters
            .ask("open " + file, to -> to.cacheList(none, file.parent(), after, limit))
            .entries()) {
      entry.readToken().ifPresent(token -> network.useReadToken(token, askedAt));
      layouts.add(entry.found().orElseThrow());
    }
    return layouts;
  }

  /** One page of a bucket's objects, with their lengths as {@link #list} has them. */
  public KeyVersions.Page objects(KeyVersions.Query query) {
    String path = query.directory().text();
    KeyVersions.Page page =
        masters
            .router()
            .activity()
            .callInDirectory(
                path, () -> masters.ask("list " + path, master -> master.listKeyVersions(query)));
    return new KeyVersions.Page(
        page.versions(),
        page.prefixes(),
        page.next(),
        page.objects().map(objects -> lengths.completeAll(objects, IfUnavailable.SKIP)),
        page.found());
  }

  public Stream<Trashed> trashEntries() {
    TrashPage end = new TrashPage(List.of(), 0);
    return Stream.iterate(
            trashPage(0),
            page -> !page.equals(end),
            page -> page.nextCursor() == 0 ? end : trashPage(page.nextCursor()))
        .flatMap(page -> page.entries().stream());
  }

  private TrashPage trashPage(long cursor) {
    return masters.ask("list of the trash", master -> master.listTrash(cursor));
  }

  public FileLayout layout(String path) {
    FilePath parsed = FilePath.parse(path);
    String what = "layout of " + path;
    return wholeLayout(what, masters.ask(what, master -> master.layout(parsed, 0, LIST_PAGE)));
  }

  public FileLayout layout(FileId file) {
    String what = "layout of file " + file;
    return wholeLayout(what, masters.ask(what, master -> master.layout(file, 0, LIST_PAGE)));
  }

  /** The pages of a layout that cover a range, and the chunk after it if there is one. */
  public FileLayout layout(String path, long offset, long length) {
    FilePath parsed = FilePath.parse(path);
    String what = "layout of " + path;
    FileLayout page = masters.ask(what, master -> master.layout(parsed, 0, LocationCache.PAGE));
    LocationCache search = new LocationCache(1);
    for (int from = 0; ; page = page(what, page, from, LocationCache.PAGE)) {
      search.put(page, from, 0);
      from = search.find(page.file(), Math.max(0, offset), 0).missingPage();
      if (from < 0) {
        return extend(what, page, chunk -> chunk.fileOffset() - offset >= length);
      }
    }
  }

  private FileLayout wholeLayout(String what, FileLayout first) {
    return extend(what, first, chunk -> false);
  }

  /** Later pages are requested by id, because the path may name another file by then. */
  private FileLayout page(String what, FileLayout known, int from, int limit) {
    return Waits.join(
        FileErrors.withPath(
            known.status().path(),
            masters.router().ask(what, master -> master.layout(known.file(), from, limit))));
  }

  /** Adds pages until the file ends, or the last chunk is far enough. */
  private FileLayout extend(String what, FileLayout first, Predicate<ChunkLayout> farEnough) {
    FileLayout page = first;
    FileId file = page.file();
    List<ChunkLayout> chunks = new ArrayList<>(page.chunks());
    while (!page.complete()
        && !page.chunks().isEmpty()
        && !farEnough.test(chunks.get(chunks.size() - 1))) {
      page = page(what, first, page.nextIndex(), LIST_PAGE);
      chunks.addAll(page.chunks());
    }
    return new FileLayout(
        file,
        page.status(),
        chunks.stream().map(ChunkLayout::withoutPlaceholder).toList(),
        page.complete());
  }

  /** Returns empty if the lookup fails with NOT_FOUND. */
  public static Optional<FileStatus> ifFound(Supplier<FileStatus> lookup) {
    return Tolerated.get(lookup, ErrorCode.NOT_FOUND);
  }

  /** The entries of a directory, which it fetches page by page. Not thread-safe. */
  public final class Listing implements Iterator<FileStatus> {
    private final int pageSize;
    private final Function<String, List<FileStatus>> pageAfter;
    private List<FileStatus> page = List.of();
    private boolean more = true;
    private int at;
    private long askedNanos;
    private long changesBefore;

    private Listing(int pageSize, Function<String, List<FileStatus>> pageAfter) {
      this.pageSize = pageSize;
      this.pageAfter = pageAfter;
    }

    /**
     * Whether the present page is under a second old, and this client has changed nothing since.
     */
    public boolean isFresh() {
      return masters.nanos() - askedNanos < FRESH_NANOS
          && masters.router().changesBegun() == changesBefore;
    }

    @Override
    public boolean hasNext() {
      if (more && at == page.size()) {
        askedNanos = masters.nanos();
        changesBefore = masters.router().changesBegun();
        page = pageAfter.apply(at == 0 ? "" : page.get(at - 1).path().name());
        more = page.size() == pageSize;
        at = 0;
      }
      return at < page.size();
    }

    @Override
    public FileStatus next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      return page.get(at++);
    }
  }
}
