package io.leasefs.master.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.api.Heartbeat.ReportPage;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

public class ReplicaMapTest {
  private static final ServerId A = new ServerId("a");
  private static final ServerId B = new ServerId("b");
  private static final DiskId DISK = new DiskId("d");
  private static final ChunkHandle CHUNK = new ChunkHandle(7);

  private final ArrayDeque<Runnable> background = new ArrayDeque<>();
  private final ReplicaMap map = new ReplicaMap(background::add);

  public static ReplicaReport sealed(long handle) {
    return new ReplicaReport(
        new ChunkSpec(
            new ChunkHandle(handle), new FileId(handle - 1), 64 << 20, Durability.REPLICATED),
        new ReplicaId(handle),
        DISK,
        ReplicaState.SEALED,
        1,
        1,
        2,
        2,
        4096,
        Optional.of(new ChunkSeal(2, 4096, (int) handle * 0x9e3779b9)),
        false,
        false);
  }

  @Test
  void returnsEveryReportUnchanged() {
    Random random = new Random(1);
    Map<ServerId, ReplicaReport> model = new TreeMap<>();
    for (int i = 0; i < 2000; i++) {
      long[] n = random.longs(9).map(x -> x >>> random.nextInt(1, 64)).toArray();
      ReplicaReport report =
          i % 3 == 0
              ? sealed(7)
              : new ReplicaReport(
                  new ChunkSpec(
                      CHUNK,
                      new FileId(n[0]),
                      random.nextInt(1 << 20, 1 << 30),
                      List.of(Durability.values()).get(random.nextInt(2))),
                  new ReplicaId(n[1]),
                  new DiskId("d" + random.nextInt(12)),
                  List.of(ReplicaState.values()).get(random.nextInt(4)),
                  n[2],
                  n[3],
                  n[4],
                  n[5],
                  n[6],
                  random.nextBoolean()
                      ? Optional.of(new ChunkSeal(n[7], n[8], random.nextInt()))
                      : Optional.empty(),
                  random.nextBoolean(),
                  random.nextBoolean());
      ServerId server = new ServerId("s" + random.nextInt(5));
      assertThat(map.put(server, List.of(report)).getFirst().orElse(null))
          .isEqualTo(model.put(server, report));
      assertThat(map.of(CHUNK)).isEqualTo(model);
    }
  }

  @Test
  void chunkWithThreeReplicasTakesUnderFiftyBytes() {
    int chunks = 30_000;
    for (int i = 1; i <= chunks; i++) {
      for (int replica = 0; replica < 3; replica++) {
        map.put(new ServerId("s" + (i + replica) % 100), List.of(sealed(Ordinal.of(1, 5L * i))));
      }
    }
    assertThat(map.heapBytes() / chunks).isLessThan(50);
  }

  @Test
  void forgottenServerIsHiddenAtOnceAndItsNewReportsSurviveTheSweep() {
    for (int handle = 1; handle <= 5000; handle++) {
      map.put(A, List.of(sealed(handle)));
    }
    map.put(B, List.of(sealed(7)));
    Set<ChunkHandle> changed = new HashSet<>();
    map.listen((server, chunk) -> changed.add(chunk));
    map.forget(A);
    assertThat(map.of(CHUNK)).containsOnlyKeys(B);
    assertThat(changed).isEmpty();

    map.put(A, List.of(sealed(7)));
    while (!background.isEmpty()) {
      background.remove().run();
    }
    assertThat(changed).hasSize(5000);
    assertThat(map.of(CHUNK)).containsOnlyKeys(A, B);
    assertThat(map.at(A, ReportPage.START, 10)).containsExactly(CHUNK);
    assertThat(map.heapBytes()).isLessThan(2000);
  }

  @Test
  void versionStartOutlivesAnOlderReportOfTheSameReplica() {
    Member member = new Member(A, DISK, new ReplicaId(7));
    map.started(A, CHUNK, member.replica(), 4);
    map.put(A, List.of(sealed(7)));
    assertThat(map.accepted(CHUNK, member)).isEqualTo(4);
    assertThat(map.accepted(CHUNK, new Member(A, DISK, new ReplicaId(8)))).isZero();
    map.remove(A, CHUNK);
    assertThat(map.accepted(CHUNK, member)).isZero();
  }

  @Test
  void pageAnnouncesOnlyChangedReplicasAndOnlyOnceTheyCanBeFound() {
    map.put(A, List.of(sealed(7)));
    map.put(B, List.of(sealed(9)));
    List<ReplicaReport> announced = new ArrayList<>();
    map.listen((server, chunk) -> announced.add(map.find(chunk, server).orElseThrow()));

    assertThat(map.put(A, List.of(sealed(7), sealed(9), sealed(3), sealed(3))))
        .containsExactly(
            Optional.of(sealed(7)), Optional.empty(), Optional.empty(), Optional.of(sealed(3)));
    assertThat(announced).containsExactly(sealed(9), sealed(3));
    assertThat(map.of(new ChunkHandle(9))).containsOnlyKeys(A, B);
    assertThat(map.countAt(A)).isEqualTo(3);
  }
}
