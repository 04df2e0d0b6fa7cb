package io.leasefs.common.api;

import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Administration of the Raft group of masters. Every call is safe to repeat. */
public interface MastersApi {
  /** How long a master may take to copy or checkpoint all metadata. */
  long COPY_WAIT_NANOS = 600_000_000_000L;

  /** How a NOT_LEADER message begins when too few masters are up to elect a leader. */
  String NO_QUORUM = "no quorum";

  /** The masters by name, as seen by the one that answers. Needs neither leader nor quorum. */
  CompletableFuture<List<MasterStatus>> list();

  /** Copies the metadata to a running master, then gives it a vote. */
  CompletableFuture<Void> add(ServerId master, ServerAddress raftAddress);

  /** Removes a master, which then exits. Refused if the remaining ones would have no quorum. */
  CompletableFuture<Void> remove(ServerId master);

  /** Makes a master the leader. */
  CompletableFuture<Void> transferLeader(ServerId master);

  /** Writes a checkpoint that contains every change acknowledged before this call. */
  CompletableFuture<Backup> createBackup();

  /** Reads a part of a backup. Fails with NOT_FOUND once newer checkpoints have replaced it. */
  CompletableFuture<ByteBuffer> readBackup(Backup backup, long offset);

  /** A master's part in the group. */
  enum MasterState {
    LEADER,
    FOLLOWER,
    /** Running, but without a vote. */
    JOINING,
    UNREACHABLE
  }

  /**
   * One master.
   *
   * @param address where clients reach it; empty until it has answered
   * @param lagEntries how many log entries it is behind the most advanced master
   * @param silentNanos the time since its last answer
   * @param stuck whether it is a follower that is behind the leader and applies nothing
   */
  record MasterStatus(
      ServerId id,
      MasterState state,
      Optional<ServerAddress> address,
      Optional<ServerAddress> adminAddress,
      ServerAddress raftAddress,
      long term,
      long appliedIndex,
      long lagEntries,
      long silentNanos,
      Release release,
      boolean stuck,
      BackupStatus backups,
      Vitals vitals) {

    /** Whether it is reachable, has a vote and is not stuck. */
    public boolean isUp() {
      return state == MasterState.LEADER || (state == MasterState.FOLLOWER && !stuck);
    }
  }

  /**
   * The scheduled backups of one master.
   *
   * @param intervalMillis zero without a schedule
   * @param newestMillis when its newest intact backup was taken, in Unix time; zero if it has none
   * @param failure why the last attempt failed; otherwise empty
   */
  record BackupStatus(long intervalMillis, long newestMillis, String failure) {

    public static final BackupStatus NONE = new BackupStatus(0, 0, "");

    /** Whether a whole interval has been missed. */
    public boolean isOverdue(long wallMillis) {
      return intervalMillis > 0 && wallMillis - newestMillis > 2 * intervalMillis;
    }
  }

  /**
   * The space on the disk of a master's log, the elections that the master has seen, and whether it
   * fails to write its event file.
   */
  record Vitals(long freeBytes, long totalBytes, int electionsLastHour, boolean eventsFailing) {
    public static final Vitals UNKNOWN = new Vitals(0, 0, 0, false);

    /** Whether less than a twentieth of the disk is free, and also less than 1 GiB. */
    public boolean isDiskAlmostFull() {
      return freeBytes < Math.min(totalBytes / 20, 1L << 30);
    }
  }

  /** A checkpoint and its position in the log. A backup file is the header, then the checkpoint. */
  record Backup(long term, long index, long length, int crc32c) {
    public static final int HEADER_BYTES = 40;
    private static final byte[] MAGIC = "LEASEFSB".getBytes(StandardCharsets.US_ASCII);

    /** The first bytes of a backup file. */
    public byte[] header() {
      ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
      header.put(MAGIC).putLong(term).putLong(index).putLong(length).putInt(crc32c);
      return header.putInt(Crc32c.of(header.slice(0, header.position()))).array();
    }

    /** Empty unless the bytes are an intact header. */
    public static Optional<Backup> fromHeader(byte[] header) {
      if (header.length != HEADER_BYTES) {
        return Optional.empty();
      }
      ByteBuffer in = ByteBuffer.wrap(header).position(MAGIC.length);
      return Optional.of(new Backup(in.getLong(), in.getLong(), in.getLong(), in.getInt()))
          .filter(backup -> Arrays.equals(backup.header(), header));
    }
  }
}
