package io.leasefs.fuse.fs;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.Operations;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The inodes to which the kernel holds references. {@link InodeEvictor} bounds their number. */
final class InodeTable {
  private static final Pattern ADDRESS =
      Pattern.compile("/" + Pattern.quote(FilePath.HIDDEN_PREFIX) + "id-([0-7][0-9a-f]{15})(/?)");

  private final Map<Long, Inode> inodes = new ConcurrentHashMap<>();

  /** Least recently looked up first. Guarded by this. */
  private final SequencedSet<Inode> byAge = new LinkedHashSet<>();

  private final FileId root;
  private final boolean withinSnapshot;
  private final Consumer<Inode> onForgotten;

  InodeTable(FileStatus root, Consumer<Inode> onForgotten) {
    this.onForgotten = onForgotten;
    this.root = root.id();
    this.withinSnapshot = root.details().originalId().isPresent();
    reference(root);
  }

  /** An inode's number follows from its id, so it is the same in every mount. */
  long numberOf(FileId id) {
    return id.equals(root) ? Operations.ROOT : ordinaryNumberOf(id);
  }

  /**
   * The number that programs see. A mount within one snapshot shows the numbers of the originals,
   * by which backup programs recognize unchanged files. Any other mount can reach several copies of
   * one file, which programs must not take for hard links. The kernel always uses {@link
   * #numberOf}, so a file handle never leads into another snapshot.
   */
  long shownNumberOf(FileStatus status) {
    Optional<FileId> original = status.details().originalId();
    return withinSnapshot && original.isPresent()
        ? ordinaryNumberOf(original.get())
        : numberOf(status.id());
  }

  long shownNumberOfParent(Inode directory) {
    long parent = directory.parentNumber;
    return find(parent).map(inode -> inode.shownNumber).orElse(parent);
  }

  private static long ordinaryNumberOf(FileId id) {
    return id.value() + Operations.ROOT + 1;
  }

  /** The inverse of {@link #numberOf}. A file handle can contain any number. */
  FileId idOf(long number) {
    FileId id = number > Operations.ROOT ? new FileId(number - Operations.ROOT - 1) : root;
    if (numberOf(id) != number) {
      throw Errno.ESTALE.exception();
    }
    return id;
  }

  Inode get(long number) {
    Inode inode = inodes.get(number);
    if (inode == null) {
      throw Errno.ESTALE.exception();
    }
    return inode;
  }

  Optional<Inode> find(FileId id) {
    return find(numberOf(id));
  }

  Optional<Inode> find(long number) {
    return Optional.ofNullable(findOrNull(number));
  }

  @Nullable Inode findOrNull(long number) {
    return inodes.get(number);
  }

  /** A failure's message for the log, with paths in place of each {@link Inode#address}. */
  String messageOf(LeaseFsException failure) {
    return ADDRESS
        .matcher(String.valueOf(failure.getMessage()))
        .replaceAll(found -> Matcher.quoteReplacement(lastPathOf(found)));
  }

  private String lastPathOf(MatchResult address) {
    FileId id = new FileId(Long.parseLong(address.group(1), 16));
    String path = find(id).map(inode -> inode.path.text()).orElse("(file " + id + ")");
    return path.equals("/") ? path : path + address.group(2);
  }

  /** Adds a reference to the inode with this status. */
  synchronized Inode reference(FileStatus status) {
    Inode inode =
        inodes.computeIfAbsent(
            numberOf(status.id()), n -> new Inode(n, shownNumberOf(status), status));
    inode.references++;
    byAge.addLast(inode);
    return inode;
  }

  int size() {
    return inodes.size();
  }

  /** Returns the oldest inodes and makes them the newest, because those in use will stay. */
  synchronized List<Inode> nextToEvict(int count) {
    List<Inode> oldest = byAge.stream().limit(count).toList();
    oldest.forEach(byAge::addLast);
    return oldest;
  }

  synchronized void forget(long number, long references) {
    Inode inode = inodes.get(number);
    if (inode != null && number != Operations.ROOT) {
      inode.references -= references;
      if (inode.references <= 0) {
        inodes.remove(number);
        byAge.remove(inode);
        onForgotten.accept(inode);
      }
    }
  }
}
