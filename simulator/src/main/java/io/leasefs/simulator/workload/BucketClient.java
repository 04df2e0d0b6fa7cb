package io.leasefs.simulator.workload;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.api.Versions;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/** The requests of the workloads in versioned buckets. */
final class BucketClient {
  private final ClientStack client;
  final SmallFileClient smallFiles;

  BucketClient(ClientStack client) {
    this.client = client;
    this.smallFiles = client.newSmallFileClient();
  }

  CompletableFuture<FileStatus> put(FilePath path, String content, PublishOptions options) {
    return smallFiles.put(
        client.smallFile(path), UTF_8.encode(content), true, Optional.empty(), options);
  }

  CompletableFuture<String> read(FileId file) {
    return client
        .readAll(file, FilePath.ofId(file))
        .thenApply(bytes -> UTF_8.decode(bytes).toString());
  }

  CompletableFuture<FileStatus> change(FilePath path, PathChange change) {
    var batch = new SmallFiles.Batch(List.of(change.at(path)), List.of(), false);
    return client
        .router
        .writeFiles(change + " at " + path, batch)
        .thenApply(result ->
            switch (result.outcomes().getFirst()) {
              case SmallFiles.Succeeded done -> done.status();
              case SmallFiles.Failed failure -> throw failure.toException();
            });
  }

  CompletableFuture<?> setState(FilePath bucket, Versioning.State state) {
    return change(
        bucket, new PathChange.SetVersioning(Optional.of(state), false, Optional.empty()));
  }

  CompletableFuture<?> delete(FilePath path, VersionId version, boolean bypassGovernance) {
    return change(path, new PathChange.DeleteVersion(Optional.of(version), bypassGovernance));
  }

  CompletableFuture<?> clone(FilePath source, FilePath target, CloneMode mode) {
    return client.router.change(
        "clone " + source, (master, id) -> master.cloneTree(id, source, target, mode));
  }

  /** Leaves no room for retained bytes during a pause, so that the master evicts what it may. */
  CompletableFuture<?> provokeEviction(FilePath bucket, CompletableFuture<?> pause) {
    return change(bucket, new PathChange.SetQuota(Quota.NONE.withMaxRetainedBytes(1)))
        .thenCompose(_ -> pause)
        .thenCompose(_ -> change(bucket, new PathChange.SetQuota(Quota.NONE)));
  }

  CompletableFuture<Optional<ObjectVersion>> find(FilePath path, Optional<VersionId> version) {
    return ask(KeyVersions.Query.find(path, version))
        .thenApply(page -> page.versions().stream().findFirst());
  }

  /** All versions of the keys that have old ones, read in pages of the given size. */
  CompletableFuture<List<ObjectVersion>> listOld(FilePath bucket, int limit) {
    return list(
        KeyVersions.Query.list(bucket, "", "", "", Optional.empty(), limit),
        KeyVersions.Page::versions,
        new ArrayList<>());
  }

  /** The keys of the current files and the common prefixes, read one at a time. */
  CompletableFuture<List<String>> listKeys(FilePath bucket, String delimiter) {
    return list(
        KeyVersions.Query.objects(KeyVersions.Kind.OBJECTS, bucket, "", delimiter, "", 1),
        page ->
            Stream.concat(
                    page.objects().orElseThrow().stream()
                        .filter(Trees::isFile)
                        .map(file -> file.path().text().substring(bucket.text().length() + 1)),
                    page.prefixes().stream())
                .toList(),
        new ArrayList<>());
  }

  private <T> CompletableFuture<List<T>> list(
      KeyVersions.Query query, Function<KeyVersions.Page, List<T>> items, List<T> found) {
    return ask(query)
        .thenCompose(page -> {
          found.addAll(items.apply(page));
          return page.next()
              .map(next -> list(query.continued(next, query.limit()), items, found))
              .orElseGet(() -> CompletableFuture.completedFuture(found));
        });
  }

  private CompletableFuture<KeyVersions.Page> ask(KeyVersions.Query query) {
    return client.router.ask(
        "versions of " + query.path(), master -> master.listKeyVersions(query));
  }

  /** The entry under which {@code leasefs history} shows an old version. */
  CompletableFuture<Optional<Versions.Store>> historyEntry(FilePath path, FileId file) {
    return historyEntry(path, file, "");
  }

  private CompletableFuture<Optional<Versions.Store>> historyEntry(
      FilePath path, FileId file, String cursor) {
    var query = new Versions.Query(Versions.Listing.TRASH, path, 0, cursor);
    return client
        .router
        .ask("history of " + path, master -> master.listVersions(query))
        .thenCompose(page -> {
          Optional<Versions.Store> found =
              page.items().stream()
                  .filter(item ->
                      item.node().filter(node -> node.status().id().equals(file)).isPresent())
                  .map(Versions.Item::store)
                  .findFirst();
          return found.isEmpty() && page.next().isPresent()
              ? historyEntry(path, file, page.next().get())
              : CompletableFuture.completedFuture(found);
        });
  }
}
