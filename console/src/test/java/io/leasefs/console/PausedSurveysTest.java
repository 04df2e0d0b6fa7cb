package io.leasefs.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.leasefs.client.space.SpaceSurvey;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PausedSurveysTest {
  private static final Optional<Identity> ALICE = Optional.of(new Identity("alice", Role.USER));
  private static final Optional<Identity> BOB = Optional.of(new Identity("bob", Role.USER));

  private long nanos;
  private final PausedSurveys paused = new PausedSurveys(() -> nanos);
  private final SpaceSurvey survey = new SpaceSurvey(FilePath.ROOT, _ -> fail("it does not run"));

  @Test
  void anotherUserCanNeitherTakeNorDisplaceASurvey() {
    String cursor = paused.put(ALICE, survey);
    for (int i = 0; i < 2 * PausedSurveys.MAX_SURVEYS; i++) {
      paused.put(BOB, survey);
    }
    assertThatThrownBy(() -> paused.take(BOB, cursor)).hasMessageContaining("no longer has");
    assertThat(paused.take(ALICE, cursor)).isSameAs(survey);
    assertThatThrownBy(() -> paused.take(ALICE, cursor)).hasMessageContaining("no longer has");
  }

  @Test
  void abandonedSurveysMakeRoomAfterAWhile() {
    for (int i = 0; i < PausedSurveys.MAX_SURVEYS; i++) {
      paused.put(BOB, survey);
    }
    assertThatThrownBy(() -> paused.put(ALICE, survey)).hasMessageContaining("for other users");
    nanos += PausedSurveys.IDLE_NANOS;
    assertThat(paused.take(ALICE, paused.put(ALICE, survey))).isSameAs(survey);
  }
}
