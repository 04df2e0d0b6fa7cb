package io.leasefs.master.service;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.MasterApi.OpenChunk;
import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.Touch;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.access.KnownNames;
import io.leasefs.master.term.StateReads;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Applies {@link KnownNames} and {@link ChecksumFilter} to the replies and failures that users get.
 * The log stores results with their full paths, so this works at every feature level, and on the
 * results of retries too. Call it on the request's thread, where the caller is known.
 */
final class NameFilter {
  private final StateReads state;

  NameFilter(StateReads state) {
    this.state = state;
  }

  /** For a request that names these paths. */
  <T> CompletableFuture<T> of(CompletableFuture<T> reply, FilePath... requested) {
    return filter(reply, access -> access.knownNames(List.of(requested), /* opened= */ false));
  }

  /** For a request about a file that the caller has open. */
  <T> CompletableFuture<T> of(CompletableFuture<T> reply, FileId opened) {
    return filter(
        reply, access -> access.knownNames(List.of(FilePath.ofId(opened)), /* opened= */ true));
  }

  /** For a request about a chunk of such a file. */
  <T> CompletableFuture<T> ofChunk(CompletableFuture<T> reply) {
    return filter(reply, access -> access.knownNames(List.of(), /* opened= */ true));
  }

  <T> CompletableFuture<T> of(CompletableFuture<T> reply, SmallFiles.Change change) {
    return filter(reply, access -> names(access, List.of(change)));
  }

  CompletableFuture<SmallFiles.BatchResult> of(
      CompletableFuture<SmallFiles.BatchResult> reply, SmallFiles.Batch batch) {
    Function<FileAccess, KnownNames> all = access -> names(access, batch.members());
    return filter(reply, all, (access, result) -> shown(access, all.apply(access), batch, result));
  }

  private <T> CompletableFuture<T> filter(
      CompletableFuture<T> reply, Function<FileAccess, KnownNames> names) {
    return filter(reply, names, (access, value) -> shown(names.apply(access), value));
  }

  private <T> CompletableFuture<T> filter(
      CompletableFuture<T> reply,
      Function<FileAccess, KnownNames> names,
      BiFunction<FileAccess, T, T> show) {
    Optional<Identity> caller = Caller.current();
    if (caller.map(Identity::isSuperuser).orElse(true)) {
      return reply;
    }
    CompletableFuture<T> shown =
        reply.handle((value, failure) -> {
          if (failure == null) {
            return value == null
                ? value
                : state.read(view -> {
                  FileAccess access = view.access(caller);
                  return new ChecksumFilter(view, access).shown(show.apply(access, value));
                });
          }
          Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
          throw new CompletionException(
              cause instanceof LeaseFsException known
                  ? state.read(view -> hidden(names.apply(view.access(caller)), known))
                  : cause);
        });
    // A caller withdraws a queued request by cancelling the control loop's own future.
    var _ =
        shown.whenComplete((_, _) -> {
          if (shown.isCancelled()) {
            reply.cancel(/* mayInterruptIfRunning= */ false);
          }
        });
    return shown;
  }

  private static KnownNames names(FileAccess access, List<SmallFiles.Change> changes) {
    List<FilePath> paths = new ArrayList<>();
    boolean opened = true;
    for (SmallFiles.Change change : changes) {
      // Some changes touch nothing, but have a status in their reply.
      if (change instanceof PathChange.At at) {
        paths.add(at.path());
      } else if (change instanceof SmallFiles.Close close) {
        paths.add(FilePath.ofId(close.file()));
      }
      for (Touch touch : Touch.of(change)) {
        paths.add(
            switch (touch) {
              case Touch.OfPath named -> named.path();
              case Touch.OfFile named -> FilePath.ofId(named.file());
            });
      }
      opened &= change instanceof SmallFiles.Close;
    }
    return access.knownNames(paths, opened);
  }

  @SuppressWarnings("unchecked") // Each case returns the type that it was given.
  private static <T> T shown(KnownNames names, T value) {
    return (T)
        switch (value) {
          case FileStatus it -> names.shown(it);
          case FileLayout it -> it.withPath(names.shown(it.status()).path());
          case OpenFile it ->
              new OpenFile(
                  names.shown(it.status()), it.session(), it.openNumber(), it.last(), it.birth());
          case PathChange.Result it ->
              new PathChange.Result(names.shown(it.status()), it.session());
          case Caching.Lookup it -> it.with(shown(names, it.found()), it.readToken());
          case Caching.Listing it ->
              new Caching.Listing(shown(names, it.directory()), shown(names, it.entries()));
          case Usage it ->
              new Usage(
                  it.files(),
                  it.folders(),
                  it.lengthBytes(),
                  it.storedBytes(),
                  it.chunks(),
                  shown(names, it.openChunks()),
                  it.moreOpenChunks());
          case OpenChunk it ->
              new OpenChunk(names.shown(it.path()), it.file(), it.fileLengthBytes(), it.replicas());
          case List<?> all -> all.stream().map(one -> shown(names, one)).toList();
          case Optional<?> maybe -> maybe.map(one -> shown(names, one));
          default -> value;
        };
  }

  /** The failure of one member can be that of its whole group, so it depends on all names. */
  private static SmallFiles.BatchResult shown(
      FileAccess access, KnownNames all, SmallFiles.Batch batch, SmallFiles.BatchResult result) {
    List<SmallFiles.Change> members = batch.members();
    List<SmallFiles.Outcome> outcomes = new ArrayList<>();
    for (SmallFiles.Outcome outcome : result.outcomes()) {
      // A request id that is used again gets the outcomes of another batch.
      int index = outcomes.size();
      KnownNames own = index < members.size() ? names(access, List.of(members.get(index))) : all;
      outcomes.add(
          switch (outcome) {
            case SmallFiles.Succeeded it -> new SmallFiles.Succeeded(own.shown(it.status()));
            case SmallFiles.Failed it ->
                new SmallFiles.Failed(
                    it.code(),
                    all.shown(it.message(), it.path()),
                    it.reason(),
                    all.shown(it.path(), it.path()));
          });
    }
    return new SmallFiles.BatchResult(result.session(), result.openNumber(), outcomes);
  }

  private static LeaseFsException hidden(KnownNames names, LeaseFsException failure) {
    String path = Objects.requireNonNullElse(failure.path(), "");
    String message = String.valueOf(failure.getMessage());
    String shown = names.shown(message, path);
    return shown.equals(message)
        ? failure
        : new LeaseFsException(
            failure.code(), failure.reason(), names.shown(path, path), shown, failure.hint(), null);
  }
}
