package io.leasefs.common.rpc;

import io.leasefs.common.api.DirectReads.AccessTokens;
import io.leasefs.common.api.DirectReads.ChunkRange;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerAddress;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs direct reads on threads of its own. The ranges of one replica are pipelined on one
 * connection, so that its disk gets them in order. Thread-safe.
 */
final class BackgroundReads implements AutoCloseable {
  /** Leaves half of the connections to the reads that block their callers. */
  private static final int MAX_THREADS = DirectReadClient.MAX_CONNECTIONS / 2;

  private static final int MAX_QUEUED = 8;
  private static final int IDLE_SECONDS = 10;

  private record Replica(ServerAddress server, ChunkHandle chunk) {}

  private record Read(
      ChunkRange range,
      AccessTokens tokens,
      Predicate<ByteBuffer> receiver,
      CompletableFuture<Boolean> done) {}

  private final DirectReadClient client;
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          0,
          MAX_THREADS,
          IDLE_SECONDS,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          new DefaultThreadFactory("leasefs-read-ahead", true));

  /** Guarded by itself, as are the pipelines' unsent reads. */
  private final Map<Replica, Pipeline> pipelines = new HashMap<>();

  BackgroundReads(DirectReadClient client) {
    this.client = client;
  }

  /** Returns null if too many reads are in progress. */
  @Nullable CompletableFuture<Boolean> start(
      ServerAddress server, ChunkRange range, AccessTokens tokens, Predicate<ByteBuffer> receiver) {
    Replica replica = new Replica(server, range.chunk());
    synchronized (pipelines) {
      Pipeline pipeline = pipelines.get(replica);
      if (pipeline == null || pipeline.unsent.size() == MAX_QUEUED) {
        pipeline = new Pipeline(replica, range);
        try {
          threads.execute(pipeline::run);
        } catch (RejectedExecutionException busy) {
          return null;
        }
        pipelines.put(replica, pipeline);
      }
      Read read = new Read(range, tokens, receiver, new CompletableFuture<>());
      pipeline.unsent.add(read);
      return read.done();
    }
  }

  @Override
  public void close() {
    threads.shutdown();
  }

  private final class Pipeline {
    private final Replica replica;
    private final ChunkRange first;
    private final ArrayDeque<Read> unsent = new ArrayDeque<>();
    private final ArrayDeque<Read> sent = new ArrayDeque<>();

    Pipeline(Replica replica, ChunkRange first) {
      this.replica = replica;
      this.first = first;
    }

    void run() {
      try {
        client.lend(replica.server(), first, this::transfer);
      } catch (IOException failed) {
        // The callers continue over gRPC, which diagnoses the problem.
      } finally {
        synchronized (pipelines) {
          pipelines.remove(replica, this);
          sent.addAll(unsent);
        }
        sent.forEach(read -> read.done().complete(false));
      }
    }

    private void transfer(DirectReadConnection connection) throws IOException {
      for (send(connection); !sent.isEmpty(); send(connection)) {
        Read read = sent.getFirst();
        connection.expect(read.range());
        for (long left = read.range().end() - read.range().offset(); left > 0; ) {
          ByteBuffer piece = connection.nextPiece(read.range());
          left -= piece.remaining();
          if (!read.receiver().test(piece)) {
            throw new DirectReadConnection.RangeException("the read was given up");
          }
          send(connection);
        }
        sent.removeFirst().done().complete(true);
      }
    }

    private void send(DirectReadConnection connection) throws IOException {
      while (sent.size() < MAX_QUEUED) {
        Read read;
        synchronized (pipelines) {
          read = unsent.poll();
          if (read == null) {
            if (sent.isEmpty()) {
              pipelines.remove(replica, this);
            }
            return;
          }
        }
        sent.add(read);
        connection.requestBlocks(read.range(), read.tokens());
      }
    }
  }
}
