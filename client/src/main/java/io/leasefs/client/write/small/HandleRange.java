package io.leasefs.client.write.small;

import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SmallFiles.Chunk;
import io.leasefs.common.api.SmallFiles.Reservation;
import io.leasefs.common.api.SmallFiles.Target;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.FileId;
import java.util.List;
import java.util.function.Consumer;

/**
 * Hands out each handle of a reservation once, and releases the reservation when it is retired and
 * none is in use.
 */
final class HandleRange {
  /** Limits how much data goes to one set of servers. */
  private static final long MAX_BYTES = 32L << 20;

  /**
   * What a chunk above {@link SmallFiles#MAX_FILE_BYTES} counts as. Such chunks can be erasure
   * coded, and a stripe needs its chunks on different servers.
   */
  private static final long LARGE_CHUNK_BYTES = MAX_BYTES / 4;

  private final Reservation reservation;
  private final Consumer<Reservation> release;
  private int taken;
  private int inUse;
  private long bytes;
  private boolean retired;
  private boolean released;

  HandleRange(Reservation reservation, Consumer<Reservation> release) {
    this.reservation = reservation;
    this.release = release;
  }

  List<Target> targets() {
    return reservation.targets();
  }

  boolean canChain() {
    return targets().size() > 1;
  }

  int taken() {
    return taken;
  }

  boolean isRetired() {
    return retired;
  }

  /** Gives the upload the next handle, which is in use until {@link #done}. */
  Chunk take(Upload upload) {
    ChunkHandle handle = new ChunkHandle(reservation.firstChunk().value() + taken);
    FileId file = upload.file().orElse(new FileId(reservation.firstFile().value() + taken));
    taken++;
    inUse++;
    bytes += upload.isLarge() ? LARGE_CHUNK_BYTES : upload.content().remaining();
    retired = taken == reservation.count() || bytes >= MAX_BYTES;
    return new Chunk(
        new ChunkSpec(handle, file, upload.chunkBytes(), upload.durability(), upload.origin()),
        upload.checksum(),
        upload.content(),
        upload.needsSync());
  }

  /** This many handles have been committed or given up. */
  void done(int handles) {
    inUse -= handles;
    releaseIfUnused();
  }

  /** Stops handing out handles. */
  void retire() {
    retired = true;
    releaseIfUnused();
  }

  /** The session is ending, and the reservation with it. */
  void abandon() {
    retired = true;
    released = true;
  }

  private void releaseIfUnused() {
    if (retired && inUse == 0 && !released) {
      released = true;
      release.accept(reservation);
    }
  }
}
