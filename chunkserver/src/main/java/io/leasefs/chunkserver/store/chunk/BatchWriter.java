package io.leasefs.chunkserver.store.chunk;

import io.leasefs.chunkserver.replica.ReplicaAction.Append;
import io.leasefs.chunkserver.replica.ReplicaAction.Commit;
import io.leasefs.chunkserver.replica.ReplicaAction.Compact;
import io.leasefs.chunkserver.replica.ReplicaAction.ComputeChecksum;
import io.leasefs.chunkserver.replica.ReplicaAction.Cut;
import io.leasefs.chunkserver.replica.ReplicaAction.DiskAction;
import io.leasefs.chunkserver.replica.ReplicaAction.ReadBack;
import io.leasefs.chunkserver.replica.ReplicaAction.StorePromise;
import io.leasefs.chunkserver.replica.ReplicaAction.StoreStanding;
import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.chunkserver.store.chunk.ActionQueue.Extent;
import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.model.Durability;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes batches of disk actions, and reports them as done. Adjacent payloads take one vectored
 * write to the data file, all records take one write to the journal, and one fsync serves all that
 * need one. The next batch is written during that fsync. {@link ReplicaEvent.DiskDone} keeps the
 * order of ids, so an action also waits for the fsync of an earlier one. Used only by the queue's
 * task.
 */
final class BatchWriter {
  /** Actions whose completion is reported together, once their fsyncs have finished. */
  private static final class Group {
    final List<ReplicaEvent> events = new ArrayList<>(1);
    long throughId;
    boolean forced;
    boolean needsData;
    boolean streams;
    boolean held;
    int forcesLeft;
  }

  private final ChunkFile file;
  private final Fsyncs fsyncs;
  private final Watermarks watermarks;
  private final Overwrites overwrites;
  private final Compactions compactions;
  private final QueueState state;
  private final boolean synced;
  private final boolean openedWithRecords;
  private final ArrayDeque<Group> groups = new ArrayDeque<>();

  BatchWriter(
      ChunkFile file,
      Fsyncs fsyncs,
      Watermarks watermarks,
      Overwrites overwrites,
      Compactions compactions,
      QueueState state) {
    this.file = file;
    this.fsyncs = fsyncs;
    this.watermarks = watermarks;
    this.overwrites = overwrites;
    this.compactions = compactions;
    this.state = state;
    this.synced = file.header().spec().durability() == Durability.SYNCED;
    this.openedWithRecords = file.lastSerial() > 0;
  }

  void write(List<DiskAction> batch, ByteBuffer scratch) throws IOException {
    Writing writing = new Writing(scratch);
    for (DiskAction action : batch) {
      writing.carryOut(action);
    }
    writing.end();
    reportDone();
  }

  /** Executes one batch of actions. */
  private final class Writing {
    private final ByteBuffer scratch;
    private ChunkFile.@Nullable Appender appender;
    private final List<Group> made = new ArrayList<>(2);
    private Group group = new Group();

    Writing(ByteBuffer scratch) {
      this.scratch = scratch;
    }

    void carryOut(DiskAction action) throws IOException {
      switch (action) {
        case Append append -> {
          // A sealed chunk is read by its seal. Losing the seal, or an append before it, would also
          // make the bytes unreadable that were synced earlier.
          boolean durableSeal =
              append.mutation().seals()
                  && (append.force() || mayHaveSyncedBytes(append.mutation()));
          begin(append.id(), append.force() || durableSeal);
          group.needsData |= append.force() || durableSeal;
          group.streams |= append.mutation().payloadBytes() > ChunkFile.SMALL_PAYLOAD;
          overwrites.expectMore(append.mutation().payloadBytes() > 0 && !append.mutation().seals());
          if (append.mutation().kind() == MutationKind.VERSION_START) {
            watermarks.promise(append.mutation().version());
          }
          appender().add(append.mutation(), isSyncExpected(append.mutation()));
        }
        case StorePromise promise -> {
          begin(promise.id(), /* force= */ true);
          overwrites.expectMore(false);
          watermarks.promise(promise.version());
          file.promise(promise.version(), appender());
        }
        case StoreStanding standing -> {
          begin(standing.id(), /* force= */ true);
          file.stand(standing.certainty(), standing.learner(), appender());
        }
        case Commit commit -> {
          begin(commit.id(), /* force= */ false);
          flush();
          var _ = file.commit(commit.serial(), scratch);
        }
        case Cut cut -> {
          begin(cut.id(), /* force= */ false);
          flush();
          file.syncDirectory();
          file.cut(cut.serial(), cut.lengthBytes());
          watermarks.cut(cut.serial());
          overwrites.expectMore(false);
          fsyncs.explicit.dataChanged();
        }
        case ComputeChecksum compute -> {
          begin(compute.id(), /* force= */ false);
          flush();
          int checksum = file.checksum(compute.serial(), scratch);
          group.events.add(new ReplicaEvent.Checksummed(compute.id(), checksum));
        }
        case ReadBack read -> {
          begin(read.id(), /* force= */ false);
          flush();
          group.events.add(
              new ReplicaEvent.RecordsRead(
                  read.id(), file.readBack(read.fromSerial(), read.maxBytes())));
        }
        case Compact compact -> {
          begin(compact.id(), /* force= */ false);
          flush();
          compactions.compact(compact.snapshot(), scratch);
        }
      }
    }

    /**
     * Adds an action to the current group. One that needs an fsync starts a new group, so that
     * earlier actions that need none do not wait for it.
     */
    private void begin(long id, boolean force) {
      if (force && !group.forced && group.throughId > 0) {
        made.add(group);
        group = new Group();
      }
      group.throughId = id;
      group.forced |= force;
    }

    private ChunkFile.Appender appender() throws IOException {
      if (appender == null) {
        watermarks.writeIfDue();
        appender = file.new Appender(scratch, fsyncs.writeBack);
        fsyncs.dirty = true;
      }
      return appender;
    }

    private void flush() throws IOException {
      ChunkFile.Appender open = appender;
      if (open != null) {
        open.flush();
        if (open.wroteData()) {
          fsyncs.dataChanged();
        }
        appender = null;
      }
    }

    void end() throws IOException {
      flush();
      made.add(group);
      for (Group each : made) {
        groups.add(each);
        if (each.forced) {
          force(each);
        } else if (each.streams) {
          each.held = fsyncs.awaitsFlush(() -> resume(each));
        }
      }
    }
  }

  private boolean isSyncExpected(Mutation mutation) {
    return (mutation.forced() && !mutation.seals())
        || fsyncs.explicit.expectedAfter(mutation.serial());
  }

  /**
   * Sync requests are not stored. Only a replica that has stayed in memory since the chunk was
   * created, in its first version, knows that there was none.
   */
  private boolean mayHaveSyncedBytes(Mutation seal) {
    return fsyncs.explicit.wasRequested() || openedWithRecords || seal.version() > 1;
  }

  private void force(Group group) throws IOException {
    file.syncDirectory();
    boolean withData = synced && fsyncs.dataUnforced;
    withData |= group.needsData && fsyncs.dataUnforced;
    Extent extent = watermarks.extent(withData || (synced && fsyncs.dataForces == 0));
    group.forcesLeft = withData ? 2 : 1;
    if (withData) {
      fsyncs.dataUnforced = false;
      fsyncs.dataForces++;
      fsyncs.force(
          file.data(),
          () -> {
            fsyncs.dataForces--;
            forced(group, extent);
          });
    }
    fsyncs.force(file.journal().file(), () -> forced(group, extent));
  }

  private void forced(Group group, Extent extent) {
    group.forcesLeft--;
    if (group.forcesLeft == 0) {
      watermarks.forced(extent);
      reportDone();
      watermarks.schedule();
    }
  }

  private void resume(Group group) {
    group.held = false;
    reportDone();
  }

  private void reportDone() {
    while (!groups.isEmpty() && groups.peek().forcesLeft == 0 && !groups.peek().held) {
      Group done = groups.remove();
      done.events.forEach(state::report);
      state.report(new ReplicaEvent.DiskDone(done.throughId));
    }
  }
}
