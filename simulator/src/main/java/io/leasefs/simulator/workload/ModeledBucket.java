package io.leasefs.simulator.workload;

import static java.util.Objects.requireNonNull;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.PathChange.DeleteVersion.Age;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.VersionId;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.workload.BucketModel.Version;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A bucket that one client changes, one request at a time, and its model. After a change of unknown
 * outcome, nobody changes it again, and it must match the model either with or without that change.
 */
final class ModeledBucket {
  static final String NAME = "BUCKETS";
  static final List<String> DIRECTORIES = List.of("d", "e");

  /** In the order of a listing. */
  static final List<String> KEYS = List.of("a", "d/a", "d/b", "e/a", "e/b");

  /** What a listing shows of a version. */
  private record Row(FilePath path, VersionId id, boolean marker, boolean latest) {}

  final FilePath root;
  private final EventLoop loop;

  /** The file id of each version's number, from when the version was first seen. */
  private final Map<Integer, FileId> ids = new HashMap<>();

  /** When each old file was replaced, from the first listing since the model made it old. */
  private final Map<FileId, Long> replacedMillis = new HashMap<>();

  private BucketModel model = new BucketModel();
  private Optional<BucketModel> unconfirmed = Optional.empty();

  ModeledBucket(EventLoop loop, FilePath root) {
    this.loop = loop;
    this.root = root;
  }

  BucketModel model() {
    return model;
  }

  FilePath path(String key) {
    return new FilePath(root.text() + "/" + key);
  }

  FileId fileId(Version version) {
    return requireNonNull(ids.get(version.number()));
  }

  VersionId versionId(String key, Version version) {
    return versionId(model, key, version, fileId(version));
  }

  private static VersionId versionId(BucketModel model, String key, Version version, FileId file) {
    return model.nullVersion(key).equals(Optional.of(version))
        ? VersionId.NULL
        : VersionId.of(file);
  }

  Age age(String key, Version oldFile) {
    return new Age(
        requireNonNull(replacedMillis.get(fileId(oldFile))), model.newerOld(key, oldFile));
  }

  /** Why the master must refuse to delete a file that had this age. Empty if it must delete it. */
  Optional<ErrorReason> refusal(String key, Version file, Age listed) {
    Optional<Version> now = model.find(key, file);
    if (now.isEmpty()) {
      return Optional.of(ErrorReason.NO_SUCH_VERSION);
    }
    if (now.equals(model.live(key))) {
      return Optional.of(ErrorReason.CONDITION_FAILED);
    }
    Age age = age(key, now.get());
    return age.replacedMillis() == listed.replacedMillis() && age.minNewer() >= listed.minNewer()
        ? Optional.empty()
        : Optional.of(ErrorReason.CONDITION_FAILED);
  }

  /** Sends a request, which must have the given effect if it succeeds. */
  CompletableFuture<?> change(
      String what, Consumer<BucketModel> effect, Supplier<CompletableFuture<?>> request) {
    BucketModel next = model.copy();
    effect.accept(next);
    unconfirmed = Optional.of(next);
    loop.note(NAME + " " + root + " " + model.state() + ": " + what);
    return request
        .get()
        .thenRun(() -> {
          model = next;
          unconfirmed = Optional.empty();
        });
  }

  /** Compares all keys with the model, and reads the files that are new, or else all files. */
  CompletableFuture<?> check(BucketClient requests, int pageLimit, boolean readAll) {
    return requests
        .listOld(root, pageLimit)
        .thenCompose(listed -> withOtherKeys(requests, listed))
        .thenCompose(found -> {
          Map<Integer, FileId> known = Map.copyOf(ids);
          if (!settle(found)) {
            return Futures.done();
          }
          checkReplacementTimes(found);
          List<Version> files =
              KEYS.stream()
                  .flatMap(key -> model.versions(key).stream())
                  .filter(one -> !one.isMarker() && (readAll || !known.containsKey(one.number())))
                  .toList();
          return Futures.forAll(files, file -> read(requests, file));
        });
  }

  /** Compares the listing of current objects with the model, after a {@link #check}. */
  CompletableFuture<?> checkObjects(BucketClient requests) {
    // This delimiter makes the keys d/a and e/a their own common prefixes.
    return requests
        .listKeys(root, "/a")
        .thenAccept(listed -> {
          loop.evaluated(NAME);
          if (!listed.equals(liveKeys(model))
              && !listed.equals(liveKeys(unconfirmed.orElse(model)))) {
            loop.violated(NAME, root + " lists " + listed + " instead of " + liveKeys(model));
          }
        });
  }

  private static List<String> liveKeys(BucketModel model) {
    return KEYS.stream().filter(model.liveKeys()::contains).toList();
  }

  /** A file keeps its time for as long as it is old. The listing must match the model. */
  private void checkReplacementTimes(List<ObjectVersion> found) {
    for (ObjectVersion version : found) {
      FileId file = version.status().id();
      if (version.marker()) {
        continue;
      }
      if (version.latest()) {
        replacedMillis.remove(file);
        continue;
      }
      long known = replacedMillis.computeIfAbsent(file, _ -> version.replacedMillis());
      if (known != version.replacedMillis()) {
        loop.violated(NAME, version + " was listed as replaced at " + known);
      }
    }
  }

  /** Adds the live files of the keys without old versions, which a listing leaves out. */
  private CompletableFuture<List<ObjectVersion>> withOtherKeys(
      BucketClient requests, List<ObjectVersion> listed) {
    List<ObjectVersion> all = new ArrayList<>(listed);
    List<FilePath> others =
        KEYS.stream().map(this::path).filter(path -> at(path, listed).isEmpty()).toList();
    return Futures.forAll(
            others,
            path ->
                requests.find(path, Optional.empty()).thenAccept(one -> one.ifPresent(all::add)))
        .thenApply(_ -> all);
  }

  private static List<ObjectVersion> at(FilePath path, List<ObjectVersion> versions) {
    return versions.stream().filter(one -> one.status().path().equals(path)).toList();
  }

  /** Returns false if neither model matches. */
  private boolean settle(List<ObjectVersion> found) {
    loop.evaluated(NAME);
    Optional<String> difference = match(model, found);
    if (unconfirmed.isPresent()) {
      loop.reached(NAME + " unknown outcome");
      if (difference.isPresent() && match(unconfirmed.get(), found).isEmpty()) {
        model = unconfirmed.get();
        unconfirmed = Optional.empty();
        return true;
      }
    }
    difference.ifPresent(text -> loop.violated(NAME, text));
    return difference.isEmpty();
  }

  /** Describes a difference, or else learns the ids of the new versions. */
  private Optional<String> match(BucketModel candidate, List<ObjectVersion> found) {
    Map<Integer, FileId> learned = new HashMap<>(ids);
    for (String key : KEYS) {
      List<ObjectVersion> actual = at(path(key), found);
      List<Version> versions = candidate.versions(key);
      int implied = candidate.hasImpliedMarker(key) ? 1 : 0;
      List<Row> rows =
          actual.stream()
              .map(one -> new Row(path(key), one.id(), one.marker(), one.latest()))
              .toList();
      if (actual.size() != implied + versions.size()) {
        return Optional.of(path(key) + " should have " + versions + ", but has " + rows);
      }
      List<Row> expected = new ArrayList<>();
      for (int i = 0; i < versions.size(); i++) {
        Version version = versions.get(i);
        FileId file = actual.get(implied + i).status().id();
        if (!learned.containsValue(file)) {
          learned.putIfAbsent(version.number(), file);
        }
        if (!file.equals(learned.get(version.number()))) {
          return Optional.of(version + " of " + path(key) + " is " + file + ", against " + ids);
        }
        if (i < implied) {
          expected.add(new Row(path(key), VersionId.impliedAbove(file), true, true));
        }
        VersionId id = versionId(candidate, key, version, file);
        expected.add(new Row(path(key), id, version.isMarker(), expected.isEmpty()));
      }
      if (!rows.equals(expected)) {
        return Optional.of("expected " + expected + ", but found " + rows);
      }
    }
    ids.putAll(learned);
    return Optional.empty();
  }

  CompletableFuture<?> read(BucketClient requests, Version file) {
    return requests
        .read(fileId(file))
        .thenAccept(content -> {
          if (!file.content().equals(Optional.of(content))) {
            loop.violated(NAME, file + " in " + root + " reads as " + content);
          }
        });
  }
}
