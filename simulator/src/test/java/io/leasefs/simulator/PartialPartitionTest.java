package io.leasefs.simulator;

import static io.leasefs.simulator.Script.MILLI;
import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.simulator.Script.Writer;
import io.leasefs.simulator.runtime.Host;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Replicas cannot reach each other, although the master and the writer reach them all. */
class PartialPartitionTest {
  /** One bit for each of the six directed links between three replicas; at least one works. */
  static IntStream refusedLinks() {
    return IntStream.range(1, 63);
  }

  @ParameterizedTest
  @MethodSource("refusedLinks")
  @Tag("slow")
  void writesContinueWhileAnyReplicaCanConnectToAnother(int refused) {
    try (Script script = new Script(refused, 3)) {
      Writer writer = script.writer(1);
      List<Host> chain = openChunk(script, writer);
      int bit = 0;
      for (Host from : chain) {
        for (Host to : chain) {
          if (!from.equals(to) && ((refused >> bit++) & 1) != 0) {
            script.world.network().refuse(from, to);
          }
        }
      }

      writer.appendAndWait(10 * SECOND);
      append(script, writer, 10, 3 * SECOND);

      assertThat(script.told("CHANGE_BEGUN")).isLessThan(10);
      script.heal();
      script.atRest();
    }
  }

  @Test
  void replicaThatReachesBothOthersMovesBetweenThem() {
    try (Script script = new Script(8, 3)) {
      Writer writer = script.writer(1);
      List<Host> chain = openChunk(script, writer);

      script.cut(chain.get(1), chain.get(2));
      append(script, writer, 5, 3 * SECOND);
      // A reported member is not waited for, so it may have to join again.
      script.until(10 * SECOND, "three members", () -> chain(script).size() == 3);
      long version = script.chunk().active().version();
      append(script, writer, 20, 300 * MILLI);

      assertThat(script.chunk().active().version()).isEqualTo(version);
      assertThat(chain(script)).hasSize(3).element(1).isEqualTo(chain.getFirst());
      script.heal();
      script.atRest();
    }
  }

  private static List<Host> openChunk(Script script, Writer writer) {
    writer.appendAndWait(SECOND);
    script.until(20 * SECOND, "three members", () -> chain(script).size() == 3);
    script.told.clear();
    return chain(script);
  }

  private static List<Host> chain(Script script) {
    return script.chunk().active().members().stream()
        .map(member -> script.world.chunkServers().node(member.server()).host())
        .toList();
  }

  private static void append(Script script, Writer writer, int count, long limitNanos) {
    for (int i = 0; i < count; i++) {
      writer.appendAndWait(limitNanos);
      script.pass(200 * MILLI);
    }
  }
}
