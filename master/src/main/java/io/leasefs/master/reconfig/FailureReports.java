package io.leasefs.master.reconfig;

import io.leasefs.common.api.Heartbeat.FailedMember;
import io.leasefs.common.api.Heartbeat.MemberFailure;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.lease.Reconfiguration;
import io.leasefs.master.lease.Reconfiguration.Settings;
import io.leasefs.master.log.Operation.Participant;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.log.Operation.Seed;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkEntry.Pending;
import io.leasefs.master.term.Backlog;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Turns reports of unreachable replicas, from chunkservers and writers, into changes. */
public final class FailureReports {
  private static final Logger logger = LoggerFactory.getLogger(FailureReports.class);

  /** The members that the primary of a version has reported as unreachable. */
  private static final class Blame {
    final long version;
    final Set<ServerId> members = new TreeSet<>();

    Blame(long version) {
      this.version = version;
    }
  }

  private final Map<ChunkHandle, Blame> blames = new TreeMap<>();

  /** The version whose primary a writer cannot reach. */
  private final Map<ChunkHandle, Long> silentFor = new TreeMap<>();

  private final Backlog<ChunkHandle> blameChecks;
  private final Backlog<ChunkHandle> silenceChecks;
  private final StateReads metadata;
  private final ServerView servers;
  private final ReconfigurationDriver driver;
  private final ReconfigurationRequests requests;

  FailureReports(
      TermContext context, ReconfigurationDriver driver, ReconfigurationRequests requests) {
    this.metadata = context.metadata();
    this.servers = context.servers();
    this.driver = driver;
    this.requests = requests;
    this.blameChecks = new Backlog<>(context.clock(), context.tasks()::urgent, this::checkBlame);
    this.silenceChecks =
        new Backlog<>(context.clock(), context.tasks()::urgent, this::checkSilence);
  }

  /** A member reports a broken pipeline, or a recovery source reports a failed target. */
  public void memberFailed(ServerId reporter, FailedMember failed) {
    ChunkEntry entry = metadata.chunk(failed.chunk());
    if (entry != null && entry.pending().filter(p -> p.version() == failed.version()).isPresent()) {
      targetFailed(entry, entry.pending().get(), reporter, failed);
      return;
    }
    if (entry == null
        || entry.active().version() != failed.version()
        || entry.seal().isPresent()
        || entry.active().memberAt(failed.member()).isEmpty()) {
      return;
    }
    chainFailed(entry, failed.member());
    Reconfiguration reconfiguration = driver.moving(failed.chunk()).orElse(null);
    if (reconfiguration != null) {
      reconfiguration.replies().blame(failed.member());
      driver.step(entry);
      return;
    }
    boolean byPrimary =
        entry.lease().isPresent()
            && entry.lease().get().server().equals(reporter)
            && !entry.lease().get().revoked();
    if (!byPrimary) {
      if (entry.lease().isPresent() && entry.lease().get().server().equals(failed.member())) {
        noteSilence(entry, /* confirmed= */ true);
      }
      return;
    }
    Blame blame = blames.get(failed.chunk());
    if (blame == null || blame.version != failed.version()) {
      blame = new Blame(failed.version());
      blames.put(failed.chunk(), blame);
    }
    if (blame.members.add(failed.member())) {
      logger.info(
          "member failed chunk={} version={} primary={} member={} why=\"{}\"",
          failed.chunk(),
          failed.version(),
          reporter,
          failed.member(),
          failed.why());
    }
    if (!requests.isQueued(entry.handle())) {
      replaceFailed(entry, blame.members);
    }
  }

  /** The primary reports the first member that its predecessor in the chain does not reach. */
  private void chainFailed(ChunkEntry entry, ServerId member) {
    List<ServerId> chain = entry.active().members().stream().map(Member::server).toList();
    int position = chain.indexOf(member);
    if (position > 0) {
      driver.linkFailed(entry.handle(), chain.get(position - 1), member);
    }
  }

  /** Accepted only from this version's recovery source, about its own targets. */
  private void targetFailed(
      ChunkEntry entry, Pending pending, ServerId reporter, FailedMember failed) {
    Reconfiguration reconfiguration = driver.moving(failed.chunk()).orElse(null);
    if (reconfiguration == null
        || reconfiguration.version() != failed.version()
        || !pending.seed().map(Seed::server).equals(Optional.of(reporter))) {
      return;
    }
    for (Participant target : pending.targets()) {
      if (target.member().server().equals(failed.member())) {
        logger.info(
            "target failed chunk={} version={} seed={} target={} failure={} why=\"{}\"",
            failed.chunk(),
            failed.version(),
            reporter,
            failed.member(),
            failed.failure(),
            failed.why());
        if (failed.failure() == MemberFailure.UNREACHABLE) {
          driver.linkFailed(failed.chunk(), reporter, failed.member());
        }
        reconfiguration.replies().targetFailed(reporter, target.member(), failed.failure());
        driver.step(entry);
        return;
      }
    }
  }

  /**
   * Drops the failed members if enough remain. A primary that reports all others as failed,
   * although the master can reach them, is itself replaced.
   */
  private void replaceFailed(ChunkEntry entry, Set<ServerId> failed) {
    Settings settings = driver.settings(entry);
    int healthy = 0;
    int reachableCount = 0;
    for (Member member : entry.active().members()) {
      boolean reachable = servers.status(member.server()).isResponsive();
      if (reachable && !failed.contains(member.server())) {
        healthy++;
      }
      if (reachable) {
        reachableCount++;
      }
    }
    int withLearners = healthy + settings.caughtUp().size();
    if (withLearners >= settings.minReplicas()) {
      requests.want(
          entry.handle(),
          ReconfigurationReason.MEMBER_FAILED,
          ReconfigurationKind.KEEP_OPEN,
          Set.copyOf(failed));
    } else if (reachableCount >= settings.minReplicas()) {
      // Enough members are alive; recovery will show which of them can reach each other.
      boolean blamesAll = healthy <= 1 && entry.active().members().size() > 2;
      requests.want(
          entry.handle(),
          blamesAll ? ReconfigurationReason.HAND_OVER : ReconfigurationReason.MEMBER_FAILED,
          blamesAll ? ReconfigurationKind.REVOKE : ReconfigurationKind.KEEP_OPEN);
    } else if (metadata.isDeleted(entry)) {
      // No new replica will come, and the seal that precedes a purge does not need one.
      requests.want(
          entry.handle(),
          ReconfigurationReason.DELETE,
          ReconfigurationKind.REVOKE_AND_SEAL,
          Set.copyOf(failed));
    }
  }

  /**
   * A server that has registered with this leader lists its replicas. An open chunk with only two
   * members gets a new version now, even if it is idle. The restarted member could otherwise not
   * continue after the loss of the other (protocol, section 6).
   */
  public void listedAfterRegistration(List<ReplicaReport> reports) {
    for (ReplicaReport report : reports) {
      ChunkEntry entry =
          report.state() == ReplicaState.OPEN ? metadata.chunk(report.spec().handle()) : null;
      if (entry != null && isIdlePair(entry)) {
        requests.want(
            entry.handle(), ReconfigurationReason.MEMBER_FAILED, ReconfigurationKind.KEEP_OPEN);
      }
    }
  }

  private boolean isIdlePair(ChunkEntry entry) {
    List<Member> members = entry.active().members();
    return !entry.isSealed()
        && entry.pending().isEmpty()
        && members.size() == 2
        && members.stream().allMatch(member -> servers.status(member.server()).isResponsive())
        && !metadata.read(view -> view.restores().isRestored(entry));
  }

  /** A writer cannot reach the primary of this version. */
  public void writerSilent(ChunkHandle chunk, long version, boolean connectionReset) {
    ChunkEntry entry = metadata.chunk(chunk);
    if (entry == null || entry.active().version() != version || entry.lease().isEmpty()) {
      requests.needPrimary(chunk);
      return;
    }
    servers.clientComplained(entry.lease().get().server());
    silentFor.put(chunk, version);
    noteSilence(
        entry, connectionReset && !servers.status(entry.lease().get().server()).isResponsive());
  }

  /** Seals early once a member, or the master itself, confirms the writer's report. */
  private void noteSilence(ChunkEntry entry, boolean confirmed) {
    Long version = silentFor.get(entry.handle());
    if (version == null || version != entry.active().version() || entry.lease().isEmpty()) {
      return;
    }
    ServerId holder = entry.lease().get().server();
    if (confirmed || !servers.status(holder).isResponsive()) {
      requests.want(
          entry.handle(),
          ReconfigurationReason.EARLY_SEAL,
          ReconfigurationKind.REVOKE_AND_SEAL,
          Set.of(holder));
    }
  }

  /** The members that the active version's primary cannot reach. */
  public Set<ServerId> blamed(ChunkEntry entry) {
    Blame blame = blames.get(entry.handle());
    return blame != null && blame.version == entry.active().version()
        ? Set.copyOf(blame.members)
        : Set.of();
  }

  /** Acts on reports that still apply and discards the others. */
  void tick() {
    blameChecks.poll(blames.keySet());
    silenceChecks.poll(silentFor.keySet());
  }

  private void checkBlame(ChunkHandle chunk) {
    ChunkEntry entry = metadata.chunk(chunk);
    Blame blame = blames.get(chunk);
    if (entry == null
        || blame == null
        || entry.isSealed()
        || entry.active().version() != blame.version) {
      blames.remove(chunk);
    } else if (entry.pending().isEmpty() && !requests.isQueued(chunk)) {
      replaceFailed(entry, blame.members);
    }
  }

  private void checkSilence(ChunkHandle chunk) {
    ChunkEntry entry = metadata.chunk(chunk);
    Long version = silentFor.get(chunk);
    if (entry == null
        || version == null
        || entry.active().version() != version
        || entry.lease().isEmpty()) {
      silentFor.remove(chunk);
    } else {
      noteSilence(entry, /* confirmed= */ false);
    }
  }

  boolean isEmpty() {
    return blames.isEmpty() && silentFor.isEmpty();
  }
}
