package io.leasefs.master;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.ratis.Founding;
import io.leasefs.master.log.ratis.LogDirectory;
import io.leasefs.master.log.ratis.RatisSettings;
import io.leasefs.server.admin.UsedChunkServers;
import io.leasefs.server.config.Config;
import io.leasefs.server.start.ClusterFile;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies the settings that say whether a master's log may be new, or comes from a restore. */
record LogOrigin(Config config, RatisSettings raft, ClusterFile clusterFile) {
  private static final Logger logger = LoggerFactory.getLogger(LogOrigin.class);

  /** Refuses a master that lacks a log and cannot get the expected one. Changes nothing on disk. */
  void requireExpectedLog() {
    if (restorer().isEmpty()) {
      config.find(MasterConfig.RESTORE_MASTER).ifPresent(this::reportUnusableRestorer);
    }
    if (raft.peers().size() > 1 || backup().isPresent()) {
      return;
    }
    Optional<String> evidence = clusterFile.evidence();
    if (evidence.isPresent() && !LogDirectory.hasLog(raft.folder())) {
      throw invalid(
          raft.folder() + " holds no log, but " + evidence.get(),
          "mount the disk, correct the setting 'data', or restore a backup; to begin a new cluster, delete that file");
    }
  }

  /** Whether 'restore.master' is set, even to a master that cannot restore. */
  boolean namesRestorer() {
    return config.find(MasterConfig.RESTORE_MASTER).isPresent();
  }

  boolean isRestorer() {
    return restorer().equals(Optional.of(raft.self()));
  }

  Founding founding() {
    return new Founding(
        clusterFile.evidence(),
        restorer().isPresent(),
        () ->
            UsedChunkServers.find(
                config.find(MasterConfig.NEW_CLUSTER_ASK).orElse(List.of()), raft.tls()));
  }

  /** Empty also if the named master is not in the group, or is alone and has no backup. */
  private Optional<ServerId> restorer() {
    return config
        .find(MasterConfig.RESTORE_MASTER)
        .map(MasterConfig::name)
        .filter(name -> raft.peers().containsKey(name))
        .filter(_ -> raft.peers().size() > 1 || backup().isPresent());
  }

  /** The setting may be left from a restore, after which masters were removed. */
  private void reportUnusableRestorer(long number) {
    if (!LogDirectory.hasLog(raft.folder())) {
      throw invalid(
          "--restore-master " + number + " is not one of several masters in --peers",
          "remove it, or name a master of the group; a single master needs only --restore");
    }
    logger.warn(
        "not restoring; remove the setting 'restore.master', which is not one of several masters in 'peers' value={}",
        number);
  }

  Optional<String> backup() {
    return config.find(MasterConfig.RESTORE);
  }
}
