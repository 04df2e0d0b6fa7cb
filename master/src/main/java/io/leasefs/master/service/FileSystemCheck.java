package io.leasefs.master.service;

import com.google.common.base.Utf8;
import com.google.common.collect.Comparators;
import io.leasefs.common.api.AdminApi.Finding;
import io.leasefs.common.api.AdminApi.Severity;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.cluster.ChunkSet;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.replication.ReplicaCount;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.term.Slice;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Produces one page of {@code fsck} findings in tree order, in short slices on the control loop. It
 * walks the tree, unless it is much cheaper to start from the chunks not known to be healthy.
 * Snapshots and files in the trash are included, because the cluster's status counts their chunks.
 */
final class FileSystemCheck {
  private static final int SLICE = 500;

  /** Half of what a message may have. A file's findings cannot be spread over pages. */
  private static final int MAX_FILE_BYTES = 8 << 20;

  /** What a finding is assumed to take in a message, besides its path. */
  private static final int FINDING_BYTES = 256;

  private static final String FURTHER = "has further findings, too many to list";
  private static final String IN_TRASH = "in the trash: ";
  private static final String MIXED =
      "may mix chunks from before and after the backup that was restored; check its content, then"
          + " replace it or use 'leasefs fsck --accept-mixed'";

  /** The order of a depth-first walk: name by name, as unsigned UTF-8. */
  private static final Comparator<String> TREE_ORDER =
      Comparator.comparing(
          path -> path.replace('/', '\0').getBytes(StandardCharsets.UTF_8),
          Arrays::compareUnsigned);

  /** A directory whose entries after the given name are still to be visited. */
  private record Position(FilePath directory, String afterName) {}

  /** One of the files that have a suspect chunk. */
  private record Use(ChunkHandle chunk, FileId file) {}

  private final ArrayDeque<Position> positions = new ArrayDeque<>();

  /** Still to be checked. Many clones of a chunk take several slices. */
  private final ArrayDeque<Use> uses = new ArrayDeque<>();

  /** A page never splits a file's findings, since the path is the cursor. */
  private final TreeMap<String, List<Finding>> findings = new TreeMap<>(TREE_ORDER);

  private int count;
  private FileId lastMixed = new FileId(0);

  /** The file that is being checked, which may take several slices, and its next chunk. */
  private @Nullable FileStatus current;

  private int nextChunk;

  private final LeaderState leader;
  private final FilePath root;
  private final String after;
  private final int limit;
  private final CompletableFuture<List<Finding>> reply;

  FileSystemCheck(
      LeaderState leader,
      FilePath root,
      String after,
      int limit,
      CompletableFuture<List<Finding>> reply) {
    this.leader = leader;
    this.root = root;
    this.after = after;
    this.limit = limit;
    this.reply = reply;
  }

  void start() {
    FileStatus top = leader.metadata.read(view -> view.stat(root));
    if (!top.folder()) {
      current = top;
      run(
          view -> {
            if (!finishFile(view, slice())) {
              return true;
            }
            if (view.restores().isMixed(top.id())) {
              add(top.path(), Optional.empty(), Severity.DAMAGED, MIXED);
            }
            return false;
          },
          this::finish);
      return;
    }
    long entries = leader.metadata.read(this::entriesToWalk);
    Optional<ChunkSet> suspects =
        entries > SLICE
            ? leader.replication.suspects().filter(set -> set.size() < entries / 10)
            : Optional.empty();
    if (suspects.isPresent()) {
      run(view -> checkSuspects(view, suspects.get()), this::startTrash);
    } else {
      seek();
      run(this::walk, this::startTrash);
    }
  }

  private long entriesToWalk(StateView view) {
    Usage live = view.usage(root);
    return live.files() + live.folders() + view.snapshots().entriesWithin(root);
  }

  private void startTrash() {
    if (after.isEmpty()
        && leader.metadata.read(view -> view.trashCount() + view.oldVersionCount()) > 0) {
      leader.replication.refreshSuspects();
    }
    ChunkSet suspects = leader.replication.suspectsInTrash();
    run(view -> checkTrash(view, suspects), () -> run(this::checkMixed, this::finish));
  }

  private void finish() {
    reply.complete(findings.values().stream().flatMap(List::stream).toList());
  }

  /** Runs slices until one returns false. */
  private void run(Function<StateView, Boolean> slice, Runnable next) {
    if (leader.metadata.read(slice)) {
      leader.tasks.background(reply, () -> run(slice, next));
    } else {
      next.run();
    }
  }

  /** Positions the walk just after the previous page. */
  private void seek() {
    FilePath path = after.startsWith("/") ? FilePath.parse(after) : root;
    for (; !path.equals(root) && path.isWithin(root); path = path.parent()) {
      positions.addLast(new Position(path.parent(), path.name()));
    }
    if (positions.isEmpty()) {
      positions.add(new Position(root, ""));
    }
  }

  private boolean walk(StateView view) {
    Slice slice = slice();
    while (finishFile(view, slice) && slice.take()) {
      if (positions.isEmpty() || count >= limit) {
        return false;
      }
      Position position = positions.pop();
      for (FileStatus entry : nextEntry(view, position)) {
        positions.push(new Position(position.directory(), entry.path().name()));
        if (entry.folder()) {
          positions.push(new Position(entry.path(), ""));
        } else {
          current = entry;
        }
      }
    }
    return true;
  }

  /** None if the directory was removed or replaced by a file between two slices. */
  private static List<FileStatus> nextEntry(StateView view, Position position) {
    try {
      Stream<FileStatus> snapshots =
          view.snapshots().holder(position.directory()).stream()
              .filter(holder -> TREE_ORDER.compare(holder.path().name(), position.afterName()) > 0);
      return Stream.concat(
              snapshots, view.list(position.directory(), position.afterName(), 1).stream())
          .filter(entry -> !entry.path().equals(position.directory()))
          .min(Comparator.comparing(entry -> entry.path().name(), TREE_ORDER))
          .stream()
          .toList();
    } catch (LeaseFsException e) {
      if (e.code() != ErrorCode.NOT_FOUND && e.code() != ErrorCode.NOT_A_DIRECTORY) {
        throw e;
      }
      return List.of();
    }
  }

  private boolean checkSuspects(StateView view, ChunkSet suspects) {
    for (Slice slice = slice(); slice.take(); ) {
      if (!uses.isEmpty()) {
        checkUse(view, uses.removeFirst());
      } else if (suspects.isEmpty()) {
        return false;
      } else {
        addUses(view, suspects);
      }
    }
    return true;
  }

  /** Takes the first suspect, together with the rest of its stripe. */
  private void addUses(StateView view, ChunkSet suspects) {
    ChunkHandle suspect = suspects.first();
    for (ChunkHandle chunk :
        view.stripes().of(suspect).map(Stripe::members).orElse(List.of(suspect))) {
      suspects.remove(chunk);
      view.chunk(chunk).stream()
          .flatMap(entry -> view.references().of(entry).stream())
          .forEach(reference -> uses.add(new Use(chunk, reference.file())));
    }
  }

  private void checkUse(StateView view, Use use) {
    ChunkEntry entry = view.chunk(use.chunk()).orElse(null);
    for (FilePath path : view.paths(use.file())) {
      if (entry != null && path.isWithin(root) && isOnPage(path)) {
        checkChunk(path, entry);
      }
    }
  }

  /** A file in the trash is listed under the path that it had. */
  private boolean checkTrash(StateView view, ChunkSet suspects) {
    Map<FileId, FilePath> paths = new HashMap<>();
    Slice slice = slice();
    while (!suspects.isEmpty() && slice.take()) {
      ChunkEntry entry = view.chunk(suspects.removeFirst()).orElse(null);
      if (entry != null && ChunkInspector.isInTrash(view, entry)) {
        FilePath path =
            paths.computeIfAbsent(
                view.references().keeper(entry), file -> view.stat(file).orElseThrow().path());
        if (path.isWithin(root)) {
          checkChunk(
              entry, (severity, what) -> add(path, entry.handle(), severity, IN_TRASH + what));
        }
      }
    }
    return !suspects.isEmpty();
  }

  private boolean checkMixed(StateView view) {
    List<FileId> files = view.restores().mixedAfter(lastMixed, SLICE);
    for (FileId file : files) {
      lastMixed = file;
      FileEntry.Place place = view.file(file).orElseThrow().place();
      FilePath path = view.stat(file).orElseThrow().path();
      if (place != FileEntry.Place.DELETING && path.isWithin(root)) {
        String what = place == FileEntry.Place.TRASH ? IN_TRASH + MIXED : MIXED;
        add(path, Optional.empty(), Severity.DAMAGED, what);
      }
    }
    return files.size() == SLICE;
  }

  private Slice slice() {
    return new Slice(leader.clock, SLICE);
  }

  /** Checks the remaining chunks of the current file; false if the slice ends first. */
  private boolean finishFile(StateView view, Slice slice) {
    FileStatus file = current;
    if (file == null) {
      return true;
    }
    List<ChunkHandle> chunks = view.file(file.id()).map(FileEntry::chunks).orElse(List.of());
    while (nextChunk < chunks.size()) {
      if (!slice.take()) {
        return false;
      }
      ChunkHandle chunk = chunks.get(nextChunk);
      if (chunk.isHole()) {
        nextChunk = view.endOfHoles(file.id(), nextChunk);
        continue;
      }
      nextChunk++;
      view.chunk(chunk)
          .ifPresentOrElse(
              entry -> checkChunk(file.path(), entry),
              () -> add(file.path(), chunk, Severity.DAMAGED, "the log has no such chunk"));
    }
    current = null;
    nextChunk = 0;
    return true;
  }

  private void checkChunk(FilePath path, ChunkEntry entry) {
    checkChunk(entry, (severity, what) -> add(path, entry.handle(), severity, what));
  }

  private void checkChunk(ChunkEntry entry, BiConsumer<Severity, String> found) {
    ReplicaCount replicas = leader.replication.count(entry);
    Optional<String> deadServer = leader.reconfigurations().deadServerWait(entry.handle());
    if (deadServer.isPresent()) {
      found.accept(entry.isSealed() ? Severity.PENDING : Severity.UNAVAILABLE, deadServer.get());
      if (!entry.isSealed()) {
        return; // Its replicas cannot be judged before it has recovered.
      }
    }
    if (!replicas.readable()) {
      found.accept(
          Severity.UNAVAILABLE,
          "no good replica is reachable; expected on "
              + names(entry.active())
              + ChunkInspector.whyNotReconstructed(leader.metadata, leader.replicaFacts, entry));
    } else if (replicas.good() == 0 && !replicas.reconstructible()) {
      found.accept(
          Severity.PENDING,
          "every replica has corrupt blocks; reads and repair combine the intact ones");
    } else {
      leader
          .repairExplainer
          .explain(entry)
          .ifPresent(wait -> found.accept(Severity.PENDING, wait.what()));
    }
    if (replicas.damaged() > 0) {
      found.accept(
          Severity.DAMAGED,
          replicas.damaged()
              + (replicas.damaged() == 1 ? " damaged replica" : " damaged replicas"));
    }
    entry
        .pending()
        .ifPresent(pending ->
            found.accept(
                Severity.PENDING,
                "changing to version " + pending.version() + " (" + pending.reason() + ")"));
    entry.seal().ifPresent(seal -> checkLengths(entry, seal.lengthBytes(), found));
  }

  private void checkLengths(ChunkEntry entry, long expected, BiConsumer<Severity, String> found) {
    leader
        .replicas
        .of(entry.handle())
        .forEach((server, report) -> {
          if (entry.active().memberAt(server).isPresent()
              && report.state() == ReplicaState.SEALED
              && report.lengthBytes() != expected) {
            found.accept(
                Severity.DAMAGED,
                server + " has " + report.lengthBytes() + " bytes instead of " + expected);
          }
        });
  }

  private void add(FilePath path, ChunkHandle chunk, Severity severity, String what) {
    add(path, Optional.of(chunk), severity, what);
  }

  private void add(FilePath path, Optional<ChunkHandle> chunk, Severity severity, String what) {
    if (!isOnPage(path)) {
      return;
    }
    List<Finding> ofFile = findings.computeIfAbsent(path.text(), _ -> new ArrayList<>());
    int pathBytes = Utf8.encodedLength(path.text());
    if (ofFile.size() >= MAX_FILE_BYTES / (FINDING_BYTES + pathBytes)) {
      Severity worst = Comparators.max(severity, ofFile.removeLast().severity());
      ofFile.add(new Finding(path, Optional.empty(), worst, FURTHER));
      return;
    }
    ofFile.add(new Finding(path, chunk, severity, what));
    count++;
    while (count - findings.lastEntry().getValue().size() >= limit) {
      count -= findings.pollLastEntry().getValue().size();
    }
  }

  private boolean isOnPage(FilePath path) {
    return TREE_ORDER.compare(path.text(), after) > 0
        && (count < limit || TREE_ORDER.compare(path.text(), findings.lastKey()) <= 0);
  }

  private static String names(Configuration configuration) {
    return configuration.members().stream()
        .map(member -> member.server().name())
        .collect(Collectors.joining(", "));
  }
}
