package io.leasefs.mirror;

import io.leasefs.common.api.MirrorApi.Peer;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.Settings;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.model.FilePath;
import java.util.List;
import java.util.Optional;

/** Makes the logged states of a mirrored directory for tests. */
final class States {
  static final FilePath DATA = new FilePath("/data");

  private States() {}

  static State beforeFirstRound(Role role) {
    return state(role, Optional.empty(), Progress.NONE, List.of());
  }

  static State afterRound(Role role, String snapshot, Progress progress, List<String> gaps) {
    return state(role, Optional.of(new Round(1, snapshot, 0)), progress, gaps);
  }

  private static State state(
      Role role, Optional<Round> lastRound, Progress progress, List<String> gaps) {
    return new State(
        DATA,
        "pair",
        new Peer("other", DATA),
        role,
        1,
        1,
        new Settings(1, 0),
        lastRound,
        progress,
        0,
        /* restored= */ false,
        gaps);
  }
}
