package io.leasefs.master.state;

import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation.Participant;
import io.leasefs.master.state.FileEntry.Opening;
import io.leasefs.master.state.FileEntry.Place;
import java.nio.charset.StandardCharsets;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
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
