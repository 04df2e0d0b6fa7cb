package io.leasefs.master.state.changes;

import com.google.common.collect.SetMultimap;
import com.google.common.collect.TreeBasedTable;
import com.google.common.collect.TreeMultimap;
import io.leasefs.common.api.SmallFiles.WriterMark;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.open.WriterTable;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * The files that have a new name or new content, and are not whole yet. A file is whole once it has
 * no opening and no {@link WriterMark}, and each of its chunks is sealed at its final length.
 */
public final class UnfinishedFiles {
  private final NavigableSet<Long> files = new TreeSet<>();

  /** Those that the current log entry may have made whole. */
  private final NavigableSet<Long> candidates = new TreeSet<>();

  /** The number of each mark, by file and session. */
  private final TreeBasedTable<Long, SessionId, Long> marks = TreeBasedTable.create();

  private final SetMultimap<SessionId, Long> markedBySession = TreeMultimap.create();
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

  /** Adds or ends a mark. */
  public void mark(WriterMark mark, SessionId session) {
    long file = mark.file().value();
    Long known = marks.get(file, session);
    if (known != null && known > mark.number()) {
      return;
    }
    if (mark.ended()) {
      unmark(file, session);
    } else if (tree.inodes.get(file) instanceof Inode.File) {
      put(file, session, mark.number());
    }
  }

  public boolean hasMark(FileId file) {
    return marks.containsRow(file.value());
  }

  /** A view of the ids of the files with a mark above this one, in order. */
  public Iterable<Long> markedAfter(long file) {
    return marks.rowKeySet().tailSet(file + 1);
  }

  /** Whether the file will be reported as written when it becomes whole. */
  public boolean contains(Inode file) {
    return files.contains(file.id);
  }

  public void endSession(SessionId session) {
    List.copyOf(markedBySession.get(session)).forEach(file -> unmark(file, session));
  }

  private void put(long file, SessionId session, long number) {
    marks.put(file, session, number);
    markedBySession.put(session, file);
  }

  private void unmark(long file, SessionId session) {
    marks.remove(file, session);
    markedBySession.remove(session, file);
    mayBeWhole(new FileId(file));
  }

  /** Call when an inode is purged. */
  public void forget(Inode inode) {
    if (marks.containsRow(inode.id)) {
      List.copyOf(marks.row(inode.id).keySet()).forEach(session -> unmark(inode.id, session));
    }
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
    if (!writers.openings(file).isEmpty() || marks.containsRow(file.value())) {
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
    snapshot.addList(
        List.copyOf(marks.cellSet()),
        (sink, mark) -> {
          sink.number(mark.getRowKey());
          sink.number(mark.getColumnKey().value());
          sink.number(mark.getValue());
        });
  }

  void read(StateSource source) {
    source.numbers(files::add);
    source.repeat(() -> put(source.number(), new SessionId(source.number()), source.number()));
  }
}
