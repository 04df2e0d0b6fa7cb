package io.leasefs.simulator.workload;

import static io.leasefs.simulator.workload.ContentRules.NAME;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.file.Descriptor;
import io.leasefs.client.file.Resize;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A mount that changes one new file in place in each step. Outside a bucket, a replaced content
 * must be in the trash. In a versioned bucket, each id that a closed file has shown must go on
 * naming the content that it had.
 */
public final class ContentWorkload extends SteppedWorkload {
  private static final FilePath PLAIN = new FilePath("/contents");
  private static final int STEPS = 4;
  private static final int CHANGES = 4;

  private record Seen(FilePath key, VersionId id, String content) {}

  private final ContentRules rules;
  private final BucketClient requests;
  private final DelegatingClient mount;
  private final FilePath bucket = Buckets.path(newName());
  private final List<Seen> versions = new ArrayList<>();
  private String content = "";

  public ContentWorkload(
      SimulatedWorld world, ClientStack client, DelegationRules delegations, Random random) {
    // A stream is fenced if its session ends, and a file is missing if its creation was lost.
    super(
        NAME,
        client,
        random,
        STEPS,
        Set.of(ErrorCode.FENCED, ErrorCode.FILE_IN_USE, ErrorCode.NOT_FOUND));
    this.rules = new ContentRules(loop);
    world.checks().observe(rules);
    this.requests = new BucketClient(client);
    DelegationWorkload.Mode mode = pick(List.of(DelegationWorkload.Mode.values()));
    this.mount =
        new DelegatingClient(
            ClientStack.withHostClock(world, client.process),
            delegations.leasesHold ? mode : DelegationWorkload.Mode.PLAIN,
            _ -> {});
  }

  @Override
  protected CompletableFuture<?> prepare() {
    return client.mkdirs(PLAIN);
  }

  @Override
  protected CompletableFuture<?> end() {
    return mount.close();
  }

  @Override
  protected CompletableFuture<?> step() {
    if (!rules.keepsContent()) {
      return Futures.done();
    }
    versions.clear();
    return random.nextBoolean() ? inBucket() : outsideBuckets();
  }

  // ---------------------------------------------------------------- the trash

  private CompletableFuture<?> outsideBuckets() {
    return client
        .mkdirs(PLAIN)
        .thenCompose(directory ->
            create(directory).thenCompose(file -> replaceAndCheck(directory, file, CHANGES)));
  }

  private CompletableFuture<Void> replaceAndCheck(FileStatus directory, FileStatus file, int left) {
    if (left == 0 || isFinishing()) {
      return Futures.done();
    }
    return (random.nextBoolean() ? Futures.done() : edit(file, this::append))
        .thenCompose(_ -> mount.sync(directory))
        .thenCompose(_ -> {
          String former = content;
          rules.expectReplacement();
          return edit(file, this::replace)
              .thenCompose(_ -> mount.sync(directory))
              .thenCompose(_ -> readKept(former));
        })
        .thenCompose(_ -> replaceAndCheck(directory, file, left - 1));
  }

  private CompletableFuture<Void> readKept(String former) {
    if (rules.kept().isEmpty()) {
      return Futures.done();
    }
    return Futures.tolerate(requests.read(rules.kept().get()), ErrorCode.NOT_FOUND)
        .thenAccept(kept -> {
          if (!kept.orElse(former).equals(former)) {
            client.violated(NAME, "the trash has " + kept + " instead of " + former);
          }
        });
  }

  // ---------------------------------------------------------------- versions

  private CompletableFuture<?> inBucket() {
    return client
        .mkdirs(bucket)
        .thenCompose(directory ->
            requests.setState(bucket, Versioning.State.ENABLED).thenCompose(_ -> create(directory)))
        .thenCompose(file -> changeAndCheck(file, List.of(file.path()), CHANGES));
  }

  private CompletableFuture<Void> changeAndCheck(FileStatus file, List<FilePath> keys, int left) {
    if (left == 0 || isFinishing()) {
      return Futures.done();
    }
    FilePath other = bucket.child(newName());
    boolean links = keys.size() == 1 && random.nextInt(4) == 0;
    List<FilePath> names = links ? List.of(file.path(), other) : keys;
    return (links ? requests.change(other, new PathChange.CreateLink(file.path())) : Futures.done())
        .thenCompose(_ -> Futures.forAll(names, key -> note(key, content)))
        .thenCompose(_ -> change(file))
        .thenCompose(_ -> Futures.forAll(versions, this::check))
        .thenCompose(_ -> changeAndCheck(file, names, left - 1));
  }

  /** A close that has failed leaves the file open, and its version unfinished. */
  private CompletableFuture<Void> note(FilePath key, String expected) {
    return client
        .stat(key)
        .thenAccept(status -> {
          if (status.openWriters() == 0) {
            versions.add(new Seen(key, status.versionId(), expected));
          }
        });
  }

  private CompletableFuture<?> change(FileStatus file) {
    return switch (random.nextInt(5)) {
      case 0 -> edit(file, this::replace);
      case 1 -> edit(file, this::append);
      case 2 -> edit(file, this::overwrite);
      case 3 -> edit(file, this::shorten);
      default -> concat(file);
    };
  }

  private CompletableFuture<?> concat(FileStatus target) {
    FilePath source = bucket.child(newName());
    String added = newName();
    content += added;
    var create =
        new SmallFiles.Create(
            source, false, target.replication(), target.chunkBytes(), target.durability(), 0644);
    return requests
        .smallFiles
        .put(create, UTF_8.encode(added), true, Optional.empty(), PublishOptions.NONE)
        .thenCompose(_ -> note(source, added))
        .thenCompose(_ -> client.concat(target.path(), List.of(source)));
  }

  private CompletableFuture<?> check(Seen seen) {
    return requests
        .find(seen.key, Optional.of(seen.id))
        .thenCompose(found ->
            found.isEmpty()
                ? CompletableFuture.completedFuture("nothing")
                : requests.read(found.get().status().id()))
        .thenAccept(found -> {
          loop.evaluated(NAME + ".version");
          if (!found.equals(seen.content)) {
            client.violated(NAME + ".version", seen + " now reads as " + found);
          }
        });
  }

  // ---------------------------------------------------------------- writing

  private CompletableFuture<FileStatus> create(FileStatus directory) {
    String name = newName();
    content = "";
    return mount
        .createFile(directory, name)
        .thenCompose(open -> {
          rules.watch(open.file().id());
          return ClientStack.andFinally(append(open), _ -> open.release());
        })
        .thenCompose(_ -> mount.entry(directory, name))
        .thenApply(found ->
            found.orElseThrow(() -> ErrorReason.NO_SUCH_PATH.at(directory.path() + "/" + name)));
  }

  private CompletableFuture<?> edit(
      FileStatus file, Function<Descriptor, CompletableFuture<?>> change) {
    return mount
        .openForWrite(file)
        .thenCompose(open -> ClientStack.andFinally(change.apply(open), _ -> open.release()));
  }

  private CompletableFuture<?> replace(Descriptor open) {
    content = "";
    return open.resize(0, Resize.EXACTLY).thenCompose(_ -> append(open));
  }

  private CompletableFuture<?> append(Descriptor open) {
    int end = content.length();
    String added = newName();
    content += added;
    return open.write(random.nextBoolean() ? end : Descriptor.APPEND, UTF_8.encode(added));
  }

  private CompletableFuture<?> overwrite(Descriptor open) {
    content = "x" + content.substring(1);
    return open.write(0, UTF_8.encode("x"));
  }

  private CompletableFuture<?> shorten(Descriptor open) {
    content = content.substring(0, Math.max(1, content.length() / 2));
    return open.resize(content.length(), Resize.EXACTLY);
  }
}
