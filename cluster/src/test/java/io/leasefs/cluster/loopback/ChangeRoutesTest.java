package io.leasefs.cluster.loopback;

import static io.leasefs.client.LeaseFs.join;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.CacheOptions;
import io.leasefs.client.FileHandle;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.change.NamespaceClient;
import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.client.delegation.NewEntry;
import io.leasefs.client.edge.Network;
import io.leasefs.client.edge.RemoteNetwork;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.Xattrs;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Changes have the same effects and errors on every route of {@link NamespaceClient}. */
@Timeout(120)
class ChangeRoutesTest {
  private static final AtomicInteger directories = new AtomicInteger();
  private static final Xattrs TAG = Xattrs.NONE.with("user.tag", new byte[] {1});
  private static final PathChange MKDIR = new PathChange.Mkdir(false, 0750);
  private static final NewEntry FILE = NewEntry.emptyFile(0640, TAG);

  enum Route {
    DELEGATION,
    BATCH,

    SINGLE_RPC
  }

  private static InProcessCluster cluster;

  @AutoClose private final LeaseFs observer = cluster.client();

  private final List<Route> requests = new CopyOnWriteArrayList<>();

  private Route route;
  private LeaseFs client;
  private NamespaceClient namespace;
  private FileStatus top;

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(3);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @AfterEach
  void disconnect() {
    client.close();
  }

  @ParameterizedTest
  @EnumSource
  void createsEveryKindOfEntry(Route tested) {
    connect(tested);
    var owner = new PathChange.SetOwner(Optional.of("ann"), Optional.of("staff"));
    FileStatus sub =
        join(namespace.create(top, "sub", NewEntry.of(MKDIR).with(Optional.of(owner))));
    join(namespace.create(sub, "link", NewEntry.of(new PathChange.CreateSymlink("target"))));
    assertThat(requests).containsOnly(routeOfGroups(), route);
    join(namespace.create(sub, "empty", FILE));
    NewEntry open = NewEntry.openFile(0600, Durability.REPLICATED);
    try (FileHandle file = InternalAccess.createFile(client, sub, "file", open)) {
      file.write(0, ByteBuffer.allocate(5));
    }

    assertThat(seen("sub"))
        .extracting(FileStatus::id, FileStatus::mode, FileStatus::owner, FileStatus::group)
        .containsExactly(sub.id(), 0750, "ann", "staff");
    assertThat(seen("sub/link").details().linkTarget()).contains("target");
    assertThat(seen("sub/empty").details().xattrs()).isEqualTo(TAG);
    assertThat(seen("sub/file"))
        .extracting(FileStatus::lengthBytes, FileStatus::mode, FileStatus::group)
        .containsExactly(5L, 0600, "staff");
  }

  @ParameterizedTest
  @EnumSource
  void eachRenameTakesOneRequest(Route tested) {
    connect(tested);
    FileStatus file = join(namespace.create(top, "a", FILE));
    FileStatus oldFile = join(namespace.create(top, "c", FILE));
    FileStatus directory = join(namespace.create(top, "d", NewEntry.of(MKDIR)));
    FileStatus oldDirectory = join(namespace.create(top, "e", NewEntry.of(MKDIR)));
    requests.clear();

    join(namespace.rename(top, "a", top, "b", false, Optional.empty()));
    join(namespace.rename(top, "b", top, "c", true, Optional.of(oldFile)));
    join(namespace.rename(top, "d", top, "e", true, Optional.of(oldDirectory)));

    assertThat(requests).containsExactly(route, route, route);

    assertThat(observer.entries(top.path().text()))
        .extracting(FileStatus::id)
        .containsExactly(file.id(), directory.id());
    observer.delete(top.path() + "/c", false, true);
    assertThat(observer.restore(top.path() + "/c").id()).isEqualTo(oldFile.id());
  }

  @ParameterizedTest
  @EnumSource
  void changesAttributes(Route tested) {
    connect(tested);
    FileStatus sub = join(namespace.create(top, "sub", NewEntry.of(MKDIR)));
    Instant time = Instant.ofEpochSecond(7, 1);
    List<PathChange> changes =
        List.of(
            new PathChange.SetAttributes(Optional.empty(), Optional.of(0700), Optional.empty()),
            new PathChange.SetTimes(new ExactTimes(Optional.empty(), Optional.of(time))),
            new PathChange.SetXattr(TAG, true, false));
    join(namespace.change(sub.id(), sub.path(), changes));

    assertThat(requests).containsExactly(route, routeOfGroups());
    FileStatus changed = seen("sub");
    assertThat(changed.mode()).isEqualTo(0700);
    assertThat(changed.details().xattrs()).isEqualTo(TAG);
    assertThat(changed.modifiedTime()).isEqualTo(time);
  }

  @ParameterizedTest
  @EnumSource
  void heldFileOutlivesItsName(Route tested) {
    connect(tested);
    FileStatus file = join(namespace.create(top, "file", FILE));
    join(namespace.hold(file.id(), file.path()));
    join(namespace.remove(top, "file", 0));
    assertThat(observer.exists(file.path().text())).isFalse();
    observer.emptyTrash(0);
    assertThat(client.exists(FilePath.ofId(file.id()).text())).isTrue();
    client.release(file.id());
    assertThat(client.exists(FilePath.ofId(file.id()).text())).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void createsHardLinks(Route tested) {
    connect(tested);
    FileStatus file = join(namespace.create(top, "file", FILE));
    join(namespace.link(file.id(), file.path(), top, "other"));
    assertThat(seen("file").details().links()).isEqualTo(2);
  }

  @ParameterizedTest
  @EnumSource
  void failsWithTheSameCodes(Route tested) {
    connect(tested);
    FileStatus sub = join(namespace.create(top, "sub", NewEntry.of(MKDIR)));
    FileStatus file = join(namespace.create(sub, "file", FILE));
    assertFails(ErrorCode.ALREADY_EXISTS, namespace.create(top, "sub", NewEntry.of(MKDIR)));
    assertFails(
        ErrorCode.ALREADY_EXISTS,
        namespace.rename(sub, "file", top, "sub", false, Optional.empty()));
    assertFails(ErrorCode.NOT_EMPTY, namespace.remove(top, "sub", 0));
    assertFails(ErrorCode.NOT_FOUND, namespace.remove(top, "none", 0));

    var untagged = new PathChange.Require(file.id(), Optional.empty(), Optional.of(Xattrs.NONE));
    var delete = new PathChange.Delete(false, true, false);
    assertFails(
        ErrorCode.ALREADY_EXISTS,
        namespace.apply(List.of(untagged.at(file.path()), delete.at(file.path()))));
    assertThat(seen("sub/file").id()).isEqualTo(file.id());
  }

  @ParameterizedTest
  @EnumSource
  void refusesAnInvalidArgument(Route tested) {
    connect(tested);
    FileStatus file = join(namespace.create(top, "file", FILE));
    var invalid = new PathChange.SetAttributes(Optional.of(99), Optional.empty(), Optional.empty());
    List<PathChange.At> changes = List.of(invalid.at(file.path()));
    assertThatThrownBy(() -> client.apply(changes)).hasMessageContaining("replication");
    assertThatThrownBy(() -> client.tryAtomically(changes)).hasMessageContaining("replication");
  }

  private void connect(Route tested) {
    route = tested;
    LeaseFsConfig config = LeaseFsConfig.of(List.of(cluster.masterAddress()));
    client =
        LeaseFs.connect(
            route == Route.BATCH ? config.withCache(CacheOptions.named("routes")) : config,
            watched(Network.class, new RemoteNetwork(10_000_000_000L, false, Optional.empty())));
    namespace = InternalAccess.namespace(client);
    top = client.stat(observer.mkdir("/d" + directories.incrementAndGet()).path().text());
    if (route == Route.DELEGATION) {
      DelegationClient holder = InternalAccess.delegate(client, "routes", false);
      while (holder.directories().isEmpty()) {
        join(namespace.create(top, "first", NewEntry.of(MKDIR)));
        join(namespace.remove(top, "first", 0));
      }
    }
    requests.clear();
  }

  private <T> T watched(Class<T> api, Object target) {
    return api.cast(
        Proxy.newProxyInstance(
            api.getClassLoader(),
            new Class<?>[] {api},
            (_, method, arguments) -> {
              if (arguments != null && arguments[0] instanceof RequestId) {
                requests.add(routeOf(arguments[1]));
              }
              Object result = method.invoke(target, arguments);
              return method.getName().equals("master") ? watched(MasterApi.class, result) : result;
            }));
  }

  /** Several changes have no RPC. */
  private Route routeOfGroups() {
    return route == Route.SINGLE_RPC ? Route.BATCH : route;
  }

  private static Route routeOf(Object request) {
    if (!(request instanceof SmallFiles.Batch batch)) {
      return Route.SINGLE_RPC;
    }
    boolean delegated = batch.changes().stream().anyMatch(Delegating.Changes.class::isInstance);
    return delegated ? Route.DELEGATION : Route.BATCH;
  }

  private FileStatus seen(String name) {
    return observer.stat(top.path() + "/" + name);
  }

  private static void assertFails(ErrorCode code, CompletableFuture<?> change) {
    assertThatThrownBy(() -> join(change))
        .isInstanceOfSatisfying(LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(code));
  }
}
