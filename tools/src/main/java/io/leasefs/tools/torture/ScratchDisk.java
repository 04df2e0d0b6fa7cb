package io.leasefs.tools.torture;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.testkit.TemporaryFolders;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/**
 * A new XFS on a loop device, which can lose its power. It needs root and xfsprogs. It never shuts
 * down a file system other than the one that it has made.
 */
public final class ScratchDisk implements AutoCloseable {
  private static final String SIZE = "30G";
  private static final String WITH_BOOT_ID =
      "mount --bind \"$0\" /proc/sys/kernel/random/boot_id && exec \"$@\"";

  private final Path work;
  private final Path image;
  private final Path point;
  private final Thread hook = new Thread(this::remove, "remove the scratch disk");
  private Object device = "";
  private volatile boolean kept;

  private ScratchDisk(Path work) {
    this.work = work;
    this.image = work.resolve("image");
    this.point = work.resolve("disk");
  }

  /** Makes and mounts it in the temporary directory, or fails with what this machine lacks. */
  public static ScratchDisk create() throws IOException {
    ScratchDisk disk = new ScratchDisk(Files.createTempDirectory("leasefs-torture-").toRealPath());
    Runtime.getRuntime().addShutdownHook(disk.hook);
    try {
      Files.createDirectory(disk.point);
      run("truncate", "--size", SIZE, disk.image.toString());
      run("mkfs.xfs", "-q", "-m", "reflink=1", disk.image.toString());
      disk.mount();
      return disk;
    } catch (IOException e) {
      disk.close();
      throw invalid(
          "--power-cut cannot make a file system: " + e.getMessage(),
          "it needs root, xfsprogs and a loop device");
    }
  }

  /** Where it is mounted. */
  public Path directory() {
    return point;
  }

  /**
   * Drops everything that the file system has not written. Later calls on it fail.
   *
   * @param before runs at the last moment, because any server's flush saves the writes of all
   */
  void cutPower(Runnable before) throws IOException {
    if (!isMounted() || !deviceOf(point).equals(device)) {
      throw new IOException(point + " is no longer the file system that this run has made");
    }
    NativeCalls.shutDown(point.toString(), before);
  }

  /**
   * Mounts it again. No process may have a file open on it.
   *
   * @return the words that run a command under a new boot id, without changing its process id
   */
  List<String> boot() throws IOException {
    run("umount", point.toString());
    mount();
    Path id = Files.writeString(work.resolve("boot-id"), UUID.randomUUID() + "\n");
    return List.of("unshare", "--mount", "sh", "-c", WITH_BOOT_ID, id.toString());
  }

  private void mount() throws IOException {
    run("mount", "-t", "xfs", "-o", "loop", image.toString(), point.toString());
    device = deviceOf(point);
  }

  private boolean isMounted() throws IOException {
    return Files.exists(point) && !deviceOf(point).equals(deviceOf(work));
  }

  private static Object deviceOf(Path path) throws IOException {
    return Files.getAttribute(path, "unix:dev");
  }

  /** Leaves it mounted, and returns the command that removes it. */
  public String keep() {
    kept = true;
    return "umount " + point + " && rm -r " + work;
  }

  @Override
  public void close() {
    remove();
    try {
      boolean _ = Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The JVM is shutting down, so the hook is running or has run.
    }
  }

  /** The unmount is lazy, because at an interrupt the servers may still be running. */
  private synchronized void remove() {
    try {
      if (!kept && Files.exists(work)) {
        run("sh", "-c", "! grep -qF \"$0\" /proc/self/mounts || umount -c -l \"$0\"", "" + point);
        TemporaryFolders.remove(work);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void run(String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    try {
      if (process.waitFor() != 0) {
        throw new IOException(output.lines().findFirst().orElse(command[0] + " failed"));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while running " + command[0]);
    }
  }
}
