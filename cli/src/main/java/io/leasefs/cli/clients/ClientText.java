package io.leasefs.cli.clients;

import io.leasefs.cli.output.Json;
import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.Clients;
import io.leasefs.common.config.DurationText;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Describes clients in words and in JSON. The words are not escaped yet. */
public final class ClientText {
  private ClientText() {}

  /** The client's own statements are under {@code reported}. What is unknown is left out. */
  public static Map<String, Object> json(Clients.Status status) {
    return Json.object(
        "id", status.client().toString(),
        "state", word(status.state()),
        "identity", known(status.identity()),
        "address", known(status.address()),
        "silentMillis", status.silentMillis(),
        "openFiles", status.openFiles(),
        "locks", status.locks(),
        "delegations", status.delegations(),
        "cacheLeases", status.cacheLeases(),
        "reportedOpenFiles", status.heldFiles(),
        "reported", reported(status));
  }

  static Map<String, Object> reported(Clients.Status status) {
    ClientDescription said = status.description();
    return Json.object(
        "host", known(said.host()),
        "pid", said.pid() == 0 ? null : said.pid(),
        "user", known(said.user()),
        "program", known(said.program()),
        "detail", known(said.detail()),
        "release", known(said.release()),
        "ageMillis", said.release().isEmpty() ? null : said.ageMillis(),
        "sessionName", known(status.sessionName()));
  }

  /** The program and its detail, or the name of its sessions until it has described itself. */
  public static String program(Clients.Status status) {
    ClientDescription said = status.description();
    return said.program().isEmpty()
        ? status.sessionName()
        : (said.program() + " " + said.detail()).strip();
  }

  static String age(Clients.Status status) {
    ClientDescription said = status.description();
    return said.release().isEmpty() ? "" : DurationText.approximate(said.ageMillis() * 1_000_000);
  }

  static String word(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static @Nullable String known(String text) {
    return text.isEmpty() ? null : text;
  }
}
