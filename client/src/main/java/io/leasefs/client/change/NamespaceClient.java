package io.leasefs.client.change;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.base.Preconditions;
import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.client.delegation.NewEntry;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.file.Descriptor;
import io.leasefs.client.file.FileContext;
import io.leasefs.client.file.OpenFileTable;
import io.leasefs.client.meta.ClientSession;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.write.HiddenSibling;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Makes changes to the namespace, each by the first route that can carry it. Thread-safe; never
 * blocks.
 *
 * <ol>
 *   <li>A delegation, if the caller names inodes. A change by path would recall it.
 *   <li>A batch, if there are several changes, cache leases to release, or no RPC for the change.
 *   <li>{@link SingleChangeRpcs}, which cost the master less than a batch of one.
 * </ol>
 */
public final class NamespaceClient {
  /** A file that has been created and opened. */
  public record Created(FileStatus status, Descriptor descriptor) {}

  private final MasterRouter router;
  private final ClientSession session;
  private final SmallFileClient smallFiles;
  private final OpenFileTable files;
  private final SingleChangeRpcs rpcs;
  private final RandomSource random;
  private volatile Optional<DelegationClient> delegations = Optional.empty();
  private volatile boolean skipTrash;

  public NamespaceClient(FileContext context, ClientSession session, OpenFileTable files) {
    this.router = context.router();
    this.session = session;
    this.smallFiles = context.smallFiles();
    this.files = files;
    this.random = context.edges().random();
    this.rpcs = new SingleChangeRpcs(router, session);
  }

  public void use(DelegationClient holder) {
    delegations = Optional.of(holder);
  }

  /** Sets whether {@link #remove}, and a descriptor that empties a file, delete permanently. */
  public void setSkipTrash(boolean skip) {
    skipTrash = skip;
    files.setSkipTrash(skip);
  }

  /**
   * Makes changes in one step. Completes with the status after the last, unless that is a deletion.
   */
  public CompletableFuture<Optional<FileStatus>> apply(List<PathChange.At> changes) {
    Preconditions.checkArgument(!changes.isEmpty(), "no changes");
    PathChange last = changes.get(changes.size() - 1).change();
    if (changes.size() == 1
        && SingleChangeRpcs.canSend(last)
        && !router.releasesLeases(changes.get(0))) {
      return smallFiles.flushCloses().thenCompose(closed -> rpcs.send(changes.get(0)));
    }
    return atomically(changes)
        .thenApply(all ->
            last instanceof PathChange.Delete
                ? Optional.<FileStatus>empty()
                : Optional.of(all.get(all.size() - 1)));
  }

  public CompletableFuture<Optional<FileStatus>> apply(FilePath path, PathChange change) {
    return apply(List.of(change.at(path)));
  }

  /** Completes with the status after each change. */
  public CompletableFuture<List<FileStatus>> atomically(List<PathChange.At> changes) {
    ChangeGroup group = new ChangeGroup(List.copyOf(changes));
    return smallFiles
        .flushCloses()
        .thenCompose(closed -> smallFiles.apply(SingleChangeRpcs.describe(changes.get(0)), group));
  }

  /** Creates a directory, a symbolic link or an empty file, with all its settings in one step. */
  public CompletableFuture<FileStatus> create(FileStatus directory, String name, NewEntry entry) {
    FilePath path = address(directory, name);
    List<PathChange> changes =
        Stream.concat(entry.creation().stream(), entry.settings().stream()).toList();
    return route(
        holder -> holder.create(directory, name, entry),
        () -> entry.creation().isPresent() ? atMaster(path, changes) : createEmpty(path, entry));
  }

  /** Like {@link #create}, and opens the file. */
  public CompletableFuture<Created> createFile(FileStatus directory, String name, NewEntry entry) {
    Function<FileStatus, Created> adopt = file -> new Created(file, files.adoptDelegated(file));
    return route(
        holder -> holder.create(directory, name, entry).thenApply(file -> file.map(adopt)),
        () -> createOpen(address(directory, name), entry));
  }

  /** Like {@link #createFile}, for an unfinished put, which listings omit. */
  public CompletableFuture<Created> createHidden(FileStatus directory, NewEntry entry) {
    FilePath path = HiddenSibling.of(address(directory, "unnamed"), random.nextLong());
    return ifDelegating(holder -> holder.giveUp(directory.id()))
        .thenCompose(done -> createOpen(path, entry));
  }

  /**
   * Removes a file or an empty directory; see {@link DelegationClient#removing}.
   *
   * @param process the same for the removals of one command, or 0
   */
  public CompletableFuture<?> remove(FileStatus directory, String name, long process) {
    PathChange.Delete delete = DelegationClient.removing(skipTrash).by(process);
    return route(
        holder ->
            holder.remove(directory, name, delete).thenApply(last -> last.map(status -> true)),
        () -> apply(address(directory, name), delete).thenApply(none -> true));
  }

  /**
   * Moves an entry. Without {@code replace}, any entry at the target is ALREADY_EXISTS.
   *
   * @param replaced what the caller has found at the target, if it may be replaced
   */
  public CompletableFuture<FileStatus> rename(
      FileStatus from,
      String name,
      FileStatus to,
      String newName,
      boolean replace,
      Optional<FileStatus> replaced) {
    FilePath target = address(to, newName);
    PathChange move = move(target, replace, replaced);
    return existsUnless(
        replace,
        target,
        route(
            holder -> holder.rename(from, name, to, newName, replace),
            () -> atMaster(address(from, name), List.of(move))));
  }

  /**
   * Like {@link #rename}, and leaves a whiteout in the same step. Only the master can do that.
   *
   * @param moved what the caller has found at the source
   * @param owner that of the whiteout, as in {@link NewEntry#assignment}
   */
  public CompletableFuture<FileStatus> renameWithWhiteout(
      FileId moved,
      FilePath source,
      FileStatus to,
      String newName,
      boolean replace,
      Optional<FileStatus> replaced,
      Optional<PathChange.SetOwner> owner) {
    FilePath target = address(to, newName);
    PathChange change = new PathChange.Whiteout(move(target, replace, replaced), owner);
    return existsUnless(
        replace,
        target,
        ifDelegating(holder -> holder.beforePublishing(moved))
            .thenCompose(done -> ifDelegating(holder -> holder.giveUp(to.id())))
            .thenCompose(done -> atMaster(source, List.of(change))));
  }

  private static PathChange move(FilePath target, boolean replace, Optional<FileStatus> replaced) {
    return replaced.isPresent()
        ? DelegationClient.replacing(target, replaced.get().isDirectory())
        : new PathChange.Rename(target, replace);
  }

  private static CompletableFuture<FileStatus> existsUnless(
      boolean replace, FilePath target, CompletableFuture<FileStatus> rename) {
    return rename.exceptionally(thrown -> {
      LeaseFsException failure = Futures.failureOf(thrown);
      throw !replace && failure.code() == ErrorCode.IS_A_DIRECTORY
          ? LeaseFsException.at(target.text(), ErrorCode.ALREADY_EXISTS, "exists already")
          : failure;
    });
  }

  /** Gives a file, which was last seen at this path, another name. */
  public CompletableFuture<FileStatus> link(
      FileId file, FilePath lastPath, FileStatus directory, String name) {
    PathChange link = new PathChange.CreateLink(FilePath.ofId(file));
    return route(
        holder -> holder.link(file, lastPath, directory, name),
        () -> atMaster(address(directory, name), List.of(link)));
  }

  /** Exchanges two paths, at which the caller has found these inodes. */
  public CompletableFuture<FileStatus> exchange(
      FileId one, FilePath path, FileId other, FilePath otherPath) {
    return ifDelegating(holder -> holder.beforePublishing(one))
        .thenCompose(done -> ifDelegating(holder -> holder.beforePublishing(other)))
        .thenCompose(done -> atMaster(path, List.of(new PathChange.Exchange(otherPath))));
  }

  /** Changes the owner, the mode, the times or extended attributes of an inode. */
  public CompletableFuture<FileStatus> change(
      FileId id, FilePath lastPath, List<PathChange> changes) {
    return route(
        holder -> holder.change(id, lastPath, changes), () -> atMaster(FilePath.ofId(id), changes));
  }

  /** Keeps a file usable by its id after the removal that follows. */
  public CompletableFuture<?> hold(FileId file, FilePath lastPath) {
    return route(
        holder -> holder.hold(file, lastPath).thenApply(held -> Optional.of(held).filter(is -> is)),
        () -> setHeld(file, true).thenApply(status -> true));
  }

  /** Begins or ends a hold at the master. Its RPC names the session that must then be renewed. */
  public CompletableFuture<?> setHeld(FileId file, boolean held) {
    PathChange.At hold = new PathChange.Hold(held).at(FilePath.ofId(file));
    return ifDelegating(holder -> holder.settle(file)).thenCompose(done -> rpcs.send(hold));
  }

  /** Begins or ends holds in one batch. Each succeeds or fails on its own. */
  public CompletableFuture<Void> setAllHeld(List<FileId> ids, boolean held) {
    PathChange change = held ? new PathChange.HoldOpen() : new PathChange.Hold(false);
    var changes = ids.stream().<SmallFiles.Change>map(id -> change.at(FilePath.ofId(id))).toList();
    var batch = SmallFiles.Batch.of(changes);
    SmallFiles.verify(batch);
    return router.writeFiles("hold files", batch).thenAccept(done -> session.seen(done.session()));
  }

  private <T> CompletableFuture<T> route(
      Function<DelegationClient, CompletableFuture<Optional<T>>> delegated,
      Supplier<CompletableFuture<T>> atMaster) {
    return delegations
        .map(delegated)
        .orElseGet(() -> completedFuture(Optional.empty()))
        .thenCompose(done -> done.isPresent() ? completedFuture(done.get()) : atMaster.get());
  }

  private CompletableFuture<?> ifDelegating(Function<DelegationClient, CompletableFuture<?>> call) {
    return delegations.isPresent() ? call.apply(delegations.get()) : completedFuture(true);
  }

  private CompletableFuture<FileStatus> atMaster(FilePath path, List<PathChange> changes) {
    return apply(changes.stream().map(one -> one.at(path)).toList())
        .thenApply(Optional::orElseThrow);
  }

  private CompletableFuture<Created> createOpen(FilePath path, NewEntry entry) {
    SmallFiles.Create file = entry.fileAt(path).asExclusive(false);
    return smallFiles
        .create(file, entry.settings())
        .thenApply(creator -> new Created(creator.status(), files.adopt(creator)));
  }

  private CompletableFuture<FileStatus> createEmpty(FilePath path, NewEntry entry) {
    return entry.assignment().isPresent()
        ? createAndClose(path, entry)
        : router.greeting().thenCompose(master -> putEmpty(path, entry, master));
  }

  /** No change can follow a put in a group. The file exists whatever becomes of the close. */
  private CompletableFuture<FileStatus> createAndClose(FilePath path, NewEntry entry) {
    return smallFiles
        .create(entry.fileAt(path), entry.settings())
        .thenCompose(
            creator -> smallFiles.closeLater(creator).exceptionally(failure -> creator.status()));
  }

  private CompletableFuture<FileStatus> putEmpty(
      FilePath path, NewEntry entry, MasterApi.Greeting master) {
    return smallFiles.put(
        entry.fileAt(path).withDefaults(master.replication(), master.chunkBytes()),
        ByteBuffer.allocate(0),
        false,
        Optional.empty(),
        PublishOptions.NONE.withXattrs(entry.xattrs()));
  }

  private static FilePath address(FileStatus directory, String name) {
    return FilePath.ofId(directory.id()).child(name);
  }
}
