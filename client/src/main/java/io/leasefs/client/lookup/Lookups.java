package io.leasefs.client.lookup;

import io.leasefs.client.blocking.MasterCalls;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.meta.FileErrors;
import io.leasefs.client.meta.LocationCache;
import io.leasefs.client.meta.MetadataCache;
import io.leasefs.client.read.FileLengths;
import io.leasefs.client.read.FileLengths.IfUnavailable;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MasterApi.TrashPage;
import io.leasefs.common.api.MasterApi.Trashed;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Looks up files and directories, fetching long answers page by page. Thread-safe. */
public final class Lookups {
  private static final int LIST_PAGE = 1000;

  private final MasterCalls masters;
  private final FileLengths lengths;
  private final @Nullable MetadataCache cache;

  public Lookups(MasterCalls masters, FileLengths lengths, @Nullable MetadataCache cache) {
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
    List<FileStatus> page =
        masters
            .router()
            .activity()
            .callInDirectory(path, () -> loggedEntries(parsed, after, limit));
    return lengths.completeAll(page, IfUnavailable.SKIP);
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

  public Iterator<FileStatus> list(String path) {
    return new Listing(path);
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

  private final class Listing implements Iterator<FileStatus> {
    private final String path;
    private List<FileStatus> page;
    private int at;

    Listing(String path) {
      this.path = path;
      this.page = list(path, "", LIST_PAGE);
    }

    @Override
    public boolean hasNext() {
      if (at == LIST_PAGE && page.size() == LIST_PAGE) {
        page = list(path, page.get(at - 1).path().name(), LIST_PAGE);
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
