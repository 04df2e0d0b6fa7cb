package io.leasefs.master.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class SpreadPlacementTest {
  private static final long GIB = 1L << 30;

  @Test
  void copiesGoToDifferentRacks() {
    List<Candidate> chosen =
        choose(3, at("a", "r1", 90), at("b", "r1", 90), at("c", "r2", 10), at("d", "r3", 10));

    assertThat(chosen).extracting(Candidate::rack).containsExactlyInAnyOrder("r1", "r2", "r3");
  }

  @Test
  void neverTwoOnOneServer() {
    assertThat(choose(3, at("a", "r1", 90), at("b", "r1", 90)))
        .extracting(candidate -> candidate.server().name())
        .containsExactlyInAnyOrder("a", "b");
  }

  @Test
  void eitherSecondaryMayEndTheChain() {
    List<Candidate> all = List.of(at("a", "r1", 90), at("b", "r2", 70), at("c", "r2", 50));
    assertThat(List.of(0L, 1L))
        .map(salt ->
            SpreadPlacement.choose(all, List.of(), RackSizes.EQUAL, 3, 1, salt)
                .getLast()
                .server()
                .name())
        .containsExactlyInAnyOrder("b", "c");
  }

  @Test
  void busyServerIsAvoidedUnlessTheOtherIsMuchFuller() {
    Candidate busy = near(at("a", "r1", 88), 1, Locality.ELSEWHERE, false);
    assertThat(choose(1, busy, at("b", "r1", 83))).doesNotContain(busy);
    assertThat(choose(1, busy, at("b", "r1", 50))).containsExactly(busy);
  }

  @Test
  void emptierDiskIsPreferred() {
    assertThat(choose(1, at("a", "r1", 10), at("b", "r1", 80)).get(0).server().name())
        .isEqualTo("b");
  }

  @Test
  void recentCreationsPushNewOnesElsewhere() {
    Candidate busy =
        new Candidate(
            new ServerId("a"),
            "r1",
            disk("a"),
            80 * GIB,
            100 * GIB,
            9,
            0,
            0,
            0,
            Locality.ELSEWHERE,
            false);

    assertThat(choose(1, busy, at("b", "r1", 75)).get(0).server().name()).isEqualTo("b");
  }

  @Test
  void serverThatOtherFilesFillIsNotTakenForAnEmptyOne() {
    Candidate withReplicas =
        new Candidate(
            new ServerId("a"),
            "r1",
            disk("a"),
            70 * GIB,
            100 * GIB,
            100,
            0,
            0.3,
            0,
            Locality.ELSEWHERE,
            false);
    Candidate withOtherFiles =
        new Candidate(
            new ServerId("b"),
            "r1",
            disk("b"),
            20 * GIB,
            100 * GIB,
            100,
            0,
            0,
            0,
            Locality.ELSEWHERE,
            false);

    assertThat(choose(1, withReplicas, withOtherFiles)).containsExactly(withReplicas);
  }

  @Test
  void fullDiskIsNotChosen() {
    assertThat(
            SpreadPlacement.choose(
                List.of(at("a", "r1", 1)), List.of(), RackSizes.EQUAL, 1, 2 * GIB, 0))
        .isEmpty();
  }

  @Test
  void serverWithFewestLeasesIsPrimary() {
    Candidate loaded =
        new Candidate(
            new ServerId("a"),
            "r1",
            disk("a"),
            90 * GIB,
            100 * GIB,
            0,
            7,
            0,
            0,
            Locality.ELSEWHERE,
            false);

    assertThat(choose(2, loaded, at("b", "r2", 50)).get(0).server().name()).isEqualTo("b");
  }

  @Test
  void racksOfCopiesThatThereAreAreAvoided() {
    List<Candidate> chosen =
        SpreadPlacement.choose(
            List.of(at("a", "r1", 90), at("b", "r2", 10)),
            List.of("r1"),
            RackSizes.EQUAL,
            1,
            GIB,
            0);

    assertThat(chosen.get(0).server().name()).isEqualTo("b");
  }

  private List<Candidate> choose(int count, Candidate... candidates) {
    return SpreadPlacement.choose(List.of(candidates), List.of(), RackSizes.EQUAL, count, GIB, 0);
  }

  private static Candidate at(String server, String rack, long freeGib) {
    return new Candidate(
        new ServerId(server),
        rack,
        disk(server),
        freeGib * GIB,
        100 * GIB,
        0,
        0,
        0,
        0,
        Locality.ELSEWHERE,
        false);
  }

  private static DiskId disk(String server) {
    return new DiskId("disk-" + server);
  }

  @Test
  void anEmptyServerReceivesMoreButNotAllWritesUntilItCatchesUp() {
    long[] stored = {100, 100, 100, 0};
    int[] recent = new int[stored.length];
    for (int write = 1; write <= 1_500; write++) {
      List<Candidate> candidates = new ArrayList<>();
      for (int i = 0; i < stored.length; i++) {
        candidates.add(
            new Candidate(
                new ServerId("s" + i),
                "r1",
                disk("a"),
                GIB,
                GIB,
                recent[i],
                0,
                stored[i] / 1e6,
                0,
                Locality.ELSEWHERE,
                false));
      }
      int chosen =
          candidates.indexOf(
              SpreadPlacement.choose(candidates, List.of(), RackSizes.EQUAL, 1, 1, write)
                  .getFirst());
      stored[chosen]++;
      recent[chosen]++;
      if (write == 50) {
        assertThat(recent[3]).isBetween(25, 40);
      }
      if (write % 50 == 0) {
        Arrays.fill(recent, 0);
      }
    }
    assertThat(stored[3]).isBetween(440L, 460L);
  }

  @Test
  void theChainStartsNearTheWriterAndEntersEachRackOnce() {
    Candidate local = near(at("a", "r1", 84), 1, Locality.SAME_HOST, false);
    List<Candidate> all =
        List.of(
            at("d", "r2", 90),
            near(at("b", "r1", 90), 0, Locality.SAME_RACK, false),
            at("c", "r2", 90),
            local);
    for (long salt = 0; salt < 20; salt++) {
      List<Candidate> chain = SpreadPlacement.choose(all, List.of(), RackSizes.EQUAL, 3, 1, salt);
      assertThat(chain.getFirst()).isEqualTo(local);
      assertThat(chain).extracting(Candidate::rack).isSorted().contains("r2");
    }
  }

  @Test
  void aLocalServerThatIsFullBusyOrSlowIsNotPreferred() {
    for (Candidate local :
        List.of(
            near(at("a", "r1", 50), 0, Locality.SAME_HOST, false),
            near(at("a", "r1", 90), 20, Locality.SAME_HOST, false),
            near(at("a", "r1", 99), 0, Locality.SAME_HOST, true))) {
      assertThat(choose(2, local, at("b", "r1", 90), at("c", "r1", 90))).doesNotContain(local);
    }
  }

  @Test
  void serversOnTheWritersHostShareTheLoad() {
    Candidate idle = near(at("b", "r1", 90), 0, Locality.SAME_HOST, false);
    assertThat(choose(1, near(at("a", "r1", 90), 1, Locality.SAME_HOST, false), idle))
        .containsExactly(idle);
  }

  @Test
  void aSlowServerIsUsedIfItsRackIsNeeded() {
    Candidate slow = near(at("a", "r2", 90), 0, Locality.SAME_HOST, true);
    assertThat(choose(2, slow, at("b", "r1", 90), at("c", "r1", 90))).endsWith(slow);
  }

  private static Candidate near(Candidate one, int streams, int distance, boolean slow) {
    return new Candidate(
        one.server(),
        one.rack(),
        one.disk(),
        one.freeBytes(),
        one.totalBytes(),
        0,
        0,
        0,
        streams,
        distance,
        slow);
  }
}
