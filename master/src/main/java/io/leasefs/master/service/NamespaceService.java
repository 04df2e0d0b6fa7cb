package io.leasefs.master.service;

import io.leasefs.common.api.MasterApi.TrashPage;
import io.leasefs.common.api.MasterApi.Trashed;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.EmptyTrash;
import io.leasefs.master.log.OperationResult.Counted;
import io.leasefs.master.state.Concatenation;
import io.leasefs.master.state.namespace.FileAccess;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/** Serves lookups by path, the trash and concat. Thread-safe and non-blocking. */
final class NamespaceService {
  private final ControlLoop loop;
  private final LongSupplier wallMillis;
  private final Requests requests;

  NamespaceService(ControlLoop loop, LongSupplier wallMillis, Requests requests) {
    this.loop = loop;
    this.wallMillis = wallMillis;
    this.requests = requests;
  }

  CompletableFuture<FileStatus> concat(RequestId id, FilePath target, List<FilePath> sources) {
    return EditService.retriedWhileBusy(
        requests.mutateFile(
            id,
            (_, call) -> {
              Concatenation.checkSize(sources);
              return new Operation.Concat(call, target, sources, wallMillis.getAsLong(), true);
            }));
  }

  CompletableFuture<FileStatus> stat(FilePath path) {
    Optional<Identity> caller = Caller.current();
    return requests.lookUpUnderLease(
        view -> {
          FileAccess access = view.access(caller);
          access.check(path, 0);
          return access.withXattrs(view.stat(path));
        });
  }

  CompletableFuture<List<FileStatus>> list(FilePath path, String after, int limit) {
    Optional<Identity> caller = Caller.current();
    return requests.lookUpUnderLease(
        view -> {
          FileAccess access = view.access(caller);
          access.checkList(path);
          return view.list(path, after, Math.clamp(limit, 1, 10_000)).stream()
              .map(access::withXattrs)
              .toList();
        });
  }

  CompletableFuture<List<Trashed>> trash() {
    Optional<Identity> caller = Caller.current();
    return requests.lookUp(view -> view.trash(caller));
  }

  CompletableFuture<TrashPage> listTrash(long cursor) {
    Optional<Identity> caller = Caller.current();
    return requests.lookUp(view -> view.trash(cursor, caller));
  }

  CompletableFuture<Integer> emptyTrash(RequestId id, long olderThanMillis) {
    return loop.mutate(
        id,
        (_, call) ->
            new EmptyTrash(
                Optional.of(call),
                // An earlier leader's clock may have been ahead of this one.
                olderThanMillis <= 0
                    ? Long.MAX_VALUE
                    : wallMillis.getAsLong() - olderThanMillis + 1),
        (_, value) -> (int) ((Counted) value).count());
  }

  CompletableFuture<Usage> usage(FilePath path) {
    return requests.lookUp(
        Requests.checked(
            access -> access.checkUsage(path), view -> view.usageWithOpenChunks(path)));
  }

  CompletableFuture<Void> checkAccess(FilePath path, int bits) {
    return (bits & ~FileMode.ALL) != 0
        ? Requests.invalid("access is 0 to 7, not " + bits)
        : requests
            .lookUp(Requests.checked(access -> access.check(path, bits), view -> view.lookUp(path)))
            .thenAccept(_ -> {});
  }

  CompletableFuture<Void> checkDelete(FilePath path) {
    return requests
        .lookUp(Requests.checked(access -> access.checkDelete(path), _ -> true))
        .thenAccept(_ -> {});
  }

  CompletableFuture<QuotaUsage> quota(FilePath path) {
    return requests.lookUp(
        Requests.checked(access -> access.checkQuotaUsage(path), view -> view.quota(path)));
  }
}
