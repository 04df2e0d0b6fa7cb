package io.leasefs.fuse.fs;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FileStatus;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.Operations;
import io.leasefs.fuse.kernel.Stat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One opening of a directory. It holds a page of the listing; an offset counts entries. */
final class DirectoryHandle {
  private static final int PAGE = 1000;

  /** The offset of the first entry after "." and "..". */
  private static final int FIRST = 2;

  private final LeaseFs fs;
  private final InodeTable inodes;
  private final Inode directory;
  private @Nullable List<FileStatus> page;
  private long pageOffset;

  DirectoryHandle(LeaseFs fs, InodeTable inodes, Inode directory) {
    this.fs = fs;
    this.inodes = inodes;
    this.directory = directory;
  }

  synchronized void read(long offset, Operations.Entries entries) {
    if (offset < FIRST || offset < pageOffset) {
      page = null;
    }
    if (offset == 0 && !entries.add(".", directory.number, Stat.DIRECTORY, 1)) {
      return;
    }
    if (offset <= 1 && !entries.add("..", directory.parentNumber, Stat.DIRECTORY, FIRST)) {
      return;
    }
    for (long at = Math.max(offset, FIRST); ; at++) {
      FileStatus entry = entryAt(at);
      if (entry == null
          || !entries.add(
              entry.path().name(), inodes.numberOf(entry.id()), FileTypes.of(entry), at + 1)) {
        return;
      }
    }
  }

  private @Nullable FileStatus entryAt(long offset) {
    if (page == null) {
      page = fetch("");
      pageOffset = FIRST;
    }
    while (page.size() == PAGE && offset >= pageOffset + PAGE) {
      page = fetch(page.getLast().path().name());
      pageOffset += PAGE;
    }
    return offset < pageOffset + page.size() ? page.get((int) (offset - pageOffset)) : null;
  }

  private List<FileStatus> fetch(String after) {
    return Errors.mapping(
        ErrorCode.NOT_FOUND, Errno.ENOENT, () -> fs.list(directory.address(), after, PAGE));
  }
}
