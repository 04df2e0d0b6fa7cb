package io.leasefs.s3.store;

import static io.leasefs.s3.store.FoundEntries.nameOf;

import com.google.common.collect.Streams;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.KeyVersions.Name;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.store.ImplicitDirectories.Removal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Deletes objects in rounds. A round looks up all keys and their directories, sends the deletions
 * in batches, and prunes the directories. Each deletion is atomic and has its own outcome.
 */
final class ObjectDeletion {
  /** A round holds up to about 24 KiB for each key. Any request has room for this many. */
  private static final int FEW_KEYS = 16;

  /** Larger batches wait for one permit per key. */
  private static final Semaphore KEYS_IN_MEMORY =
      new Semaphore(
          Math.clamp(Runtime.getRuntime().maxMemory() / (128 << 10), 1_000, 8_000),
          /* fair= */ true);

  /**
   * What a round does for one key.
   *
   * @param result makes no request, and throws if the deletion has failed
   * @param first whether it precedes the others, as the deletion of an old version does. That
   *     version then does not become current when the same request deletes the one above it.
   */
  record Attempt(
      Removal removal, Function<Outcome<Optional<FileStatus>>, Deletion> result, boolean first) {
    static Attempt of(Removal removal, Deletion result) {
      return new Attempt(
          removal,
          applied -> {
            var _ = applied.get();
            return result;
          },
          /* first= */ false);
    }
  }

  private interface Planner<A> {
    /** Takes the item's failure in the round before, if this is not the first. */
    Attempt plan(A item, FoundEntries found, @Nullable RuntimeException earlier);
  }

  private final LeaseFs fs;
  private final ObjectLookup lookup;
  private final ImplicitDirectories directories;
  private final PathChange fileDeletion;

  ObjectDeletion(
      LeaseFs fs, ObjectLookup lookup, ImplicitDirectories directories, boolean skipTrash) {
    this.fs = fs;
    this.lookup = lookup;
    this.directories = directories;
    this.fileDeletion = new PathChange.Delete(/* recursive= */ false, skipTrash, !skipTrash);
  }

  /** Takes at most 1,000 requests. */
  List<Outcome<Deletion>> delete(List<DeleteRequest> requests) {
    if (requests.size() <= FEW_KEYS) {
      return deleteNow(requests);
    }
    KEYS_IN_MEMORY.acquireUninterruptibly(requests.size());
    try {
      return deleteNow(requests);
    } finally {
      KEYS_IN_MEMORY.release(requests.size());
    }
  }

  private List<Outcome<Deletion>> deleteNow(List<DeleteRequest> requests) {
    Map<FilePath, FoundEntries> created = new HashMap<>();
    List<Outcome<Deletion>> outcomes =
        inRounds(
            GuardedChanges.MAX_ATTEMPTS,
            requests,
            ObjectDeletion::namesOf,
            (request, found, earlier) -> plan(request, found, earlier, created));
    // They stay empty if no version has returned.
    directories.prune(created.keySet());
    var conflict = S3Error.CONDITIONAL_REQUEST_CONFLICT.exception(ObjectStore.KEEPS_CHANGING);
    outcomes.replaceAll(it -> it.isStale() ? new Outcome<>(null, conflict) : it);
    return outcomes;
  }

  /**
   * Deletes the objects that are unchanged and not in use, while a precondition holds. It keeps the
   * directories of other clients. The second round is for directories that could not be removed.
   */
  List<Outcome<Deletion>> expire(List<FileStatus> objects, PathChange.At precondition) {
    return inRounds(
        2,
        objects,
        object -> Stream.of(nameOf(object.path().parent())),
        (object, found, earlier) -> {
          if (earlier != null && !object.isDirectory()) {
            throw earlier;
          }
          FileStatus parent = ImplicitDirectories.parentOf(object, found);
          FilePath path = ImplicitDirectories.address(object, parent);
          List<PathChange.At> guards =
              new ArrayList<>(List.of(precondition, GuardedChanges.unchanged(object, path)));
          if (!object.isDirectory()) {
            guards.add(new PathChange.RequireUnused().at(path));
          }
          boolean keep = earlier != null || !S3Attributes.isCreated(object);
          return Attempt.of(
              removal(object, parent, guards, keep),
              new Deletion(Optional.empty(), /* marker= */ false));
        });
  }

  /** An item that another request has changed in between takes part in the next round too. */
  private <A> List<Outcome<Deletion>> inRounds(
      int rounds, List<A> items, Function<A, Stream<Name>> names, Planner<A> planner) {
    List<Outcome<Deletion>> all =
        new ArrayList<>(Collections.nCopies(items.size(), new Outcome<>(null, null)));
    List<Integer> pending = IntStream.range(0, items.size()).boxed().toList();
    for (int round = 0; round < rounds && !pending.isEmpty(); round++) {
      Stream<Name> wanted = pending.stream().map(items::get).flatMap(names);
      Outcome<FoundEntries> found = Outcome.of(() -> new FoundEntries(fs, wanted));
      List<Outcome<Attempt>> plans =
          Outcome.each(pending, i -> planner.plan(items.get(i), found.get(), all.get(i).failure()));
      Streams.forEachPair(pending.stream(), carryOut(plans).stream(), all::set);
      pending = pending.stream().filter(i -> all.get(i).isStale()).toList();
    }
    return all;
  }

  private List<Outcome<Deletion>> carryOut(List<Outcome<Attempt>> plans) {
    List<Removal> removals =
        plans.stream()
            .filter(Outcome::succeeded)
            .map(Outcome::get)
            .sorted(Comparator.comparing(it -> !it.first()))
            .map(Attempt::removal)
            .toList();
    IdentityHashMap<Removal, Outcome<Optional<FileStatus>>> applied = new IdentityHashMap<>();
    Streams.forEachPair(removals.stream(), directories.apply(removals).stream(), applied::put);
    directories.prune(
        removals.stream()
            .filter(it -> Objects.requireNonNull(applied.get(it)).succeeded())
            .flatMap(it -> it.directory().stream())
            .toList());
    return plans.stream()
        .map(it ->
            Outcome.of(() ->
                it.get().result().apply(Objects.requireNonNull(applied.get(it.get().removal())))))
        .toList();
  }

  private static Stream<Name> namesOf(DeleteRequest request) {
    ObjectKey key = request.key();
    Name name =
        new Name(FilePath.parse(key.path()), key.version().filter(_ -> request.versioned()));
    return Stream.of(name, nameOf(key.parent()), nameOf(FilePath.parse(key.bucket().path())));
  }

  /** {@code created} has the directories that it has created, each with the round that did so. */
  private Attempt plan(
      DeleteRequest request,
      FoundEntries found,
      @Nullable RuntimeException earlier,
      Map<FilePath, FoundEntries> created) {
    ObjectKey key = request.key();
    if (found
        .entry(FilePath.parse(key.bucket().path()))
        .filter(FileStatus::isDirectory)
        .isEmpty()) {
      throw key.bucket().missing();
    }
    if (request.versioned()) {
      if (earlier instanceof LeaseFsException failure
          && failure.reason() == ErrorReason.NO_PARENT
          && !found.equals(created.put(key.parent(), found))) {
        Lookups.runIfPresent(() -> directories.create(directories.nearest(key), key.parent()));
      }
      return VersionDeletion.plan(request, found, lookup);
    }
    FileStatus object =
        found
            .entry(FilePath.parse(key.path()))
            .filter(it -> StoredObject.isObjectAt(key.text(), it))
            .filter(it -> key.version().map(it.versionId()::equals).orElse(true))
            .orElse(null);
    if (object == null) {
      return Attempt.of(Removal.NONE, Deletion.of(key));
    }
    FileStatus parent = ImplicitDirectories.parentOf(object, found);
    List<PathChange.At> guards = new ArrayList<>();
    if (!request.condition().isNone()) {
      StoredObject checked = lookup.readable(key, object);
      request.condition().check(checked);
      guards.add(
          GuardedChanges.unchanged(checked.status(), ImplicitDirectories.address(object, parent)));
    }
    ObjectLock lock = object.objectLock();
    if (object.isDirectory()
        && lock.retention().isPresent()
        && !lock.legalHold()
        && request.bypassGovernance().getAsBoolean()) {
      DirectoryLocks.change(
          fs,
          object,
          id ->
              fs.versions()
                  .setRetention(key.path(), id, Optional.empty(), /* bypassGovernance= */ true));
    }
    Removal removal = removal(object, parent, guards, /* keepDirectory= */ earlier != null);
    if (!guards.isEmpty() || object.isDirectory()) {
      return Attempt.of(removal, Deletion.of(key));
    }
    return new Attempt(
        removal,
        applied -> {
          Lookups.runIfPresent(applied::get);
          return Deletion.of(key);
        },
        /* first= */ false);
  }

  /** A directory that cannot be removed stays, but not as an object. */
  private Removal removal(
      FileStatus object, FileStatus parent, List<PathChange.At> guards, boolean keepDirectory) {
    List<PathChange.At> changes = new ArrayList<>(guards);
    if (!object.isDirectory()) {
      changes.add(fileDeletion.at(ImplicitDirectories.address(object, parent)));
    } else if (!keepDirectory
        && object.chunkCount() == 0
        && directories.hasDefaultAttributes(object, parent)) {
      changes.addAll(ImplicitDirectories.toRemove(object, parent));
    } else {
      S3Attributes.toImplicit(object).forEach(it -> changes.add(it.at(FilePath.ofId(object.id()))));
      return new Removal(Optional.empty(), changes, Optional.empty());
    }
    return Removal.of(object, parent, changes);
  }
}
