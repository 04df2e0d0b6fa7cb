package io.leasefs.console;

import static io.leasefs.console.Leader.await;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.AdminApi.ChunkStatus;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.lease.LeaseHistory;
import io.leasefs.common.lease.LeaseHistory.Tenure;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Chooses the files for the lease timeline. It looks at a bounded number of chunks. */
final class Timeline {
  private static final int HELD_LEASES = 16;
  private static final int FILE_CHUNKS = 64;
  private static final int MAX_LANES = 7;
  private static final int MAX_BARS = 200;

  private final Leader leader;
  private final Recorder recorder;
  private final LeaseTerms terms;

  Timeline(Leader leader, Recorder recorder, LeaseTerms terms) {
    this.leader = leader;
    this.recorder = recorder;
    this.terms = terms;
  }

  /** The selected file first, then files with a recent outage, then the most recently active. */
  List<Lane> lanes(Optional<FilePath> selected, long since, long now) {
    Map<FilePath, List<Tenure>> byFile = new TreeMap<>();
    for (ChunkStatus chunk : candidates(selected, since)) {
      chunk
          .path()
          .ifPresent(
              path -> byFile.computeIfAbsent(path, _ -> new ArrayList<>()).addAll(tenures(chunk)));
    }
    Predicate<Lane> isSelected = lane -> selected.equals(Optional.of(lane.path()));
    return byFile.entrySet().stream()
        .map(file -> lane(file.getKey(), file.getValue(), now))
        .filter(isSelected.or(lane -> lane.lastActive() >= since))
        .sorted(
            Comparator.comparing(isSelected::test)
                .thenComparing(
                    lane -> lane.gaps().stream().anyMatch(gap -> gap.to().orElse(now) >= since))
                .thenComparingLong(Lane::lastActive)
                .reversed())
        .limit(MAX_LANES)
        .toList();
  }

  private Lane lane(FilePath path, List<Tenure> tenures, long now) {
    List<Tenure> latest = tenures.subList(Math.max(0, tenures.size() - MAX_BARS), tenures.size());
    return Lane.of(path, latest, recorder.renewals(), recorder.revocations(), terms, now);
  }

  private List<ChunkStatus> candidates(Optional<FilePath> selected, long since) {
    AdminApi admin = leader.admin();
    Set<ChunkHandle> chunks = new HashSet<>(recorder.recentChunks());
    chunks.removeIf(
        chunk -> recorder.tenures(chunk).stream().allMatch(tenure -> isOver(tenure, since)));
    await(admin.leases(Optional.empty(), new ChunkHandle(0), HELD_LEASES))
        .forEach(lease -> chunks.add(lease.chunk()));
    selected
        .flatMap(this::lastChunks)
        .ifPresent(layout -> layout.storedChunks().forEach(chunk -> chunks.add(chunk.handle())));
    List<CompletableFuture<ChunkStatus>> replies = chunks.stream().map(admin::chunk).toList();
    return replies.stream()
        .flatMap(reply -> Leader.find(reply).stream())
        .sorted(Comparator.comparingInt(chunk -> chunk.layout().index()))
        .toList();
  }

  private static boolean isOver(Tenure tenure, long since) {
    return tenure.endMillis().orElse(since) < since
        && LeaseHistory.interruptedSince(tenure).isEmpty();
  }

  private Optional<FileLayout> lastChunks(FilePath path) {
    MasterApi files = leader.files();
    return Leader.find(files.stat(path))
        .filter(file -> !file.folder())
        .flatMap(file ->
            Leader.find(
                files.layout(path, Math.max(0, file.chunkCount() - FILE_CHUNKS), FILE_CHUNKS)));
  }

  /** A lease that was granted before the history begins is shown as held from time 0. */
  private List<Tenure> tenures(ChunkStatus chunk) {
    List<Tenure> recorded = recorder.tenures(chunk.layout().handle());
    if (!recorded.isEmpty()) {
      return recorded;
    }
    return chunk.lease().stream()
        .map(lease ->
            new Tenure(
                lease.chunk(),
                lease.holder(),
                lease.version(),
                0,
                Optional.empty(),
                "",
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty()))
        .toList();
  }
}
