package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Following;
import io.leasefs.common.api.Following.Mode;
import io.leasefs.common.model.FileChange;
import io.leasefs.common.model.FileChange.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What a reader that follows a directory is told. */
class FeedReadsTest {
  private StateClient admin = StateClient.adminAt(5);
  private final List<Reader> readers = new ArrayList<>();

  private final class Reader {
    final StateClient caller;
    final String directory;
    final String first;
    Mode mode = Mode.TREE;
    String cursor;

    Reader(StateClient caller, String directory, String start) {
      this.caller = caller;
      this.directory = directory;
      first = read(admin.state, start, Mode.OPEN).cursor();
      cursor = first;
      readers.add(this);
    }

    Following.Page read(MetadataState state, String from, Mode wanted) {
      return state.follow(new Following.Query(path(directory), from, wanted, 0), caller.identity);
    }

    /** Reads until a page is empty, as a reader does that has made its scans. */
    List<FileChange> changes() {
      List<FileChange> all = new ArrayList<>();
      Following.Page page;
      do {
        page = read(admin.state, cursor, mode);
        all.addAll(page.changes());
        cursor = page.cursor();
      } while (!page.caughtUp() || !page.changes().isEmpty());
      return all;
    }

    List<String> told() {
      return text(changes());
    }
  }

  @AfterEach
  void checkpointGivesTheSamePages() throws IOException {
    MetadataState reloaded = admin.reloaded();
    for (Reader reader : readers) {
      assertThat(reader.read(reloaded, reader.first, reader.mode))
          .isEqualTo(reader.read(admin.state, reader.first, reader.mode));
    }
  }

  @Test
  void changesHaveThePathsOfTheirTime() {
    Reader reader = follow("/d");
    ok(admin.put("/d/a/f", 0644, 5), admin.rename("/d/a", "/d/b"), admin.chmod("/d/b/f", 0600));
    ok(admin.put("/elsewhere", 0644, 1), admin.put("/d/b/f", 0644, 7), admin.delete("/d/b"));
    assertThat(reader.told())
        .containsExactly(
            "CREATED /d/a",
            "CREATED /d/a/f",
            "WRITTEN /d/a/f 5",
            "MOVED /d/a /d/b",
            "ATTRIBUTES /d/b/f",
            "DELETED /d/b/f REPLACED",
            "CREATED /d/b/f",
            "WRITTEN /d/b/f 7",
            "DELETED /d/b");
    assertThat(reader.told()).isEmpty();
  }

  // MORE

  private Reader follow(String directory) {
    ok(admin.mkdir(directory, 0755));
    return new Reader(admin, directory, Following.NOW);
  }

  private static List<String> text(List<FileChange> changes) {
    List<String> lines = new ArrayList<>();
    for (FileChange change : changes) {
      StringBuilder line = new StringBuilder(change.kind().name());
      change.from().ifPresent(from -> line.append(' ').append(from));
      line.append(' ').append(change.path());
      line.append(change.kind() == Kind.RESCAN && change.subtree() ? " all" : "");
      change.lengthBytes().ifPresent(length -> line.append(' ').append(length));
      FileChange.Cause cause = change.details().cause();
      lines.add(line + (cause == FileChange.Cause.ORDINARY ? "" : " " + cause));
    }
    return lines;
  }
}
