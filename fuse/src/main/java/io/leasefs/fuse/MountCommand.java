package io.leasefs.fuse;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Printable;
import io.leasefs.client.CacheOptions;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.change.ReleasedRpcs;
import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.security.Identity;
import io.leasefs.fuse.fs.ClusterFileSystem;
import io.leasefs.fuse.kernel.FuseSession;
import io.leasefs.fuse.kernel.ReadAhead;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Mount the cluster as a local directory (Linux, libfuse 3).",
    footer =
        """

        Runs until it is interrupted or 'fusermount3 -u MOUNTPOINT' unmounts it.

        Examples:
          leasefs mount ~/leasefs --daemon
          leasefs mount /mnt/data --root /data --read-only --allow-other
        """)
final class MountCommand extends BaseCommand {
  /** About half of the leases that a master grants in all. */
  private static final int CACHED_PATHS = 30_000;

  private static final Duration SLOW_START = Duration.ofSeconds(20);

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
      names = "--write-back",
      description = "Let changes in directories that nobody else uses wait for up to a second.")
  private boolean writeBack;

  @Option(names = "--daemon", description = "Return once mounted, and serve in the background.")
  private boolean daemon;

  @Override
  protected int run() throws IOException, InterruptedException {
    FuseSession session = FuseSession.prepare();
    Path target = MountPoint.check(mountPoint, localPath(mountPoint));
    if (daemon && !Daemon.isThisProcess()) {
      return Daemon.start(target, streams());
    }
    LeaseFs fs = client();
    connect(fs);
    FileStatus directory = rootDirectory(fs);
    Optional<Identity> identity = await(fs.admin().identities().whoAmI());
    DelegationClient delegations = InternalAccess.delegate(fs, clientName(), writeBack);
    try (ClusterFileSystem served =
        new ClusterFileSystem(fs, delegations, directory, identity, session)) {
      session.mount(target, mountOptions(identity.isPresent()), served);
      try {
        ReadAhead.tryRaise(target);
        announce(target, directory);
        session.awaitUnmount();
      } catch (InterruptedException signalled) {
        // A signal is a regular way to unmount. The open files are still to be flushed.
      } finally {
        finishUninterrupted();
        session.unmount();
      }
    }
    return ExitCode.DONE;
  }

  /**
   * The first request also loads the network and TLS classes. On a busy machine that can use up a
   * short timeout that is enough for all later requests, so it is repeated once.
   */
  private static void connect(LeaseFs fs) {
    long begun = System.nanoTime();
    try {
      var _ = fs.greeting();
    } catch (LeaseFsException e) {
      if (!MasterRouter.isUnanswered(e) || System.nanoTime() - begun > SLOW_START.toNanos()) {
        throw e;
      }
      var _ = fs.greeting();
    }
  }

  private FileStatus rootDirectory(LeaseFs fs) {
    ReleasedRpcs.requireFileDetails(fs.greeting());
    FileStatus directory = fs.stat(root);
    if (!directory.isDirectory()) {
      throw new LeaseFsException(
          ErrorCode.NOT_A_DIRECTORY, root + ": is not a directory", "pass a directory to --root");
    }
    return directory;
  }

  /** In secure mode the master checks access. The kernel must too if users share the identity. */
  private List<String> mountOptions(boolean secure) {
    List<String> options = new ArrayList<>(List.of("fsname=leasefs", "subtype=leasefs"));
    if (readOnly) {
      options.add("ro");
    }
    if (noExec) {
      options.add("noexec");
    }
    if (allowOther) {
      options.add("allow_other");
    }
    if (allowOther || !secure) {
      options.add("default_permissions");
    }
    return options;
  }

  private void announce(Path target, FileStatus directory) {
    long pid = ProcessHandle.current().pid();
    String path = directory.path().text();
    out()
        .event(
            Json.object("mountPoint", target.toString(), "root", path, "pid", pid),
            Printable.of("mounted " + path + " on " + target + " (pid " + pid + ")"));
    if (daemon) {
      Daemon.reportReady(streams());
    }
  }

  @Override
  protected LeaseFsConfig clientConfig(LeaseFsConfig defaults) {
    return defaults.withShortLived(false).withCache(new CacheOptions(clientName(), CACHED_PATHS));
  }

  private static String clientName() {
    return "mount " + ProcessHandle.current().pid();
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
