package io.leasefs.master.service;

import com.google.common.collect.Comparators;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.Problem;
import io.leasefs.common.api.Problem.Kind;
import io.leasefs.common.config.DurationText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Finds what is wrong with a mirror. Every user may read the result, so it has no paths. */
final class MirrorProblems {
  private static final Duration MAX_SILENCE = Duration.ofMinutes(1);
  private static final Duration MAX_ROUND = Duration.ofMinutes(10);

  private MirrorProblems() {}

  static List<Problem> of(MirrorApi.Status mirror) {
    List<Problem> found = new ArrayList<>();
    readOnly(mirror).ifPresent(why -> found.add(problem(Kind.MIRROR_READ_ONLY, mirror, why)));
    failure(mirror).ifPresent(why -> found.add(problem(Kind.MIRROR_FAILING, mirror, why)));
    Duration lag = Duration.ofMillis(mirror.lagMillis());
    // The first copy may take days.
    if (mirror.state().lastRound().isPresent() && lag.compareTo(usualLag(mirror.state())) > 0) {
      String why = "is " + DurationText.printRoundedUp(lag) + " behind";
      found.add(problem(Kind.MIRROR_BEHIND, mirror, why));
    }
    return found;
  }

  private static Optional<String> readOnly(MirrorApi.Status mirror) {
    return switch (mirror.state().role()) {
      case SOURCE ->
          mirror.writable()
              ? Optional.empty()
              : Optional.of("has a read-only source, which lacks the site lease");
      case FROZEN -> Optional.of("is read-only until its switch has finished");
      case PROMOTING -> Optional.of("is read-only until its promotion has finished");
      case STANDBY -> Optional.empty();
    };
  }

  private static Optional<String> failure(MirrorApi.Status mirror) {
    if (mirror.state().restored()) {
      return Optional.of("was stopped by a restore from a backup");
    }
    // A mirror that a timer starts for single rounds is silent between them.
    Duration silence = Duration.ofNanos(mirror.silentNanos());
    if (silence.compareTo(MAX_SILENCE.plusNanos(mirror.state().settings().intervalNanos())) > 0) {
      return Optional.of("has not reported for " + DurationText.printRoundedUp(silence));
    }
    // After a promotion, the gaps only tell the mirror what to compare on the way back.
    if (mirror.state().role().receives() && !mirror.state().gaps().isEmpty()) {
      return Optional.of("has left out files that it cannot copy");
    }
    return mirror.report().filter(last -> !last.error().isEmpty()).map(_ -> "reports an error");
  }

  /** With a site lease, the warning must come well before the source turns read-only. */
  private static Duration usualLag(MirrorApi.State state) {
    Duration usual = MAX_ROUND.plusNanos(state.settings().intervalNanos());
    long maxLagNanos = state.settings().maxLagNanos();
    return maxLagNanos == 0 ? usual : Comparators.min(usual, Duration.ofNanos(maxLagNanos / 2));
  }

  private static Problem problem(Kind kind, MirrorApi.Status mirror, String why) {
    String pair = mirror.state().pair();
    return new Problem(kind, pair, "mirror " + pair + " " + why, "leasefs mirror status");
  }
}
