package io.leasefs.cli.clients;

import io.leasefs.cli.output.Json;
import io.leasefs.common.api.Clients;
import io.leasefs.common.text.Printable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Says who holds a file, for {@code stat} and {@code why}. */
public final class HolderLines {
  private HolderLines() {}

  /** Adds the holders to a file's JSON. */
  public static void addTo(Map<String, Object> file, Clients.Holders found) {
    file.put("holders", found.holders().stream().map(HolderLines::json).toList());
    if (found.omitted() > 0) {
      file.put("omittedHolders", found.omitted());
    }
  }

  private static Map<String, Object> json(Clients.Holder holder) {
    return Json.object(
        "kind", ClientText.word(holder.held().kind()),
        "name", holder.held().name(),
        "client", holder.client().map(ClientText::json).orElse(null));
  }

  /** One escaped sentence for each holder. */
  public static List<String> lines(Clients.Holders found) {
    List<String> lines = new ArrayList<>(found.holders().stream().map(HolderLines::line).toList());
    if (found.omitted() > 0) {
      lines.add("and " + found.omitted() + " more holders");
    }
    return lines;
  }

  /** The sentences about the clients that have the file open. */
  public static List<String> openers(Clients.Holders found) {
    Set<Clients.Kind> kinds =
        Set.of(Clients.Kind.WRITER, Clients.Kind.EXCLUSIVE_WRITER, Clients.Kind.REPORTED_OPEN);
    return lines(
        new Clients.Holders(
            found.holders().stream().filter(one -> kinds.contains(one.held().kind())).toList(),
            found.omitted()));
  }

  private static String line(Clients.Holder holder) {
    String what =
        switch (holder.held().kind()) {
          case WRITER, PUT -> "open for writing";
          case REPORTED_OPEN -> "reported as open";
          case EXCLUSIVE_WRITER -> "open for exclusive writing";
          case DELEGATION -> "delegated with " + holder.held().name();
          case FILE_LOCK, LOCK -> "locked";
        };
    String who =
        holder.client().map(HolderLines::name).orElse("another user's client, or an unknown one");
    return Printable.of(what + ": " + who);
  }

  /** What the master knows of the client, and then what the client says. */
  private static String name(Clients.Status client) {
    String host = client.description().host();
    long pid = client.description().pid();
    String said =
        words(ClientText.program(client), with("on ", host), pid == 0 ? "" : "with pid " + pid);
    return words(
        "client " + client.client(),
        with("of ", client.identity()),
        with("at ", client.address()),
        client.state() == Clients.State.ACTIVE ? "" : "[" + ClientText.word(client.state()) + "]",
        said.isEmpty() ? "" : "(says: " + said + ")");
  }

  private static String with(String preposition, String word) {
    return word.isEmpty() ? "" : preposition + word;
  }

  private static String words(String... words) {
    return String.join(" ", Stream.of(words).filter(word -> !word.isEmpty()).toList());
  }
}
