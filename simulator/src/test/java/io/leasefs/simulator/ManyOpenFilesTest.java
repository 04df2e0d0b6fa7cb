package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.Script.Appended;
import io.leasefs.simulator.Script.Writer;
import io.leasefs.simulator.runtime.Host;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * One client writes hundreds of files when a chunkserver fails, and the master is late to react.
 */
@Tag("slow")
@Tag("nightly")
class ManyOpenFilesTest {
  private static final int FILES = 600;

  @Test
  void waitingWritesCauseLittleWorkAndThenSucceed() {
    try (Script script = Script.withTtl(1, 3, 10 * SECOND)) {
      List<Writer> writers = new ArrayList<>(List.of(script.writer(1)));
      while (writers.size() < FILES) {
        writers.add(script.alsoWriting(writers.getFirst(), FilePath.parse("/f" + writers.size())));
      }
      writers.forEach(writer -> writer.appendAndWait(SECOND));

      Host master = script.world.masters().hosts().getFirst();
      master.freeze();
      script.world.kill(script.world.chunkServers().nodes().getLast().host());
      List<Appended> writes = writers.stream().map(writer -> writer.append(300)).toList();
      script.pass(2 * SECOND);
      long before = script.loop.steps();
      script.pass(3 * SECOND);
      long tasks = script.loop.steps() - before;
      assertThat(tasks / 3 / FILES).as("tasks per file and second").isLessThan(30);

      master.thaw();
      script.until(
          20 * SECOND, "all are answered", () -> writers.stream().allMatch(Writer::isAnswered));
      assertThat(writes).allMatch(Appended::isAcknowledged);
      script.atRest();
    }
  }
}
