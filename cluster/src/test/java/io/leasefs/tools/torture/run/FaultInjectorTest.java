package io.leasefs.tools.torture.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.testkit.Hosts;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.testkit.RaftLinks;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(90)
class FaultInjectorTest {
  private static final long SECOND = 1_000_000_000;

  @Test
  @Tag("slow")
  void serverThatDoesNotComeUpAgainEndsTheHarmAndNotTheRun(@TempDir Path folder) throws Exception {
    MiniConfig config =
        MiniConfig.in(folder, 1, List.of(), List.of()).withJvmFlags("-XX:TieredStopAtLevel=1");
    List<String> story = new CopyOnWriteArrayList<>();
    try (RaftLinks links = new RaftLinks(Hosts.LOOPBACK);
        MiniCluster cluster = MiniCluster.start(config)) {
      Files.writeString(folder.resolve("master/VERSION"), "rubbish");
      LeaseTerms terms = LeaseTerms.ofTtl(3 * SECOND);
      new FaultInjector(
              cluster,
              links,
              List.of(),
              List.of(),
              terms,
              Set.of(FaultInjector.Kind.MASTER_KILL),
              1,
              story::add)
          .run(System.nanoTime() + 3_600 * SECOND);
    }
    assertThat(story.getLast()).startsWith("master did not come up again: ");
  }
}
