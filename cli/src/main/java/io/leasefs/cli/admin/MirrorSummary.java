package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.meta.RoutedMirrors;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.text.Printable;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** What {@code leasefs status} says about mirrored directories. */
record MirrorSummary(List<MirrorApi.Status> mirrors) {

  static MirrorSummary of(BaseCommand command) {
    var masters = new RoutedMirrors(InternalAccess.files(command.client()).router());
    return new MirrorSummary(command.await(masters.list()));
  }

  List<String> lines() {
    return mirrors.stream().map(MirrorSummary::line).toList();
  }

  List<Map<String, Object>> json() {
    return mirrors.stream().map(MirrorSummary::object).toList();
  }

  private static String line(MirrorApi.Status mirror) {
    MirrorApi.State state = mirror.state();
    return Printable.of(
        "mirror   %s: %s%s, %s, id %s%s"
            .formatted(
                state.directory(),
                role(mirror),
                mirror.writable() ? "" : ", read-only",
                state.lastRound().isPresent()
                    ? "lag " + DurationText.approximate(mirror.lagMillis() * 1_000_000)
                    : "first copy",
                state.pair(),
                error(mirror).map(text -> "; " + text).orElse("")));
  }

  private static Map<String, Object> object(MirrorApi.Status mirror) {
    return Json.object(
        "directory",
        mirror.state().directory().text(),
        "pair",
        mirror.state().pair(),
        "role",
        role(mirror),
        "writable",
        mirror.writable(),
        "lagMillis",
        mirror.lagMillis(),
        "error",
        error(mirror).orElse(null));
  }

  private static Optional<String> error(MirrorApi.Status mirror) {
    return mirror.report().map(MirrorApi.Report::error).filter(text -> !text.isEmpty());
  }

  private static String role(MirrorApi.Status mirror) {
    return mirror.state().role().name().toLowerCase(Locale.ROOT);
  }
}
