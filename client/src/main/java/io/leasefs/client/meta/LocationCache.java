package io.leasefs.client.meta;

import io.leasefs.client.edge.MemoryShare;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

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

  private final int maxFiles;
  private final MemoryShare memory;
  private final LinkedHashMap<FileId, TreeMap<Integer, Page>> files =
      new LinkedHashMap<>(16, 0.75f, true);

  private record Page(FileLayout layout, long askedAt) {}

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
   * @param fromIndex the first requested chunk, which is 0 or follows another page
   * @param askedAt when the request was sent, on this process's clock
   */
  public synchronized void put(FileLayout layout, int fromIndex, long askedAt) {
    TreeMap<Integer, Page> pages = files.computeIfAbsent(layout.file(), f -> new TreeMap<>());
    Page known = pages.get(fromIndex);
    if (known != null && known.askedAt() > askedAt) {
      return;
    }
    Page page = new Page(layout, askedAt);
    // Pages from before and after a truncation must not be combined.
    Map.Entry<Integer, Page> previous = pages.lowerEntry(fromIndex);
    if (previous != null && !adjoin(previous.getValue(), page)) {
      pages.clear();
    }
    Map.Entry<Integer, Page> next = pages.higherEntry(fromIndex);
    if (layout.complete() || (next != null && !adjoin(page, next.getValue()))) {
      pages.tailMap(fromIndex, false).clear();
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
    Map<Integer, Page> pages = files.get(file);
    int index = 0;
    if (pages != null) {
      while (true) {
        Page page = pages.get(index);
        if (page == null) {
          break;
        }
        Optional<ChunkLayout> chunk = within(page.layout(), offset);
        boolean goesOn = !page.layout().complete();
        if (chunk.isEmpty() && goesOn) {
          index = page.layout().nextIndex();
          continue;
        }
        if (page.askedAt() < notBefore) {
          break;
        }
        return new Found(chunk, -1, chunk.isEmpty(), page.askedAt(), sealedEnd(page));
      }
    }
    return new Found(Optional.empty(), index, false, 0, 0);
  }

  private static Optional<ChunkLayout> within(FileLayout layout, long offset) {
    for (ChunkLayout chunk : layout.chunks()) {
      boolean holds =
          chunk.fileOffset() <= offset
              && (chunk.seal().isEmpty()
                  || offset < chunk.fileOffset() + chunk.seal().get().lengthBytes());
      if (holds) {
        return Optional.of(chunk);
      }
    }
    return Optional.empty();
  }

  /** Returns the end of the last known sealed chunk, or 0 if there is none. */
  public synchronized long sealedLength(FileId file) {
    TreeMap<Integer, Page> pages = files.get(file);
    if (pages == null || pages.isEmpty()) {
      return 0;
    }
    return sealedEnd(pages.lastEntry().getValue());
  }

  private static boolean adjoin(Page first, Page second) {
    List<ChunkLayout> chunks = second.layout().chunks();
    return !chunks.isEmpty() && chunks.get(0).fileOffset() == sealedEnd(first);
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
