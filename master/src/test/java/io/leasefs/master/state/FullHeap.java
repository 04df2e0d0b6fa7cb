package io.leasefs.master.state;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.LockApi.ClaimId;
import io.leasefs.common.api.LockApi.LockRequest;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SealedChunk;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.leader.HeapLimit;
import io.leasefs.master.log.LockUpdate;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.log.OperationCodec;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.term.Heap;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The process of {@link FullHeapRestartTest}. It adds one kind of state until the heap limit is
 * reached, then loads its checkpoint as a follower does and as a restarted master does.
 */
final class FullHeap {
  enum Kind {
    FILES,
    LONG_NAMES,
    MOVED_FILES,
    CHUNKS,
    OPEN_FILES,
    ATTRIBUTES,
    ACLS,
    LINKS,
    SNAPSHOTS,
    SHARED_SNAPSHOTS,
    CLONES,
    CHANGED_CLONES,
    TRASH,
    HOLDS,
    LOCKS
  }

  private static final int TEMPLATE_FILES = 300;
  private static final String LONG = "n".repeat(200);

  /** For classes that only loading needs, and for arrays that grow in another order. */
  private static final double TOLERANCE = 1.02;

  private ReplicatedState state = new ReplicatedState();
  private final SmallFileLoad load = new SmallFileLoad(this::apply);
  private SessionId lockSession = new SessionId(0);

  public static void main(String[] args) throws IOException {
    new FullHeap().run(Kind.valueOf(args[0]), Path.of(args[1]));
  }

  private void run(Kind kind, Path checkpoint) throws IOException {
    fill(kind);
    long running = liveBytes();
    long inodes = state.read(StateView::inodeCount);
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(checkpoint))) {
      state.writeCheckpoint(out);
    }
    for (String role : List.of("restarted master", "follower")) {
      if (!role.equals("follower")) {
        state = new ReplicatedState();
      }
      try (InputStream in = new BufferedInputStream(Files.newInputStream(checkpoint))) {
        state.readCheckpoint(in);
      }
      long loaded = liveBytes();
      checkState(
          loaded <= TOLERANCE * running, "%s: %s bytes, and %s before", role, loaded, running);
      checkState(state.read(StateView::inodeCount) == inodes, "%s: inodes are missing", role);
    }
  }

  /** Collects after each batch, whose size is chosen to fill a part of the heap that is left. */
  private void fill(Kind kind) {
    apply(
        new Operation.ChangePath(
            new Operation.ClientCall(load.call().id(), 1, 0, Optional.empty(), false, true),
            path("/d"),
            new PathChange.Mkdir(true, 0755),
            0));
    HeapLimit limit = HeapLimit.ofThisJvm(() -> state.read(HeapLimit::objectBytes));
    long empty = liveBytes();
    int count = 0;
    for (long batch = 16; hasRoom(limit); ) {
      for (long left = batch; left > 0; left--) {
        add(kind, count++);
      }
      long live = liveBytes();
      long each = Math.max(1, (live - empty) / count);
      batch =
          Math.clamp(
              (Runtime.getRuntime().maxMemory() * 4 / 5 - live) * 2 / 3 / each, 1, 16L * count);
    }
    long least = state.read(HeapLimit::objectBytes);
    long taken = liveBytes() - empty;
    checkState(least <= taken, "at least %s bytes were expected, but only %s are", least, taken);
  }

  /** Nothing is charged here, so the limit starts from the heap's present use each time. */
  private static boolean hasRoom(HeapLimit limit) {
    limit.reset();
    Heap.Room room;
    while ((room = limit.room(Heap.Need.ROOM)) == Heap.Room.UNKNOWN) {
      Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(10));
    }
    return room == Heap.Room.ENOUGH;
  }

  private void add(Kind kind, int number) {
    String name = "/d/" + number;
    switch (kind) {
      case FILES -> load.fill(50);
      case LONG_NAMES -> close(create(name + LONG));
      case MOVED_FILES -> {
        close(create("/file"));
        apply(
            new Operation.ChangePath(
                load.call(), path(name), new PathChange.Mkdir(false, 0755), 0));
        apply(
            new Operation.ChangePath(
                load.call(), path("/file"), new PathChange.Rename(path(name + "/f"), false), 0));
      }
      case CHUNKS -> close(addChunks(create(name), 50));
      case OPEN_FILES -> addChunks(create(name), 1);
      case ATTRIBUTES -> {
        close(create(name));
        setXattr(name, "user." + number, 500);
        apply(
            new Operation.ChangePath(
                load.call(),
                path(name),
                new PathChange.SetOwner(Optional.of("u" + number), Optional.empty()),
                0));
      }
      case ACLS -> {
        if (number == 0) {
          apply(new Operation.RaiseFeatureLevel(FeatureLevel.NEWEST));
        }
        change(name, new PathChange.Mkdir(false, 0755));
        String named = "d:u:" + LONG.substring(150) + number + ":7,d:g:staff:5";
        change(name, new PathChange.SetAcl(Acl.parse("u::7,g::5,o::0," + named)));
        change(name + "/a", new PathChange.Mkdir(false, 0770));
        change(name + "/b", new PathChange.Mkdir(false, 0750));
      }
      case LINKS -> change(name, new PathChange.CreateSymlink(number + LONG));
      case SNAPSHOTS -> copy(CopyTree.Kind.SNAPSHOT, template(), "/t/.snapshot/" + number);
      case SHARED_SNAPSHOTS -> {
        if (number == 0) {
          apply(new Operation.RaiseFeatureLevel(FeatureLevel.NEWEST));
        }
        var touch =
            new PathChange.SetAttributes(Optional.empty(), Optional.empty(), Optional.of(1L));
        for (int i = 0; i < TEMPLATE_FILES; i++) {
          change(template() + "/" + i + LONG, touch);
        }
        add(Kind.SNAPSHOTS, number);
      }
      case CLONES -> copy(CopyTree.Kind.CLONE, template(), name);
      case CHANGED_CLONES -> {
        copy(CopyTree.Kind.CLONE, template() + "/" + number % TEMPLATE_FILES + LONG, name);
        setXattr(name, "user." + number, 1);
      }
      case TRASH -> {
        close(create(name + LONG));
        apply(
            new Operation.ChangePath(
                load.call(),
                path(name + LONG),
                new PathChange.Delete(false, false, number % 2 == 0),
                0));
      }
      case HOLDS -> {
        close(create(name + LONG));
        change(name + LONG, new PathChange.Hold(true));
        apply(
            new Operation.ChangePath(
                load.call(), path(name + LONG), new PathChange.Delete(false, true, false), 0));
      }
      case LOCKS -> lock(number);
    }
  }

  /** Files with all that a copy shares: names, chunks and extended attributes. */
  private String template() {
    if (!state.read(view -> view.exists(path("/t")))) {
      for (int i = 0; i < TEMPLATE_FILES; i++) {
        close(addChunks(create("/t/" + i + LONG), 3));
        setXattr("/t/" + i + LONG, "user.template" + i, 2_000);
      }
    }
    return "/t";
  }

  private OperationResult.Opened create(String name) {
    return (OperationResult.Opened)
        apply(
                new Operation.CreateFile(
                    load.call(),
                    path(name),
                    true,
                    3,
                    1 << 20,
                    Durability.REPLICATED,
                    0644,
                    Optional.empty(),
                    List.of(),
                    0,
                    0))
            .valueOrThrow();
  }

  private OperationResult.Opened addChunks(OperationResult.Opened file, int count) {
    for (int i = 0; i < count; i++) {
      Optional<ChunkSeal> seal =
          i == 0 ? Optional.empty() : Optional.of(new ChunkSeal(2, 1 << 20, i));
      apply(new Operation.AddChunk(load.call(), file.file(), i - 1, seal, load.places(), 0, 0));
    }
    return file;
  }

  private void close(OperationResult.Opened file) {
    List<ChunkHandle> chunks = state.read(view -> view.file(file.file())).orElseThrow().chunks();
    Optional<SealedChunk> last =
        chunks.isEmpty()
            ? Optional.empty()
            : Optional.of(new SealedChunk(chunks.getLast(), new ChunkSeal(2, 1, 0)));
    apply(
        new Operation.CloseFile(
            load.call(),
            file.file(),
            file.openNumber(),
            last,
            Optional.empty(),
            false,
            0,
            Optional.empty()));
  }

  private void setXattr(String file, String name, int bytes) {
    change(file, new PathChange.SetXattr(Xattrs.NONE.with(name, new byte[bytes]), true, true));
  }

  private void change(String name, PathChange change) {
    apply(new Operation.ChangePath(load.call(), path(name), change, 0));
  }

  private void copy(CopyTree.Kind kind, String source, String target) {
    apply(new CopyTree(load.call(), kind, path(source), path(target), Integer.MAX_VALUE, 0));
  }

  private void lock(int number) {
    if (number % 100 == 0) {
      lockSession =
          ((OperationResult.Registered)
                  apply(
                          new Operation.OpenLockSession(
                              LONG, 1, false, Optional.empty(), Optional.of(new ClientKey(1))))
                      .valueOrThrow())
              .session();
    }
    var request =
        new LockRequest(
            new ClaimId(lockSession, number % 100 + 1), number % 1_000 + LONG, LONG, true);
    apply(new Operation.UpdateLocks(1, List.of(new LockUpdate.Acquire(request)), 0));
  }

  /** As in a master, the state gets its own copy of each value from the log. */
  private OperationResult apply(Operation operation) {
    OperationResult result =
        state.apply(0, 1, OperationCodec.decode(OperationCodec.encode(operation))).result();
    checkState(result.isApplied(), "%s: %s", operation, result);
    return result;
  }

  private static FilePath path(String text) {
    return new FilePath(text);
  }

  private static long liveBytes() {
    ManagementFactory.getMemoryMXBean().gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }
}
