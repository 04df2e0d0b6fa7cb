package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.api.Frame;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * Writers take one file away from each other and keep appending. No append may succeed that was
 * issued after its writer's file was reported closed or given to another (I23).
 */
public final class ExclusiveWorkload {
  private static final FilePath PATH = FilePath.parse("/exclusive");
  private static final int MAX_STEPS = 120;

  /** What the writers of one run share. */
  public static final class Shared {
    private int steps;
    private boolean exists;
    private long newestOpening;
    private long fencedThrough;
    private CompletableFuture<Void> holderPause = new CompletableFuture<>();

    /** Half the time, the former writer appends at once instead of after a reopening. */
    private void fenced(long opening) {
      if (opening > fencedThrough) {
        fencedThrough = opening;
        if (steps % 2 == 0) {
          holderPause.complete(null);
        }
      }
    }
  }

  private final ClientStack stack;
  private final SimulatedProcess process;
  private final Shared shared;
  private final SmallFileClient smallFiles;
  private final Random random;
  private boolean finishing;
  private int running;

  ExclusiveWorkload(ClientStack stack, Shared shared, SmallFileClient smallFiles, Random random) {
    this.stack = stack;
    this.process = stack.process;
    this.shared = shared;
    this.smallFiles = smallFiles;
    this.random = random;
  }

  /** Writers of one client share its session. */
  void addWriter() {
    running++;
    later(this::takeOver);
  }

  void finish() {
    finishing = true;
  }

  boolean isDone() {
    return running == 0;
  }

  private boolean stops() {
    return finishing || ++shared.steps > MAX_STEPS;
  }

  private void later(Runnable step) {
    var _ = process.after(random.nextLong(1 + stack.swarm.loadNanos() / 5), step);
  }

  private void takeOver() {
    if (stops()) {
      running--;
    } else if (!shared.exists) {
      var create = stack.smallFile(PATH);
      Futures.onDone(smallFiles.create(create.asExclusive(false)), this::opened, this::failed);
    } else if (random.nextBoolean()) {
      open();
    } else {
      long granted = shared.newestOpening;
      Futures.onDone(
          stack.router.change("recover", (master, id) -> master.recoverLease(id, PATH)),
          closed -> {
            if (closed) {
              shared.fenced(granted);
            }
            if (random.nextBoolean()) {
              open();
            } else {
              later(this::takeOver);
            }
          },
          this::failed);
    }
  }

  private void open() {
    Futures.onDone(stack.openFiles.openExclusive(PATH), this::opened, this::failed);
  }

  private void opened(AsyncAppender writer) {
    shared.exists = true;
    shared.newestOpening = Math.max(shared.newestOpening, writer.openNumber());
    shared.fenced(writer.openNumber() - 1);
    append(writer);
  }

  private void append(AsyncAppender writer) {
    if (stops()) {
      close(writer);
      return;
    }
    EventLoop loop = process.host().loop();
    boolean fenced = loop.evaluates("I23", writer.openNumber() <= shared.fencedThrough);
    ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES).putLong(0, shared.steps);
    Futures.onDone(
        writer.appendNext(bytes, Checksums.of(bytes, Frame.PIECE), random.nextInt(4) == 0),
        written -> {
          if (fenced) {
            loop.violated(
                "I23", process.host() + " appended after losing " + PATH + ": " + written);
          }
          CompletableFuture<Void> pause = new CompletableFuture<>();
          shared.holderPause = pause;
          Futures.ignore(pause.thenRun(() -> process.after(0, () -> append(writer))));
          later(() -> pause.complete(null));
        },
        failure -> {
          checkExpected(failure);
          close(writer);
        });
  }

  private void close(AsyncAppender writer) {
    Futures.onDone(writer.close(Optional.empty(), false), _ -> later(this::takeOver), this::failed);
  }

  private void failed(LeaseFsException failure) {
    checkExpected(failure);
    shared.exists |= failure.code() == ErrorCode.ALREADY_EXISTS;
    stack.gaveUpOpening(failure);
    later(this::takeOver);
  }

  private void checkExpected(LeaseFsException failure) {
    boolean expected =
        switch (failure.code()) {
          case FENCED, FILE_IN_USE, ALREADY_EXISTS -> true;
          default -> failure.code().reaction() != ErrorCode.Reaction.TELL;
        };
    if (!expected) {
      process.host().loop().violated("I23", PATH + " failed with " + failure);
    }
  }
}
