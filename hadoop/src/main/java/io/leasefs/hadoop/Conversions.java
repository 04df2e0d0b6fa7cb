package io.leasefs.hadoop;

import io.leasefs.client.ChunkLocation;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.MasterApi.Greeting;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.Quota;
import java.io.IOException;
import java.util.Iterator;
import java.util.function.Function;
import org.apache.hadoop.fs.BlockLocation;
import org.apache.hadoop.fs.CompositeCrcFileChecksum;
import org.apache.hadoop.fs.ContentSummary;
import org.apache.hadoop.fs.FileChecksum;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FsServerDefaults;
import org.apache.hadoop.fs.FsStatus;
import org.apache.hadoop.fs.RemoteIterator;
import org.apache.hadoop.fs.permission.FsAction;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.util.DataChecksum;

/** Converts the client's results into Hadoop's types. */
final class Conversions {
  /**
   * HDFS's value. Hadoop requires block sizes to be multiples of it, and DistCp passes it to the
   * target. A composite CRC does not depend on it.
   */
  private static final int BYTES_PER_CHECKSUM = 512;

  private static final int WRITE_PACKET_BYTES = 1 << 20;
  private static final int BUFFER_BYTES = 64 << 10;

  private Conversions() {}

  static BlockLocation blockLocation(ChunkLocation chunk) {
    return new BlockLocation(
        perReplica(chunk, replica -> replica.address().toString()),
        perReplica(chunk, replica -> replica.address().host()),
        perReplica(chunk, Conversions::topologyPath),
        chunk.offset(),
        chunk.length());
  }

  private static String[] perReplica(ChunkLocation chunk, Function<Location, String> field) {
    return chunk.replicas().stream().map(field).toArray(String[]::new);
  }

  private static String topologyPath(Location replica) {
    String rack = replica.rack().isEmpty() ? "default-rack" : replica.rack();
    return (rack.startsWith("/") ? "" : "/") + rack + "/" + replica.address();
  }

  static FileChecksum checksum(int crc32c) {
    return new CompositeCrcFileChecksum(crc32c, DataChecksum.Type.CRC32C, BYTES_PER_CHECKSUM);
  }

  static FsServerDefaults serverDefaults(Greeting cluster) {
    return new FsServerDefaults(
        cluster.chunkBytes(),
        BYTES_PER_CHECKSUM,
        WRITE_PACKET_BYTES,
        (short) cluster.replication(),
        BUFFER_BYTES,
        false,
        0,
        DataChecksum.Type.CRC32C,
        "");
  }

  static FsStatus capacity(ClusterStatus cluster) {
    return new FsStatus(
        cluster.totalBytes(), cluster.usedBytes(), cluster.totalBytes() - cluster.usedBytes());
  }

  /**
   * Hadoop's quotas count the directory itself and every replica; those of LeaseFS do not. They are
   * converted so that the remainder is right at the given replication.
   */
  static ContentSummary contentSummary(Usage usage, Quota quota, int replication) {
    long freeBytes =
        Math.min(
            quota.maxBytes() - usage.lengthBytes(),
            (Long.MAX_VALUE - usage.storedBytes()) / replication);
    long space = Math.max(0, usage.storedBytes() + freeBytes * replication);
    return new ContentSummary.Builder()
        .quota(quota.maxFiles() == Quota.UNLIMITED ? -1 : quota.maxFiles() + 1)
        .spaceQuota(quota.maxBytes() == Quota.UNLIMITED ? -1 : space)
        .length(usage.lengthBytes())
        .fileCount(usage.files())
        .directoryCount(usage.folders())
        .spaceConsumed(usage.storedBytes())
        .build();
  }

  /** Adapts a listing, whose later pages may fail to load. */
  static <T> RemoteIterator<FileStatus> listing(
      Iterator<T> entries, Function<T, FileStatus> convert) {
    return new RemoteIterator<>() {
      @Override
      public boolean hasNext() throws IOException {
        return Failures.call(entries::hasNext);
      }

      @Override
      public FileStatus next() throws IOException {
        return Failures.call(() -> convert.apply(entries.next()));
      }
    };
  }

  /** The bits of {@link io.leasefs.common.model.FileMode} for one class of users. */
  static int bits(FsAction action) {
    return new FsPermission(FsAction.NONE, FsAction.NONE, action).toShort();
  }
}
