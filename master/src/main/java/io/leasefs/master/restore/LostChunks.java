package io.leasefs.master.restore;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.AdoptReplicas;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.term.ChunkProposals;
import io.leasefs.master.term.ChunkUpdates;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers the files of a restored chunk whose replicas are gone, from a stripe or from the chunks
 * that replaced it after the backup (protocol, section 3). Control loop only.
 *
 * <p>Those chunks are found by the origins in their replicas, which repair passes on to new
 * replicas. The chunk is rebuilt from parity whose origin names it, and is then adopted like any
 * other. Without such parity, AdoptReplacement replaces it, in each of its files, by a chunk whose
 * origin is that place in the file. If there are several, the highest handle is preferred.
 */
final class LostChunks {
  private static final Logger logger = LoggerFactory.getLogger(LostChunks.class);

  private final StateReads metadata;
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final ChunkProposals proposals;
  private final OriginIndex index;
  private final LostStripes stripes;

  LostChunks(
      TermContext context,
      ServerView servers,
      ReplicaMap replicas,
      Outbox outbox,
      ChunkUpdates chunkUpdates,
      ChunkProposals proposals) {
    this.metadata = context.metadata();
    this.servers = servers;
    this.replicas = replicas;
    this.proposals = proposals;
    this.index = new OriginIndex(metadata, replicas);
    this.stripes = new LostStripes(context, servers, replicas, outbox, chunkUpdates, index);
  }

  void tick() {
    stripes.tick();
  }

  /** Starts a step if the chunk needs one and it is possible. Returns whether to wait for it. */
  boolean recover(RestorePlanner.Facts facts) {
    ChunkEntry entry = facts.entry();
    List<ChunkReference> positions = metadata.read(view -> view.references().of(entry));
    if (RestorePlanner.newerContent(facts)
        .filter(newer -> !entry.isSealed() || !newer.seal().equals(entry.seal()))
        .isPresent()) {
      // Only the owner gets that content.
      return positions.stream().skip(1).anyMatch(position -> replace(facts, position));
    }
    if (positions.isEmpty() || RestorePlanner.hasContent(facts) || isReconstructible(entry)) {
      return false;
    }
    return stripes
            .find(entry.handle())
            .filter(found -> mayAdopt(facts, found.coded()))
            .map(found -> stripes.rebuild(found, entry))
            .orElse(false)
        || (isKnownLost(entry)
            && positions.stream().anyMatch(position -> replace(facts, position)));
  }

  private static boolean mayAdopt(RestorePlanner.Facts facts, Origin.Coded coded) {
    ChunkEntry entry = facts.entry();
    long version = entry.active().version();
    return coded.version() >= version
        && !entry.isOfAnotherFile(coded.version())
        && (entry.seal().equals(Optional.of(coded.seal()))
            || (facts.replaceable()
                && (coded.version() > version || !entry.isSealed() || entry.isLost())));
  }

  private boolean replace(RestorePlanner.Facts facts, ChunkReference position) {
    ChunkEntry lost = facts.entry().at(position);
    if (!metadata.read(view -> view.restores().isUnwritten(position.file()))) {
      return false;
    }
    // A copy continues the serials of its source, so one with fewer was abandoned before the
    // backup.
    long serial =
        lost.seal()
            .filter(_ -> !lost.isLost())
            .map(ChunkSeal::serial)
            .orElse(lost.active().firstSerial());
    for (var candidate : index.replacementsOf(lost, position).entrySet()) {
      ChunkHandle handle = candidate.getKey();
      var copy =
          new RestorePlanner.Facts(
              lost.standInFor(handle),
              liveReports(handle),
              Set.of(),
              /* replaceable= */ true,
              facts.minReplicas(),
              facts.wallMillis());
      Optional<AdoptReplicas> found = RestorePlanner.newerContent(copy);
      if (found
          .filter(one ->
              one.committedSerial() >= serial && one.lengthBytes() <= lost.spec().capacityBytes())
          .isPresent()) {
        propose(
            new Operation.AdoptReplacement(
                position.file(),
                position.index(),
                lost.handle(),
                found.orElseThrow(),
                candidate.getValue() instanceof Origin.Rewrite));
        return true;
      }
      if (found.isEmpty()
          && stripes
              .find(handle)
              .filter(one -> one.coded().seal().serial() >= serial && mayAdopt(copy, one.coded()))
              .map(one -> stripes.rebuild(one, lost))
              .orElse(false)) {
        return true;
      }
    }
    return false;
  }

  private void propose(Operation.AdoptReplacement operation) {

    ChunkHandle adopted = operation.replicas().chunk();
    proposals.propose(
        operation.lost(),
        operation,
        () ->
            logger.info(
                "restored chunk was replaced after the backup chunk={} replacement={} file={}",
                operation.lost(),
                adopted,
                operation.file()));
  }

  private boolean isReconstructible(ChunkEntry entry) {
    return metadata
        .stripe(entry.handle())
        .filter(stripe -> missingFromStripe(entry).count() <= stripe.scheme().parity())
        .isPresent();
  }

  /** An outage alone must not change the content of a file. */
  private boolean isKnownLost(ChunkEntry entry) {
    return Stream.concat(Stream.of(entry), missingFromStripe(entry))
        .flatMap(chunk -> chunk.active().members().stream())
        .map(Member::server)
        .anyMatch(server -> !servers.status(server).isExpectedBack());
  }

  private Stream<ChunkEntry> missingFromStripe(ChunkEntry entry) {
    return metadata.read(view -> view.stripes().members(entry.handle())).stream()
        .filter(member ->
            liveReports(member.handle()).values().stream()
                .noneMatch(report -> report.seal().equals(member.seal())));
  }

  Map<ServerId, ReplicaReport> liveReports(ChunkHandle chunk) {
    Map<ServerId, ReplicaReport> live = new TreeMap<>(replicas.of(chunk));
    live.keySet().removeIf(server -> !servers.status(server).isAlive());
    return live;
  }
}
