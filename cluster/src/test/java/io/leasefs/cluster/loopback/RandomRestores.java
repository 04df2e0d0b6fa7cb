package io.leasefs.cluster.loopback;

import static io.leasefs.cluster.loopback.TreeCopy.areNested;
import static io.leasefs.cluster.loopback.TreeCopy.isWithin;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableMultiset;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.client.LeaseFs;
import io.leasefs.cluster.loopback.Interfaces.Appender;
import io.leasefs.cluster.loopback.Interfaces.Effect;
import io.leasefs.cluster.loopback.Interfaces.Opener;
import io.leasefs.cluster.loopback.Interfaces.Way;
import io.leasefs.cluster.loopback.TreeCopy.Entry;
import io.leasefs.cluster.loopback.TreeCopy.Kind;
import io.leasefs.cluster.loopback.TreeCopy.State;
import io.leasefs.common.model.FileId;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The random changes and restores of one seed, in a directory of their own. It copies the tree
 * after each step, and notes only which states a step has made unrecoverable.
 */
final class RandomRestores {
  private static final List<String> NAMES = List.of("a", "b", "c");
  private static final int MAX_DEPTH = 5;
  private static final int MIN_ENTRIES = 8;
  private static final int MAX_ENTRIES = 30;
  private static final Pattern NAMED = Pattern.compile("(?m)^leasefs: restore: (/\\S*): ");
  private static final Pattern PRIVATE = Pattern.compile("(/\\S*): is created with mode 0700");

  /** Each effect once, and the commoner ones more often. */
  private static final List<Effect> EFFECTS =
      ImmutableMultiset.<Effect>builder()
          .add(Effect.values())
          .addCopies(Effect.CREATE, 4)
          .addCopies(Effect.RENAME, 4)
          .addCopies(Effect.REPLACE, 3)
          .add(Effect.MKDIR, Effect.REMOVE, Effect.LINK, Effect.EXCHANGE, Effect.EDIT)
          .build()
          .asList();

  private record Moment(Instant time, TreeCopy tree) {}

  private record Name(FileId directory, String name, FileId file) {}

  private record OpenFile(FileId id, Opener opener, Appender appender) {}

  private final Interfaces interfaces;
  private final LeaseFs fs;
  private final long seed;
  private final Random random;
  private final String root;
  private final String top;
  private final boolean versioned;
  private final List<String> log = new ArrayList<>();

  /** Element N is the tree after step N. */
  private final List<Moment> moments = new ArrayList<>();

  /** The last step that has made each state unrecoverable. */
  private final Map<State, Integer> lostAt = new HashMap<>();

  /** The last step that has removed each name together with its directory, in one change. */
  private final Map<Name, Integer> wentWithParentAt = new HashMap<>();

  /** The files that a mount still had open after the last step. */
  private final Set<FileId> keptOpen = new HashSet<>();

  private final List<String> snapshots = new ArrayList<>();
  private @Nullable OpenFile open;
  private long demandedChanges;

  /**
   * Every fourth seed works in a versioned bucket.
   *
   * @param root an empty top-level directory of the user, as is the one whose name adds ".to"
   */
  RandomRestores(Interfaces interfaces, LeaseFs fs, String root, long seed) {
    this.interfaces = interfaces;
    this.fs = fs;
    this.seed = seed;
    this.random = new Random(new Random(seed).nextLong());
    this.root = root;
    this.top = root + "/in";
    this.versioned = seed % 4 == 0;
  }

  /** Returns the number of entries that the restores had to put right. */
  long run(int steps, Runnable failover) {
    int failoverStep = steps / 3 + random.nextInt(steps / 3);
    try (AutoCloseable _ = this::closeFile) {
      if (versioned) {
        leasefs("versioning enable --yes " + root).mustBe(0);
      }
      leasefs("mkdir " + top + " " + root + "/out").mustBe(0);
      endStep();
      while (moments.size() < steps) {
        if (moments.size() >= failoverStep) {
          failoverStep = steps;
          note("kill the leader");
          failover.run();
          endStep();
        }
        step();
      }
    } catch (Exception | AssertionError e) {
      String history = String.join("\n", log).replace(root, "");
      String report = "seed %d: %s%n%s".formatted(seed, e, history);
      System.out.println(report);
      throw new AssertionError(report, e);
    }
    return demandedChanges;
  }

  private void step() throws Exception {
    int size = now().within(top).entries().size();
    int choice = random.nextInt(100);
    if (size < MIN_ENTRIES && choice >= 18) {
      var _ = change(any(List.of(Effect.UNPACK, Effect.CREATE, Effect.MKDIR)));
    } else if (choice < 18) {
      restoreAt();
    } else if (choice < 22) {
      removeAndUndo();
    } else if (choice < 26) {
      snapshot();
    } else if (choice < 27) {
      emptyTrash();
    } else if (choice < (open == null ? 31 : 42)) {
      useOpenFile();
    } else {
      var _ = change(size > MAX_ENTRIES ? Effect.REMOVE : any(EFFECTS));
    }
  }

  /** Returns the changed path, or nothing if the tree has no place for this effect. */
  private Optional<String> change(Effect effect) throws Exception {
    Optional<String> chosen = anyPlace(places(effect));
    if (chosen.isEmpty()) {
      return chosen;
    }
    String path = chosen.get();
    Optional<String> argument =
        switch (effect) {
          case RENAME, EXCHANGE -> anyOther(path, _ -> true);
          case RENAME_OVER, RENAME_CLOBBER, LINK -> anyOther(path, RandomRestores::isFile);
          case COPY -> anyOther(path, entry -> entry.kind() != Kind.SYMLINK);
          default -> Optional.of("text" + moments.size() + ".");
        };
    if (argument.isEmpty()) {
      return argument;
    }
    boolean permanent =
        Set.of(Effect.CLOBBER, Effect.RENAME_CLOBBER, Effect.DESTROY).contains(effect);
    if (permanent || effect == Effect.COPY) {
      closeFileInOwnStep();
    }
    TreeCopy affected = now().within(path);
    Way way = any(interfaces.ways(effect));
    note("%s (%s) %s %s".formatted(effect, way.name(), path, argument.get()));
    way.call().run(path, argument.get());
    if (effect == Effect.EDIT && !way.isOnMount()) {
      awaitSeal(path);
    }
    if (effect == Effect.EDIT || effect == Effect.CHMOD) {
      lose(entry(path));
    }
    int step = moments.size();
    endStep();
    if (way.isOnMount()) {
      wentWithParentAt.values().removeIf(at -> at == step); // A mount removes name by name.
    }
    for (Entry entry : affected.entries().values()) {
      if (permanent && !now().has(entry.id())) {
        lostAt.put(entry.state(), step);
      }
    }
    if (way.isOnMount() && Set.of(Effect.REPLACE, Effect.EDIT, Effect.UNPACK).contains(effect)) {
      now().within(path).entries().values().forEach(this::wasStillOpen);
    }
    return chosen;
  }

  /**
   * A mount keeps a file open for a second after it has been written again. It may therefore have
   * been open at the end of the last step, and of each step until the master shows no writer.
   */
  private void wasStillOpen(Entry entry) {
    if (isFile(entry)) {
      lose(entry);
      if (fs.stat(now().namesOf(entry.id()).getFirst()).openWriters() > 0) {
        keptOpen.add(entry.id());
      }
    }
  }

  /** A file gets its new time only when its chunks are sealed, which follows the close. */
  private void awaitSeal(String path) {
    while (fs.layout(path).chunks().stream().anyMatch(chunk -> chunk.seal().isEmpty())) {
      Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(5));
    }
  }

  private List<String> places(Effect effect) {
    return switch (effect) {
      case CREATE, MKDIR, SYMLINK, UNPACK, RENAME, LINK, COPY -> freeNames();
      case REPLACE, CLOBBER, EDIT -> existing(entry -> isFile(entry) && !isOpen(entry));
      case REMOVE_FILE, RENAME_OVER, RENAME_CLOBBER -> existing(RandomRestores::isFile);
      case CHMOD -> existing(entry -> entry.kind() != Kind.SYMLINK);
      case REMOVE, DESTROY, EXCHANGE -> existing(_ -> true);
    };
  }

  private List<String> freeNames() {
    return now().paths(entry -> entry.kind() == Kind.DIRECTORY).stream()
        .filter(path -> depth(path) > 1 && depth(path) < MAX_DEPTH)
        .flatMap(path -> NAMES.stream().map(name -> path + "/" + name))
        .filter(path -> !now().entries().containsKey(path))
        .toList();
  }

  /** Leaves out the two directories below the root. */
  private List<String> existing(Predicate<Entry> test) {
    return now().paths(test).stream().filter(path -> depth(path) > 2).toList();
  }

  /** Another file, which is neither above nor below the path. */
  private Optional<String> anyOther(String path, Predicate<Entry> test) {
    Entry own = now().entries().get(path);
    List<String> others = existing(test.and(other -> own == null || !other.id().equals(own.id())));
    return anyPlace(others.stream().filter(other -> !areNested(path, other)).toList());
  }

  /** Prefers the directory that is restored most often. */
  private Optional<String> anyPlace(List<String> paths) {
    if (paths.isEmpty()) {
      return Optional.empty();
    }
    String path = any(paths);
    return Optional.of(isWithin(path, top) ? path : any(paths));
  }

  private void useOpenFile() throws Exception {
    if (open == null) {
      Optional<String> path = anyPlace(existing(RandomRestores::isFile));
      if (path.isEmpty()) {
        return;
      }
      Opener opener = any(interfaces.openers());
      note("open (%s) %s".formatted(opener.name(), path.get()));
      open = new OpenFile(entry(path.get()).id(), opener, opener.opening().open(path.get()));
    } else if (random.nextBoolean()) {
      closeFileInOwnStep();
      return;
    }
    note("append to the open file");
    open.appender().write().append(("more" + moments.size() + ".").getBytes(UTF_8));
    endStep();
  }

  private void closeFileInOwnStep() throws Exception {
    if (open != null) {
      note("close the open file");
      OpenFile file = open;
      loseOpenFile();
      closeFile();
      if (!file.opener.isOnMount()) {
        now().namesOf(file.id).forEach(this::awaitSeal);
      }
      endStep();
      if (file.opener.isOnMount()) {
        now().namesOf(file.id).forEach(path -> wasStillOpen(entry(path)));
      }
    }
  }

  private void closeFile() throws Exception {
    OpenFile file = open;
    open = null;
    if (file != null) {
      file.appender().file().close();
    }
  }

  private void snapshot() throws IOException {
    if (versioned || snapshots.isEmpty() || random.nextBoolean()) {
      snapshots.add("s" + moments.size());
      leasefs("snapshot create %s %s".formatted(top, snapshots.getLast())).mustBe(0);
    } else {
      leasefs("snapshot restore --yes %s %s".formatted(top, any(snapshots))).mustBe(0);
    }
    endStep();
  }

  private void emptyTrash() throws Exception {
    closeFileInOwnStep();
    leasefs("trash empty --yes").mustBe(0);
    Set<State> live =
        now().entries().values().stream().map(Entry::state).collect(Collectors.toSet());
    moments.stream()
        .flatMap(moment -> moment.tree.entries().values().stream())
        .filter(entry -> !live.contains(entry.state()))
        .forEach(this::lose);
    endStep();
  }

  /** An open file would come back as itself, but its time may advance at any moment. */
  private void removeAndUndo() throws Exception {
    closeFileInOwnStep();
    Optional<String> path = change(Effect.REMOVE);
    if (path.isPresent()) {
      restore(moments.size() - 2, path.get(), path.get(), "");
    }
  }

  private void restoreAt() throws IOException {
    int reach = random.nextBoolean() ? moments.size() : Math.min(moments.size(), 12);
    int step = moments.size() - 1 - random.nextInt(reach);
    Moment then = moments.get(step);
    String source = random.nextInt(3) > 0 ? top : any(then.tree.paths(_ -> true));
    String at = " --at " + then.time;
    note("back to the end of step " + step);
    boolean blocked =
        now().paths(entry -> entry.kind() != Kind.DIRECTORY).stream()
            .anyMatch(path -> source.startsWith(path + "/"));
    if (random.nextBoolean() || blocked) {
      String target = root + ".to/" + moments.size();
      restore(step, source, target, at + " --to " + target);
    } else {
      restore(step, source, source, at);
    }
  }

  private void restore(int step, String source, String target, String options) throws IOException {
    TreeCopy before = now();
    CommandLineRun run = leasefs("restore --yes " + source + options);
    run.err().lines().forEach(line -> log.add("       " + line));
    // A private directory would make later copies of its files private too.
    for (String path : PRIVATE.matcher(run.err()).results().map(one -> one.group(1)).toList()) {
      assertThat(fs.stat(path).mode()).as(path).isEqualTo(0700);
      leasefs("chmod 755 " + path).mustBe(0);
    }
    loseOpenFile();
    Map<State, Integer> lostBefore = Map.copyOf(lostAt);
    endStep();
    Set<String> named = new TreeSet<>();
    NAMED.matcher(run.err()).results().forEach(match -> named.add(match.group(1)));
    if (named.remove(source)) {
      named.add(target); // If nothing of the source is kept, the error names that.
    }
    RestoreOutcome outcome =
        new RestoreOutcome(
            source,
            target,
            moments.get(step).tree,
            before,
            TreeCopy.of(fs, source.equals(target) ? root : target),
            state -> lostBefore.getOrDefault(state, 0) > step,
            path ->
                nameOf(moments.get(step).tree, path).map(wentWithParentAt::get).orElse(0) > step,
            named);
    assertThat(outcome.faults()).as("faults of the last restore").isEmpty();
    assertThat(run.exit() == 0).as("exit code %d", run.exit()).isEqualTo(named.isEmpty());
    if (!source.equals(target)) {
      assertThat(now().entries()).as("the original").containsOnlyKeys(before.entries().keySet());
      before
          .entries()
          .forEach((path, old) ->
              assertThat(entry(path))
                  .matches(now -> RestoreOutcome.isSame(old, now), path + " is still " + old));
    }
    demandedChanges += outcome.demandedChanges();
  }

  /**
   * The time is taken first, because reading makes a mount send the changes that it has delayed.
   */
  private void endStep() throws IOException {
    Instant time = tick();
    TreeCopy tree = moments.isEmpty() ? TreeCopy.of(fs, root) : now().refreshed(fs, root);
    if (!moments.isEmpty()) {
      loseOpenFile();
      // A restore can change attributes too.
      for (Entry old : now().entries().values()) {
        if (!tree.paths(one -> one.state().equals(old.state()) && !one.hasAttributesOf(old))
            .isEmpty()) {
          lose(old);
        }
      }
      now().entries().keySet().stream()
          .flatMap(path -> nameOf(now(), path).stream())
          .filter(name -> !tree.has(name.directory))
          .forEach(name -> wentWithParentAt.put(name, moments.size()));
    }
    moments.add(new Moment(time, tree));
    List<String> stillOpen = tree.paths(entry -> keptOpen.contains(entry.id()));
    keptOpen.clear();
    stillOpen.forEach(path -> wasStillOpen(entry(path)));
  }

  /** An open file may change at any time, also while it is in the trash. */
  private void loseOpenFile() {
    now().entries().values().stream().filter(this::isOpen).forEach(this::lose);
  }

  private void lose(Entry entry) {
    lostAt.put(entry.state(), moments.size());
  }

  private boolean isOpen(Entry entry) {
    return open != null && open.id.equals(entry.id());
  }

  private static Optional<Name> nameOf(TreeCopy tree, String path) {
    int slash = path.lastIndexOf('/');
    Entry directory = tree.entries().get(path.substring(0, slash));
    Entry entry = tree.entries().get(path);
    return directory == null || entry == null
        ? Optional.empty()
        : Optional.of(new Name(directory.id(), path.substring(slash), entry.id()));
  }

  private static boolean isFile(Entry entry) {
    return entry.kind() == Kind.FILE;
  }

  private static long depth(String path) {
    return path.chars().filter(c -> c == '/').count();
  }

  private TreeCopy now() {
    return moments.getLast().tree;
  }

  private Entry entry(String path) {
    return Objects.requireNonNull(now().entries().get(path), path);
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private CommandLineRun leasefs(String line) {
    note("leasefs " + line);
    return interfaces.leasefs(line);
  }

  private void note(String what) {
    log.add("%4d %s".formatted(moments.size(), what));
  }

  /** Returns a time that is after all earlier changes and before all later ones. */
  private static Instant tick() {
    long start = System.currentTimeMillis();
    while (System.currentTimeMillis() < start + 2) {
      Thread.onSpinWait();
    }
    return Instant.ofEpochMilli(start + 1);
  }
}
