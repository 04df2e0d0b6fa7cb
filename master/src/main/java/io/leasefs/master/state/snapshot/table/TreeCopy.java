package io.leasefs.master.state.snapshot.table;

import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.RequestId;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeCodec;
import io.leasefs.master.state.inode.InodeTable;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.lookup.InodeLookup;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A copy of a file or tree that has no parent yet, and the position up to which its source has been
 * copied. The source is visited depth first, in the order of names. A snapshot that shares its
 * entries has only its root here.
 */
public final class TreeCopy {
  final CopyTree.Kind kind;
  public final long source;
  public final Inode root;
  private final ClientId client;
  private final long sequence;

  /** The id of the copy of each file with hard links that has been met. */
  private final Map<Long, Long> linkedCopies = new TreeMap<>();

  /** The last inode that was copied, and its copy. */
  private long lastSource;

  private long lastCopy;

  public TreeCopy(CopyTree.Kind kind, ClientId client, long sequence, long source, Inode root) {
    this.kind = kind;
    this.client = client;
    this.sequence = sequence;
    this.source = source;
    this.root = root;
    this.lastSource = source;
    this.lastCopy = root.id;
  }

  /** Whether this copy was begun for the operation's request. */
  public boolean isFor(CopyTree operation) {
    RequestId id = operation.call().id();
    return kind == operation.kind() && client.equals(id.client()) && sequence == id.sequence();
  }

  public long lastSource() {
    return lastSource;
  }

  /** The inode that is copied after this one; null at the end of the tree. */
  public static @Nullable Inode next(Inode top, Inode inode) {
    Inode next =
        inode instanceof Inode.Directory directory
            ? directory.children.nextListed(new byte[0])
            : null;
    for (Inode at = inode; next == null && at.id != top.id && at.parent != null; at = at.parent) {
      next = at.parent.children.nextListed(at.name);
    }
    return next;
  }

  /** Adds the copies of the next inodes of the source. */
  public void extend(
      InodeLookup lookup,
      InodeTree tree,
      List<Inode> inodes,
      UnaryOperator<Inode> duplicate,
      long ordinal) {
    Inode from = lookup.known(lastSource);
    Inode to = lookup.known(lastCopy);
    for (Inode inode : inodes) {
      while (from.id != Objects.requireNonNull(inode.parent).id) {
        from = Objects.requireNonNull(from.parent);
        to = Objects.requireNonNull(to.parent);
      }
      Inode copy =
          inode instanceof Inode.Link link
              ? copyLink(tree, link, duplicate, ordinal)
              : duplicate.apply(inode);
      tree.link((Inode.Directory) to, copy);
      from = inode;
      to = copy;
    }
    lastSource = from.id;
    lastCopy = to.id;
  }

  /** The names that a file has within the source become the names of one new file. */
  private Inode copyLink(
      InodeTree tree, Inode.Link link, UnaryOperator<Inode> duplicate, long ordinal) {
    Long earlier = linkedCopies.get(link.file.id);
    if (earlier != null) {
      return tree.addName((Inode.File) tree.inodes.known(earlier), link.name, ordinal);
    }
    Inode copy = duplicate.apply(link.file);
    copy.name = link.name;
    linkedCopies.put(link.file.id, copy.id);
    return copy;
  }

  void write(StateSink sink) {
    sink.text(kind.name());
    sink.number(client.high());
    sink.number(client.low());
    sink.number(sequence);
    sink.number(source);
    sink.number(root.id);
    sink.number(lastSource);
    sink.number(lastCopy);
    sink.pairs(linkedCopies);
  }

  static TreeCopy read(StateSource source, InodeTable inodes) {
    TreeCopy copy =
        new TreeCopy(
            CopyTree.Kind.valueOf(source.text()),
            new ClientId(source.number(), source.number()),
            source.number(),
            source.number(),
            InodeCodec.directory(inodes, source.number()));
    copy.lastSource = source.number();
    copy.lastCopy = source.number();
    source.repeatSince(8, () -> copy.linkedCopies.put(source.number(), source.number()));
    return copy;
  }
}
