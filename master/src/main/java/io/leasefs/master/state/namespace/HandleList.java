package io.leasefs.master.state.namespace;

import io.leasefs.common.model.ChunkHandle;
import java.util.AbstractList;
import java.util.RandomAccess;

/** An immutable view of a file's chunk handles; the array is never written to. */
final class HandleList extends AbstractList<ChunkHandle> implements RandomAccess {
  private final long[] handles;

  HandleList(long[] handles) {
    this.handles = handles;
  }

  @Override
  public ChunkHandle get(int index) {
    return new ChunkHandle(handles[index]);
  }

  @Override
  public int size() {
    return handles.length;
  }
}
