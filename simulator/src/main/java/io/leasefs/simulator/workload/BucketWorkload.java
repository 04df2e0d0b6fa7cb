package io.leasefs.simulator.workload;

import static io.leasefs.simulator.workload.ModeledBucket.DIRECTORIES;
import static io.leasefs.simulator.workload.ModeledBucket.KEYS;
import static io.leasefs.simulator.workload.ModeledBucket.NAME;

import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.PathChange.DeleteVersion.Age;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.api.Versions;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning.State;
import io.leasefs.simulator.workload.BucketModel.Version;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One client that replaces, removes, renames and restores the files of a versioned bucket in every
 * way, and compares the bucket with its model after each change. After a failed step it continues
 * in a new bucket, and leaves the old one to the {@link BucketAudit}.
 */
public final class BucketWorkload extends SteppedWorkload {
  private static final int STEPS = 16;
  private static final int CHANGES_PER_STEP = 4;
  private static final long EVICTION_NANOS = 500_000_000;

  private final Buckets buckets;
  private final BucketClient requests;
  private ModeledBucket bucket;
  private boolean ready;

  public BucketWorkload(ClientStack client, Buckets buckets, Random random) {
    super(NAME, client, random, STEPS, Set.of());
    this.buckets = buckets;
    this.requests = new BucketClient(client);
    this.bucket = newBucket();
  }

  private ModeledBucket newBucket() {
    return new ModeledBucket(loop, Buckets.path(newName()));
  }

  @Override
  protected CompletableFuture<?> prepare() {
    return begin(newBucket());
  }

  /** The first file is from before versioning. */
  private CompletableFuture<Void> begin(ModeledBucket next) {
    bucket = next;
    return client
        .mkdirs(Buckets.OUTSIDE)
        .thenCompose(_ -> put(pick(KEYS)))
        .thenCompose(_ -> setState(State.ENABLED))
        .thenRun(() -> buckets.modeled.add(next))
        .thenCompose(_ -> check())
        .thenRun(() -> ready = true);
  }

  @Override
  protected CompletableFuture<?> step() {
    if (!ready) {
      return prepare();
    }
    ready = false;
    return actAndCheck(CHANGES_PER_STEP).thenRun(() -> ready = true);
  }

  private CompletableFuture<Void> actAndCheck(int times) {
    return times == 0 || isFinishing()
        ? Futures.done()
        : act().thenCompose(_ -> check()).thenCompose(_ -> actAndCheck(times - 1));
  }

  private CompletableFuture<?> check() {
    return bucket.check(requests, random.nextInt(4) == 0 ? 3 : 100, /* readAll= */ false);
  }

  private CompletableFuture<?> act() {
    BucketModel model = bucket.model();
    String key = pick(KEYS);
    if (model.hasImpliedMarker(key) && random.nextBoolean()) {
      return deleteImpliedMarker(key);
    }
    if (model.liveKeys().isEmpty()) {
      return put(key);
    }
    String live = pick(List.copyOf(model.liveKeys()));
    List<String> withOld = KEYS.stream().filter(one -> !model.old(one).isEmpty()).toList();
    return switch (random.nextInt(withOld.isEmpty() ? 16 : 25)) {
      case 0, 1 -> put(key);
      case 2 -> put(live);
      case 3 -> overwrite(live);
      case 4 -> moveIn(key);
      case 5 -> key.equals(live) ? put(key) : clone(live, key);
      case 6, 7 -> remove(live);
      case 8 -> addMarker(key);
      case 9, 10 -> key.equals(live) ? put(key) : rename(live, key);
      case 11, 12 -> renameOrDelete(pick(DIRECTORIES));
      case 13 -> setState(model.state() == State.ENABLED ? State.SUSPENDED : State.ENABLED);
      case 14 -> tryForbidden(live);
      case 15 -> deleteVersion(live);
      case 16, 17, 18 -> deleteVersion(pick(withOld));
      case 19, 20 -> restore(pick(withOld));
      case 21, 22, 23 -> expire(pick(withOld));
      default -> requests.provokeEviction(bucket.root, pause(EVICTION_NANOS));
    };
  }

  private CompletableFuture<?> setState(State state) {
    return change(
        "set " + state,
        "",
        model -> model.setState(state),
        () -> requests.setState(bucket.root, state));
  }

  private CompletableFuture<?> put(String key) {
    String content = newName();
    PublishOptions options =
        pick(
            List.of(
                PublishOptions.NONE,
                PublishOptions.NONE.withSkipTrash(true),
                PublishOptions.NONE.withExpendable(true)));
    return place("put", key, content, () -> requests.put(bucket.path(key), content, options));
  }

  /** Replaces the file with an empty one, as Hadoop's create does. */
  private CompletableFuture<?> overwrite(String key) {
    var create = client.smallFile(bucket.path(key)).asExclusive(/* overwriting= */ true);
    return place(
        "overwrite",
        key,
        "",
        () ->
            client.opening(
                requests
                    .smallFiles
                    .create(create)
                    .thenCompose(appender -> appender.close(Optional.empty(), false))));
  }

  private CompletableFuture<?> moveIn(String key) {
    String content = newName();
    FilePath source = Buckets.OUTSIDE.child(content);
    PathChange move =
        random.nextBoolean()
            ? new PathChange.Rename(bucket.path(key), true)
            : new PathChange.Publish(bucket.path(key), true, PublishOptions.NONE);
    return requests
        .put(source, content, PublishOptions.NONE)
        .thenCompose(_ -> place("move in", key, content, () -> requests.change(source, move)));
  }

  private CompletableFuture<?> clone(String from, String to) {
    return place(
        "clone",
        to,
        bucket.model().live(from).orElseThrow().content().orElseThrow(),
        () -> requests.clone(bucket.path(from), bucket.path(to), CloneMode.REPLACE));
  }

  private CompletableFuture<?> place(
      String what, String key, String content, Supplier<CompletableFuture<?>> request) {
    return makeParent(key)
        .thenCompose(_ -> change(what, key, model -> model.put(key, content), request));
  }

  private CompletableFuture<?> remove(String key) {
    PathChange delete =
        random.nextBoolean()
            ? DelegationClient.removing(false)
            : new PathChange.Delete(false, /* skipTrash= */ random.nextBoolean(), false);
    return change("remove", key, delete, model -> model.delete(key));
  }

  private CompletableFuture<?> addMarker(String key) {
    var delete = new PathChange.DeleteVersion(Optional.empty(), false);
    return makeParent(key)
        .thenCompose(_ -> change("add marker", key, delete, model -> model.delete(key)));
  }

  private CompletableFuture<?> rename(String from, String to) {
    var rename = new PathChange.Rename(bucket.path(to), true);
    return makeParent(to)
        .thenCompose(_ -> change("rename", from, rename, model -> model.rename(from, to)));
  }

  /** Deletes the other directory, and may then move this one into its place. */
  private CompletableFuture<?> renameOrDelete(String from) {
    String to = DIRECTORIES.get(1 - DIRECTORIES.indexOf(from));
    var delete = new PathChange.Delete(true, /* skipTrash= */ random.nextBoolean(), false);
    var rename = new PathChange.Rename(bucket.path(to), false);
    boolean renames = !bucket.model().keysBelow(from).isEmpty() && random.nextInt(3) > 0;
    return client
        .mkdirs(bucket.path(to))
        .thenCompose(_ -> change("delete tree", to, delete, model -> model.deleteDirectory(to)))
        .thenCompose(_ -> check())
        .thenCompose(_ ->
            renames
                ? change("rename tree", from, rename, model -> model.renameDirectory(from, to))
                    .thenRun(() -> {})
                : Futures.done());
  }

  private CompletableFuture<?> deleteVersion(String key) {
    List<Version> versions = bucket.model().versions(key);
    return deleteVersion(key, random.nextBoolean() ? versions.getFirst() : pick(versions));
  }

  private CompletableFuture<?> deleteVersion(String key, Version version) {
    VersionId id =
        random.nextInt(4) == 0
            ? VersionId.of(bucket.fileId(version))
            : bucket.versionId(key, version);
    return change(
        "delete version",
        key + " " + id,
        model -> model.deleteVersion(key, version),
        () -> delete(key, id));
  }

  private CompletableFuture<?> deleteImpliedMarker(String key) {
    VersionId id = VersionId.impliedAbove(bucket.fileId(bucket.model().old(key).getFirst()));
    return change(
        "delete implied marker",
        key,
        model -> model.deleteImpliedMarker(key),
        () -> delete(key, id));
  }

  private CompletableFuture<?> delete(String key, VersionId id) {
    Supplier<CompletableFuture<?>> delete = () -> requests.delete(bucket.path(key), id, false);
    return Copies.unlessRefused(delete.get(), ErrorReason.NO_PARENT)
        .thenCompose(done ->
            done
                ? Futures.done()
                : makeParent(key).thenCompose(_ -> delete.get()).thenRun(() -> {}));
  }

  /** Deletes an old file as a lifecycle pass does, whose listing other changes may outdate. */
  private CompletableFuture<?> expire(String key) {
    List<Version> files = bucket.model().old(key).stream().filter(one -> !one.isMarker()).toList();
    if (files.isEmpty()) {
      return put(key);
    }
    Version file = pick(files);
    Age listed = bucket.age(key, file);
    Age age = random.nextBoolean() ? listed : new Age(listed.replacedMillis(), 0);
    CompletableFuture<?> meanwhile =
        switch (random.nextInt(5)) {
          case 0 -> Futures.done();
          case 1 -> put(key);
          case 2, 3 -> deleteVersion(key);
          default -> promote(key, file).thenCompose(_ -> put(key));
        };
    return meanwhile.thenCompose(_ -> check()).thenCompose(_ -> deleteIfAsOld(key, file, age));
  }

  /** Deletes the latest version until this file is live. */
  private CompletableFuture<Void> promote(String key, Version file) {
    BucketModel model = bucket.model();
    if (isFinishing() || model.live(key).equals(model.find(key, file))) {
      return Futures.done();
    }
    CompletableFuture<?> deleted =
        model.hasImpliedMarker(key)
            ? deleteImpliedMarker(key)
            : deleteVersion(key, model.versions(key).getFirst());
    return deleted.thenCompose(_ -> check()).thenCompose(_ -> promote(key, file));
  }

  private CompletableFuture<?> deleteIfAsOld(String key, Version file, Age age) {
    Optional<VersionId> id = Optional.of(VersionId.of(bucket.fileId(file)));
    var delete =
        new PathChange.DeleteVersion(
            id, false, /* onlyIfOld= */ random.nextBoolean(), Optional.of(age));
    Optional<ErrorReason> refusal = bucket.refusal(key, file, age);
    if (refusal.isEmpty()) {
      return change(
          "expire",
          key,
          delete,
          model -> model.deleteVersion(key, model.find(key, file).orElseThrow()));
    }
    return Copies.unlessRefused(requests.change(bucket.path(key), delete), refusal.get())
        .thenAccept(deleted -> {
          loop.reached(NAME + " outdated expiry");
          if (deleted) {
            client.violated(NAME, delete + " at " + key + " must fail with " + refusal.get());
          }
        });
  }

  /** The history must have each old file, and no marker. */
  private CompletableFuture<?> restore(String key) {
    Version version = pick(bucket.model().old(key));
    return requests
        .historyEntry(bucket.path(key), bucket.fileId(version))
        .thenCompose(entry -> {
          if (version.isMarker()
              ? entry.isPresent()
              : entry.filter(Versions.Store::kept).isEmpty()) {
            client.violated(NAME, "the history of " + key + " has " + entry + " for " + version);
          }
          return entry.isEmpty() || version.isMarker()
              ? Futures.done()
              : purgeAndCopy(key, version, entry.get().entry()).thenRun(() -> {});
        });
  }

  /** Purging a trash entry must leave an old version alone. */
  private CompletableFuture<?> purgeAndCopy(String key, Version version, long entry) {
    FilePath path = bucket.path(key);
    var copy = new PathChange.CopyVersion(entry, path, true, false);
    return Futures.ignoreErrors(
            requests.change(path, new PathChange.PurgeEntry(entry)),
            ErrorCode.NOT_FOUND,
            ErrorCode.INVALID_ARGUMENT)
        .thenCompose(_ ->
            place(
                "restore",
                key,
                version.content().orElseThrow(),
                () -> requests.change(path, copy)));
  }

  /** The comparison that follows finds any effect of these requests. */
  private CompletableFuture<?> tryForbidden(String key) {
    var moveOut = new PathChange.Rename(Buckets.OUTSIDE.child(newName()), false);
    return random.nextBoolean()
        ? Copies.unlessRefused(requests.change(bucket.path(key), moveOut), ErrorReason.MUST_COPY)
        : Copies.unlessRefused(client.deleteTree(bucket.root), ErrorReason.HAS_VERSIONS);
  }

  private CompletableFuture<?> makeParent(String key) {
    return client.mkdirs(bucket.path(key).parent());
  }

  private CompletableFuture<?> change(
      String what, String key, PathChange change, Consumer<BucketModel> effect) {
    return change(
        what, key + " " + change, effect, () -> requests.change(bucket.path(key), change));
  }

  private CompletableFuture<?> change(
      String what,
      String details,
      Consumer<BucketModel> effect,
      Supplier<CompletableFuture<?>> request) {
    return bucket
        .change(what + " " + details, effect, request)
        .thenRun(() -> loop.reached(NAME + " " + what));
  }
}
