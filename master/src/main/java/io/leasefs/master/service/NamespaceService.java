package io.leasefs.master.service;

import io.leasefs.common.api.MasterApi.Attributes;
import io.leasefs.common.api.MasterApi.TrashPage;
import io.leasefs.common.api.MasterApi.Trashed;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.EmptyTrash;
import io.leasefs.master.log.Operation.Mkdir;
import io.leasefs.master.log.Operation.Rename;
import io.leasefs.master.log.Operation.Restore;
import io.leasefs.master.log.Operation.SetAttributes;
import io.leasefs.master.log.OperationResult.Counted;
import io.leasefs.master.log.OperationResult.Touched;
import io.leasefs.master.state.Concatenation;
import io.leasefs.master.state.namespace.FileAccess;
import io.leasefs.master.state.session.ClientEntry;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/** Looks up and changes files and directories by path. Thread-safe and non-blocking. */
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
              return new Operation.Concat(call, target, sources, wallMillis.getAsLong());
            }));
  }

  CompletableFuture<FileStatus> move(RequestId id, FilePath from, FilePath to, RenameMode mode) {
    return requests.mutateFile(
        id, (_, call) -> new Operation.Move(call, from, to, mode, wallMillis.getAsLong()));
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

  CompletableFuture<PathChange.Result> changePath(RequestId id, FilePath path, PathChange change) {
    return loop.mutate(
        id,
        (leader, call) -> {
          if (change instanceof PathChange.SetXattr || change instanceof PathChange.CreateSymlink) {
            leader.context().requireHeapRoom();
          }
          return new Operation.ChangePath(call, path, change, wallMillis.getAsLong());
        },
        (leader, value) ->
            leader
                .context()
                .read(
                    view ->
                        new PathChange.Result(
                            Replies.status(view, (Touched) value),
                            view.client(id.client()).flatMap(ClientEntry::session))));
  }

  CompletableFuture<FileStatus> mkdir(RequestId id, FilePath path, boolean parents, int mode) {
    return requests.mutateFile(
        id,
        (leader, call) -> {
          leader.context().requireHeapRoom();
          return new Mkdir(call, path, parents, mode, wallMillis.getAsLong());
        });
  }

  CompletableFuture<FileStatus> rename(RequestId id, FilePath from, FilePath to, boolean replace) {
    return requests.mutateFile(
        id, (_, call) -> new Rename(call, from, to, replace, wallMillis.getAsLong()));
  }

  CompletableFuture<FileStatus> restore(RequestId id, FilePath path) {
    return requests.mutateFile(id, (_, call) -> new Restore(call, path, wallMillis.getAsLong()));
  }

  CompletableFuture<FileStatus> setAttributes(RequestId id, FilePath path, Attributes attributes) {
    if (!attributes.replication().map(Requests::isValidReplication).orElse(true)) {
      return Requests.invalid(Requests.invalidReplication(attributes.replication().orElseThrow()));
    }
    return requests.mutateFile(
        id,
        (_, call) ->
            new SetAttributes(
                call,
                path,
                attributes.replication(),
                attributes.mode(),
                attributes.modifiedMillis(),
                wallMillis.getAsLong()));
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

  CompletableFuture<FileStatus> setOwner(
      RequestId id, FilePath path, Optional<String> owner, Optional<String> group) {
    return requests.mutateFile(
        id,
        (_, call) ->
            new Operation.SetOwner(
                call,
                path,
                owner.map(Identity::checkName),
                group.map(Identity::checkName),
                wallMillis.getAsLong()));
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

  CompletableFuture<Void> setQuota(RequestId id, FilePath path, Quota quota) {
    return loop.mutate(
            id, (_, call) -> new Operation.SetQuota(call, path, quota), (_, value) -> value)
        .thenAccept(_ -> {});
  }

  CompletableFuture<QuotaUsage> quota(FilePath path) {
    return requests.lookUp(
        Requests.checked(access -> access.checkQuotaUsage(path), view -> view.quota(path)));
  }
}
