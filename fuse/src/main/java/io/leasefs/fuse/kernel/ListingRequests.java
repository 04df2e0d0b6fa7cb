package io.leasefs.fuse.kernel;

import com.google.common.base.Utf8;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Answers the requests for the entries of an open directory. */
final class ListingRequests {
  /** The size of a {@code struct fuse_direntplus} without its name, which is padded to 8 bytes. */
  private static final int ENTRY_BYTES = 152;

  /** Likewise, of a {@code struct fuse_dirent}. */
  private static final int PLAIN_ENTRY_BYTES = 24;

  /** An entry with attributes counts as a lookup. */
  record Entry(String name, long inode, int type, long nextOffset, Optional<Stat> stat) {}

  private final Operations fs;

  ListingRequests(Operations fs) {
    this.fs = fs;
  }

  /** The names come first, because fetching them may block or fail. */
  void read(Request request) {
    boolean withAttributes = request.slot == Slot.READDIRPLUS;
    int entryBytes = withAttributes ? ENTRY_BYTES : PLAIN_ENTRY_BYTES;
    MemorySegment buffer = bufferFor(request);
    List<Entry> entries = new ArrayList<>();
    long[] room = {buffer.byteSize()};
    fs.readDirectory(
        request.handleAt(4),
        request.longAt(3),
        (name, inode, type, nextOffset) -> {
          room[0] -=
              entryBytes + Math.ceilDiv(Utf8.encodedLength(name), Long.BYTES) * (long) Long.BYTES;
          return room[0] >= 0
              && entries.add(new Entry(name, inode, type, nextOffset, Optional.empty()));
        });
    if (withAttributes) {
      entries.replaceAll(entry -> withAttributes(request.inode(), entry));
    }
    if (!request.replyListing(buffer, entries)) {
      entries.forEach(entry -> entry.stat.ifPresent(stat -> fs.forget(stat.inode(), 1)));
    }
  }

  private Entry withAttributes(long directory, Entry entry) {
    Optional<Stat> stat = fs.lookUpListed(directory, entry.name);
    if (stat.isPresent() && !fs.beforeShowing(stat.get()).isDone()) {
      fs.forget(stat.get().inode(), 1);
      return entry;
    }
    return new Entry(entry.name, entry.inode, entry.type, entry.nextOffset, stat);
  }

  private static MemorySegment bufferFor(Request request) {
    return Dispatcher.REPLY_BUFFER
        .get()
        .get()
        .asSlice(0, Math.min(Dispatcher.MAX_IO_BYTES, request.longAt(2)));
  }
}
