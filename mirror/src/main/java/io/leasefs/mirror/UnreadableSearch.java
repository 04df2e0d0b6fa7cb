package io.leasefs.mirror;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.AdminApi.ChunkStatus;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.AdminApi.Finding;
import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.AdminApi.Severity;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerId;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Finds the {@link UnreadableFiles} of a tree with {@code fsck}. It reads no data, and needs only
 * one request if the cluster has no unavailable or corrupt chunk. One request runs at a time.
 */
final class UnreadableSearch {
  /** Enough for a reboot. A server in maintenance is awaited until that ends. */
  static final Duration BRIEF_OUTAGE = Duration.ofMinutes(5);

  private static final int PAGE = 1_000;

  private final Site site;
  private final FilePath root;
  private final Consumer<String> onFound;
  private final Set<ServerId> brieflyDown = new HashSet<>();
  private final Queue<Finding> findings = new ArrayDeque<>();
  private final List<String> lost = new ArrayList<>();
  private final List<String> waiting = new ArrayList<>();
  private boolean reportsIn;
  private boolean lastPage;
  private String after = "";
  private FilePath lastFound = FilePath.ROOT;

  private UnreadableSearch(Site site, FilePath root, Consumer<String> onFound) {
    this.site = site;
    this.root = root;
    this.onFound = onFound;
  }

  static CompletableFuture<UnreadableFiles> inSnapshot(Site site, String name) {
    return inSnapshot(site, name, _ -> {});
  }

  /** Also passes on each path as soon as it is found, because each takes a request. */
  static CompletableFuture<UnreadableFiles> inSnapshot(
      Site site, String name, Consumer<String> onFound) {
    return new UnreadableSearch(site, SnapshotApi.path(site.directory(), name), onFound).run();
  }

  /** Searches the present files, without the snapshots and the trash. */
  static CompletableFuture<UnreadableFiles> inDirectory(Site site) {
    return new UnreadableSearch(site, site.directory(), _ -> {}).run();
  }

  private CompletableFuture<UnreadableFiles> run() {
    return site.askAdmin(AdminApi::status)
        .thenCompose(status ->
            status.reportsIn() && status.unavailable() == 0 && status.damaged() == 0
                ? completedFuture(UnreadableFiles.NONE)
                : search(status));
  }

  private CompletableFuture<UnreadableFiles> search(ClusterStatus status) {
    reportsIn = status.reportsIn();
    return site.askAdmin(AdminApi::nodes)
        .thenAccept(nodes ->
            nodes.stream()
                .filter(UnreadableSearch::isBrieflyDown)
                .forEach(node -> brieflyDown.add(node.server())))
        .thenCompose(_ -> Futures.repeat(this::step))
        .thenApply(_ -> new UnreadableFiles(lost, waiting));
  }

  private static boolean isBrieflyDown(NodeStatus node) {
    return node.state() != NodeState.LIVE
        && (node.state() != NodeState.DRAINING || node.leaseLeftNanos() == 0)
        && (node.silentNanos() < BRIEF_OUTAGE.toNanos() || node.maintenanceLeftNanos() > 0);
  }

  /** Makes the next request, and returns whether there may be another. */
  private CompletableFuture<Boolean> step() {
    if (lost.size() + waiting.size() >= UnreadableFiles.MAX_FILES) {
      return completedFuture(false);
    }
    while (!findings.isEmpty()) {
      Finding finding = findings.remove();
      if (isSuspect(finding)) {
        return Futures.ignoreErrors(
                examine(finding),
                ErrorCode.NOT_FOUND,
                ErrorCode.NOT_A_DIRECTORY,
                ErrorCode.IS_A_DIRECTORY)
            .thenApply(_ -> true);
      }
    }
    return lastPage ? completedFuture(false) : nextPage().thenApply(_ -> true);
  }

  private CompletableFuture<Void> nextPage() {
    return site.askAdmin(admin -> admin.check(root, after, PAGE))
        .thenAccept(page -> {
          findings.addAll(page);
          lastPage = page.size() < PAGE;
          after = lastPage ? after : page.getLast().path().text();
        });
  }

  private boolean isSuspect(Finding finding) {
    return finding.severity() != Severity.PENDING
        && finding.chunk().isPresent()
        && !finding.path().equals(lastFound)
        && !(isLive() && finding.path().names().contains(SnapshotApi.DIRECTORY_NAME));
  }

  private CompletableFuture<Void> examine(Finding finding) {
    ChunkHandle handle = finding.chunk().orElseThrow();
    return site.askAdmin(admin -> admin.chunk(handle))
        .thenCompose(chunk ->
            finding.severity() == Severity.DAMAGED && hasIntactReplica(chunk)
                ? Futures.done()
                : hasChunk(finding.path(), handle)
                    .thenAccept(present -> {
                      if (present) {
                        add(finding.path(), chunk);
                      }
                    }));
  }

  /** The cluster repairs such a chunk by itself. */
  private static boolean hasIntactReplica(ChunkStatus chunk) {
    return chunk.replicas().stream()
        .anyMatch(replica -> replica.member() && replica.state() != ReplicaState.DAMAGED);
  }

  /** A file in the trash is reported under its former path, which another file may have now. */
  private CompletableFuture<Boolean> hasChunk(FilePath file, ChunkHandle handle) {
    return isLive()
        ? site.hasChunk(file, chunk -> chunk.handle().equals(handle))
        : completedFuture(true);
  }

  private void add(FilePath file, ChunkStatus chunk) {
    lastFound = file;
    // Any server may hold another member of a stripe.
    boolean mayReturn =
        !reportsIn
            || (chunk.scheme().isPresent() && !brieflyDown.isEmpty())
            || chunk.layout().configuration().members().stream()
                .anyMatch(member -> brieflyDown.contains(member.server()));
    List<String> names = file.names();
    String path = String.join("/", names.subList(root.names().size(), names.size()));
    (mayReturn ? waiting : lost).add(path);
    onFound.accept(path);
  }

  private boolean isLive() {
    return root.equals(site.directory());
  }
}
