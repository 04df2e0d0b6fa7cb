package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.append.WriteCore;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Writes consecutive numbers across a chunk boundary, where another client may append to the file,
 * take it over or truncate it. The file must then hold a prefix of the stream (I27).
 */
public final class StreamWorkload extends SteppedWorkload {
  private static final FilePath ROOT = FilePath.parse("/streams");
  private static final int STEPS = 3;
  private static final int CHUNK_WORDS = CellFiles.CHUNK_BYTES / Long.BYTES;
  private static final int PART_WORDS = CHUNK_WORDS / 16;

  private enum Interference {
    NONE,
    APPEND,
    FENCE,
    RECOVER_LEASE,
    TRUNCATE
  }

  private final ClientStack rival;

  /** Has sessions of its own, whose end closes any file that a fault has left open. */
  public StreamWorkload(SimulatedWorld world, ClientStack host, Random random) {
    super("I27", new ClientStack(world, host.process), random, STEPS, Set.of(ErrorCode.NOT_FOUND));
    rival = new ClientStack(world, host.process);
  }

  @Override
  protected CompletableFuture<?> prepare() {
    return client.mkdirs(ROOT);
  }

  @Override
  protected CompletableFuture<?> step() {
    Interference interference = pick(List.of(Interference.values()));
    SmallFiles.Create create = client.smallFile(ROOT.child(newName()));
    return client
        .newSmallFileClient()
        .create(interference == Interference.RECOVER_LEASE ? create.asExclusive(false) : create)
        .thenCompose(writer -> new Transfer(writer, interference).run());
  }

  @Override
  protected CompletableFuture<?> end() {
    client.session.stop();
    rival.session.stop();
    return super.end();
  }

  /** One stream. Its words count from 1, and the other client writes zeros. */
  private final class Transfer {
    private final AsyncAppender writer;
    private final FilePath path;
    private final Interference interference;
    private final boolean aligned = random.nextBoolean();
    private final int length = CHUNK_WORDS + random.nextInt(1, 5 * PART_WORDS);
    private final int interfereAt = CHUNK_WORDS - random.nextInt(8 * PART_WORDS);
    private @Nullable CompletableFuture<?> interfering;
    private int submitted;
    private int acknowledged;
    private int possible;
    private boolean failed;

    Transfer(AsyncAppender writer, Interference interference) {
      this.writer = writer;
      this.path = writer.status().path();
      this.interference = interference;
    }

    CompletableFuture<?> run() {
      CompletableFuture<?>[] window = new CompletableFuture<?>[random.nextInt(1, 6)];
      Arrays.setAll(window, _ -> writeOn());
      return CompletableFuture.allOf(window)
          .thenCompose(_ ->
              interfering == null
                  ? CompletableFuture.completedFuture(true)
                  : interfering.handle((_, _) -> true))
          .thenCompose(_ -> writer.close(Optional.empty(), false))
          .thenCompose(_ -> client.readAll(writer.status().id(), path))
          .thenAccept(content -> check(content.asLongBuffer()))
          .thenCompose(_ -> client.deleteTree(path));
    }

    private CompletableFuture<Boolean> writeOn() {
      if (failed || submitted == length || isFinishing()) {
        return CompletableFuture.completedFuture(true);
      }
      if (interfering == null && acknowledged >= interfereAt) {
        interfering = interfere();
      }
      int words =
          Math.min(length - submitted, aligned ? PART_WORDS : random.nextInt(1, 2 * PART_WORDS));
      ByteBuffer part = ByteBuffer.allocate(words * Long.BYTES);
      while (part.hasRemaining()) {
        part.putLong(++submitted);
      }
      int end = submitted;
      part.flip();
      return writer
          .appendNext(part, Checksums.of(part, Frame.PIECE), end == length && random.nextBoolean())
          .handle((_, failure) -> {
            settle(end, failure);
            return true;
          })
          .thenCompose(_ -> pause(1 + client.swarm.wireNanos()))
          .thenCompose(_ -> writeOn());
    }

    private void settle(int end, @Nullable Throwable failure) {
      if (failure == null) {
        acknowledged = Math.max(acknowledged, end);
        possible = Math.max(possible, end);
        return;
      }
      failed = true;
      ErrorCode code = Futures.failureOf(failure).code();
      if (WriteCore.leavesDoubt(code)) {
        possible = Math.max(possible, end);
      }
      boolean expected =
          switch (interference) {
            case FENCE, RECOVER_LEASE -> code == ErrorCode.FENCED;
            case TRUNCATE -> code == ErrorCode.NOT_FOUND;
            case NONE, APPEND -> false;
          };
      if (code.reaction() == ErrorCode.Reaction.TELL && !expected) {
        violated("fails with " + failure);
      }
    }

    private CompletableFuture<?> interfere() {
      return switch (interference) {
        case NONE -> CompletableFuture.completedFuture(true);
        case APPEND -> appendZero(0);
        case FENCE -> appendZero(1);
        case RECOVER_LEASE ->
            rival.router.change("recover " + path, (master, id) -> master.recoverLease(id, path));
        case TRUNCATE ->
            rival.edit(path, editor -> editor.truncate((long) interfereAt * Long.BYTES));
      };
    }

    private CompletableFuture<?> appendZero(long token) {
      return rival
          .openFiles
          .openForWrite(path, token)
          .thenCompose(other ->
              ClientStack.andFinally(
                  other.append(ByteBuffer.allocate(Long.BYTES)),
                  _ -> other.close(Optional.empty(), false)));
    }

    private void check(LongBuffer content) {
      if (content.hasRemaining()) {
        client.loop.evaluated("I27");
      }
      boolean truncated = interference == Interference.TRUNCATE;
      boolean fenced = false;
      long last = 0;
      while (content.hasRemaining()) {
        long word = content.get();
        if (word == 0) {
          fenced = interference == Interference.FENCE;
        } else if (!fenced
            && (word == last + 1 || (truncated && last == interfereAt && word > last))) {
          last = word;
        } else {
          violated("has word " + word + " after " + (fenced ? "a newer token's" : last));
          return;
        }
      }
      if (last > possible || (last < acknowledged && !(truncated && last == interfereAt))) {
        violated("ends with word " + last + ", not within " + acknowledged + " to " + possible);
      }
    }

    private void violated(String what) {
      client.violated("I27", path + " with " + interference + " " + what);
    }
  }
}
