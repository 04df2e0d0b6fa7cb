package io.leasefs.server.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.LockApi.ClaimId;
import io.leasefs.common.api.LockApi.LockRequest;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.rpc.RemoteMaster;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.common.rpc.codec.Methods;
import java.lang.reflect.Proxy;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class BatchTest {
  final Servers servers = new Servers("test-server", 1);
  final Channels channels = new Channels("test-client", 1);
  final LinkedBlockingQueue<CompletableFuture<?>> held = new LinkedBlockingQueue<>();
  final AtomicInteger batched = new AtomicInteger();
  private final CompletableFuture<Long> token = new CompletableFuture<>();

  ServerAddress at;

  /** The name of the thread that received the last held call. */
  volatile String heldBy = "";

  @AfterEach
  void stop() {
    channels.close();
    servers.close();
  }

  RemoteMaster connect(int timeoutSeconds) {
    Object api =
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {MasterApi.class, AdminApi.class, ClusterApi.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "stat" -> stat((FilePath) arguments[0]);
                  case "list" ->
                      stat((FilePath) arguments[0])
                          .thenApply(entry -> Collections.nCopies((int) arguments[2], entry));
                  default -> acquire();
                });
    at =
        servers.listen(
            new ServerAddress("127.0.0.1", 0),
            served(new MasterServer((MasterApi) api, (AdminApi) api, (ClusterApi) api)));
    return new RemoteMaster(channels, at, TimeUnit.SECONDS.toNanos(timeoutSeconds));
  }

  RpcService served(RpcService master) {
    return master;
  }

  void killMaster() {
    servers.close();
  }

  /** Only a batched request gets the token. */
  private CompletableFuture<Long> acquire() {
    return io.grpc.Context.current().getDeadline() == null
        ? token
        : CompletableFuture.completedFuture(0L);
  }

  private CompletableFuture<FileStatus> stat(FilePath path) {
    // Unlike an ordinary call, the stream has no deadline.
    if (io.grpc.Context.current().getDeadline() == null) {
      batched.incrementAndGet();
      if (path.text().equals("/held")) {
        CompletableFuture<FileStatus> reply = new CompletableFuture<>();
        heldBy = Thread.currentThread().getName();
        held.add(reply);
        return reply;
      }
    }
    if (path.text().endsWith("7")) {
      throw new LeaseFsException(ErrorCode.NOT_FOUND, path.text(), "a hint");
    }
    return CompletableFuture.completedFuture(
        new FileStatus(
            path,
            new FileId(1),
            false,
            0,
            3,
            1 << 20,
            Durability.REPLICATED,
            0644,
            0,
            0,
            0,
            0,
            "",
            "",
            /* lengthIncomplete= */ false,
            FileDetails.UNKNOWN));
  }

  /** Calls until one call goes over the stream, where it gets no reply. */
  CompletableFuture<?> hold(RemoteMaster master) throws InterruptedException {
    while (true) {
      for (int i = 0; i < 16; i++) {
        var _ = master.stat(FilePath.ROOT);
      }
      CompletableFuture<?> call = master.stat(new FilePath("/held"));
      while (!call.isDone() && held.isEmpty()) {
        Thread.sleep(1);
      }
      if (!held.isEmpty()) {
        return call;
      }
    }
  }

  static void assertFails(CompletableFuture<?> call, ErrorCode code) {
    assertThatThrownBy(call::get).cause().hasFieldOrPropertyWithValue("code", code);
  }

  @Test
  void everyCallGetsItsOwnResultOrErrorWhileAnotherWaits() throws Exception {
    RemoteMaster master = connect(100);
    CompletableFuture<?> waiting = hold(master);
    while (batched.get() < 100) {
      Map<String, CompletableFuture<FileStatus>> calls = new HashMap<>();
      for (int i = 0; i < Methods.MAX_BATCHED_CALLS + 50; i++) {
        calls.put("/" + i, master.stat(new FilePath("/" + i)));
      }
      calls.forEach((path, call) -> {
        if (path.endsWith("7")) {
          assertFails(call, ErrorCode.NOT_FOUND);
          assertThatThrownBy(call::get)
              .cause()
              .hasMessage(path)
              .hasFieldOrPropertyWithValue("hint", "a hint");
        } else {
          assertThat(call.join().path().text()).isEqualTo(path);
        }
      });
    }
    assertThat(waiting).isNotDone();
  }

  @Test
  void aReplyMayHaveSeveralMebibytes() throws Exception {
    RemoteMaster master = connect(100);
    FilePath path = new FilePath(("/" + "x".repeat(200)).repeat(15));
    int before;
    do {
      held.clear();
      var _ = hold(master);
      before = batched.get();
      assertThat(master.list(path, "", 1_000).get()).hasSize(1_000);
    } while (batched.get() == before);
  }

  @Test
  void timeoutCancelsTheCallAtTheMaster() throws Exception {
    assertFails(hold(connect(1)), ErrorCode.TIMED_OUT);
    assertThatThrownBy(held.take()::get)
        .isInstanceOf(java.util.concurrent.CancellationException.class);
  }

  @Test
  void lockWaiterUsesTheStreamWithItsOwnDeadline() throws Exception {
    RemoteMaster master = connect(1);
    LockRequest request = new LockRequest(new ClaimId(new SessionId(1), 1), "x", "", true);
    CompletableFuture<Long> waiter;
    do {
      for (int i = 0; i < 16; i++) {
        var _ = master.stat(FilePath.ROOT);
      }
      waiter = master.acquireLock(request, TimeUnit.SECONDS.toNanos(100));
      while (!waiter.isDone() && token.getNumberOfDependents() == 0) {
        Thread.sleep(1);
      }
    } while (waiter.isDone());
    assertFails(hold(master), ErrorCode.TIMED_OUT);
    token.complete(7L);
    assertThat(waiter.get()).isEqualTo(7);
  }

  @Test
  void aGracefulStopWaitsForUnansweredCalls() throws Exception {
    CompletableFuture<?> call = hold(connect(100));
    FutureTask<Void> stop =
        new FutureTask<>(() -> {
          servers.closeGracefully(TimeUnit.HOURS.toNanos(1));
          killMaster();
          return null;
        });
    Thread.ofPlatform().daemon().start(stop);
    assertThatThrownBy(() -> stop.get(500, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);

    held.take().completeExceptionally(new LeaseFsException(ErrorCode.NOT_FOUND, "gone"));
    assertFails(call, ErrorCode.NOT_FOUND);
    stop.get();
  }

  @Test
  void aGracefulStopEndsAtItsTimeout() throws Exception {
    CompletableFuture<?> call = hold(connect(100));
    servers.closeGracefully(TimeUnit.MILLISECONDS.toNanos(10));
    killMaster();
    assertFails(call, ErrorCode.UNREACHABLE);
  }

  @Test
  void lostConnectionFailsUnansweredCalls() throws Exception {
    CompletableFuture<?> call = hold(connect(100));
    killMaster();
    assertFails(call, ErrorCode.UNREACHABLE);
  }
}
