package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.file.Descriptor;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.simulator.workload.ScriptedMount;
import io.leasefs.simulator.world.ChunkNode;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** All chunkservers lose power around the close of a file with the default durability. */
class SyncOnCloseTest {
  private static final int BYTES = 300_000;

  /** The three ways in which a mount sends a write. */
  enum Route {
    STREAM,
    APPEND,
    OVERWRITE
  }

  @ParameterizedTest
  @EnumSource
  void closedFileSurvives(Route route) {
    try (var open = new WrittenFile(route)) {
      open.await(open.descriptor.close());

      open.cutPower();

      assertThat(open.await(open.mount.read(open.file))).isEqualTo(open.expected());
    }
  }

  @ParameterizedTest
  @EnumSource
  void closeReportsWhatAPowerCutHasTaken(Route route) {
    try (var open = new WrittenFile(route)) {
      open.cutPower();

      assertThat(open.reasonOf(open.descriptor.close())).isEqualTo(ErrorReason.WRITES_LOST);
      assertThat(open.await(open.mount.read(open.file))).isNotEqualTo(open.expected());
    }
  }

  @ParameterizedTest
  @EnumSource
  void syncReportsWhatAPowerCutHasTaken(Route route) {
    try (var open = new WrittenFile(route)) {
      open.cutPower();

      assertThat(open.reasonOf(open.descriptor.sync())).isEqualTo(ErrorReason.WRITES_LOST);
    }
  }

  @ParameterizedTest
  @EnumSource
  void writerDoesNotContinueAfterAGap(Route route) {
    try (var open = new WrittenFile(route)) {
      open.cutPower();

      long offset =
          route == Route.OVERWRITE ? 0 : route == Route.STREAM ? BYTES : Descriptor.APPEND;
      CompletableFuture<Void> next = open.descriptor.writeThrough(offset, filled(3));

      assertThat(open.reasonOf(next.thenCompose(_ -> open.descriptor.close())))
          .isEqualTo(ErrorReason.WRITES_LOST);
    }
  }

  @ParameterizedTest
  @EnumSource
  void crashOfAllProcessesTakesNothing(Route route) {
    try (var open = new WrittenFile(route)) {
      List<ChunkNode> nodes = open.script.world.chunkServers().nodes();
      nodes.forEach(node -> open.script.world.kill(node.host()));
      nodes.forEach(open.script::restart);

      open.await(open.descriptor.close());

      assertThat(open.await(open.mount.read(open.file))).isEqualTo(open.expected());
    }
  }

  private static ByteBuffer filled(int value) {
    byte[] bytes = new byte[BYTES];
    Arrays.fill(bytes, (byte) value);
    return ByteBuffer.wrap(bytes);
  }

  /** An open file whose last write every replica has, but none has fsynced. */
  private static final class WrittenFile implements AutoCloseable {
    final Script script = new Script(1, 3, Durability.ON_CLOSE, true);
    final ScriptedMount mount =
        new ScriptedMount(script.world, script.clientHost(1).begin(), 20 * SECOND, false);
    final FileStatus file;
    final Descriptor descriptor;
    private final Route route;

    WrittenFile(Route route) {
      this.route = route;
      FileStatus directory = await(mount.mkdir(FilePath.parse("/d")));
      Descriptor creator = await(mount.create(directory, "f"));
      await(creator.writeThrough(0, filled(1)));
      file = await(mount.stat(directory, "f"));
      if (route == Route.STREAM) {
        descriptor = creator;
      } else {
        await(creator.release());
        descriptor = await(mount.open(file));
        await(descriptor.writeThrough(0, filled(1)));
        // The chunkservers' background flush is then not due for a while.
        script.pass(5 * SECOND);
        await(descriptor.writeThrough(route == Route.APPEND ? Descriptor.APPEND : 0, filled(2)));
      }
    }

    ByteBuffer expected() {
      return switch (route) {
        case STREAM -> filled(1);
        case APPEND -> ByteBuffer.allocate(2 * BYTES).put(filled(1)).put(filled(2)).flip();
        case OVERWRITE -> filled(2);
      };
    }

    void cutPower() {
      script.world.power().cutAll(() -> 0);
      script.world.chunkServers().nodes().forEach(script::restart);
    }

    <T> T await(CompletableFuture<T> call) {
      script.until(60 * SECOND, "the call", call::isDone);
      assertThat(call).isCompleted();
      return call.join();
    }

    ErrorReason reasonOf(CompletableFuture<?> call) {
      script.until(60 * SECOND, "the call", call::isDone);
      assertThat(call).isCompletedExceptionally();
      return Futures.failureOf(call.exceptionNow()).reason();
    }

    @Override
    public void close() {
      script.close();
    }
  }
}
