package io.leasefs.client.blocking;

import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MasterApi.Greeting;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.RequestId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/** Makes blocking requests to the masters. Thread-safe. */
public final class MasterCalls {
  /** A request that changes the file or directory at a path. */
  public interface PathRequest<T> {
    CompletableFuture<T> send(MasterApi master, RequestId id, FilePath path);
  }

  private final Clock clock;
  private final MasterRouter router;
  private final SmallFileClient smallFiles;
  private volatile boolean greeted;
  private volatile boolean clusterIdChecked;

  public MasterCalls(
      Clock clock, MasterRouter router, SmallFileClient smallFiles, Optional<String> clusterId) {
    this.clock = clock;
    this.router = router;
    this.smallFiles = smallFiles;
    this.clusterIdChecked = clusterId.isEmpty();
    clusterId.ifPresent(router::expectCluster);
  }

  /** Returns the router, for requests that need no {@link #beforeRequest}. */
  public MasterRouter router() {
    return router;
  }

  /** Fails if the cluster is too old, and with WRONG_CLUSTER if another id is configured. */
  public Greeting greeting() {
    Greeting greeting = Waits.join(router.greeting());
    clusterIdChecked = true;
    greeted = true;
    return greeting;
  }

  /** This client's time, in milliseconds since the epoch. */
  public long wallMillis() {
    return clock.wallMillis();
  }

  /** This client's monotonic clock. */
  public long nanos() {
    return clock.nanos();
  }

  /** Adds the time that a retention needs. */
  public PublishOptions prepare(PublishOptions options) {

    return options.lock().isNone() || options.clientMillis() != 0
        ? options
        : options.withLock(options.lock(), wallMillis());
  }

  /** Makes the checks of {@link #greeting}, until they have passed once. */
  public void checkCluster() {
    if (!greeted) {
      Greeting unused = greeting();
    }
  }

  /**
   * Also waits for deferred closes, so that this client never sees a file it has closed as open.
   */
  public void beforeRequest() {
    checkCluster();
    Waits.join(smallFiles.flushCloses());
  }

  /**
   * Like {@link #beforeRequest}, but it accepts any feature level, so that an upgrade can be
   * finished. It needs a leader only to verify a configured cluster id.
   */
  public void beforeAdminRequest() {
    if (!clusterIdChecked) {
      Greeting unused = Waits.join(router.currentGreeting());
      clusterIdChecked = true;
    }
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
    return counted(parsed, () -> ask(what + " " + path, master -> request.apply(master, parsed)));
  }

  /** Sends a change, which takes effect at most once. */
  public <T> T change(String what, BiFunction<MasterApi, RequestId, CompletableFuture<T>> request) {
    beforeRequest();
    return Waits.change(router.change(what, request));
  }

  public <T> T change(String what, String path, PathRequest<T> request) {
    FilePath parsed = FilePath.parse(path);
    return counted(
        parsed, () -> change(what + " " + path, (master, id) -> request.send(master, id, parsed)));
  }

  /** Splits changes into batches that the master accepts. */
  public static List<List<SmallFiles.Change>> batches(List<SmallFiles.Change> changes) {
    List<List<SmallFiles.Change>> batches = new ArrayList<>();
    int members = SmallFiles.MAX_BATCH;
    int chars = 0;
    for (SmallFiles.Change change : changes) {
      members += change.members().size();
      chars += change.pathChars();
      if (members > SmallFiles.MAX_BATCH || chars > SmallFiles.MAX_BATCH_PATH_CHARS) {
        batches.add(new ArrayList<>());
        members = change.members().size();
        chars = change.pathChars();
      }
      batches.get(batches.size() - 1).add(change);
    }
    return batches;
  }

  /** Sends one batch, and returns the outcome of each change, which succeeds or fails by itself. */
  public List<SmallFiles.Outcome> send(String what, List<SmallFiles.Change> changes) {
    beforeRequest();
    return Waits.change(router.writeFiles(what, SmallFiles.Batch.of(changes))).outcomes();
  }

  /** Counts a call as one operation in the directory that holds this path. */
  public <T> T counted(FilePath path, Supplier<T> call) {
    return router.activity().call(path.text(), call);
  }
}
