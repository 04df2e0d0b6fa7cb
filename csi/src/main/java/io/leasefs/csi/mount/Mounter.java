package io.leasefs.csi.mount;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.csi.volume.KeyedLocks;
import io.leasefs.csi.volume.RefusedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives each volume of a node one FUSE session, and each of its pods a bind mount. Every method
 * blocks, is thread-safe, and may be repeated.
 *
 * <p>A bind mount is recorded before it is made and forgotten after it is removed, so that a
 * restarted mounter finds them all. A dead one stays until it can be replaced, because a container
 * that started without it would write to the node's disk.
 *
 * <p>A session cannot change its options, and a running container cannot change its session. New
 * options therefore get a new session, and the replaced one stays until its pods are gone. So does
 * an evicted session: the pods that the eviction was meant to stop must not get a new one.
 *
 * <p>No mounted path is ever accessed: that would fail if its session is dead, and block during an
 * outage.
 */
public final class Mounter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Mounter.class);
  private static final int MAX_REPLACED_PER_VOLUME = 3;

  private final StagedTable table;
  private final HostMounts host;
  private final int maxVolumes;
  private final KeyedLocks locks = new KeyedLocks();
  private final Map<String, HostMounts.FuseMount> sessions = new ConcurrentHashMap<>();

  /** The volumes whose targets may still belong to an earlier session. */
  private final Set<String> stale = ConcurrentHashMap.newKeySet();

  private final Set<Replaced> replaced = ConcurrentHashMap.newKeySet();

  /** A session with earlier options, and the targets whose containers may still use it. */
  private record Replaced(
      String id, HostMounts.FuseMount session, Optional<String> device, Set<String> targets) {}

  public Mounter(StagedTable table, HostMounts host, int maxVolumes) {
    this.table = table;
    this.host = host;
    this.maxVolumes = maxVolumes;
  }

  public int maxVolumes() {
    return maxVolumes;
  }

  /** Mounts a directory of the cluster at the staging path. */
  public void stage(String id, FilePath directory, Path staging, MountFlags flags)
      throws IOException {
    try (var _ = locks.lock(id)) {
      Optional<StagedVolume> known = table.find(id);
      var wanted =
          new StagedVolume(
              id,
              directory.text(),
              staging.toString(),
              flags,
              known.map(StagedVolume::targets).orElse(Map.of()));
      if (known.isEmpty()) {
        stageNew(wanted);
      } else if (known.get().withFlags(flags).equals(wanted)) {
        serve(changeFlags(known.get(), flags));
      } else {
        throw conflict(staging, id + " is staged with another path");
      }
    }
  }

  private void stageNew(StagedVolume volume) throws IOException {
    synchronized (this) {
      requireUnused(volume.stagingPath());
      if (table.all().size() >= maxVolumes) {
        throw new LeaseFsException(
            ErrorCode.NO_SPACE,
            "this node has its maximum of " + maxVolumes + " volumes",
            "give the mounter more memory");
      }
      table.put(volume);
    }
    try {
      serve(volume);
    } catch (IOException | RuntimeException failure) {
      // The kubelet does not unstage a volume that was refused.
      table.remove(volume.id());
      throw failure;
    }
  }

  /**
   * Makes a staged volume appear at the target, which is created.
   *
   * @param volumeFlags the present options, which may have changed since the volume was staged
   * @param readOnly whether this pod may only read, whatever the options are
   */
  public void publish(
      String id, Path staging, Path target, MountFlags volumeFlags, boolean readOnly)
      throws IOException {
    MountFlags flags = readOnly ? volumeFlags.asReadOnly() : volumeFlags;
    try (var _ = locks.lock(id)) {
      StagedVolume volume =
          table
              .find(id)
              .filter(one -> one.stagingPath().equals(staging))
              .orElseThrow(() -> outOfOrder(id + " is not staged at " + staging));
      MountFlags known = volume.targets().get(target.toString());
      if (known == null) {
        requireUnused(target);
      }
      volume = changeFlags(volume, volumeFlags);
      serve(volume);
      if (!exists(target)) {
        Files.createDirectory(target);
      }
      if (known != null && !known.equals(flags)) {
        host.bind(staging, target, flags);
      }
      table.put(volume.with(target, flags));
      bind(volume, target, flags);
    }
  }

  /** Flushes the volume, and only then removes the target. */
  public void unpublish(String id, Path target) throws IOException {
    try (var _ = locks.lock(id)) {
      Optional<StagedVolume> volume =
          table.find(id).filter(one -> one.targets().containsKey(target.toString()));
      if (volume.isEmpty() && isUsed(target)) {
        return;
      }
      HostMounts.FuseMount session = sessions.get(id);
      if (volume.isPresent() && session != null) {
        session.flush();
      }
      for (Replaced old : replacedOf(id)) {
        if (old.targets().contains(target.toString())) {
          old.session().flush();
        }
      }
      host.detach(target);
      if (exists(target)) {
        Files.delete(target);
      }
      if (volume.isPresent()) {
        table.put(volume.get().without(target));
        LOG.info("unpublished volume={} target={}", id, target);
        endUnusedSessions(id);
      }
    }
  }

  /** Ends the volume's session, unless a pod still has it. */
  public void unstage(String id, Path staging) throws IOException {
    try (var _ = locks.lock(id)) {
      Optional<StagedVolume> volume =
          table.find(id).filter(one -> one.stagingPath().equals(staging));
      if (volume.isPresent()) {
        for (String target : volume.get().targets().keySet()) {
          if (host.deviceAt(Path.of(target)).isPresent()) {
            throw outOfOrder(id + " is still published at " + target);
          }
        }
        forget(id);
      }
      if (!isUsed(staging)) {
        host.detach(staging);
      }
    }
  }

  /** Returns the directory of the cluster, if the volume is staged or published at the path. */
  public Optional<String> directoryAt(String id, Path path) {
    return table.find(id).filter(volume -> volume.uses(path)).map(StagedVolume::directory);
  }

  /** Mounts the volumes whose session has ended. Failures are logged, and left to the next call. */
  public void remount() {
    for (StagedVolume listed : table.all()) {
      String id = listed.id();
      if (!isServed(id) || stale.contains(id)) {
        try (var _ = locks.lock(id)) {
          Optional<StagedVolume> volume = table.find(id);
          if (volume.isPresent()) {
            remount(volume.get());
          }
        } catch (IOException | RuntimeException failure) {
          LOG.warn("cannot remount volume={} error={}", id, failure.getMessage());
        }
      }
    }
  }

  private void remount(StagedVolume volume) throws IOException {
    if (!exists(volume.stagingPath())) {
      forget(volume.id());
      return;
    }
    serve(volume);
    for (Map.Entry<String, MountFlags> target : volume.targets().entrySet()) {
      Path path = Path.of(target.getKey());
      if (isReplaced(volume.id(), host.deviceAt(path))) {
        // Binding again would fail a container that starts at that moment.
        detachDeadSubPaths(volume, path);
      } else if (exists(path)) {
        bind(volume, path, target.getValue());
      }
    }
    stale.remove(volume.id());
  }

  /** Flushes and ends all sessions in parallel. The table stays for the next mounter. */
  @Override
  public void close() {
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (String id : sessions.keySet()) {
        threads.execute(() -> logLoss(id, () -> end(id)));
      }
      for (Replaced old : replaced) {
        threads.execute(() -> end(old));
      }
    }
  }

  /** Records the options, and frees the staging path if the next pod needs another session. */
  private StagedVolume changeFlags(StagedVolume volume, MountFlags flags) throws IOException {
    String id = volume.id();
    HostMounts.FuseMount session = sessions.get(id);
    if (session != null
        && session.isServed()
        && (session.isUnusable() || !volume.flags().sharesSessionWith(flags))) {
      if (replacedOf(id).size() >= MAX_REPLACED_PER_VOLUME) {
        throw outOfOrder(
            id
                + " is in use with too many earlier mount options, or was evicted too often; delete its oldest pods on this node");
      }
      Optional<String> device = host.deviceAt(volume.stagingPath());
      session.unmount();
      replaced.add(new Replaced(id, session, device, volume.targets().keySet()));
      sessions.remove(id);
      endUnusedSessions(id);
    }
    if (volume.flags().equals(flags)) {
      return volume;
    }
    StagedVolume changed = volume.withFlags(flags);
    table.put(changed);
    LOG.info("changed options volume={} options={}", id, flags);
    return changed;
  }

  private void serve(StagedVolume volume) throws IOException {
    String id = volume.id();
    Path staging = volume.stagingPath();
    if (isServed(id)) {
      return;
    }
    end(id);
    host.detach(staging);
    sessions.put(id, host.open(volume.directory(), staging, volume.flags()));
    stale.add(id);
    LOG.info("mounted volume={} directory={}", id, volume.directory());
  }

  private void bind(StagedVolume volume, Path target, MountFlags flags) throws IOException {
    Optional<String> device = host.deviceAt(target);
    if (device.isEmpty() || !device.equals(host.deviceAt(volume.stagingPath()))) {
      host.bind(volume.stagingPath(), target, flags);
      LOG.info("published volume={} target={}", volume.id(), target);
    }
    detachDeadSubPaths(volume, target);
  }

  /**
   * The kubelet fails at a dead subPath mount, but makes a missing one before it starts a
   * container. Mounting it here would mean resolving a path in which a pod can place symbolic
   * links.
   */
  private void detachDeadSubPaths(StagedVolume volume, Path target) throws IOException {
    for (Path subPath : SubPaths.of(target)) {
      Optional<String> device = host.deviceAt(subPath);
      if (device.isPresent()
          && host.deviceAt(target).filter(live -> !live.equals(device.get())).isPresent()
          && !isReplaced(volume.id(), device)) {
        host.detach(subPath);
        LOG.info("removed a dead subPath mount volume={} path={}", volume.id(), subPath);
      }
    }
  }

  private void forget(String id) throws IOException {
    table.remove(id);
    stale.remove(id);
    endUnusedSessions(id);
    end(id);
  }

  private boolean isReplaced(String id, Optional<String> device) {
    return device.isPresent()
        && replacedOf(id).stream().anyMatch(old -> old.device().equals(device));
  }

  private List<Replaced> replacedOf(String id) {
    return replaced.stream().filter(old -> old.id().equals(id)).toList();
  }

  private void endUnusedSessions(String id) {
    Set<String> targets = table.find(id).map(one -> one.targets().keySet()).orElse(Set.of());
    for (Replaced old : replacedOf(id)) {
      if (Collections.disjoint(old.targets(), targets)) {
        end(old);
      }
    }
  }

  private static void logLoss(String id, Runnable closing) {
    try {
      closing.run();
    } catch (LeaseFsException lost) {
      LOG.error("cannot flush volume={} error={}", id, lost.getMessage());
    }
  }

  private void end(Replaced old) {
    if (replaced.remove(old)) {
      logLoss(old.id(), old.session()::close);
    }
  }

  private void end(String id) {
    HostMounts.FuseMount session = sessions.remove(id);
    if (session != null) {
      session.close();
      LOG.info("unmounted volume={}", id);
    }
  }

  private boolean isServed(String id) {
    HostMounts.FuseMount session = sessions.get(id);
    return session != null && session.isServed();
  }

  private boolean exists(Path path) {
    return host.deviceAt(path).isPresent() || Files.isDirectory(path, NOFOLLOW_LINKS);
  }

  private boolean isUsed(Path path) {
    return table.all().stream().anyMatch(volume -> volume.uses(path));
  }

  private void requireUnused(Path path) {
    if (isUsed(path)) {
      throw conflict(path, "another mount uses it");
    }
  }

  private static LeaseFsException conflict(Path path, String problem) {
    return LeaseFsException.at(path.toString(), ErrorCode.ALREADY_EXISTS, problem);
  }

  private static RefusedException outOfOrder(String problem) {
    return new RefusedException(RefusedException.Kind.FAILED_PRECONDITION, problem);
  }
}
