package io.leasefs.simulator.workload;

import static io.leasefs.simulator.workload.ObjectLockRules.NAME;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.DefaultRetention;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning.State;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.workload.ObjectLockRules.Lock;
import io.leasefs.simulator.world.SimulatedWorld;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * One client that locks files, tries every change on the files that any client has locked, and
 * reads them back. A lock may end at any time after its deadline, so only the {@link
 * ObjectLockRules} judge whether a change was allowed.
 */
public final class ObjectLockWorkload extends SteppedWorkload {
  static final long MAX_LOCK_MILLIS = 5_000;
  private static final int STEPS = 24;
  private static final long DAY_MILLIS = 86_400_000;
  private static final long RETRY_NANOS = 300_000_000;
  private static final String SNAPSHOT = "before";
  private static final FilePath PLAIN = Buckets.path("locked");
  private static final FilePath WITH_DEFAULT = Buckets.path("locked-by-default");
  static final List<FilePath> BUCKETS = List.of(PLAIN, WITH_DEFAULT);
  private static final DefaultRetention DEFAULT =
      new DefaultRetention(RetentionMode.COMPLIANCE, 3, DefaultRetention.Unit.SECONDS);

  /** Besides refusals by a lock, these follow from the changes of the other clients. */
  private static final Set<ErrorCode> EXPECTED =
      Set.of(
          ErrorCode.PERMISSION,
          ErrorCode.INVALID_ARGUMENT,
          ErrorCode.NOT_EMPTY,
          ErrorCode.NOT_FOUND,
          ErrorCode.FILE_IN_USE,
          ErrorCode.QUOTA_EXCEEDED);

  private enum Attempt {
    OVERWRITE,
    TRUNCATE,
    HOLE,
    APPEND,
    WRITE_THROUGH_LINK,
    CONCAT_TO,
    CONCAT_FROM,
    CLONE_INTO,
    REPLACE,
    UNLINK,
    DELETE_VERSION,
    DELETE_BUCKET,
    PURGE,
    EVICT,
    RESTORE_SNAPSHOT,
    SHORTEN,
    REMOVE_RETENTION,
    SUSPEND
  }

  private final SimulatedWorld world;
  private final ObjectLockRules rules;
  private final BucketClient requests;
  private boolean ready;

  public ObjectLockWorkload(
      SimulatedWorld world, ClientStack client, Buckets buckets, Random random) {
    super(NAME, client, random, STEPS, EXPECTED);
    this.world = world;
    this.rules = buckets.locks;
    this.requests = new BucketClient(client);
  }

  @Override
  protected CompletableFuture<?> prepare() {
    return CompletableFuture.allOf(
            client.mkdirs(Buckets.OUTSIDE),
            create(PLAIN, Optional.empty()),
            create(WITH_DEFAULT, Optional.of(DEFAULT)))
        .thenRun(() -> ready = true);
  }

  private CompletableFuture<?> create(FilePath bucket, Optional<DefaultRetention> defaults) {
    var enable =
        new PathChange.SetVersioning(Optional.of(State.ENABLED), true, Optional.of(defaults));
    return client
        .mkdirs(bucket)
        .thenCompose(_ -> requests.change(bucket, enable))
        .thenCompose(_ ->
            Futures.ignoreErrors(
                client.createSnapshot(bucket, SNAPSHOT), ErrorCode.ALREADY_EXISTS));
  }

  @Override
  protected CompletableFuture<?> step() {
    if (!ready) {
      return prepare();
    }
    List<Lock> locks = rules.inForce();
    if (random.nextInt(locks.size() * 3 + 1) == 0) {
      return lockNewFile().thenRun(this::stepLeadersClock);
    }
    Lock lock = pick(locks);
    return switch (random.nextInt(12)) {
      case 0 -> lock.mode.isPresent() ? extend(lock) : release(lock);
      case 1 ->
          lock.mode.equals(Optional.of(RetentionMode.COMPLIANCE)) ? extend(lock) : release(lock);
      case 2 -> lock.mode.isPresent() ? deleteAtTheEnd(lock) : attemptAndRead(lock);
      default -> attemptAndRead(lock);
    };
  }

  // ---------------------------------------------------------------- locking

  private CompletableFuture<?> lockNewFile() {
    FilePath path = PLAIN.child(newName());
    String content = random.nextInt(4) == 0 ? "" : newName();
    RetentionMode mode = pick(List.of(RetentionMode.values()));
    long start = loop.now();
    long millis = lockMillis();
    long now = client.process.wallMillis();
    Consumer<FileStatus> retained =
        file -> rules.add(path, file.id(), content, Optional.of(mode)).lasts(start, millis);
    return switch (random.nextInt(6)) {
      case 0, 1 -> {
        var lock = new ObjectLock(retention(mode, now + millis), false);
        yield requests
            .put(path, content, PublishOptions.NONE.withLock(lock, now))
            .thenAccept(retained);
      }
      case 2 -> {
        var lock =
            new PathChange.SetRetention(
                Optional.empty(), retention(mode, now + millis), now, false);
        yield putAndChange(path, content, lock).thenAccept(retained);
      }
      case 3 ->
          putAndChange(path, content, new PathChange.SetLegalHold(Optional.empty(), true))
              .thenAccept(file -> rules.add(path, file.id(), content, Optional.empty()));
      default -> lockByDefault(WITH_DEFAULT.child(path.name()));
    };
  }

  private CompletableFuture<FileStatus> putAndChange(
      FilePath path, String content, PathChange change) {
    return requests
        .put(path, content, PublishOptions.NONE)
        .thenCompose(_ -> requests.change(path, change));
  }

  private CompletableFuture<?> lockByDefault(FilePath path) {
    long start = loop.now();
    CompletableFuture<FileStatus> written =
        random.nextBoolean()
            ? requests.put(path, newName(), PublishOptions.NONE)
            : client.opening(
                requests
                    .smallFiles
                    .create(client.smallFile(path))
                    .thenCompose(appender ->
                        ClientStack.andFinally(
                                appender.append(UTF_8.encode(newName())),
                                _ -> appender.close(Optional.empty(), false))
                            .thenApply(_ -> appender.status())));
    return written.thenCompose(file ->
        requests
            .read(file.id())
            .thenAccept(content ->
                rules
                    .add(path, file.id(), content, Optional.of(DEFAULT.mode()))
                    .lasts(start, DEFAULT.duration().toMillis())));
  }

  /** The random faults seldom hit the leader during a lock. */
  private void stepLeadersClock() {
    if (client.swarm.faults().contains(Swarm.Fault.WALL_STEP) && !isFinishing()) {
      Host leader = world.masters().leader();
      long millis = pick(List.of(-DAY_MILLIS, -MAX_LOCK_MILLIS, MAX_LOCK_MILLIS, DAY_MILLIS));
      loop.note("WALL STEP of " + leader + " by " + millis + " ms");
      leader.setWallStep(millis);
      loop.post(random.nextLong(5 * RETRY_NANOS), "wall clock is set", () -> leader.setWallStep(0));
    }
  }

  private CompletableFuture<?> extend(Lock lock) {
    long start = loop.now();
    long millis = lockMillis();
    return setRetention(lock, Optional.of(millis), false)
        .thenRun(() -> {
          // Otherwise another client may have changed the file between the two locks.
          if (lock.isInForce()) {
            lock.lasts(start, millis);
          }
        });
  }

  /** Releases a legal hold, or bypasses a retention in governance mode. */
  private CompletableFuture<?> release(Lock lock) {
    lock.mayEnd();
    return lock.mode.isPresent()
        ? setRetention(lock, Optional.empty(), true)
        : requests.change(lock.path, new PathChange.SetLegalHold(Optional.of(idOf(lock)), false));
  }

  private CompletableFuture<?> setRetention(Lock lock, Optional<Long> millis, boolean bypass) {
    long now = client.process.wallMillis();
    RetentionMode mode = lock.mode.orElse(RetentionMode.GOVERNANCE);
    Optional<Retention> retention = millis.flatMap(left -> retention(mode, now + left));
    return requests.change(
        lock.path, new PathChange.SetRetention(Optional.of(idOf(lock)), retention, now, bypass));
  }

  private static Optional<Retention> retention(RetentionMode mode, long untilMillis) {
    return Optional.of(new Retention(mode, Instant.ofEpochMilli(untilMillis)));
  }

  private long lockMillis() {
    return random.nextLong(1_000, MAX_LOCK_MILLIS);
  }

  // ---------------------------------------------------------------- trying to change

  /** Finds a lock that ends only a little early. */
  private CompletableFuture<Void> deleteAtTheEnd(Lock lock) {
    if (!lock.isInForce() || isFinishing()) {
      return Futures.done();
    }
    return Copies.unlessRefused(
            requests.delete(lock.path, idOf(lock), false), ErrorReason.OBJECT_LOCKED)
        .thenCompose(_ -> pause(RETRY_NANOS))
        .thenCompose(_ -> deleteAtTheEnd(lock));
  }

  private CompletableFuture<?> attemptAndRead(Lock lock) {
    Attempt attempt = pick(List.of(Attempt.values()));
    loop.note(NAME + " " + attempt + " of " + lock.path);
    CompletableFuture<?> request = attempt(attempt, lock);
    Futures.onDone(
        request,
        _ -> loop.reached(NAME + " " + attempt + " done"),
        failure ->
            loop.reached(NAME + " " + attempt + " " + failure.code() + " " + failure.reason()));
    return ClientStack.andFinally(request, _ -> read(requests, lock));
  }

  static CompletableFuture<?> read(BucketClient requests, Lock lock) {
    return Futures.tolerate(requests.read(lock.file), ErrorCode.NOT_FOUND)
        .thenAccept(content -> {
          if (!content.equals(Optional.of(lock.content))) {
            lock.forbids("it reads as " + content + " instead of " + lock.content);
          }
        });
  }

  private CompletableFuture<?> attempt(Attempt attempt, Lock lock) {
    FilePath bucket = lock.path.parent();
    FilePath byId = FilePath.ofId(lock.file);
    FilePath target = random.nextBoolean() ? lock.path : byId;
    FilePath other = Buckets.OUTSIDE.child(newName());
    boolean bypass = !lock.mode.equals(Optional.of(RetentionMode.GOVERNANCE));
    return switch (attempt) {
      case OVERWRITE -> edit(lock, target, this::write);
      case TRUNCATE -> edit(lock, target, editor -> editor.truncate(0));
      case HOLE -> edit(lock, target, editor -> editor.makeHole(new HoleChange.Extend(100)));
      case APPEND -> append(lock, target);
      case WRITE_THROUGH_LINK ->
          requests
              .change(other, new PathChange.CreateLink(target))
              .thenCompose(_ -> edit(lock, other, this::write));
      case CONCAT_TO -> putOther(other).thenCompose(_ -> client.concat(target, List.of(other)));
      case CONCAT_FROM -> {
        FilePath beside = PLAIN.child(other.name());
        yield putOther(beside).thenCompose(_ -> client.concat(beside, List.of(lock.path)));
      }
      case CLONE_INTO ->
          putOther(other).thenCompose(_ -> requests.clone(other, target, CloneMode.INTO_EMPTY));
      case REPLACE -> requests.put(lock.path, newName(), PublishOptions.NONE.withSkipTrash(true));
      case UNLINK ->
          random.nextBoolean()
              ? client.deleteTree(lock.path)
              : requests.change(lock.path, DelegationClient.removing(false));
      case DELETE_VERSION -> requests.delete(lock.path, idOf(lock), bypass);
      case DELETE_BUCKET -> client.deleteTree(bucket);
      case PURGE -> purge(lock);
      case EVICT -> requests.provokeEviction(bucket, pause(RETRY_NANOS));
      case RESTORE_SNAPSHOT ->
          client
              .router
              .change("restore", (master, id) -> master.restoreSnapshot(id, bucket, SNAPSHOT))
              .thenRun(() -> lock.forbids("a snapshot of its bucket is restored"));
      case SHORTEN ->
          setRetention(lock, Optional.of(200L), bypass).thenCompose(_ -> deleteOnce(lock));
      case REMOVE_RETENTION ->
          setRetention(lock, Optional.empty(), bypass).thenCompose(_ -> deleteOnce(lock));
      case SUSPEND ->
          requests
              .setState(bucket, State.SUSPENDED)
              .thenRun(() -> lock.forbids("versioning is suspended"));
    };
  }

  private CompletableFuture<?> deleteOnce(Lock lock) {
    return pause(3 * RETRY_NANOS).thenCompose(_ -> requests.delete(lock.path, idOf(lock), false));
  }

  private CompletableFuture<?> edit(
      Lock lock, FilePath path, Function<AsyncEditor, CompletableFuture<?>> change) {
    return client.edit(
        path,
        editor -> {
          if (editor.file().equals(lock.file)) {
            lock.forbids("it is opened for overwriting");
          }
          return change.apply(editor);
        });
  }

  private CompletableFuture<?> write(AsyncEditor editor) {
    return editor.write(0, UTF_8.encode(newName()));
  }

  private CompletableFuture<?> append(Lock lock, FilePath path) {
    return client.opening(
        client
            .openFiles
            .openForWrite(path, 0)
            .thenCompose(appender -> {
              if (appender.status().id().equals(lock.file)) {
                lock.forbids("it is opened for appending");
              }
              return appender.close(Optional.empty(), false);
            }));
  }

  private CompletableFuture<?> purge(Lock lock) {
    return requests
        .historyEntry(lock.path, lock.file)
        .thenCompose(entry ->
            entry.isPresent()
                ? requests.change(lock.path, new PathChange.PurgeEntry(entry.get().entry()))
                : requests.change(lock.path, new PathChange.Delete(false, false, false)));
  }

  private CompletableFuture<?> putOther(FilePath path) {
    return requests.put(path, newName(), PublishOptions.NONE);
  }

  private static VersionId idOf(Lock lock) {
    return VersionId.of(lock.file);
  }
}
