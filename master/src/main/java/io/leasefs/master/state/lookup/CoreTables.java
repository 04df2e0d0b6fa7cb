package io.leasefs.master.state.lookup;

import io.leasefs.common.model.Feature;
import io.leasefs.master.state.changes.ChangeLog;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.chunk.RestoreTable;
import io.leasefs.master.state.clock.LockClock;
import io.leasefs.master.state.inode.ArrivalTimes;
import io.leasefs.master.state.inode.InodeCodec;
import io.leasefs.master.state.inode.InodeTable;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.inode.VersionNumbers;
import io.leasefs.master.state.level.LoggedLevel;
import io.leasefs.master.state.open.HoldTable;
import io.leasefs.master.state.open.WriterTable;
import io.leasefs.master.state.snapshot.history.SharedSnapshots;
import io.leasefs.master.state.trash.DeletedInodes;
import io.leasefs.master.state.trash.RetainedChunks;
import io.leasefs.master.state.trash.Trash;
import java.util.function.Consumer;

/**
 * The tables below all features of the namespace: the inodes, their chunks, and what keeps them
 * open or stored. None of them knows a feature, so each feature may use them all.
 */
public abstract class CoreTables {
  protected static final long ROOT_ID = 0;

  public final LoggedLevel level = new LoggedLevel();
  public final ChunkTable chunks = new ChunkTable();
  public final SharedSnapshots shared = new SharedSnapshots();
  public final InodeTable inodes = new InodeTable(shared::changed);
  public final InodeTree tree = new InodeTree(inodes, chunks, shared);
  public final ArrivalTimes arrivals = new ArrivalTimes(() -> level.has(Feature.ARRIVAL_TIMES));
  public final VersionNumbers versionNumbers = new VersionNumbers();
  public final Trash trash = new Trash();
  public final WriterTable writers = new WriterTable();
  public final HoldTable holdTable = new HoldTable();
  public final RetainedChunks retainedChunks = new RetainedChunks();
  public final RestoreTable restores = new RestoreTable();
  public final LockClock lockClock = new LockClock();
  public final DeletedInodes deleted =
      new DeletedInodes(tree, trash, retainedChunks, holdTable, level);
  public final ChangeLog changes =
      new ChangeLog(tree, chunks, writers, versionNumbers, trash, level);
  public final InodeLookup lookup;

  /** {@code addInodes} must add at least the root. */
  protected CoreTables(Consumer<InodeTree> addInodes) {
    addInodes.accept(tree);
    tree.reportNamesTo(changes);
    lookup = new InodeLookup(tree, shared, trash, deleted, InodeCodec.directory(inodes, ROOT_ID));
  }
}
