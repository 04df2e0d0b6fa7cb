package io.leasefs.master;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.master.log.ratis.Backups;
import io.leasefs.master.log.ratis.Founding;
import io.leasefs.master.log.ratis.GroupRestore;
import io.leasefs.master.log.ratis.LogDirectory;
import io.leasefs.master.log.ratis.RatisSettings;
import io.leasefs.server.admin.UsedChunkServers;
import io.leasefs.server.config.Config;
import io.leasefs.server.start.ClusterFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Applies the settings that say whether a master's log may be new, or comes from a restore. */
record LogOrigin(Config config, RatisSettings raft, ClusterFile clusterFile) {
  /** Refuses a single master that would begin a second cluster. Changes nothing on disk. */
  void requireExpectedLog() {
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

  /** Needs exclusive use of the directory. In a group, it may wait for the other masters. */
  void restoreIfAsked() throws IOException {
    Optional<Path> backup = backup();
    Optional<Long> restorer = config.find(MasterConfig.RESTORE_MASTER);
    if (restorer.isEmpty() && backup.isPresent()) {
      Backups.restore(backup.get(), raft.self(), raft.folder());
    } else if (!restorer.equals(Optional.of(config.get(MasterConfig.ID)))) {
      GroupRestore.finish(raft.folder());
    } else if (backup.isPresent()) {
      GroupRestore.fromFile(raft, backup.get());
    } else {
      GroupRestore.fromOwnLog(raft);
    }
  }

  Founding founding() {
    return new Founding(
        clusterFile.evidence(),
        config.find(MasterConfig.RESTORE_MASTER).isPresent(),
        () ->
            UsedChunkServers.find(
                config.find(MasterConfig.NEW_CLUSTER_ASK).orElse(List.of()), raft.tls()));
  }

  private Optional<Path> backup() {
    return config.find(MasterConfig.RESTORE).map(Path::of);
  }
}
