package io.leasefs.client.history;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.leasefs.common.api.Versions.Item;
import io.leasefs.common.api.Versions.Node;
import io.leasefs.common.api.Versions.Page;
import io.leasefs.common.api.Versions.Query;
import io.leasefs.common.api.Versions.Store;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A history of /d is a list of versions, each written {@code STORE PATH CREATED CHANGED}, in
 * seconds. The store is {@code live}, {@code t7} for a trash entry from second 7, or {@code s7} for
 * a snapshot of the root. A directory ends with a slash. A plan is written as its changes, with the
 * store of each source, and with {@code ?} before each path that is not exact.
 */
class HistoryPlannerTest {
  private static final FilePath TOP = new FilePath("/d");

  private final List<Version> versions = new ArrayList<>();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          unchanged              | live /d/f 1 1                                  | ''
          created later          | live /d/f 6 6                                  | REMOVE /d/f
          removed later          | t7 /d/f 1 1                                    | CREATE /d/f t7
          removed at the time    | t5 /d/f 1 1                                    | ''
          replaced twice         | t3 /d/f 1 1; t7 /d/f 3 3; live /d/f 7 7        | REPLACE /d/f t7
          an older file moved in | t7 /d/f 2 2; live /d/f 1 7                     | REPLACE /d/f t7
          edited, not kept       | live /d/f 1 7                                  | ? /d/f
          edited, snapshot after | s6 /d/f 1 1; live /d/f 1 7                     | REPLACE /d/f s6
          edited, snapshot before| s2 /d/f 1 1; s3 /d/f 1 3; live /d/f 1 7        | REPLACE /d/f s3, ? /d/f
          edited before the time | s3 /d/f 1 1; live /d/f 1 4                     | ''
          removed since snapshot | s3 /d/f 1 1; t4 /d/f 1 1                       | ''
          vanished since snapshot| s3 /d/f 1 1                                    | CREATE /d/f s3, ? /d/f
          a newer snapshot lacks | s2 /d/f 1 1; s3 /d/ 0 3                        | ''
          snapshot of the time   | s5 /d/f 1 1; live /d/g 1 7                     | REMOVE /d/g, CREATE /d/f s5
          removed on a mount     | t7 /d/e/f 1 1; t8 /d/e/ 1 7                    | CREATE /d/e t8, CREATE /d/e/f t7
          another tree moved in  | t7 /d/e/ 1 6; live /d/e/ 2 8; live /d/e/g 2 2  | REMOVE /d/e/g
          directory not kept     | t7 /d/e/f 1 1                                  | CREATE /d/e, CREATE /d/e/f t7, ? /d/e
          now a directory        | t7 /d/f 1 1; live /d/f/ 8 8                    | REMOVE /d/f, CREATE /d/f t7
          """)
  void restoresTheStateOfSecondFive(String name, String history, String expected) {
    assertThat(describe(planner("live /d/ 0 9; " + history).at(5_000))).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a slow removal       | t82 /d/a 1 1; t91 /d/b 1 1                 | CREATE /d/a t82, CREATE /d/b t91
          removed long before  | t70 /d/a 1 1; t99 /d/b 1 1                 | CREATE /d/b t99
          the last of a path   | t97 /d/a 1 1; t99 /d/a 97 97               | CREATE /d/a t99
          a build until then   | t81 /d/a 80 80; t90 /d/b 89 89; t99 /d/c 98 98 | CREATE /d/b t90, CREATE /d/c t99
          an earlier directory | t96 /d/e/a 1 1; t97 /d/e/ 1 1; t99 /d/e/ 98 98 | CREATE /d/e t99
          an earlier top       | t96 /d/a 1 1; t97 /d/ 1 1; t99 /d/b 98 98  | CREATE /d/b t99
          """)
  void undoesTheRemovalThatEndedInSecond100(String name, String history, String expected) {
    assertThat(describe(planner("t100 /d/ 0 99; " + history).lastRemoval()))
        .isEqualTo("CREATE /d t100, " + expected);
  }

  private HistoryPlanner planner(String history) {
    for (String line : Splitter.on(';').trimResults().split(history)) {
      List<String> words = Splitter.on(' ').splitToList(line);
      Version version = add(words.get(0), words.get(1), words.get(2), words.get(3));
      if (version.store().isSnapshot() && !words.get(1).equals("/d/")) {
        add(words.get(0), "/d/", "0", "0");
      }
    }
    return new HistoryPlanner(new VersionSource(this::page), TOP, TOP);
  }

  private Version add(String where, String name, String created, String changed) {
    FilePath path = FilePath.parse(name);
    Store store = Store.LIVE;
    if (!where.equals("live")) {
      long second = Long.parseLong(where.substring(1));
      store =
          where.startsWith("t")
              ? new Store(second, path, 1000 * second, true, true, /* kept= */ false)
              : new Store(
                  0,
                  new FilePath("/.snapshot/" + where),
                  1000 * second,
                  false,
                  false,
                  /* kept= */ false);
    }
    long since = 1000 * Long.parseLong(changed);
    FileStatus status =
        new FileStatus(
            store.isSnapshot() ? new FilePath(store.root() + path.text()) : path,
            new FileId(versions.size()),
            name.endsWith("/"),
            0,
            1,
            0,
            Durability.REPLICATED,
            0755,
            since,
            1000 * Long.parseLong(created),
            0,
            store.isTrash() ? 0 : 1,
            "",
            "",
            /* lengthIncomplete= */ false,
            FileDetails.UNKNOWN);
    Version version =
        new Version(
            store, new Node(status, since, since, false, false, false, 0, 1, 0, Node.NO_PARENT));
    versions.add(version);
    return version;
  }

  private Page page(Query query) {
    return new Page(
        versions.stream()
            .filter(version -> matches(query, version))
            .map(version -> new Item(version.store(), Optional.of(version.node())))
            .toList(),
        Optional.empty());
  }

  private static boolean matches(Query query, Version version) {
    Store store = version.store();
    boolean here = version.path().equals(query.path());
    return switch (query.listing()) {
      case NAMES -> false;
      case CURRENT -> store.isLive() && here;
      case TRASH -> store.isTrash() && here;
      case TRASH_BELOW -> store.isTrash() && !here && version.path().isWithin(query.path());
      case SNAPSHOTS -> version.path().text().equals(store.root() + query.path().text());
      case CHILDREN -> !store.isTrash() && version.path().parent().equals(query.path());
    };
  }

  private static String describe(Plan plan) {
    List<String> lines = new ArrayList<>();
    for (Step step : plan.steps()) {
      if (step.kind != Step.Kind.OPTIONAL) {
        Store store = step.version == null ? Store.LIVE : step.version.store();
        String from = store.isTrash() ? "t" + store.entry() : store.root().name();
        lines.add((step.kind + " " + step.path + " " + from).strip());
      }
    }
    plan.doubts().forEach(doubt -> lines.add("? " + doubt.path()));
    return String.join(", ", lines);
  }
}
