package io.leasefs.console;

import static io.leasefs.console.Leader.await;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.AdminApi.ChunkStatus;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ServerId;
import io.leasefs.server.admin.AdminRequest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Lists one page of a directory's entries or of a file's chunks. */
final class FileBrowser {
  static final int PAGE = 50;

  /** {@code next} is the {@code cursor} parameter of the following page, if there is one. */
  record Page(
      FileStatus status, List<FileStatus> entries, List<Chunk> chunks, Optional<String> next) {}

  record Chunk(
      int index,
      ChunkHandle handle,
      long version,
      Optional<Long> sealedBytes,
      Map<ServerId, Role> replicas) {}

  enum Role {
    PRIMARY,
    REPLICA,
    UNREACHABLE,
    CORRUPT,
    COPYING,
    STALE
  }

  private final Leader leader;

  FileBrowser(Leader leader) {
    this.leader = leader;
  }

  Page get(AdminRequest request) {
    FileStatus status =
        await(leader.files().stat(FilePath.parse(request.parameter("path").orElse("/"))));
    return status.folder()
        ? directory(status, request.parameter("cursor").orElse(""))
        : file(status, request.number("cursor", 0, status.chunkCount()));
  }

  private Page directory(FileStatus status, String after) {
    List<FileStatus> entries = await(leader.files().list(status.path(), after, PAGE + 1));
    return entries.size() <= PAGE
        ? new Page(status, entries, List.of(), Optional.empty())
        : new Page(
            status,
            entries.subList(0, PAGE),
            List.of(),
            Optional.of(entries.get(PAGE - 1).path().name()));
  }

  private Page file(FileStatus status, int from) {
    AdminApi admin = leader.admin();
    FileLayout layout = await(leader.files().layout(status.id(), from, PAGE));
    List<CompletableFuture<ChunkStatus>> replies =
        layout.chunks().stream().map(chunk -> admin.chunk(chunk.handle())).toList();
    List<Chunk> chunks =
        replies.stream()
            .flatMap(reply -> Leader.find(reply).stream())
            .map(FileBrowser::chunk)
            .toList();
    return new Page(
        status,
        List.of(),
        chunks,
        layout.complete()
            ? Optional.empty()
            : Optional.of(Integer.toString(from + replies.size())));
  }

  private static Chunk chunk(ChunkStatus status) {
    ChunkLayout layout = status.layout();
    Map<ServerId, Role> roles = new TreeMap<>();
    layout
        .configuration()
        .members()
        .forEach(member -> roles.put(member.server(), Role.UNREACHABLE));
    layout.locations().forEach(location -> roles.put(location.member().server(), Role.REPLICA));
    layout.primary().ifPresent(location -> roles.put(location.member().server(), Role.PRIMARY));
    for (AdminApi.KnownReplica replica : status.replicas()) {
      if (replica.state() == ReplicaState.DAMAGED) {
        roles.put(replica.server(), Role.CORRUPT);
      } else if (!replica.member()) {
        roles.put(
            replica.server(), replica.state() == ReplicaState.LEARNER ? Role.COPYING : Role.STALE);
      }
    }
    return new Chunk(
        layout.index(),
        layout.handle(),
        layout.configuration().version(),
        layout.seal().map(ChunkSeal::lengthBytes),
        roles);
  }
}
