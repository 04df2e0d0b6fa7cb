package io.leasefs.cli.mirror;

import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import io.leasefs.cli.mirror.SwitchReport.Kind;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.api.MirrorApi.Status;
import io.leasefs.common.api.SnapshotApi.ScheduleStatus;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.mirror.Gaps;
import io.leasefs.mirror.Mirror;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Compares what two clusters have set up for a mirrored directory. It only reads. */
final class SwitchSurvey {
  private static final int MAX_USERS = 1_000;

  private final SwitchSide from;
  private final SwitchSide to;
  private final SwitchReport report;
  private final NavigableSet<String> owners = new TreeSet<>();
  private final NavigableSet<String> namedInAcls = new TreeSet<>();

  SwitchSurvey(SwitchSide from, SwitchSide to, SwitchReport report) {
    this.from = from;
    this.to = to;
    this.report = report;
  }

  /** Fails as a switch would if the directories are not the sides of one mirror. */
  void run() throws IOException {
    LeaseFs.join(Mirror.checkPair(from.site(), to.site()));
    checkState(from, status(from));
    checkState(to, status(to));
    if (status(to).state().role().receives()) {
      LeaseFs.join(Mirror.narrowing(from.site(), to.site()))
          .ifPresent(why -> report.refuses(Kind.MIRROR, to.site().label(), why));
    }
    ClusterStatus standby = LeaseFs.join(to.fs().admin().status());
    walk(from.fs().stat(from.directory().text()), FileDefaults.NONE, standby);
    compareSchedules();
    compareErasurePolicies();
    compareUsers();
  }

  private static Status status(SwitchSide side) {
    return LeaseFs.join(side.site().status()).orElseThrow(side.site()::notMirrored);
  }

  private void checkState(SwitchSide side, Status status) {
    String label = side.site().label();
    State state = status.state();
    if (state.role() == MirrorApi.Role.PROMOTING) {
      report.refuses(Kind.MIRROR, label, "is being promoted");
    }
    String error = status.report().map(MirrorApi.Report::error).orElse("");
    if (state.role().receives() && !error.isEmpty()) {
      report.differs(Kind.MIRROR, label, "a switch needs a round, and the last failed: " + error);
    }
    if (side.equals(to) && state.role().receives()) {
      checkFiles(side, state);
    }
  }

  private void checkFiles(SwitchSide standby, State state) {
    Gaps gaps = LeaseFs.join(standby.site().gaps(state));
    String label = standby.site().label();
    if (!gaps.skipped().isEmpty() || !gaps.unreadable().waiting().isEmpty()) {
      report.refuses(Kind.FILES, label, gaps.describe());
    } else if (!gaps.isEmpty()) {
      String outcome = "; the switch sends such files again, and is refused if it cannot";
      report.differs(Kind.FILES, label, gaps.describe() + outcome);
    }
  }

  /** No request lists quotas or users, so this visits every entry. */
  private void walk(FileStatus entry, FileDefaults ofParent, ClusterStatus standby) {
    if (!entry.owner().isEmpty() && owners.size() < MAX_USERS) {
      owners.add(entry.owner());
    }
    for (AclEntry named : Iterables.concat(entry.acl().access(), entry.acl().defaults())) {
      if (named.kind() == AclEntry.Kind.USER && namedInAcls.size() < MAX_USERS) {
        namedInAcls.add(named.name());
      }
    }
    if (entry.isDirectory()) {
      FileDefaults defaults = entry.fileDefaults();
      if (defaults.replication() != ofParent.replication()) {
        checkReplication(entry.path(), defaults.replication(), standby);
      }
      Tolerated.run(
          () -> {
            compareQuotas(entry.path());
            from.fs().entries(entry.path().text()).forEach(child -> walk(child, defaults, standby));
          },
          ErrorCode.NOT_FOUND,
          ErrorCode.NOT_A_DIRECTORY);
    }
  }

  /** Rounds copy this default but do not use it, so it first matters after the switch. */
  private void checkReplication(FilePath directory, int replicas, ClusterStatus standby) {
    int servers = standby.nodesLive();
    if (replicas > servers) {
      // A new chunk needs two servers, and may use a draining one.
      boolean fails = servers + standby.nodesDraining() < 2;
      report.differs(
          Kind.REPLICATION,
          to.label(to.counterpart(from, directory)),
          "its default is %s, but its cluster has %s, so %s; add chunkservers, or lower it with 'leasefs defaults set -R'"
              .formatted(
                  Quantities.count(replicas, "replica", "replicas"),
                  Quantities.count(servers, "live chunkserver", "live chunkservers"),
                  fails ? "writes would fail" : "new files would be under-replicated"));
    }
  }

  private void compareQuotas(FilePath directory) {
    FilePath copy = to.counterpart(from, directory);
    QuotaUsage here = from.fs().quota(directory.text());
    QuotaUsage there =
        Tolerated.get(
                () -> to.fs().quota(copy.text()), ErrorCode.NOT_FOUND, ErrorCode.NOT_A_DIRECTORY)
            .orElse(new QuotaUsage(Quota.NONE, 0, 0, Optional.empty()));
    Quota limits = there.quota();
    // A quota also counts the free space of open chunks, which the mirror does not send.
    if (exceeds(here.usedFiles(), there.usedFiles(), limits.maxFiles())
        || (exceeds(here.usedBytes(), there.usedBytes(), limits.maxBytes())
            && from.fs().usage(directory.text()).lengthBytes() > limits.maxBytes())) {
      report.refuses(
          Kind.QUOTA,
          to.label(copy),
          "its quota (" + describe(limits) + ") has no room for the source's changes");
    } else if (!here.quota().equals(limits)) {
      differs(Kind.QUOTA, copy, "quota", describe(limits), describe(here.quota()));
    }
  }

  private static boolean exceeds(long needed, long used, long limit) {
    return limit != Quota.UNLIMITED && needed > Math.max(used, limit);
  }

  private static String describe(Quota quota) {
    List<String> limits = new ArrayList<>();
    if (quota.maxBytes() != Quota.UNLIMITED) {
      limits.add(Quantities.human(quota.maxBytes()));
    }
    if (quota.maxFiles() != Quota.UNLIMITED) {
      limits.add(Quantities.count(quota.maxFiles(), "file", "files"));
    }
    if (quota.maxRetainedBytes() != Quota.UNLIMITED) {
      limits.add(Quantities.human(quota.maxRetainedBytes()) + " retained");
    }
    return limits.isEmpty() ? "none" : String.join(", ", limits);
  }

  /** A standby often keeps more snapshots than its source, which is no loss. */
  private void compareSchedules() {
    Map<FilePath, ScheduleStatus> present = new HashMap<>();
    to.fs()
        .snapshots()
        .schedules(to.directory().text())
        .forEach(it -> present.put(it.directory(), it));
    for (ScheduleStatus here : from.fs().snapshots().schedules(from.directory().text())) {
      FilePath copy = to.counterpart(from, here.directory());
      ScheduleStatus there = present.get(copy);
      if (there == null
          || !there.tiers().covers(here.tiers())
          || there.snapshotLockMillis() < here.snapshotLockMillis()) {
        String found = there == null ? "none" : describe(there);
        differs(Kind.SCHEDULE, copy, "snapshot schedule", found, describe(here));
      }
    }
  }

  private static String describe(ScheduleStatus schedule) {
    long lock = schedule.snapshotLockMillis();
    return schedule.tiers() + (lock == 0 ? "" : ", locked for " + DurationText.printMillis(lock));
  }

  private void compareErasurePolicies() {
    List<Erasure.DirectoryPolicy> here = LeaseFs.join(from.fs().admin().erasurePolicies());
    List<Erasure.DirectoryPolicy> there = LeaseFs.join(to.fs().admin().erasurePolicies());
    NavigableSet<FilePath> directories = new TreeSet<>(Comparator.comparing(FilePath::text));
    directories.add(from.directory());
    here.stream()
        .map(Erasure.DirectoryPolicy::directory)
        .filter(directory -> directory.isWithin(from.directory()))
        .forEach(directories::add);
    for (FilePath directory : directories) {
      FilePath copy = to.counterpart(from, directory);
      Optional<ErasurePolicy> wanted = nearest(here, directory);
      Optional<ErasurePolicy> found = nearest(there, copy);
      if (wanted.isPresent() && !wanted.equals(found)) {
        String text = found.map(SwitchSurvey::describe).orElse("none");
        differs(Kind.ERASURE_POLICY, copy, "erasure policy", text, describe(wanted.get()));
      }
    }
  }

  private static Optional<ErasurePolicy> nearest(List<Erasure.DirectoryPolicy> all, FilePath path) {
    return all.stream()
        .filter(one -> path.isWithin(one.directory()))
        .max(Comparator.comparingInt(one -> one.directory().text().length()))
        .map(Erasure.DirectoryPolicy::policy);
  }

  private static String describe(ErasurePolicy policy) {
    return "%s after %s, from %s"
        .formatted(
            policy.scheme(),
            DurationText.printMillis(policy.afterMillis()),
            Quantities.human(policy.minChunkBytes()));
  }

  private void differs(Kind kind, FilePath copy, String what, String found, String wanted) {
    report.differs(
        kind,
        to.label(copy),
        "its %s (%s) is not that of the source (%s)".formatted(what, found, wanted));
  }

  /** A cluster has no list of users. It accepts every certificate of its CA that is not revoked. */
  private void compareUsers() throws IOException {
    if (from.credentials().isEmpty()) {
      if (to.credentials().isPresent()) {
        report.differs(Kind.CERTIFICATES, to.site().label(), "is secure, and the source is not");
      }
      return;
    }
    if (to.credentials().isEmpty()) {
      report.differs(Kind.CERTIFICATES, to.site().label(), "is not secure, and the source is");
      return;
    }
    NavigableSet<String> revokedHere = revoked(from);
    NavigableSet<String> revokedThere = revoked(to);
    reportUsers(Sets.difference(revokedHere, revokedThere), "is revoked at the source, but not");
    owners.removeAll(revokedHere);
    reportUsers(Sets.intersection(owners, revokedThere), "owns files, but is revoked");
    namedInAcls.removeAll(revokedHere);
    namedInAcls.removeAll(owners);
    reportUsers(Sets.intersection(namedInAcls, revokedThere), "is named in an ACL, but is revoked");
    if (Files.mismatch(from.credentials().get().ca(), to.credentials().get().ca()) >= 0) {
      report.differs(
          Kind.CERTIFICATES,
          to.site().label(),
          "has another CA, from which every user needs a certificate"
              + (owners.isEmpty() ? "" : "; the owners of files are " + String.join(", ", owners))
              + (namedInAcls.isEmpty() ? "" : "; ACLs name " + String.join(", ", namedInAcls)));
    }
  }

  private void reportUsers(Set<String> users, String what) {
    users.forEach(user -> report.differs(Kind.USER, user, what + " at " + to.site()));
  }

  private static NavigableSet<String> revoked(SwitchSide side) {
    return new TreeSet<>(LeaseFs.join(side.fs().admin().identities().revoked(0)).names());
  }
}
