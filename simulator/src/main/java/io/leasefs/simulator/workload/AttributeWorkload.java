package io.leasefs.simulator.workload;

import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Xattrs;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * One client that competes with others for a conditional put, and sends atomic groups, sets
 * extended attributes and creates symbolic links where {@link CacheRules} and {@link SnapshotRules}
 * see them.
 */
public final class AttributeWorkload extends SteppedWorkload {
  private static final String NAME = "ATTRIBUTES";
  private static final int STEPS = 16;
  private static final FilePath ROOT = new FilePath("/attributes");
  private static final FilePath CONTESTED = ROOT.child("contested");

  private final Set<FileId> replaced;

  /**
   * @param replaced the files that any client's conditional put has replaced
   */
  public AttributeWorkload(ClientStack client, Set<FileId> replaced, Random random) {
    super(
        NAME,
        client,
        random,
        STEPS,
        Set.of(ErrorCode.NOT_FOUND, ErrorCode.NOT_A_DIRECTORY, ErrorCode.ALREADY_EXISTS));
    this.replaced = replaced;
  }

  @Override
  protected CompletableFuture<?> prepare() {
    return client.mkdirs(ROOT).thenCompose(_ -> put(false, PublishOptions.NONE));
  }

  @Override
  protected CompletableFuture<?> step() {
    FilePath cached = pick(CacheWorkload.READ);
    return switch (random.nextInt(10)) {
      case 0, 1 -> change(cached, setXattr());
      case 2 ->
          client.stat(cached).thenCompose(found -> change(FilePath.ofId(found.id()), setXattr()));
      case 3 -> change(cached, new PathChange.RemoveXattr("user.tag"));
      case 4 -> change(ROOT.child(newName()), new PathChange.CreateSymlink(cached.text()));
      case 5 ->
          client
              .stat(CONTESTED)
              .thenCompose(seen -> replace(seen).thenAcceptBoth(replace(seen), (_, _) -> {}));
      case 6, 7 -> client.stat(CONTESTED).thenCompose(seen -> group(seen, cached));
      default -> client.stat(CONTESTED).thenCompose(this::replace);
    };
  }

  private CompletableFuture<?> replace(FileStatus seen) {
    return put(true, PublishOptions.NONE.ifUnchanged(seen).withSkipTrash(true))
        .thenRun(() -> {
          if (!replaced.add(seen.id())) {
            client.violated(NAME, "two conditional puts replace " + seen);
          }
        });
  }

  /** Creates a directory and tags it, in a group that fails if either file has changed or gone. */
  private CompletableFuture<?> group(FileStatus contested, FilePath cached) {
    FilePath directory = ROOT.child(newName());
    var group =
        new ChangeGroup(
            List.of(
                new PathChange.Mkdir(false, 0755).at(directory),
                setXattr().at(cached),
                new PathChange.Require(contested.id(), Optional.empty(), Optional.empty())
                    .at(CONTESTED),
                setXattr().at(directory)));
    var batch = new SmallFiles.Batch(List.of(group), List.of(), false);
    return client
        .router
        .change("group " + directory, (master, id) -> master.writeFiles(id, batch))
        .thenCompose(
            result -> client.stat(directory).thenAccept(found -> checkWhole(found, result)));
  }

  /** The directory exists, so the whole group must have been applied. */
  private void checkWhole(FileStatus directory, SmallFiles.BatchResult result) {
    if (directory.details().xattrs().isEmpty()
        || !result.outcomes().stream().allMatch(SmallFiles.Succeeded.class::isInstance)) {
      client.violated(NAME, "a part of a group has left " + directory + ": " + result);
    }
  }

  private CompletableFuture<?> put(boolean replace, PublishOptions options) {
    ByteBuffer content = StandardCharsets.UTF_8.encode(newName());
    return smallFiles.put(
        client.smallFile(CONTESTED), content, replace, Optional.empty(), options.withXattrs(tag()));
  }

  private CompletableFuture<?> change(FilePath path, PathChange change) {
    return client.router.change(
        "change " + path, (master, id) -> master.changePath(id, path, change));
  }

  private PathChange setXattr() {
    return new PathChange.SetXattr(tag(), true, true);
  }

  private Xattrs tag() {
    return Xattrs.NONE.with("user.tag", newName().getBytes(StandardCharsets.UTF_8));
  }
}
