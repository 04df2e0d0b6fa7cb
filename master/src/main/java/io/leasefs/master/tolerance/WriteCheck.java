package io.leasefs.master.tolerance;

import io.leasefs.common.model.ServerId;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.ServerView;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether enough servers remain for writing while some are stopped. A cluster that needs
 * all its servers for a write passes, because none of them could ever be restarted otherwise.
 */
final class WriteCheck {
  private final int defaultReplication;
  private final int clusterSize;
  private final int writableNow;
  private final List<ServerId> remaining;

  WriteCheck(
      ControlSettings settings, ServerView servers, ReplicaPlacer placer, Set<ServerId> stopping) {
    defaultReplication = settings.replication();
    List<ServerId> standIns = placer.standIns(defaultReplication, settings.chunkBytes());
    List<ServerId> writable = new ArrayList<>(placer.writable(settings.chunkBytes()));
    writable.addAll(standIns);
    clusterSize = servers.where(status -> !status.isDraining()).size() + standIns.size();
    writableNow = writable.size();
    remaining = writable.stream().filter(server -> !stopping.contains(server)).toList();
  }

  /** Whether enough servers remain for a file with any replication factor. */
  boolean allowsEveryFile() {
    return remaining.size() >= ControlSettings.minReplicas(Integer.MAX_VALUE);
  }

  /** Says why new files could not be written, unless they cannot be written now either. */
  Optional<String> obstacleToNewFiles() {
    int needed = ControlSettings.minReplicas(defaultReplication);
    if (writableNow < needed || isEnough(remaining.size(), needed)) {
      return Optional.empty();
    }
    return Optional.of(
        "new files could not be written, because "
            + (remaining.isEmpty() ? "no chunkserver" : "only " + remaining.getFirst())
            + " would be reachable and have room");
  }

  /**
   * Whether an open chunk can get a new configuration, which its readers and writers wait for.
   *
   * @param holders the servers with a replica that keep running
   */
  boolean canReconfigure(List<ServerId> holders, int replication) {
    Set<ServerId> possible = new HashSet<>(remaining);
    possible.addAll(holders);
    return isEnough(possible.size(), ControlSettings.minReplicas(replication));
  }

  private boolean isEnough(int servers, int needed) {
    return servers >= needed || clusterSize <= needed;
  }
}
