package io.leasefs.chunkserver.store.directory;

import io.leasefs.chunkserver.pack.PackStore;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Lineage;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a data directory's {@link DiskState} up to date: its incarnation, whether it has seen a
 * power cut, and the replicas that must not be trusted. Thread-safe; writes block on the disk.
 */
public final class DiskRecord {
  private static final Logger LOG = LoggerFactory.getLogger(DiskRecord.class);

  private final Disk disk;
  private final String bootId;
  private final boolean powerCut;
  private volatile DiskState state;

  /** Failed replicas for which no marker file could be created. */
  private final Set<ChunkHandle> unmarked = new TreeSet<>();

  /**
   * Replicas whose recovery from a power cut has been postponed. While there are any, the old boot
   * id is kept, so that the next start also treats it as a power cut.
   */
  private final Set<ChunkHandle> unsettled = new TreeSet<>();

  /**
   * Whether a transient error postponed the check of a replica that an older release marked as
   * failed; see {@link DiskState#legacyMarks}.
   */
  private boolean legacyMarksLeft;

  private boolean outdated;

  /** Reads the state file, or generates the id of a new directory. Writes nothing. */
  public DiskRecord(Disk disk, String bootId, RandomSource random) throws IOException {
    Optional<DiskState> found = DiskState.read(disk);
    if (found.isEmpty() && hasChunks(disk)) {
      throw new LeaseFsException(
          ErrorCode.CORRUPT, "there are chunks, but no file '" + DiskState.NAME + "'");
    }
    this.disk = disk;
    this.bootId = bootId;
    this.state =
        found.orElseGet(() ->
            new DiskState(
                randomId(random),
                0,
                Lineage.UNKNOWN,
                bootId,
                /* clean= */ true,
                List.of(),
                /* legacyMarks= */ false));
    this.powerCut = !state.boot().equals(bootId) && !state.clean();
    unmarked.addAll(state.failed());
  }

  /** Empty directories do not count: an interrupted first start leaves them. */
  private static boolean hasChunks(Disk disk) throws IOException {
    for (String directory : disk.list(ChunkNames.ROOT)) {
      if (!disk.list(ChunkNames.ROOT + "/" + directory).isEmpty()) {
        return true;
      }
    }
    return PackStore.existsOn(disk);
  }

  private static DiskId randomId(RandomSource random) {
    return new DiskId(
        String.format(Locale.ROOT, "%016x%016x", random.nextLong(), random.nextLong()));
  }

  public DiskState state() {
    return state;
  }

  /** Whether the machine has restarted since the last start, without a clean stop in between. */
  public boolean powerCut() {
    return powerCut;
  }

  public Incarnation incarnation() {
    DiskState now = state;
    return new Incarnation(now.incarnation(), now.lineage());
  }

  public synchronized void write(Incarnation incarnation, boolean clean) throws IOException {
    boolean settled = unsettled.isEmpty();
    DiskState next =
        new DiskState(
            state.id(),
            incarnation.number(),
            incarnation.lineage(),
            settled ? bootId : state.boot(),
            clean && settled,
            List.copyOf(unmarked),
            legacyMarksLeft);
    next.write(disk);
    state = next;
    outdated = false;
  }

  public synchronized void write(boolean clean) throws IOException {
    write(incarnation(), clean);
  }

  /**
   * Writes the state file if its list of failed replicas has changed. A failure is retried by the
   * next call.
   */
  public synchronized void writeIfOutdated() {
    try {
      if (outdated) {
        write(/* clean= */ false);
      }
    } catch (IOException e) {
      LOG.error(
          "failed replicas cannot be recorded; a restart would trust them chunks={} error={}",
          unmarked,
          e.getMessage());
    }
  }

  /**
   * Marks a replica as failed with a marker file. If that cannot be created, the next write of the
   * state file lists the replica.
   */
  public void distrust(ChunkHandle handle) {
    try {
      new ChunkNames(handle).markFailed(disk);
    } catch (IOException e) {
      LOG.error("chunk cannot be marked as failed chunk={} error={}", handle, e.getMessage());
      synchronized (this) {
        unmarked.add(handle);
        outdated = true;
      }
    }
  }

  public void markFailedNow(ChunkHandle handle) {
    distrust(handle);
    writeIfOutdated();
  }

  public synchronized boolean listsAsFailed(ChunkHandle handle) {
    return unmarked.contains(handle);
  }

  /**
   * Removes deleted or verified replicas from the list of failed ones. The next write stores that.
   */
  public synchronized void dropMarks(Predicate<ChunkHandle> which) {
    outdated |= unmarked.removeIf(which);
  }

  public synchronized void keepLegacyMarks() {
    legacyMarksLeft = state.legacyMarks();
  }

  /**
   * From now on, open replicas that an older release marked as failed are no longer verified and
   * returned to service.
   */
  public synchronized void endLegacyMarks() throws IOException {
    if (state.legacyMarks()) {
      legacyMarksLeft = false;
      write(/* clean= */ false);
    }
  }

  public synchronized void recoveryPostponed(ChunkHandle handle) {
    if (powerCut) {
      unsettled.add(handle);
    }
  }

  public synchronized boolean isUnsettled(ChunkHandle handle) {
    return unsettled.contains(handle);
  }

  /** Records that a replica whose recovery was postponed has been recovered or deleted. */
  public synchronized void settled(ChunkHandle handle) {
    outdated |= unsettled.remove(handle) && unsettled.isEmpty();
    writeIfOutdated();
  }
}
