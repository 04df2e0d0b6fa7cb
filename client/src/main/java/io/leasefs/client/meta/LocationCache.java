package io.leasefs.client.meta;

import io.leasefs.client.edge.MemoryShare;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FileStatus;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Caches file layouts. Each is used for at most the time T after it was requested (protocol,
 * section 7). Layouts are kept in pages of chunks, so that a large file is never fetched whole. The
 * least recently used file is evicted first.
 *
 * <p>Thread-safe; makes no outside call under its lock and reads no clock.
 */
public final class LocationCache {
  /** Chunks in a page. */
  public static final int PAGE = 256;

  private static final int MAX_PAGES_PER_FILE = 256;

  private final int maxFiles;
  private final MemoryShare memory;
  private final LinkedHashMap<FileId, TreeMap<Integer, Page>> files =
      new LinkedHashMap<>(16, 0.75f, true);

  private record Page(FileLayout layout, int index, long askedAt) {
    long start() {
      return layout.chunks().isEmpty() ? 0 : layout.chunks().get(0).fileOffset();
    }
  }

  /** The result of looking up a file offset. */
  public record Found(
      Optional<ChunkLayout> chunk, int missingPage, boolean isEnd, long askedAt, long sealedEnd) {}

  public LocationCache(int maxFiles) {
    this(maxFiles, MemoryShare.FULL);
  }

  public LocationCache(int maxFiles, MemoryShare memory) {
    this.memory = memory;
    this.maxFiles = maxFiles;
  }

  /**
   * Stores a page, unless one that was requested later has arrived first.
   *
   * @param fromIndex the first requested chunk
   * @param askedAt when the request was sent, on this process's clock
   */
  public synchronized void put(FileLayout layout, int fromIndex, long askedAt) {
    TreeMap<Integer, Page> pages = files.computeIfAbsent(layout.file(), f -> new TreeMap<>());
    Page known = pages.get(fromIndex);
    if (known != null && known.askedAt() > askedAt) {
      return;
    }
    if (fromIndex > 0 && layout.chunks().isEmpty()) {
      files.remove(layout.file()); // It has been truncated.
      return;
    }
    Page page = new Page(layout, fromIndex, askedAt);
    // Pages from before and after a truncation must not be combined.
    Map.Entry<Integer, Page> previous = pages.lowerEntry(fromIndex);
    if (previous != null && !agree(previous.getValue(), page)) {
      pages.clear();
    }
    Map.Entry<Integer, Page> next = pages.higherEntry(fromIndex);
    if (layout.complete() || (next != null && !agree(page, next.getValue()))) {
      pages.tailMap(fromIndex, false).clear();
    }
    if (known == null && pages.size() >= MAX_PAGES_PER_FILE) {
      // Every search starts from the first page, so that one stays.
      pages.remove(
          Collections.min(
                  pages.tailMap(0, false).entrySet(),
                  Comparator.comparingLong(entry -> entry.getValue().askedAt()))
              .getKey());
    }
    pages.put(fromIndex, page);
    while (files.size() > memory.of(maxFiles)) {
      files.remove(files.keySet().iterator().next());
    }
  }

  /**
   * Looks up the byte at {@code offset}. Returns its chunk, the page that must be fetched first, or
   * the end of the file.
   *
   * @param notBefore pages requested before this time are ignored
   */
  public synchronized Found find(FileId file, long offset, long notBefore) {
    TreeMap<Integer, Page> pages = files.get(file);
    if (pages == null) {
      return missing(0);
    }
    Page following = null;
    for (Page page : pages.descendingMap().values()) {
      if (page.start() > offset) {
        following = page;
        continue;
      }
      Optional<ChunkLayout> chunk = within(page.layout(), offset);
      if (chunk.isEmpty() && !page.layout().complete()) {
        return missing(estimatePage(page, following, offset));
      }
      return page.askedAt() < notBefore
          ? missing(page.index())
          : new Found(chunk, -1, chunk.isEmpty(), page.askedAt(), sealedEnd(page));
    }
    return missing(0);
  }

  private static Found missing(int page) {
    return new Found(Optional.empty(), page, false, 0, 0);
  }

  /**
   * Chooses the page to fetch for an offset in the gap after a known page. Chunks usually have
   * equal lengths, so interpolation finds it at once. Where their lengths differ much, the gap is
   * halved.
   */
  private static int estimatePage(Page before, @Nullable Page following, long offset) {
    FileStatus status = before.layout().status();
    int first = before.layout().nextIndex();
    long start = sealedEnd(before);
    int count = (following == null ? status.chunkCount() : following.index()) - first;
    long end = following == null ? status.lengthBytes() : following.start();
    if (count <= PAGE) {
      return first;
    }
    double average = (double) (end - start) / count;
    double averageBefore = (double) (start - before.start()) / (first - before.index());
    int skipped;
    if (offset >= end) {
      skipped = count - 1;
    } else if (average < 2 * averageBefore && averageBefore < 2 * average) {
      skipped = Math.min(count - 1, (int) ((offset - start) / average));
    } else {
      skipped = offset == start ? 0 : count / 2;
    }
    return first + skipped - skipped % PAGE;
  }

  private static Optional<ChunkLayout> within(FileLayout layout, long offset) {
    List<ChunkLayout> chunks = layout.chunks();
    int low = 0;
    int high = chunks.size();
    while (low < high) { // Finds the first chunk that ends after the offset.
      int middle = (low + high) >>> 1;
      ChunkLayout chunk = chunks.get(middle);
      if (chunk.seal().isEmpty()
          || offset < chunk.fileOffset() + chunk.seal().get().lengthBytes()) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low < chunks.size() && chunks.get(low).fileOffset() <= offset
        ? Optional.of(chunks.get(low))
        : Optional.empty();
  }

  /** Returns the end of the last known sealed chunk, or 0 if there is none. */
  public synchronized long sealedLength(FileId file) {
    TreeMap<Integer, Page> pages = files.get(file);
    if (pages == null || pages.isEmpty()) {
      return 0;
    }
    return sealedEnd(pages.lastEntry().getValue());
  }

  /** Whether the offsets of two pages, in this order, can be those of one version of the file. */
  private static boolean agree(Page first, Page second) {
    if (first.layout().complete()) {
      return false;
    }
    int between = second.index() - first.layout().nextIndex();
    if (between < 0) { // A page with holes has no fixed number of indexes.
      return first.start() <= second.start() && second.start() <= sealedEnd(first);
    }
    return between == 0 ? second.start() == sealedEnd(first) : second.start() >= sealedEnd(first);
  }

  private static long sealedEnd(Page page) {
    List<ChunkLayout> chunks = page.layout().chunks();
    if (chunks.isEmpty()) {
      return 0;
    }
    ChunkLayout last = chunks.get(chunks.size() - 1);
    return last.fileOffset() + last.seal().map(ChunkSeal::lengthBytes).orElse(0L);
  }

  /** Drops a file's layout because it is out of date. */
  public synchronized void forget(FileId file) {
    files.remove(file);
  }
}
