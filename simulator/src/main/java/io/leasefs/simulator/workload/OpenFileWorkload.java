package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.file.Descriptor;
import io.leasefs.client.file.OpenFileTable;
import io.leasefs.client.file.Resize;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Uses files as programs on two mounts do, through the production {@link OpenFileTable}. In each
 * step the mounts take turns with one new file. If a turn reports no error, the file must hold
 * exactly what was written, whatever errors other closes of the same descriptor have received.
 */
public final class OpenFileWorkload extends SteppedWorkload {
  private static final String NAME = "OPEN_FILES";
  private static final FilePath ROOT = new FilePath("/open-files");
  private static final int STEPS = 5;
  private static final int TURNS = 3;
  private static final int MAX_CALLS = 7;
  private static final int MAX_BURST = 200;
  private static final long MAX_IDLE_NANOS = 1_600_000_000L;

  private final List<OpenFileTable> mounts;
  private byte[] expected = new byte[0];

  public OpenFileWorkload(ClientStack client, Random random) {
    // A stream is fenced if its session ends.
    super(NAME, client, random, STEPS, Set.of(ErrorCode.FENCED, ErrorCode.FILE_IN_USE));
    this.mounts = List.of(client.newOpenFileTable(smallFiles), client.newOpenFileTable(smallFiles));
  }

  @Override
  protected CompletableFuture<?> prepare() {
    // An open file does not report an unanswered opening if it can do without it.
    client.gaveUpOpening(new LeaseFsException(ErrorCode.OUTCOME_UNKNOWN, "an opening"));
    return client.mkdirs(ROOT);
  }

  @Override
  protected CompletableFuture<?> step() {
    expected = new byte[0];
    return client
        .mkdirs(ROOT)
        .thenCompose(
            _ -> smallFiles.create(client.smallFile(ROOT.child(newName())).asExclusive(false)))
        .thenCompose(creator -> turns(creator.status(), mounts.getFirst().adopt(creator), TURNS));
  }

  private CompletableFuture<Void> turns(FileStatus file, Descriptor descriptor, int left) {
    CompletableFuture<?> checked =
        (left == TURNS && isRedirected(file)
                ? redirect(descriptor)
                : CompletableFuture.completedFuture(true))
            .thenCompose(_ -> calls(file, descriptor, random.nextInt(MAX_CALLS + 1)))
            .thenCompose(_ ->
                isTouched(file)
                    ? touchAndWrite(file, descriptor)
                    : CompletableFuture.completedFuture(null))
            .thenCompose(_ -> random.nextBoolean() ? descriptor.sync() : descriptor.close())
            .thenCompose(_ -> compare(file));
    return ClientStack.andFinally(checked, _ -> descriptor.release())
        .thenCompose(
            _ -> left == 1 || isFinishing() ? Futures.done() : turns(file, open(file), left - 1));
  }

  /** The names are random, so this selects about one file in seven. */
  private static boolean isRedirected(FileStatus file) {
    return file.path().text().hashCode() % 7 == 0;
  }

  /** Selects another seventh of the files. */
  private static boolean isTouched(FileStatus file) {
    return Math.floorMod(file.path().text().hashCode(), 7) == 1;
  }

  /** If the master missed a write after a user has set the time, the close would keep that time. */
  private CompletableFuture<Void> touchAndWrite(FileStatus file, Descriptor descriptor) {
    FilePath path = FilePath.ofId(file.id());
    var time = new MasterApi.Attributes(Optional.empty(), Optional.empty(), Optional.of(0L));
    int offset = random.nextInt(expected.length + 1);
    return client
        .router
        .change("touch " + path, (master, id) -> master.setAttributes(id, path, time))
        .thenCompose(_ -> descriptor.writeThrough(offset, newBytesAt(offset)))
        .thenCompose(_ -> client.stat(path))
        .thenAccept(status -> {
          if (status.details().timeSetSinceWrite()) {
            client.violated(NAME, file.path() + " keeps a time that was set before its last write");
          }
        });
  }

  /** A shell closes a duplicate of the descriptor before its command writes, and one after. */
  private CompletableFuture<?> redirect(Descriptor descriptor) {
    return descriptor
        .close()
        .thenCompose(_ -> descriptor.write(0, newBytesAt(0)))
        .thenCompose(_ -> descriptor.close());
  }

  private Descriptor open(FileStatus file) {
    return pick(mounts).open(file, FilePath.ofId(file.id()));
  }

  private CompletableFuture<?> calls(FileStatus file, Descriptor descriptor, int left) {
    return left == 0 || isFinishing()
        ? CompletableFuture.completedFuture(true)
        : call(file, descriptor).thenCompose(_ -> calls(file, descriptor, left - 1));
  }

  private CompletableFuture<?> call(FileStatus file, Descriptor descriptor) {
    int anywhere = random.nextInt(expected.length + 100);
    return switch (random.nextInt(19)) {
      case 0, 1, 2, 3, 4, 5 -> descriptor.write(expected.length, newBytesAt(expected.length));
      case 6, 7 -> descriptor.write(anywhere, newBytesAt(anywhere));
      case 8 -> descriptor.writeThrough(anywhere, newBytesAt(anywhere));
      case 9 -> descriptor.write(Descriptor.APPEND, newBytesAt(expected.length));
      case 10 -> descriptor.writeThrough(Descriptor.APPEND, newBytesAt(expected.length));
      case 11 -> {
        boolean allocates = anywhere % 3 == 0;
        expected =
            Arrays.copyOf(expected, allocates ? Math.max(anywhere, expected.length) : anywhere);
        yield descriptor.resize(anywhere, allocates ? Resize.AT_LEAST : Resize.EXACTLY);
      }
      case 12 -> descriptor.flush().thenCompose(_ -> compare(file));
      case 13 -> closeInChild(descriptor, random.nextBoolean());
      case 14 -> {
        Futures.ignore(descriptor.close()); // The program does not wait for its child.
        yield CompletableFuture.completedFuture(true);
      }
      case 15, 16, 17 -> burst(descriptor, 1 + random.nextInt(MAX_BURST));
      default -> pause(MAX_IDLE_NANOS);
    };
  }

  /**
   * Makes small writes all over the file without waiting in between, as several threads would. Many
   * overlap, so that some are merged in the buffer and others meet in the pipeline.
   */
  private CompletableFuture<?> burst(Descriptor descriptor, int count) {
    CompletableFuture<?>[] writes = new CompletableFuture<?>[count];
    int oneInUnbuffered = 1 + random.nextInt(count);
    int offset = 0;
    for (int i = 0; i < count; i++) {
      offset =
          random.nextInt(4) == 0
              ? Math.max(0, offset + random.nextInt(-200, 200))
              : random.nextInt(expected.length + 100);
      ByteBuffer bytes = newBytesAt(offset, 1 + random.nextInt(200));
      writes[i] =
          random.nextInt(oneInUnbuffered) == 0
              ? descriptor.writeThrough(offset, bytes)
              : descriptor.write(offset, bytes);
    }
    return CompletableFuture.allOf(writes);
  }

  /**
   * A child process closes its copy of the descriptor, and ignores the result.
   *
   * @param losesWrites whether pending writes are refused, as on a mount that has lost a lock
   */
  private CompletableFuture<?> closeInChild(Descriptor descriptor, boolean losesWrites) {
    descriptor.file().writeOnlyWhile(() -> !losesWrites);
    return descriptor
        .close()
        .handle((_, _) -> {
          descriptor.file().writeOnlyWhile(() -> true);
          return true;
        });
  }

  private ByteBuffer newBytesAt(int offset) {
    return newBytesAt(offset, 1 + random.nextInt(random.nextInt(4) == 0 ? 150_000 : 200));
  }

  private ByteBuffer newBytesAt(int offset, int length) {
    byte[] bytes = new byte[length];
    Arrays.fill(bytes, (byte) (1 + random.nextInt(255)));
    expected = Arrays.copyOf(expected, Math.max(expected.length, offset + bytes.length));
    System.arraycopy(bytes, 0, expected, offset, bytes.length);
    return ByteBuffer.wrap(bytes);
  }

  private CompletableFuture<?> compare(FileStatus file) {
    return client
        .readAll(file.id(), file.path())
        .thenAccept(content -> {
          int at = content.mismatch(ByteBuffer.wrap(expected));
          if (at >= 0) {
            String lengths = content.remaining() + " bytes of " + expected.length;
            client.violated(
                NAME,
                "%s has %s, and differs at %s from what was written without an error"
                    .formatted(file.path(), lengths, at));
          }
        });
  }
}
