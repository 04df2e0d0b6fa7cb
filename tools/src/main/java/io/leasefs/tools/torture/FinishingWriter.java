package io.leasefs.tools.torture;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.LeaseFsException;
import java.time.Duration;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;

/**
 * Writes in one way until the power is cut, and counts the writes that were reported as finished.
 * The bytes of each write follow from its number.
 */
final class FinishingWriter implements Runnable {
  private static final Duration PAUSE = Duration.ofMillis(20);
  private static final int SMALL_BYTES = 4 << 10;
  private static final int LARGE_BYTES = 3 << 19;

  /** What the writes leave behind. */
  enum Result {
    /** Each makes a file, which may be incomplete until the write has finished. */
    FILES,
    /** Each makes a file, which is complete as soon as it has a name. */
    WHOLE_FILES,
    /** All extend one file, which stays open. */
    ONE_OPEN_FILE
  }

  private final String directory;
  private final Result result;
  private final BiConsumer<String, Content> write;
  private volatile int finished;
  private volatile Optional<RuntimeException> failure = Optional.empty();

  /** {@code write} gets a path in the directory, and returns when the bytes must be on disk. */
  FinishingWriter(String directory, Result result, BiConsumer<String, Content> write) {
    this.directory = directory;
    this.result = result;
    this.write = write;
  }

  String directory() {
    return directory;
  }

  /** The number of writes that have finished. */
  int finished() {
    return finished;
  }

  /** Why it has stopped writing. */
  Optional<RuntimeException> failure() {
    return failure;
  }

  @Override
  public void run() {
    try {
      for (int number = 0; ; finished = ++number) {
        Thread.sleep(PAUSE);
        write.accept(path(number), content(number));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      failure = Optional.of(e);
    }
  }

  private String path(int number) {
    return directory + "/" + (result == Result.ONE_OPEN_FILE ? 0 : number);
  }

  private Content content(int number) {
    SplittableRandom random = new SplittableRandom(31L * directory.hashCode() + number);
    boolean large = result != Result.ONE_OPEN_FILE && number % 16 == 1;
    return Content.random(random, 1 + random.nextInt(large ? LARGE_BYTES : SMALL_BYTES));
  }

  /** Throws a {@link Violation} unless the cluster has the first {@code count} writes. */
  void verify(LeaseFs client, int count) {
    if (result == Result.ONE_OPEN_FILE) {
      verifyOpenFile(read(client, 0), count);
      return;
    }
    for (int number = 0; number < count; number++) {
      verifyFile(client, number);
    }
    if (result == Result.WHOLE_FILES) {
      for (int number = count; client.exists(path(number)); number++) {
        verifyFile(client, number);
      }
    }
  }

  private void verifyFile(LeaseFs client, int number) {
    Content found = read(client, number);
    Content written = content(number);
    Violation.unless(
        found.equals(written), path(number) + " has " + found + ", not the written " + written);
  }

  private void verifyOpenFile(Content found, int count) {
    int offset = 0;
    for (int number = 0; number < count; number++) {
      Content written = content(number);
      Violation.unless(
          found.matchingPrefix(offset, written) == written.length(),
          path(0) + " has only the first " + number + " of " + count + " finished writes");
      offset += written.length();
    }
  }

  private Content read(LeaseFs client, int number) {
    try {
      return Observer.readBytes(client, path(number));
    } catch (LeaseFsException e) {
      throw new Violation(path(number) + " cannot be read: " + e.getMessage());
    }
  }
}
