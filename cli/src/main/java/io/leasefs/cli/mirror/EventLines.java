package io.leasefs.cli.mirror;

import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.config.DurationText;
import io.leasefs.mirror.MirrorEvent;
import java.util.Map;

/** The text and the JSON of a mirror's events. */
final class EventLines {
  private EventLines() {}

  /** The start of a round matters only for the first copy, which takes long. */
  static boolean isNotable(MirrorEvent event) {
    return !(event instanceof MirrorEvent.RoundStarted round) || round.number() == 1;
  }

  static String text(MirrorEvent event) {
    return switch (event) {
      case MirrorEvent.RoundStarted round ->
          "round %d: copying %s to %s".formatted(round.number(), round.source(), round.standby());
      case MirrorEvent.RoundCompleted round ->
          "round %d: sent %s from %s to %s in %s%s"
              .formatted(
                  round.number(),
                  Quantities.human(round.totals().bytesSent()),
                  round.source(),
                  round.standby(),
                  DurationText.approximate(round.nanos()),
                  round.gaps().isEmpty() ? "" : ", but " + round.gaps().describe());
      case MirrorEvent.Kept kept ->
          "saved the former content of " + kept.site() + " as its snapshot " + kept.snapshot();
      case MirrorEvent.Retrying retry ->
          retry.failure().getMessage()
              + "; trying again in "
              + DurationText.approximate(retry.pauseNanos());
      case MirrorEvent.Waiting waiting -> "waiting for " + waiting.what();
      case MirrorEvent.Notice notice -> notice.text();
    };
  }

  static Map<String, Object> json(MirrorEvent event) {
    Map<String, Object> object =
        switch (event) {
          case MirrorEvent.RoundStarted round ->
              Json.object(
                  "event", "roundStarted",
                  "round", round.number(),
                  "source", round.source().label(),
                  "standby", round.standby().label());
          case MirrorEvent.RoundCompleted round ->
              Json.object(
                  "event",
                  "roundCompleted",
                  "round",
                  round.number(),
                  "source",
                  round.source().label(),
                  "standby",
                  round.standby().label(),
                  "bytesSent",
                  round.totals().bytesSent(),
                  "files",
                  round.totals().files(),
                  "renamed",
                  round.totals().renamed(),
                  "deleted",
                  round.totals().deleted(),
                  "millis",
                  round.nanos() / 1_000_000,
                  "skipped",
                  round.gaps().skipped(),
                  "unreadable",
                  round.gaps().unreadable().all().size());
          case MirrorEvent.Kept kept ->
              Json.object(
                  "event", "kept", "standby", kept.site().label(), "snapshot", kept.snapshot());
          case MirrorEvent.Retrying retry ->
              Json.object(
                  "event",
                  "retrying",
                  "code",
                  retry.failure().code().name(),
                  "hint",
                  retry.failure().hint());
          case MirrorEvent.Waiting _ -> Json.object("event", "waiting");
          case MirrorEvent.Notice _ -> Json.object("event", "notice");
        };
    object.put("message", text(event));
    return object;
  }
}
