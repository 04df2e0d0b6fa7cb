package io.leasefs.simulator.workload;

import io.leasefs.client.small.SmallFileClient;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Xattrs;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * One client that competes with others for a conditional put, and sets extended attributes and
 * creates symbolic links where {@link CacheRules} and {@link SnapshotRules} see them.
 */
public final class AttributeWorkload extends SteppedWorkload {
  private static final String NAME = "ATTRIBUTES";
  private static final int STEPS = 16;
  private static final FilePath ROOT = new FilePath("/attributes");
  private static final FilePath CONTESTED = ROOT.child("contested");

  private final SmallFileClient smallFiles;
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
    this.smallFiles = client.newSmallFileClient();
    this.replaced = replaced;
  }

  @Override
  protected CompletableFuture<?> prepare() {
    return client.mkdirs(ROOT).thenCompose(_ -> put(false, PublishOptions.NONE));
  }

  @Override
  protected CompletableFuture<?> step() {
    FilePath cached = pick(CacheWorkload.READ);
    return switch (random.nextInt(8)) {
      case 0, 1 -> change(cached, setXattr());
      case 2 -> stat(cached).thenCompose(found -> change(FilePath.ofId(found.id()), setXattr()));
      case 3 -> change(cached, new PathChange.RemoveXattr("user.tag"));
      case 4 -> change(ROOT.child(newName()), new PathChange.CreateSymlink(cached.text()));
      case 5 ->
          stat(CONTESTED)
              .thenCompose(seen -> replace(seen).thenAcceptBoth(replace(seen), (_, _) -> {}));
      default -> stat(CONTESTED).thenCompose(this::replace);
    };
  }

  private CompletableFuture<?> replace(FileStatus seen) {
    return put(true, PublishOptions.NONE.ifUnchanged(seen).withSkipTrash(true))
        .thenRun(
            () -> {
              if (!replaced.add(seen.id())) {
                client.process.host().loop().violated(NAME, "two conditional puts replace " + seen);
              }
            });
  }

  private CompletableFuture<?> put(boolean replace, PublishOptions options) {
    ByteBuffer content = StandardCharsets.UTF_8.encode(newName());
    return smallFiles.put(
        client.smallFile(CONTESTED), content, replace, Optional.empty(), options.withXattrs(tag()));
  }

  private CompletableFuture<FileStatus> stat(FilePath path) {
    return client.router.ask("stat " + path, master -> master.stat(path));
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
