package io.leasefs.chunkserver.fault;

import static java.util.Objects.requireNonNull;

import io.leasefs.common.api.ChunkApi.OutgoingStream;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Puts a {@link FaultyStream} in front of this server's side of a stream that it has accepted. */
abstract class AcceptedStream<S extends OutgoingStream> implements OutgoingStream {
  final FaultyStream link;

  /** The name of the other end, or an empty string while that is unknown. */
  volatile String party = "";

  private volatile @Nullable S stream;

  /** {@code broken} is called when a partition that dropped a message heals. */
  AcceptedStream(FaultyNetwork network, Consumer<String> broken) {
    this.link =
        network.link(
            () -> party,
            why -> {
              stream().close();
              broken.accept(why);
            });
  }

  final void opened(S serverSide) {
    stream = serverSide;
  }

  final S stream() {
    return requireNonNull(stream, "used before it was opened");
  }

  @Override
  public boolean isReady() {
    return !link.in().isFull() && stream().isReady();
  }

  @Override
  public void onReady(Runnable task) {
    link.in().onDrained(task);
    stream().onReady(task);
  }

  @Override
  public void close() {
    boolean _ = link.end();
    stream().close();
  }
}
