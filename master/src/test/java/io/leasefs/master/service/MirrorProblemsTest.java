package io.leasefs.master.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.Problem;
import io.leasefs.common.api.Problem.Kind;
import io.leasefs.common.model.FilePath;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Each test changes something about a healthy source with an interval of one minute. */
class MirrorProblemsTest {
  private static final long MINUTE = 60_000_000_000L;

  private Role role = Role.SOURCE;
  private boolean writable = true;
  private boolean restored;
  private Optional<MirrorApi.Round> round = Optional.of(new MirrorApi.Round(1, "s", 0));
  private long lagMinutes = 1;
  private long maxLagMinutes;
  private long silentMinutes;
  private String error = "";

  @Test
  void onlyAStandbyIsNormallyReadOnly() {
    assertThat(kinds()).isEmpty();
    writable = false;
    for (Role each : List.of(Role.SOURCE, Role.FROZEN, Role.PROMOTING)) {
      role = each;
      assertThat(kinds()).containsExactly(Kind.MIRROR_READ_ONLY);
    }
    role = Role.STANDBY;
    assertThat(kinds()).isEmpty();
  }

  @Test
  void aSiteLeaseBringsTheWarningForward() {
    lagMinutes = 6;
    assertThat(kinds()).isEmpty();
    maxLagMinutes = 10;
    assertThat(kinds()).containsExactly(Kind.MIRROR_BEHIND);
  }

  @Test
  void theFirstCopyIsNeverBehind() {
    lagMinutes = 12;
    assertThat(kinds()).containsExactly(Kind.MIRROR_BEHIND);
    round = Optional.empty();
    assertThat(kinds()).isEmpty();
  }

  @Test
  void aFailureIsReportedWithoutPaths() {
    error = "/secret/file: no space";
    assertThat(problems()).extracting(Problem::cause).containsExactly("mirror p reports an error");
    silentMinutes = 3;
    assertThat(problems().getFirst().cause()).endsWith("has not reported for 3m");
    restored = true;
    assertThat(problems().getFirst().cause()).endsWith("a restore from a backup");
    assertThat(kinds()).containsExactly(Kind.MIRROR_FAILING);
  }

  private List<Kind> kinds() {
    return problems().stream().map(Problem::kind).toList();
  }

  private List<Problem> problems() {
    FilePath path = FilePath.parse("/secret");
    var peer = new MirrorApi.Peer("other", path);
    var settings = new MirrorApi.Settings(MINUTE, maxLagMinutes * MINUTE);
    return MirrorProblems.of(
        new MirrorApi.Status(
            new MirrorApi.State(
                path,
                "p",
                peer,
                role,
                1,
                1,
                settings,
                round,
                MirrorApi.Progress.NONE,
                0,
                restored,
                List.of()),
            writable,
            false,
            0,
            List.of(),
            lagMinutes * 60_000,
            Optional.of(new MirrorApi.Report(0, error)),
            silentMinutes * MINUTE));
  }
}
