package io.leasefs.cli.clients;

import io.leasefs.cli.output.Json;
import io.leasefs.common.api.Clients;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.rpc.codec.ProtoEnums;
import io.leasefs.proto.v1.ClientDescriptionProto;
import io.leasefs.proto.v1.ClientStateProto;
import io.leasefs.proto.v1.ClientStatusProto;
import io.leasefs.proto.v1.HoldingKindProto;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Describes clients in words and in JSON. The words are not escaped yet. */
public final class ClientText {
  private ClientText() {}

  /** The client's own statements are under {@code reported}. What is unknown is left out. */
  public static Map<String, Object> json(ClientStatusProto status) {
    return Json.object(
        "id", Clients.key(status).toString(),
        "state", word(status.getState()),
        "identity", known(status.getIdentity()),
        "address", known(status.getAddress()),
        "silentMillis", status.getSilentMillis(),
        "openFiles", status.getOpenFiles(),
        "locks", status.getLocks(),
        "delegations", status.getDelegations(),
        "cacheLeases", status.getCacheLeases(),
        "reportedOpenFiles", status.getHeldFiles(),
        "reported", reported(status));
  }

  static Map<String, Object> reported(ClientStatusProto status) {
    ClientDescriptionProto said = status.getDescription();
    return Json.object(
        "host", known(said.getHost()),
        "pid", said.getPid() == 0 ? null : said.getPid(),
        "user", known(said.getUser()),
        "program", known(said.getProgram()),
        "detail", known(said.getDetail()),
        "release", known(said.getRelease()),
        "ageMillis", said.getRelease().isEmpty() ? null : said.getAgeMillis(),
        "sessionName", known(status.getSessionName()));
  }

  /** The program and its detail, or the name of its sessions until it has described itself. */
  public static String program(ClientStatusProto status) {
    ClientDescriptionProto said = status.getDescription();
    return said.getProgram().isEmpty()
        ? status.getSessionName()
        : (said.getProgram() + " " + said.getDetail()).strip();
  }

  static String age(ClientStatusProto status) {
    ClientDescriptionProto said = status.getDescription();
    return said.getRelease().isEmpty()
        ? ""
        : DurationText.approximate(said.getAgeMillis() * 1_000_000);
  }

  static String word(ClientStateProto state) {
    return word(ProtoEnums.name(state));
  }

  static String word(HoldingKindProto kind) {
    return word(ProtoEnums.name(kind));
  }

  private static String word(String constant) {
    return constant.toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static @Nullable String known(String text) {
    return text.isEmpty() ? null : text;
  }
}
