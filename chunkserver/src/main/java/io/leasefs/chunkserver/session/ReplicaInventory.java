package io.leasefs.chunkserver.session;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import java.util.List;

/** Lists the replicas on all disks of this server, for a full report. */
public interface ReplicaInventory {
  /**
   * Returns the replicas (open, sealed and unreadable) with the lowest handles above {@code
   * afterHandle}, ascending; fewer than {@code limit} only if there are no more. Runs on the
   * heartbeat thread and must not wait for a disk. A change must be visible here before it is
   * announced as {@link HeartbeatUpdate}, because a page supersedes earlier updates.
   */
  List<ReplicaReport> reports(long afterHandle, int limit);
}
