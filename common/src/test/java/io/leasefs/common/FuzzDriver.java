package io.leasefs.common;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/**
 * Jazzer's entry point, started by {@code .ci/fuzz}. A target supplies valid inputs and consumes
 * mutated ones; it throws only if the parser misbehaves. Targets implement JDK interfaces because
 * modules do not share test classes.
 */
public final class FuzzDriver {
  /** Heap that one input of at most 16 KiB may allocate, garbage included. */
  private static final long MAX_ALLOCATED_BYTES = 16 << 20;

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private static Consumer<byte[]> target = input -> {};

  private FuzzDriver() {}

  /** Takes the target's class name and the directory for its valid inputs. */
  @SuppressWarnings("unchecked")
  public static void fuzzerInitialize(String[] args) throws Exception {
    ((ch.qos.logback.classic.Logger) LoggerFactory.getLogger("ROOT"))
        .setLevel(ch.qos.logback.classic.Level.OFF);
    target =
        (Consumer<byte[]>)
            Class.forName(args[0]).asSubclass(Consumer.class).getConstructor().newInstance();
    List<byte[]> seeds = ((Supplier<List<byte[]>>) target).get();
    for (int i = 0; i < seeds.size(); i++) {
      Files.write(Path.of(args[1], "seed-" + i), seeds.get(i));
    }
  }

  public static void fuzzerTestOneInput(byte[] input) {
    if (input.length > 0 && allocatedBy(input) > MAX_ALLOCATED_BYTES) {
      // The first run may have loaded and instrumented classes.
      long bytes = allocatedBy(input);
      if (bytes > MAX_ALLOCATED_BYTES) {
        throw new AssertionError(input.length + " bytes of input allocated " + bytes);
      }
    }
  }

  private static long allocatedBy(byte[] input) {
    long before = THREADS.getCurrentThreadAllocatedBytes();
    target.accept(input.clone());
    return THREADS.getCurrentThreadAllocatedBytes() - before;
  }
}
