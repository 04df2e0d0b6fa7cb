package io.leasefs.cluster.mount;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.common.text.Printable;
import io.leasefs.fuse.Mount;
import io.leasefs.fuse.MountOptions;
import io.leasefs.fuse.MountPoint;
import io.leasefs.fuse.fs.LocalOwner;
import io.leasefs.fuse.kernel.FuseSession;
import io.leasefs.fuse.kernel.KernelVersion;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Mount the cluster as a local directory (Linux, libfuse 3).",
    footer =
        """

        Runs until it is interrupted or 'fusermount3 -u MOUNTPOINT' unmounts it.
        In an outage, programs wait for --timeout, by default 5m, and then get EIO.

        Examples:
          leasefs mount ~/leasefs --daemon
          leasefs mount /mnt/data --root /data --read-only --allow-other
        """)
final class MountCommand extends BaseCommand {
  private static final long MAX_ID = 0xfffffffeL;

  @Parameters(paramLabel = "MOUNTPOINT", description = "An existing local directory.")
  private String mountPoint = "";

  @Option(
      names = "--root",
      paramLabel = "PATH",
      description = "The directory to mount (default: /).")
  private String root = "/";

  @Option(names = "--read-only", description = "Refuse all changes.")
  private boolean readOnly;

  @Option(names = "--no-exec", description = "Refuse to run programs from the mount.")
  private boolean noExec;

  @Option(
      names = "--allow-other",
      description = "Let other local users in, subject to the files' modes.")
  private boolean allowOther;

  @Option(
      names = "--uid",
      paramLabel = "N",
      description = "The local user who owns the files of the mount's identity (default: you).")
  private @Nullable Long uid;

  @Option(
      names = "--gid",
      paramLabel = "N",
      description = "The local group of the files that have no named group.")
  private @Nullable Long gid;

  @Option(
      names = "--write-back",
      description = "Let changes in directories that nobody else uses wait for up to a second.")
  private boolean writeBack;

  @Option(names = "--skip-trash", description = "Delete removed files and directories permanently.")
  private boolean skipTrash;

  @Option(
      names = "--no-acls",
      description = "Hide ACLs, and show modes that grant no more than they do. For NFS servers.")
  private boolean noAcls;

  @Option(names = "--daemon", description = "Return once mounted, and serve in the background.")
  private boolean daemon;

  @Override
  protected int run() throws IOException, InterruptedException {
    MountOptions options = mountOptions();
    FuseSession.prepare().close();
    MountPoint target = MountPoint.check(mountPoint, localPath(mountPoint));
    KernelVersion.warning().ifPresent(text -> warn("leasefs: warning: " + text));
    if (daemon && !Daemon.isThisProcess()) {
      return Daemon.start(target.path(), streams());
    }
    Mount.Start start =
        new Mount.Start(settings().commandConfig().timeout(), settings().masterWait(this::note));
    try (Mount mount = Mount.open(settings().mountConfig(), target, options, start)) {
      try {
        announce(target.path(), mount.root().text());
        mount.awaitUnmount();
      } catch (InterruptedException signalled) {
        // A signal is a regular way to unmount. The open files are still to be flushed.
      } finally {
        finishUninterrupted();
      }
    }
    return ExitCode.DONE;
  }

  private MountOptions mountOptions() {
    LocalOwner owner = new LocalOwner(checkedId("--uid", uid), checkedId("--gid", gid), !noAcls);
    return new MountOptions(root, readOnly, noExec, allowOther, writeBack, skipTrash, owner);
  }

  private OptionalInt checkedId(String flag, @Nullable Long id) {
    if (id != null && (id < 0 || id > MAX_ID)) {
      throw usageError(flag + " must be between 0 and " + MAX_ID);
    }
    return id == null ? OptionalInt.empty() : OptionalInt.of(id.intValue());
  }

  private void announce(Path target, String path) {
    long pid = ProcessHandle.current().pid();
    out()
        .event(
            Json.object("mountPoint", target.toString(), "root", path, "pid", pid),
            Printable.of("mounted " + path + " on " + target + " (pid " + pid + ")"));
    if (daemon) {
      Daemon.reportReady(streams());
    }
  }

  @Override
  protected boolean handlesSignals() {
    return true;
  }

  /** The last flush takes as long as the link needs, and fails by itself without progress. */
  @Override
  protected Duration cleanUpLimit() {
    return ChronoUnit.FOREVER.getDuration();
  }
}
