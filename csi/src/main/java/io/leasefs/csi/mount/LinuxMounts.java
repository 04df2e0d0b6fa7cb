package io.leasefs.csi.mount;

import io.leasefs.client.LeaseFsConfig;
import io.leasefs.fuse.Mount;
import io.leasefs.fuse.MountOptions;
import io.leasefs.fuse.MountPoint;
import io.leasefs.fuse.fs.LocalOwner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.IntStream;

/** The real mounts of this process's mount namespace. */
public final class LinuxMounts implements HostMounts {
  /** A read of the mount table may miss entries during an unmount, which must not end a session. */
  private static final int TABLE_READS = 3;

  private static final String PLACEHOLDER = "leasefs-placeholder";

  private final LeaseFsConfig config;
  private final Path scratch;

  /** Takes over the scratch directory, in which bind mounts are prepared. */
  public LinuxMounts(LeaseFsConfig config, Path scratch) throws IOException {
    this.config = config;
    this.scratch = scratch;
    detach(scratch);
    Files.createDirectories(scratch);
  }

  @Override
  public FuseMount open(String directory, Path mountPoint, MountFlags flags) throws IOException {
    MountOptions options =
        new MountOptions(
            directory,
            flags.readOnly(),
            /* noExec= */ false,
            /* allowOther= */ true,
            flags.writeBack(),
            flags.skipTrash(),
            LocalOwner.DEFAULT);
    Mount mount = Mount.open(config, mountPoint, options);
    return new FuseMount() {
      @Override
      public boolean isServed() {
        return IntStream.range(0, TABLE_READS).anyMatch(_ -> mount.isMounted());
      }

      @Override
      public boolean isUnusable() {
        return mount.isUnusable();
      }

      @Override
      public void flush() {
        mount.flush();
      }

      @Override
      public void unmount() {
        mount.unmount();
      }

      @Override
      public void close() {
        mount.close();
      }
    };
  }

  @Override
  public Optional<String> deviceAt(Path path) {
    return new MountPoint(path).device();
  }

  /**
   * A bind mount gets flags only by a remount, which does not propagate from this container to the
   * host. It does inherit them, so they are set on an intermediate mount.
   */
  @Override
  public synchronized void bind(Path source, Path target, MountFlags flags) throws IOException {
    long restrictions =
        MountCall.MS_NOSUID
            | MountCall.MS_NODEV
            | (flags.readOnly() ? MountCall.MS_RDONLY : 0)
            | (flags.noExec() ? MountCall.MS_NOEXEC : 0);
    MountCall.mount(source, scratch, MountCall.MS_BIND);
    try {
      if (deviceAt(scratch).isEmpty()) {
        throw new IOException(source + ": is no longer mounted");
      }
      MountCall.mount(source, scratch, MountCall.MS_BIND | MountCall.MS_REMOUNT | restrictions);
      leaveOnlyPlaceholder(target);
      MountCall.mount(scratch, target, MountCall.MS_BIND);
    } finally {
      new MountPoint(scratch).detach();
    }
  }

  /**
   * A dead mount lies under each bind mount. A container that starts while the bind mount is being
   * replaced gets errors from it, instead of writing to the node's disk. Its type is that of
   * LeaseFS, so that mounters of earlier releases remove it too.
   *
   * <p>The earlier bind mount cannot serve this purpose: a mount on top of it would propagate to
   * the other pods of the volume, whose flags may differ.
   */
  private static void leaveOnlyPlaceholder(Path target) throws IOException {
    MountPoint point = new MountPoint(target);
    while (point.source().filter(source -> !source.equals(PLACEHOLDER)).isPresent()) {
      point.detach();
    }
    if (point.source().isEmpty()) {
      MountCall.mountDead(PLACEHOLDER, target);
    }
  }

  @Override
  public void detach(Path path) {
    while (deviceAt(path).isPresent()) {
      new MountPoint(path).detach();
    }
  }
}
