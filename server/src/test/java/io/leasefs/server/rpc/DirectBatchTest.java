package io.leasefs.server.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.rpc.RemoteMaster;
import io.leasefs.common.rpc.data.DataLoops;
import io.leasefs.common.rpc.data.DirectReadFormat;
import io.leasefs.server.rpc.direct.DirectPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The tests of batched calls, on a master's direct port. */
class DirectBatchTest extends BatchTest {
  static final String DIRECT_THREAD = "test-direct";
  static final String GRPC_THREAD = "test-server";

  private final DataLoops clientLoops = new DataLoops("test-client-data", 1);
  private final DataLoops serverLoops = new DataLoops(DIRECT_THREAD, 1);
  private final CompletableFuture<Void> testEnded = new CompletableFuture<>();
  private int maxConnections = 16;
  private boolean offered = true;
  private DataServer batches;
  private DirectPort port;

  @Override
  RpcService served(RpcService master) {
    channels.withDataProtocol(clientLoops);
    try {
      batches = DataServer.forBatches(servers, master, serverLoops, maxConnections);
      port = DirectPort.forMaster(ChunkFixture.ANY, batches);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return offered ? port.offeredBy(master) : master;
  }

  @Override
  void killMaster() {
    super.killMaster();
    serverLoops.close();
  }

  @AfterEach
  void closePort() throws IOException {
    testEnded.complete(null);
    port.close();
    clientLoops.close();
    serverLoops.close();
  }

  void assertCarriedBy(String thread, RemoteMaster master) throws InterruptedException {
    var _ = hold(master);
    assertThat(heldBy).startsWith(thread);
  }

  @Test
  void theLastCallsReplyNeedsNoNetworkThread() throws Exception {
    CompletableFuture<?> call = hold(connect(100));
    assertThat(heldBy).startsWith(DIRECT_THREAD);
    CompletableFuture<Void> blocked = new CompletableFuture<>();
    serverLoops
        .threads()
        .getFirst()
        .execute(() -> {
          blocked.complete(null);
          testEnded.join();
        });
    blocked.get();

    held.take().completeExceptionally(new LeaseFsException(ErrorCode.NOT_FOUND, "gone"));
    assertFails(call, ErrorCode.NOT_FOUND);
  }

  @Test
  void afterAPauseOneCallReopensABusyStream() throws Exception {
    RemoteMaster master = connect(100);
    boolean firstBatched;
    // A pause of this machine may spoil an attempt.
    do {
      for (int goal = batched.get() + 16; batched.get() < goal; ) {
        burst(master);
      }
      Thread.sleep(700);
      firstBatched = isBatched(master);
    } while (firstBatched || !isBatched(master));
    assertThat(batches.connections()).isPositive();
  }

  private boolean isBatched(RemoteMaster master) throws Exception {
    int before = batched.get();
    master.stat(FilePath.ROOT).get();
    return batched.get() > before;
  }

  private static void burst(RemoteMaster master) throws Exception {
    CompletableFuture<?>[] calls = new CompletableFuture<?>[16];
    Arrays.setAll(calls, _ -> master.stat(FilePath.ROOT));
    CompletableFuture.allOf(calls).get();
  }

  @Test
  void aReleasedMasterGetsTheStreamOverGrpc() throws Exception {
    offered = false;
    assertCarriedBy(GRPC_THREAD, connect(100));
  }

  @Test
  void aFullPortMeansGrpc() throws Exception {
    maxConnections = 0;
    assertCarriedBy(GRPC_THREAD, connect(100));
  }

  @Test
  void aClosedPortMeansGrpc() throws Exception {
    RemoteMaster master = connect(100);
    port.close();
    assertCarriedBy(GRPC_THREAD, master);
  }

  @Test
  void callsDoNotWaitForAPortThatDoesNotAnswer() throws Exception {
    RemoteMaster master = connect(100);
    DataServer silent = batches;
    // The server needs its lock to begin a handshake.
    synchronized (silent) {
      long halfOfTheWait = DirectReadFormat.HANDSHAKE_NANOS / 2;
      while (silent.connections() == 0) {
        burst(master);
      }
      assertThat(master.stat(FilePath.ROOT)).succeedsWithin(Duration.ofNanos(halfOfTheWait));
    }
  }

  @Test
  void callsWithHeadersStayWithGrpc() throws Exception {
    var _ = connect(100);
    assertCarriedBy(GRPC_THREAD, new RemoteMaster(channels, at, ChunkFixture.PATIENT, true));
  }
}
