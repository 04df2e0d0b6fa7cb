package io.leasefs.fuse;

import io.leasefs.client.CacheOptions;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FilePath;
import io.leasefs.fuse.fs.ClusterFileSystem;
import io.leasefs.fuse.fs.LocalOwner;
import io.leasefs.fuse.kernel.ErrnoException;
import io.leasefs.fuse.kernel.FuseSession;
import io.leasefs.fuse.kernel.LocalAccounts;
import io.leasefs.fuse.kernel.Operations;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Makes the requests that the kernel sends for common programs, to train the start-up caches. It
 * mounts nothing, so it needs neither libfuse nor any privilege.
 */
public final class MountRehearsal implements AutoCloseable {
  private static final int PAGE_BYTES = 4 << 10;
  private static final int READ_FILES = 4;
  private static final int BURST_CALLS = 32;
  private static final long LOCK_OWNER = 1;
  private static final OptionalInt SAME = OptionalInt.empty();
  private static final Operations.Route PAGED =
      new Operations.Route(/* paged= */ true, /* direct= */ false);
  private static final Operations.WriteCall WRITE =
      new Operations.WriteCall(
          /* append= */ false,
          /* sync= */ false,
          PAGED,
          /* unprivileged= */ true,
          /* mapped= */ false,
          0);

  private final Operations.Caller caller =
      new Operations.Caller(LocalAccounts.USERS.ownId(), LocalAccounts.GROUPS.ownId());
  private final ByteBuffer page = ByteBuffer.allocateDirect(PAGE_BYTES);
  private final LeaseFs client;
  private final ClusterFileSystem fs;

  /** Works in this directory, which it creates. */
  public MountRehearsal(LeaseFsConfig config, String directory) {
    client = LeaseFs.connect(config.withCache(CacheOptions.named("rehearsal")));
    fs =
        new ClusterFileSystem(
            client,
            InternalAccess.delegate(client, "rehearsal", /* writeBack= */ false),
            client.mkdirs(directory),
            Optional.empty(),
            LocalOwner.DEFAULT,
            Runtime.getRuntime()::maxMemory,
            FuseSession.neverMounted());
    while (page.hasRemaining()) {
      page.putInt(page.position());
    }
  }

  /**
   * Unpacks a directory of small files, lists it, reads and renames some of them, and removes it.
   */
  public void run(int files) {
    sendBurst();
    long directory = fs.makeDirectory(caller, Operations.ROOT, "tree", 0755).inode();
    for (int i = 0; i < files; i++) {
      unpack(directory, "file" + i);
    }
    fs.rename(directory, "file0", directory, "renamed", /* replace= */ true);
    List<String> names = list(directory);
    names.stream().limit(READ_FILES).forEach(name -> read(directory, name));
    names.forEach(name -> remove(directory, name));
    remove(Operations.ROOT, "tree");
  }

  /**
   * A burst moves the client's calls to the master's direct port. On a busy machine, the unpacking
   * alone would be too slow for that.
   */
  private void sendBurst() {
    MasterRouter router = InternalAccess.files(client).router();
    CompletableFuture<?>[] calls = new CompletableFuture<?>[BURST_CALLS];
    Arrays.setAll(calls, _ -> router.ask("stat", master -> master.stat(FilePath.ROOT)));
    CompletableFuture.allOf(calls).join();
  }

  private void unpack(long directory, String name) {
    var _ = fs.getAttributes(directory);
    refused(() -> fs.lookUp(directory, name));
    Operations.Created file =
        fs.create(caller, directory, name, 0600, Operations.OpenFlags.WRITE_NEW_FILE, 0);
    long inode = file.stat().inode();
    long handle = file.opened().handle();
    fs.file(handle).beforeOpened().join();
    refused(() -> fs.getXattr(inode, "security.capability"));
    fs.write(handle, 0, page.clear(), WRITE);
    ExactTimes times = new ExactTimes(Optional.empty(), Optional.of(Instant.EPOCH));
    set(inode, changes(SAME, SAME, times));
    var owner =
        changes(OptionalInt.of(caller.uid()), OptionalInt.of(caller.gid()), ExactTimes.NONE);
    set(inode, fs.withoutPrivileges(inode, owner, caller, 0));
    set(inode, changes(SAME, SAME, ExactTimes.NONE).withMode(0644));
    closeFile(handle);
  }

  private static Operations.Changes changes(OptionalInt uid, OptionalInt gid, ExactTimes times) {
    return new Operations.Changes(SAME, uid, gid, OptionalLong.empty(), /* touch= */ false, times);
  }

  private void set(long inode, Operations.Changes changes) {
    fs.beforeShowing(fs.setAttributes(inode, changes, 0)).join();
  }

  private List<String> list(long directory) {
    List<String> names = new ArrayList<>();
    long handle = fs.openDirectory(directory);
    fs.readDirectory(handle, 0, (name, _, _, _) -> name.startsWith(".") || names.add(name));
    names.forEach(name -> fs.lookUpListed(directory, name));
    fs.releaseDirectory(handle);
    return names;
  }

  private void read(long directory, String name) {
    long handle =
        fs.open(fs.lookUp(directory, name).inode(), Operations.OpenFlags.READ_ONLY).handle();
    fs.file(handle).read(0, page.clear(), PAGED);
    closeFile(handle);
  }

  private void remove(long directory, String name) {
    long inode = fs.lookUp(directory, name).inode();
    fs.remove(directory, name, 0).join();
    fs.forget(inode, Long.MAX_VALUE);
  }

  private void closeFile(long handle) {
    fs.flush(handle, LOCK_OWNER).join();
    fs.release(handle);
  }

  private void refused(Runnable request) {
    try {
      request.run();
    } catch (ErrnoException expected) {
      var _ = fs.errnoOf(expected);
    }
  }

  @Override
  public void close() {
    try (client) {
      fs.close();
    }
  }
}
