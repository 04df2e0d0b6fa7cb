package io.leasefs.master.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A server's name is its rack, host and number. */
class CopySourcesTest {
  private static final ServerId TARGET = new ServerId("ax1");

  private final CopySources sources =
      new CopySources(id ->
          new CopySources.Site(
              id.name().substring(0, 2), id.name().substring(0, 1), id.name().endsWith("slow")));

  @Test
  void prefersTheHostThenTheRackWhateverTheirLoad() {
    for (int chunk = 1; chunk <= 3; chunk++) {
      assertThat(order(chunk, "bx1", "ay1", "ax2")).containsExactly("ax2", "ay1", "bx1");
    }
  }

  @Test
  void aSlowServerComesLast() {
    assertThat(order(1, "axslow", "bx1")).containsExactly("bx1", "axslow");
  }

  @Test
  void equallyNearSourcesShareTheCopies() {
    assertThat(order(1, "ay1", "az1")).startsWith("ay1");
    assertThat(order(2, "ay1", "az1")).startsWith("az1");
    sources.retain(new ChunkHandle(2), Set.of());
    assertThat(order(3, "ay1", "az1")).startsWith("az1");
  }

  @Test
  void aCopyKeepsItsSourceWhileThatIsUsable() {
    assertThat(order(1, "ay1", "az1")).startsWith("ay1");
    assertThat(order(2, "ay1")).startsWith("ay1");
    sources.retain(new ChunkHandle(1), Set.of(TARGET));
    assertThat(order(1, "ay1", "az1")).startsWith("ay1");
    assertThat(order(1, "az1")).containsExactly("az1");
    assertThat(order(1)).isEmpty();
  }

  private List<String> order(int chunk, String... servers) {
    List<Member> members =
        Stream.of(servers)
            .map(name -> new Member(new ServerId(name), new DiskId(name), new ReplicaId(1)))
            .toList();
    return sources.order(new ChunkHandle(chunk), TARGET, members).stream()
        .map(member -> member.server().name())
        .toList();
  }
}
