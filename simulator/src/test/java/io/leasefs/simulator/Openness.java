package io.leasefs.simulator;

import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.state.StateView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** What some users can see in a tree, read directly from a master's state. */
final class Openness {
  private record User(String name, List<String> groups) {
    boolean may(FileStatus entry, int bits) {
      int shift = entry.owner().equals(name) ? 6 : groups.contains(entry.group()) ? 3 : 0;
      return (entry.mode() >> shift & bits) == bits;
    }
  }

  private static final List<User> USERS =
      Stream.of("ann", "bob", "eve")
          .flatMap(name ->
              Stream.<List<String>>of(List.of(), List.of("ann"), List.of("bob"))
                  .map(groups -> new User(name, groups)))
          .toList();

  /** Each fact is a name that a user can list, a path that it can read, or content that it can. */
  private record Fact(User user, String kind, String subject) {}

  private final Set<Fact> facts = new HashSet<>();

  /** By path, the length and checksum of each file, or a text that no other file has. */
  private final Map<String, String> contents = new HashMap<>();

  Openness(Script site, FilePath root) {
    site.world.state().read(view -> add(view, root, view.stat(root), USERS));
  }

  /** The facts that neither of two other trees shows to the same user. */
  List<String> beyond(Openness before, Openness after) {
    List<String> found = new ArrayList<>();
    for (Fact fact : facts) {
      boolean allowed =
          switch (fact.kind) {
            case "name" -> before.facts.contains(fact) || after.facts.contains(fact);
            case "file" -> mayRead(fact, before, after);
            default -> true;
          };
      if (!allowed) {
        found.add(fact.toString());
      }
    }
    return found;
  }

  /** A file that is being written mixes two versions, so its readers must be readers of both. */
  private boolean mayRead(Fact file, Openness before, Openness after) {
    var content =
        new Fact(file.user, "content", Objects.requireNonNull(contents.get(file.subject)));
    return before.facts.contains(content)
        || after.facts.contains(content)
        || (before.facts.contains(file) && after.facts.contains(file));
  }

  private boolean add(StateView view, FilePath root, FileStatus entry, List<User> reaching) {
    List<User> readers = reaching.stream().filter(user -> user.may(entry, 4)).toList();
    if (!entry.isDirectory()) {
      String path = entry.path().text().substring(root.text().length());
      String content = content(view, entry);
      contents.put(path, content);
      for (User user : entry.lengthBytes() == 0 ? List.<User>of() : readers) {
        facts.add(new Fact(user, "file", path));
        facts.add(new Fact(user, "content", content));
      }
      return true;
    }
    List<User> entering = reaching.stream().filter(user -> user.may(entry, 1)).toList();
    for (FileStatus child : view.list(entry.path(), "", 10_000)) {
      String path = child.path().text().substring(root.text().length());
      if (!child.path().name().startsWith(".leasefs-mirror-")) {
        entering.forEach(user -> facts.add(new Fact(user, "name", path)));
      }
      add(view, root, child, entering);
    }
    return true;
  }

  private static String content(StateView view, FileStatus file) {
    int checksum = 0;
    for (long at = 0; at < file.lengthBytes(); ) {
      Optional<ChunkSeal> seal = view.chunkAt(file.id(), at).orElseThrow().seal();
      if (seal.isEmpty() || seal.get().lengthBytes() == 0) {
        return "open " + file.id();
      }
      checksum = Crc32c.combine(checksum, seal.get().checksum(), seal.get().lengthBytes());
      at += seal.get().lengthBytes();
    }
    return file.lengthBytes() + "/" + checksum;
  }
}
