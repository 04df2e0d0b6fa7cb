package io.leasefs.client.space;

import com.google.common.collect.Iterables;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.DiagnosticsApi;
import io.leasefs.common.api.SpaceUsage;
import io.leasefs.common.api.SpaceUsage.Overhead;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.security.Identity;
import io.leasefs.proto.v1.CountSpaceRequest;
import io.leasefs.proto.v1.CountSpaceResponse;
import io.leasefs.proto.v1.DiskCursorProto;
import io.leasefs.proto.v1.MeasureDisksResponse;
import io.leasefs.proto.v1.SpaceShareProto;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Collects the pages of one {@link SpaceReport}. For an administrator it first has the chunkservers
 * measure their disks, and passes on to the master what they know about open chunks and holes. Not
 * thread-safe.
 */
public final class SpaceSurvey {
  private static final int PARALLEL_SERVERS = 32;
  private static final int MAX_NAMED_SERVERS = 5;

  /** A chunkserver that is being measured, and its next page. */
  private record Pending(NodeStatus node, CompletableFuture<MeasureDisksResponse> page) {}

  private final MeasuredChunks measured = new MeasuredChunks();
  private final Map<String, Long> usedByFileSystem = new HashMap<>();
  private final Map<String, Long> overhead = new HashMap<>();
  private final Map<String, SpaceShareProto> directories = new HashMap<>();
  private final Map<String, SpaceShareProto> owners = new HashMap<>();
  private final Set<String> warnings = new LinkedHashSet<>();
  private SpaceShareProto total = SpaceUsage.NO_SHARE;
  private long measuredBytes;

  private final Deque<NodeStatus> waiting = new ArrayDeque<>();
  private final Deque<Pending> running = new ArrayDeque<>();
  private final List<String> missing = new ArrayList<>();
  private boolean started;
  private boolean superuser;
  private ChunkHandle after = new ChunkHandle(0);
  private long unmeasuredChunks;

  private final FilePath directory;
  private final Function<NodeStatus, DiagnosticsApi> servers;

  /**
   * Prepares one report.
   *
   * @param directory may be a deleted one
   * @param servers is used only if the caller is an administrator
   */
  public SpaceSurvey(FilePath directory, Function<NodeStatus, DiagnosticsApi> servers) {
    this.directory = directory;
    this.servers = servers;
  }

  /** Blocks until all chunks are counted. */
  public SpaceReport run(LeaseFs client) {
    Optional<SpaceReport> report = step(client);
    while (report.isEmpty()) {
      report = step(client);
    }
    return report.get();
  }

  /**
   * Waits for at most one page, and returns the report after the last one. Each call may use
   * another client of the same user.
   */
  public Optional<SpaceReport> step(LeaseFs client) {
    if (!started) {
      start(client.admin());
    } else if (!waiting.isEmpty() || !running.isEmpty()) {
      measurePage();
    } else if (!countPage(client.admin())) {
      return Optional.of(report(client));
    }
    return Optional.empty();
  }

  private void start(AdminApi admin) {
    started = true;
    superuser = LeaseFs.join(admin.identities().whoAmI()).map(Identity::isSuperuser).orElse(true);
    if (!superuser) {
      return;
    }
    for (NodeStatus node : LeaseFs.join(admin.nodes())) {
      if (node.state() == AdminApi.NodeState.DEAD) {
        missing.add(node.server().name());
      } else {
        waiting.add(node);
      }
    }
  }

  private void measurePage() {
    while (!waiting.isEmpty() && running.size() < PARALLEL_SERVERS) {
      running.add(ask(waiting.remove(), DiskCursorProto.getDefaultInstance()));
    }
    Pending oldest = running.remove();
    MeasureDisksResponse page =
        LeaseFs.join(oldest.page.thenApply(Optional::of).exceptionally(failure -> Optional.empty()))
            .orElse(null);
    if (page == null) {
      missing.add(oldest.node.server().name());
    } else {
      add(page);
      if (page.hasNext()) {
        running.add(ask(oldest.node, page.getNext()));
      }
    }
    if (waiting.isEmpty() && running.isEmpty()) {
      measuredBytes -= measured.removeDuplicates();
    }
  }

  private Pending ask(NodeStatus node, DiskCursorProto cursor) {
    return new Pending(node, servers.apply(node).measureDisks(cursor));
  }

  private void add(MeasureDisksResponse page) {
    measuredBytes += page.getStoredBytes();
    usedByFileSystem.put(page.getFileSystem(), page.getFileSystemUsedBytes());
    page.getOverheadMap().forEach((part, bytes) -> overhead.merge(part, bytes, Long::sum));
    measured.add(page);
  }

  /** Returns whether chunks are left. */
  private boolean countPage(AdminApi admin) {
    CountSpaceRequest request =
        CountSpaceRequest.newBuilder()
            .setDirectory(directory.text())
            .setAfter(after.value())
            .putAllMeasured(measured.after(after, SpaceUsage.PAGE_CHUNKS))
            .build();
    CountSpaceResponse page = LeaseFs.join(admin.countSpace(request));
    total = SpaceUsage.sum(total, page.getTotal());
    page.getDirectoriesMap()
        .forEach((name, share) -> directories.merge(name, share, SpaceUsage::sum));
    page.getOwnersMap().forEach((name, share) -> owners.merge(name, share, SpaceUsage::sum));
    page.getOverheadMap().forEach((part, bytes) -> overhead.merge(part, bytes, Long::sum));
    unmeasuredChunks += page.getUnmeasuredChunks();
    if (page.hasNext()) {
      after = new ChunkHandle(page.getNext());
    }
    return page.hasNext();
  }

  private SpaceReport report(LeaseFs client) {
    if (directories.isEmpty()) {
      client.checkAccess(directory.text(), 0); // Fails if the path does not exist either.
    }
    if (measured.isIncomplete()) {
      warnings.add(
          "too many chunks have holes, share blocks or are compressed; some count at their full length");
    }
    if (!missing.isEmpty()) {
      warnings.add(
          "could not measure the disks of "
              + String.join(", ", Iterables.limit(missing, MAX_NAMED_SERVERS))
              + (missing.size() > MAX_NAMED_SERVERS ? " and others" : "")
              + "; their replicas count at their full length, and their overhead is missing");
    }
    if (unmeasuredChunks > 0) {
      warnings.add(
          "the newest bytes of "
              + unmeasuredChunks
              + (unmeasuredChunks == 1 ? " open chunk" : " open chunks")
              + " are not counted");
    }
    return new SpaceReport(
        directory,
        total,
        rows(directories, name -> (name.isEmpty() ? directory : directory.child(name)).text()),
        rows(owners, FileStatus::displayName),
        superuser && directory.isRoot() ? Optional.of(disks()) : Optional.empty(),
        List.copyOf(warnings));
  }

  private static List<SpaceReport.Row> rows(
      Map<String, SpaceShareProto> shares, Function<String, String> label) {
    return shares.entrySet().stream()
        .map(one -> new SpaceReport.Row(label.apply(one.getKey()), one.getValue()))
        .sorted(
            Comparator.comparingLong(
                    (SpaceReport.Row row) -> -SpaceUsage.total(row.share().getStored()))
                .thenComparing(SpaceReport.Row::name))
        .toList();
  }

  private SpaceReport.Disks disks() {
    // A part can be below zero if a pack was compacted while its disk was measured.
    List<SpaceReport.Part> parts =
        Stream.of(Overhead.values())
            .map(part ->
                new SpaceReport.Part(
                    part.text(),
                    part.description(),
                    Math.max(0, overhead.getOrDefault(part.text(), 0L))))
            .toList();
    long overheadBytes = parts.stream().mapToLong(SpaceReport.Part::bytes).sum();
    long usedBytes = usedByFileSystem.values().stream().mapToLong(Long::longValue).sum();
    return new SpaceReport.Disks(
        parts,
        overheadBytes,
        SpaceUsage.total(total.getStored()) + overheadBytes,
        measuredBytes,
        Math.max(0, usedBytes - measuredBytes));
  }
}
