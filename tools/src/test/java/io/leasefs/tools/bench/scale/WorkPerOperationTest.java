package io.leasefs.tools.bench.scale;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * The cost of an operation depends on what it touches, and not on the size of the cluster.
 *
 * <p>The test counts the calls and loop iterations of every method of the master, in a small
 * cluster and in one that is sixteen times as large. A scan shows as a method whose count grows,
 * and a copy inside the JDK as growth of the allocated bytes. The limits allow for lookups in
 * deeper trees.
 */
class WorkPerOperationTest {
  static final int SMALL = 32;
  private static final int LARGE = 512;

  private static Method counter;
  private static Map<String, Map<String, Double>> small;

  @BeforeAll
  static void countInTheSmallCluster() throws ReflectiveOperationException {
    counter =
        new CountingClassLoader()
            .loadClass(CountedOperations.class.getName())
            .getMethod("count", int.class, int.class);
    count(SMALL, SMALL); // Loading classes allocates too.
    small = count(SMALL, SMALL);
  }

  @Test
  void noOperationVisitsAllServers() throws ReflectiveOperationException {
    Map<String, Map<String, Double>> large = count(LARGE, SMALL);
    // An idle second has a heartbeat from each server, so it is compared per heartbeat.
    large.remove(CountedOperations.TICK);
    // Each server has to be told.
    large.get(CountedOperations.SESSION_END).replaceAll((_, count) -> count * SMALL / LARGE);

    assertThat(growth(large)).isEmpty();
  }

  @Test
  void noOperationVisitsAllFilesChunksLeasesOrSessions() throws ReflectiveOperationException {
    assertThat(growth(count(SMALL, LARGE))).isEmpty();
  }

  @Test
  void loopsAndCallsAreCounted() {
    assertThat(small.get("stat")).containsEntry("calls of ClientService.stat", 1.0);
    assertThat(small.get("allocation"))
        .hasEntrySatisfying(
            "a loop in ChunkApplier.newChunk", iterations -> assertThat(iterations).isEqualTo(6.0));
    assertThat(small.values())
        .allSatisfy(counts -> assertThat(counts.get(CountedOperations.BYTES)).isPositive());
  }

  @SuppressWarnings("unchecked") // the return type of the method
  private static Map<String, Map<String, Double>> count(int servers, int contents)
      throws ReflectiveOperationException {
    return (Map<String, Map<String, Double>>) counter.invoke(null, servers, contents);
  }

  private static List<String> growth(Map<String, Map<String, Double>> large) {
    List<String> found = new ArrayList<>();
    large.forEach((operation, counts) ->
        counts.forEach((what, count) -> {
          double before = small.get(operation).getOrDefault(what, 0.0);
          double limit =
              what.equals(CountedOperations.BYTES) ? 1.5 * before + 1000 : 3 * before + 100;
          if (count > limit) {
            found.add(
                String.format("%s: %s grows from %.0f to %.0f", operation, what, before, count));
          }
        }));
    return found;
  }
}
