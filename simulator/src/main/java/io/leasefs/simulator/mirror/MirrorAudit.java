package io.leasefs.simulator.mirror;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.mirror.MirrorEntry;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.workload.MarkWriter;
import io.leasefs.simulator.workload.PlainClient;
import io.leasefs.simulator.workload.TreeImage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/** Reads the files at the end of a run, since the other rules see only the masters' checksums. */
final class MirrorAudit {
  static final String WRITES = "MIRROR.writes";

  private final EventLoop loop;
  private final WriteRules rules;
  private final Losses losses;
  private final Map<MirroredDirectory, PlainClient> clients;
  private final Map<FilePath, CompletableFuture<ByteBuffer>> reads = new HashMap<>();

  MirrorAudit(
      EventLoop loop,
      WriteRules rules,
      Losses losses,
      Map<MirroredDirectory, PlainClient> clients) {
    this.losses = losses;
    this.loop = loop;
    this.rules = rules;
    this.clients = clients;
  }

  /** The standby's last round must have begun after the last acknowledgement. */
  CompletableFuture<?> run(MirroredDirectory standby) {
    FilePath round = standby.world().read(view -> lastRound(view, standby));
    List<CompletableFuture<?>> checks = new ArrayList<>();
    standby
        .world()
        .read(view -> TreeImage.of(view, round))
        .entries()
        .forEach((name, entry) -> {
          if (entry.isFile()) {
            checks.add(read(standby, round, name).thenAccept(bytes -> compare(name, bytes, entry)));
          }
        });
    for (WriteRules.Write write : rules.writes()) {
      if (!loop.exempts(Exemption.MIRROR_WIPED, mayBeWiped(write))) {
        checks.add(find(write, standby, round));
      }
    }
    return CompletableFuture.allOf(checks.toArray(CompletableFuture<?>[]::new));
  }

  /**
   * Whether only one site may have had the write, and has lost its disks since it opened the file.
   */
  private boolean mayBeWiped(WriteRules.Write write) {
    return rules.mayBeLeftBehind(write)
        && losses.wasWipedAfter(write.side(), rules.epochStartNanos(write));
  }

  private static FilePath lastRound(StateView view, MirroredDirectory side) {
    return SnapshotApi.path(
        side.path(),
        view.mirrors().find(side.path()).flatMap(MirrorEntry::lastRound).orElseThrow().snapshot());
  }

  private void compare(String name, ByteBuffer bytes, TreeImage.Entry entry) {
    if (bytes.remaining() != entry.length()
        || !OptionalInt.of(Crc32c.of(bytes.duplicate())).equals(entry.checksum())) {
      loop.violated(RoundRules.ROUND, "the standby's " + name + " does not read as " + entry);
    }
  }

  private CompletableFuture<?> find(
      WriteRules.Write write, MirroredDirectory standby, FilePath round) {
    CompletableFuture<Boolean> found = has(standby, round, write);
    if (loop.evaluates("MIRROR.left-behind", rules.mayBeLeftBehind(write))) {
      MirroredDirectory side = write.side();
      for (String name : side.world().read(side::snapshots)) {
        if (name.startsWith("before-mirror-")) {
          found =
              found.thenCombine(
                  has(side, SnapshotApi.path(side.path(), name), write), Boolean::logicalOr);
        }
      }
    }
    return found.thenAccept(present -> {
      loop.evaluated(WRITES);
      if (!present) {
        loop.violated(WRITES, write + " was acknowledged, and is lost");
      }
    });
  }

  private CompletableFuture<Boolean> has(
      MirroredDirectory side, FilePath root, WriteRules.Write write) {
    return read(side, root, write.file())
        .thenApply(bytes -> MarkWriter.marksIn(bytes).contains(write.mark()));
  }

  /** A missing file counts as empty. */
  private CompletableFuture<ByteBuffer> read(MirroredDirectory side, FilePath root, String name) {
    return reads.computeIfAbsent(
        new FilePath(root.text() + name),
        file ->
            side.world().read(view -> view.exists(file))
                ? requireNonNull(clients.get(side)).read(file)
                : completedFuture(ByteBuffer.allocate(0)));
  }
}
