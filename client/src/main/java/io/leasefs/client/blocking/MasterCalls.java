package io.leasefs.client.blocking;

import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.small.SmallFileClient;
import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MasterApi.Greeting;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Makes blocking requests to the masters. Thread-safe. */
public final class MasterCalls {
  /** A request that changes the file or directory at a path. */
  public interface PathRequest<T> {
    CompletableFuture<T> send(MasterApi master, RequestId id, FilePath path);
  }

  private final MasterRouter router;
  private final SmallFileClient smallFiles;
  private final Optional<String> clusterId;
  private final ServerAddress firstMaster;
  private volatile boolean clusterChecked;

  public MasterCalls(
      MasterRouter router,
      SmallFileClient smallFiles,
      Optional<String> clusterId,
      ServerAddress firstMaster) {
    this.router = router;
    this.smallFiles = smallFiles;
    this.clusterId = clusterId;
    this.firstMaster = firstMaster;
  }

  /** Returns the router, for requests that need no {@link #beforeRequest}. */
  public MasterRouter router() {
    return router;
  }

  /** Fails with WRONG_CLUSTER if another cluster id is configured. */
  public Greeting greeting() {
    Greeting greeting = Waits.join(router.greeting());
    if (clusterId.isPresent() && !clusterId.get().equals(greeting.clusterId())) {
      throw new LeaseFsException(
          ErrorCode.WRONG_CLUSTER,
          "the master at %s belongs to cluster %s, not %s"
              .formatted(firstMaster, greeting.clusterId(), clusterId.get()),
          "check the master address and the configured cluster id");
    }
    return greeting;
  }

  /** Verifies the configured cluster id, if any, once per client. */
  public void checkCluster() {
    if (!clusterChecked && clusterId.isPresent()) {
      Greeting unused = greeting();
      clusterChecked = true;
    }
  }

  /**
   * Also waits for deferred closes, so that this client never sees a file it has closed as open.
   */
  public void beforeRequest() {
    checkCluster();
    Waits.join(smallFiles.flushCloses());
  }

  /** Sends a request that changes nothing. {@code what} names it in errors. */
  public <T> T ask(String what, Function<MasterApi, CompletableFuture<T>> request) {
    beforeRequest();
    return Waits.join(router.ask(what, request));
  }

  public <T> T ask(
      String what, String path, BiFunction<MasterApi, FilePath, CompletableFuture<T>> request) {
    FilePath parsed = FilePath.parse(path);
    return ask(what + " " + path, master -> request.apply(master, parsed));
  }

  /** Sends a change, which takes effect at most once. */
  public <T> T change(String what, BiFunction<MasterApi, RequestId, CompletableFuture<T>> request) {
    beforeRequest();
    return Waits.change(router.change(what, request));
  }

  public <T> T change(String what, String path, PathRequest<T> request) {
    FilePath parsed = FilePath.parse(path);
    return change(what + " " + path, (master, id) -> request.send(master, id, parsed));
  }

  public PathChange.Result changePath(String path, PathChange change) {
    requireFileDetails();
    FilePath parsed = FilePath.parse(path);
    beforeRequest();
    return Waits.change(
        router.changePath(
            "change " + path,
            change.at(parsed),
            status -> new PathChange.Result(status.orElseThrow(), Optional.empty()),
            (master, id) -> master.changePath(id, parsed, change)));
  }

  /** Sends a change that {@code ordinary} makes if there are no cache leases to release. */
  public FileStatus change(
      String what, String path, PathChange change, PathRequest<FileStatus> ordinary) {
    FilePath parsed = FilePath.parse(path);
    beforeRequest();
    return Waits.change(
        router.changePath(
            what + " " + path,
            change.at(parsed),
            Optional::orElseThrow,
            (master, id) -> ordinary.send(master, id, parsed)));
  }

  public void delete(String path, boolean recursive, boolean skipTrash) {
    FilePath parsed = FilePath.parse(path);
    beforeRequest();
    Waits.change(
        router.changePath(
            "delete " + path,
            new PathChange.Delete(recursive, skipTrash, false).at(parsed),
            status -> true,
            (master, id) ->
                master.delete(id, parsed, recursive, skipTrash).thenApply(done -> true)));
  }

  /** Returns empty, having changed nothing, if a master is too old for atomic groups. */
  public Optional<List<FileStatus>> tryAtomically(List<PathChange.At> changes) {
    ChangeGroup group = new ChangeGroup(List.copyOf(changes));
    beforeRequest();
    return greeting().fileDetails()
        ? Waits.change(smallFiles.apply("change " + changes.get(0).path(), group))
        : Optional.empty();
  }

  /**
   * Makes a change that only a batch can carry. {@code feature} names it if a master is too old.
   */
  public FileStatus changeInBatch(String feature, String path, PathChange change) {
    return tryAtomically(List.of(change.at(FilePath.parse(path))))
        .orElseThrow(
            () ->
                new LeaseFsException(
                    ErrorCode.INVALID_ARGUMENT,
                    "not every master is known to support " + feature,
                    "upgrade and start all masters"))
        .get(0);
  }

  /** Makes one change to each of some files, which succeed or fail independently. */
  public SmallFiles.BatchResult changeEach(String what, List<FileId> files, PathChange change) {
    List<SmallFiles.Change> changes =
        files.stream().<SmallFiles.Change>map(file -> change.at(FilePath.ofId(file))).toList();
    SmallFiles.Batch batch = new SmallFiles.Batch(changes, List.of(), false);
    SmallFiles.verify(batch);
    checkCluster();
    return Waits.change(router.writeFiles(what, batch));
  }

  /** An older master would ignore the options. */
  public void checkSupported(PublishOptions options) {
    if (!options.isNone()) {
      requireFileDetails();
    }
  }

  private void requireFileDetails() {
    if (!greeting().fileDetails()) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          "the master does not support extended attributes, symbolic links, holds or conditions",
          "upgrade the masters");
    }
  }
}
