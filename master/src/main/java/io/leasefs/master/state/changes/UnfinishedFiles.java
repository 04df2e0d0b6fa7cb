package io.leasefs.master.state.changes;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.open.WriterTable;
import java.util.ArrayList;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * The files that have a new name or new content, and are not whole yet. A file is whole once it has
 * no opening, and each of its chunks is sealed at its final length.
 */
public final class UnfinishedFiles {
  private final NavigableSet<Long> files = new TreeSet<>();

  /** Those that the current log entry may have made whole. */
  private final NavigableSet<Long> candidates = new TreeSet<>();

  private final InodeTree tree;
  private final ChunkTable chunks;
  private final WriterTable writers;

  UnfinishedFiles(InodeTree tree, ChunkTable chunks, WriterTable writers) {
    this.tree = tree;
    this.chunks = chunks;
    this.writers = writers;
    writers.onLastClose(this::mayBeWhole);
  }

  void add(Inode file) {
    files.add(file.id);
  }

  void mayBeWhole(FileId file) {
    if (files.contains(file.value())) {
      candidates.add(file.value());
    }
  }

  /** Call when an inode is purged. */
  public void forget(Inode inode) {
    files.remove(inode.id);
    candidates.remove(inode.id);
  }

  /** The length of a file that is whole. Any other gets NO_LENGTH, and is remembered. */
  long lengthOrAdd(Inode file) {
    if (tree.inodes.get(file.id) != file) {
      return ChangeRecord.NO_LENGTH; // The same log entry has purged it.
    }
    if (isWhole(new FileId(file.id))) {
      return tree.usage(file).lengthBytes();
    }
    add(file);
    return ChangeRecord.NO_LENGTH;
  }

  /** Forgets and passes on the files that this log entry has made whole. */
  void takeFinished(Consumer<Inode> finished) {
    for (Long id = candidates.pollFirst(); id != null; id = candidates.pollFirst()) {
      if (isWhole(new FileId(id)) && files.remove(id)) {
        finished.accept(tree.inodes.known(id));
      }
    }
  }

  private boolean isWhole(FileId file) {
    if (!writers.openings(file).isEmpty()) {
      return false;
    }
    for (ChunkHandle handle : chunks.inUse(file)) {
      if (!chunks.get(handle).isReadBySeal()) {
        return false;
      }
    }
    return true;
  }

  void capture(StateSnapshot snapshot) {
    snapshot.addList(new ArrayList<>(files), StateSink::number);
  }

  void read(StateSource source) {
    source.numbers(files::add);
  }
}
