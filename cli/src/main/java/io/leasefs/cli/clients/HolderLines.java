package io.leasefs.cli.clients;

import static io.leasefs.proto.v1.ClientStateProto.CLIENT_STATE_ACTIVE;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_EXCLUSIVE_WRITER;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_REPORTED_OPEN;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_WRITER;

import io.leasefs.cli.output.Json;
import io.leasefs.common.api.Clients;
import io.leasefs.common.text.Printable;
import io.leasefs.proto.v1.ClientStatusProto;
import io.leasefs.proto.v1.FileHolderProto;
import io.leasefs.proto.v1.FileHoldersResponse;
import io.leasefs.proto.v1.HoldingKindProto;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Says who holds a file, for {@code stat} and {@code why}. */
public final class HolderLines {
  private HolderLines() {}

  /** Adds the holders to a file's JSON. */
  public static void addTo(Map<String, Object> file, FileHoldersResponse found) {
    file.put("holders", found.getHoldersList().stream().map(HolderLines::json).toList());
    if (found.getOmitted() > 0) {
      file.put("omittedHolders", found.getOmitted());
    }
  }

  private static Map<String, Object> json(FileHolderProto holder) {
    return Json.object(
        "kind", ClientText.word(holder.getHeld().getKind()),
        "name", holder.getHeld().getName(),
        "client", holder.hasClient() ? ClientText.json(holder.getClient()) : null);
  }

  /** One escaped sentence for each holder. */
  public static List<String> lines(FileHoldersResponse found) {
    List<String> lines =
        new ArrayList<>(found.getHoldersList().stream().map(HolderLines::line).toList());
    if (found.getOmitted() > 0) {
      lines.add("and " + found.getOmitted() + " more holders");
    }
    return lines;
  }

  /** The sentences about the clients that have the file open. */
  public static List<String> openers(FileHoldersResponse found) {
    Set<HoldingKindProto> kinds =
        Set.of(HOLDING_KIND_WRITER, HOLDING_KIND_EXCLUSIVE_WRITER, HOLDING_KIND_REPORTED_OPEN);
    List<FileHolderProto> openers =
        found.getHoldersList().stream()
            .filter(one -> kinds.contains(one.getHeld().getKind()))
            .toList();
    return lines(found.toBuilder().clearHolders().addAllHolders(openers).build());
  }

  private static String line(FileHolderProto holder) {
    String what =
        switch (holder.getHeld().getKind()) {
          case HOLDING_KIND_WRITER, HOLDING_KIND_PUT -> "open for writing";
          case HOLDING_KIND_REPORTED_OPEN -> "reported as open";
          case HOLDING_KIND_EXCLUSIVE_WRITER -> "open for exclusive writing";
          case HOLDING_KIND_DELEGATION -> "delegated with " + holder.getHeld().getName();
          case HOLDING_KIND_FILE_LOCK, HOLDING_KIND_LOCK -> "locked";
          case HOLDING_KIND_UNSPECIFIED, UNRECOGNIZED -> throw new AssertionError(holder);
        };
    String who =
        holder.hasClient() ? name(holder.getClient()) : "another user's client, or an unknown one";
    return Printable.of(what + ": " + who);
  }

  /** What the master knows of the client, and then what the client says. */
  private static String name(ClientStatusProto client) {
    String host = client.getDescription().getHost();
    long pid = client.getDescription().getPid();
    String said =
        words(ClientText.program(client), with("on ", host), pid == 0 ? "" : "with pid " + pid);
    return words(
        "client " + Clients.key(client),
        with("of ", client.getIdentity()),
        with("at ", client.getAddress()),
        client.getState() == CLIENT_STATE_ACTIVE
            ? ""
            : "[" + ClientText.word(client.getState()) + "]",
        said.isEmpty() ? "" : "(says: " + said + ")");
  }

  private static String with(String preposition, String word) {
    return word.isEmpty() ? "" : preposition + word;
  }

  private static String words(String... words) {
    return String.join(" ", Stream.of(words).filter(word -> !word.isEmpty()).toList());
  }
}
