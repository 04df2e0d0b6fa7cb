package io.leasefs.master.lease;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Heartbeat.SealAnswer;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.lease.SeedChoice.Candidate;
import io.leasefs.master.lease.SeedChoice.Trait;
import io.leasefs.master.state.chunk.ChunkContent;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The chunk is open in version 2, which began at serial 5. A member is written as its certainty,
 * then VERSION/LAST SERIAL/COMMITTED SERIAL, then its traits. FAILED means that it has reached no
 * target as the seed. RESTARTED and SEALED are parts of its answer.
 */
class SeedChoiceTest {
  private static final ChunkHandle CHUNK = new ChunkHandle(1);

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case                          | a                                  | b                          | seed | awaited dead
          one certain member is enough    | SILENT DEAD                        | CERTAIN 2/7/6              | b    |
          the longer history wins         | CERTAIN 2/7/6                      | CERTAIN 2/9/6              | b    |
          the newer version wins          | CERTAIN 2/9/6                      | CERTAIN 3/7/6              | b    |
          the first of equals wins        | CERTAIN 2/7/6                      | CERTAIN 2/7/6              | a    |
          certain before longer           | UNCERTAIN 2/9/6                    | CERTAIN 2/7/6              | b    |
          not blamed before longer        | CERTAIN 2/9/6 BLAMED               | CERTAIN 2/7/6              | b    |
          blamed before failed            | CERTAIN 2/9/6 FAILED               | CERTAIN 2/7/6 BLAMED       | b    |
          reachable before all            | CERTAIN 2/9/6 UNREACHABLE          | CERTAIN 2/7/6 FAILED       | b    |
          unreachable if alone            | CERTAIN 2/9/6 UNREACHABLE          | SILENT                     | a    |
          below a known commit            | CERTAIN 2/7/6                      | DAMAGED 2/9/8              |      |
          below the logged start          | CERTAIN 2/4/4                      | SILENT                     |      |
          never started the version       | CERTAIN 1/7/6                      | SILENT                     |      |
          damaged is never the seed       | DAMAGED 2/9/6                      | UNKNOWN_CHUNK 0/0/0        |      |
          uncertain if all have answered  | UNCERTAIN 2/7/6                    | UNCERTAIN 2/9/6 BLAMED     | b    |
          uncertain waits for the silent  | UNCERTAIN 2/7/6                    | SILENT                     |      |
          uncertain waits for the dead    | UNCERTAIN 2/7/6                    | SILENT DEAD                |      | b
          unless they are given up        | UNCERTAIN 2/7/6                    | SILENT DEAD GIVEN_UP       | a    |
          alive is never given up         | UNCERTAIN 2/7/6                    | SILENT GIVEN_UP            |      |
          cut off counts as dead          | UNCERTAIN 2/9/6 UNREACHABLE FAILED | UNCERTAIN 2/7/6            |      | a
          """)
  void choosesTheSeed(String name, String a, String b, String seed, String awaitedDead) {
    SeedChoice choice =
        SeedChoice.among(
            List.of(member("a", a), member("b", b)), chunk(Durability.REPLICATED), true);

    assertThat(choice.seed().map(one -> one.server().name())).isEqualTo(Optional.ofNullable(seed));
    assertThat(choice.missing().isPresent()).isEqualTo(seed == null);
    assertThat(choice.awaitedDead())
        .isEqualTo(awaitedDead == null ? List.of() : List.of(new ServerId(awaitedDead)));
  }

  /** A third member is dead, and has the traits of the last column. */
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case                       | a                                 | b                                  | seed | awaited dead | c
          alone it waits               | CERTAIN 2/7/6 RESTARTED           | SILENT DEAD                        |      | b c          |
          until the dead are given up  | CERTAIN 2/7/6 RESTARTED           | SILENT DEAD GIVEN_UP               | a    |              | GIVEN_UP
          of two the longer wins       | CERTAIN 2/7/6 RESTARTED           | CERTAIN 2/8/6 RESTARTED BLAMED     | b    |              |
          an outdated one is a second  | CERTAIN 1/3/3 RESTARTED           | CERTAIN 2/8/6 RESTARTED            | b    |              |
          behind one that kept running | CERTAIN 2/7/6 RESTARTED           | CERTAIN 2/8/6 BLAMED               | b    |              |
          level with one that did      | CERTAIN 2/8/6 RESTARTED           | CERTAIN 2/8/6 BLAMED               | a    |              |
          uncertain is no second       | CERTAIN 2/7/6 RESTARTED           | UNCERTAIN 2/7/6                    |      | c            |
          missing is no second         | CERTAIN 2/7/6 RESTARTED           | UNKNOWN_CHUNK 0/0/0                |      | c            |
          a longer uncertain one wins  | CERTAIN 2/7/6 RESTARTED           | UNCERTAIN 2/8/6                    | b    |              | GIVEN_UP
          an equal uncertain one loses | UNCERTAIN 2/7/6                   | CERTAIN 2/7/6 RESTARTED            | b    |              | GIVEN_UP
          outdated is never the seed   | CERTAIN 1/3/3 RESTARTED           | UNKNOWN_CHUNK 0/0/0                |      |              | GIVEN_UP
          no write follows its seal    | CERTAIN 2/7/6 RESTARTED SEALED    | SILENT DEAD                        | a    |              |
          unless that seal is outdated | CERTAIN 1/3/3 RESTARTED SEALED    | SILENT DEAD                        |      |              |
          it has a later version start | CERTAIN 3/8/6 RESTARTED           | SILENT DEAD                        | a    |              |
          it was compared before       | CERTAIN 2/7/6 RESTARTED COMPARED  | SILENT DEAD                        | a    |              |
          """)
  void restartedMemberNeedsASecond(
      String name, String a, String b, String seed, String awaitedDead, String c) {
    List<Candidate> members =
        List.of(member("a", a), member("b", b), member("c", "SILENT DEAD " + c));

    SeedChoice choice = SeedChoice.among(members, chunk(Durability.REPLICATED), true);

    assertThat(choice.seed().map(one -> one.server().name())).isEqualTo(Optional.ofNullable(seed));
    assertThat(choice.awaitedDead().stream().map(ServerId::name))
        .isEqualTo(awaitedDead == null ? List.of() : Splitter.on(' ').splitToList(awaitedDead));
  }

  @Test
  void onlyMemberIsTheSeedAfterARestart() {
    List<Candidate> members = List.of(member("a", "CERTAIN 2/7/6 RESTARTED"));

    assertThat(SeedChoice.among(members, chunk(Durability.REPLICATED), false).seed()).isPresent();
  }

  @Test
  void restartedMemberWithTheLoggedSealIsEnough() {
    ChunkEntry sealed =
        chunk(Durability.REPLICATED)
            .withContent(ChunkContent.fromSeal(Optional.of(new ChunkSeal(7, 0, 0))), false);
    List<Candidate> members =
        List.of(member("a", "CERTAIN 2/7/6 RESTARTED"), member("b", "SILENT DEAD"));

    assertThat(SeedChoice.among(members, sealed, false).seed()).isPresent();
  }

  @ParameterizedTest
  @CsvSource({
    "SYNCED, CERTAIN 2/7/6 RESTARTED, true, true",
    "SYNCED, CERTAIN 2/7/6 RESTARTED, false, false",
    "SYNCED, UNCERTAIN 2/7/6, true, true",
    "SYNCED, UNCERTAIN 2/7/6, false, false",
    "SYNCED, UNCERTAIN 1/3/3, true, false",
    "REPLICATED, UNCERTAIN 2/7/6, true, false"
  })
  void twoSyncedMembersContinueWithoutADeadOneAfterAWait(
      Durability durability, String second, boolean waited, boolean continues) {
    List<Candidate> members =
        List.of(member("a", "UNCERTAIN 2/7/6"), member("b", second), member("c", "SILENT DEAD"));

    assertThat(SeedChoice.among(members, chunk(durability), waited).seed().isPresent())
        .isEqualTo(continues);
  }

  private static Candidate member(String name, String text) {
    List<String> words = Splitter.on(' ').splitToList(text);
    Set<Trait> traits = EnumSet.allOf(Trait.class);
    traits.removeIf(trait -> !words.contains(trait.name()));
    Optional<SealAnswer> promise =
        words.getFirst().equals("SILENT") ? Optional.empty() : Optional.of(promise(words));
    return new Candidate(new ServerId(name), promise, traits, words.contains("FAILED") ? 1 : 0);
  }

  private static SealAnswer promise(List<String> words) {
    long[] at = Splitter.on('/').splitToStream(words.get(1)).mapToLong(Long::parseLong).toArray();
    Certainty certainty = Certainty.valueOf(words.getFirst());
    return new SealAnswer(
        CHUNK,
        new ReplicaId(1),
        4,
        4,
        at[0],
        at[1],
        at[2],
        0,
        words.contains("SEALED"),
        false,
        certainty,
        words.contains("RESTARTED"));
  }

  private static ChunkEntry chunk(Durability durability) {
    ChunkSpec spec = new ChunkSpec(CHUNK, new FileId(1), 1 << 20, durability);
    return ChunkEntry.sealed(spec, 0, List.of(), new ChunkSeal(1, 0, 0))
        .withContent(ChunkContent.fromSeal(Optional.empty()), false)
        .withActive(new Configuration(2, Optional.empty(), List.of(), 5), List.of());
  }
}
