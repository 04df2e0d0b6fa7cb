package io.leasefs.cli.doctor;

import io.leasefs.cli.doctor.Finding.Check;
import io.leasefs.cli.doctor.Finding.Level;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.rpc.Links;
import io.leasefs.proto.v1.DataMountProto;
import io.leasefs.proto.v1.DescribeHostResponse;
import io.leasefs.proto.v1.LinkTargetProto;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Judges the certificates, file systems and limits that servers report. */
final class HostRules {
  private static final long RENEW_MILLIS = TimeUnit.DAYS.toMillis(30);
  private static final Set<String> DURABLE_TYPES = Set.of("ext4", "xfs", "btrfs", "zfs");
  private static final Set<String> UNSAFE_OPTIONS =
      Set.of("nobarrier", "barrier=0", "volatile", "fsync=volatile");
  private static final long FULL_BYTES = 64 << 20;
  private static final long MIN_OPEN_FILES = 4096;

  /** A master refuses new files at 80%. */
  private static final int MAX_LIVE_HEAP_PERCENT = 70;

  private HostRules() {}

  static List<Finding> judge(Map<LinkTargetProto, DescribeHostResponse> hosts, long wallMillis) {
    List<Finding> findings = new ArrayList<>();
    hosts.forEach((server, host) -> {
      findings.addAll(certificate(server, host, wallMillis));
      findings.addAll(limits(server.getName(), host));
      host.getMountsList().forEach(mount -> findings.addAll(mount(server.getName(), mount)));
    });
    findings.addAll(clients(hosts.values(), wallMillis));
    findings.addAll(sharing(hosts));
    return findings;
  }

  private static List<Finding> certificate(
      LinkTargetProto server, DescribeHostResponse host, long wallMillis) {
    List<Finding> findings = new ArrayList<>();
    if (host.getCertificateExpiryMillis() != 0) {
      expiry(server.getName(), host.getCertificateExpiryMillis(), wallMillis)
          .ifPresent(findings::add);
    } else if (!LinkRules.isLoopback(Links.address(server))) {
      findings.add(
          Check.CERTIFICATES.warning(
              server.getName(),
              "TLS is off, so anyone who can connect can read and delete all data",
              "set tls.cert, tls.key and tls.ca; see 'leasefs certs --help'"));
    }
    if (!host.getReloadProblem().isEmpty()) {
      findings.add(
          Check.CERTIFICATES.error(
              server.getName(),
              "the TLS files on disk are unusable: " + host.getReloadProblem(),
              "replace them before the server restarts; until then it uses the previous ones"));
    }
    return findings;
  }

  static Optional<Finding> expiry(String name, long expiryMillis, long wallMillis) {
    if (expiryMillis - wallMillis >= RENEW_MILLIS) {
      return Optional.empty();
    }
    boolean expired = expiryMillis <= wallMillis;
    return Optional.of(
        new Finding(
            expired ? Level.ERROR : Level.WARNING,
            Check.CERTIFICATES,
            name,
            "the certificate or its CA " + expiresAt(expiryMillis, wallMillis),
            "run 'leasefs certs renew', or first 'leasefs certs renew-ca', and replace the files; no restart is needed"));
  }

  /** Only one master may have seen a renewal. An expired client is no error of the cluster. */
  private static List<Finding> clients(Collection<DescribeHostResponse> hosts, long wallMillis) {
    Map<String, Long> latest = new TreeMap<>();
    for (DescribeHostResponse host : hosts) {
      host.getClientExpiryMillisMap()
          .forEach((name, expiry) -> latest.merge(name, expiry, Math::max));
    }
    return latest.entrySet().stream()
        .filter(client -> client.getValue() - wallMillis < RENEW_MILLIS)
        .map(client ->
            Check.CERTIFICATES.warning(
                "client " + client.getKey(),
                "the certificate " + expiresAt(client.getValue(), wallMillis),
                "renew it with 'leasefs certs renew' or 'leasefs init --renew'; this warning ends when the client connects with the new one, or is revoked"))
        .toList();
  }

  private static String expiresAt(long expiryMillis, long wallMillis) {
    return (expiryMillis <= wallMillis ? "expired at " : "expires at ")
        + Quantities.instant(expiryMillis);
  }

  static List<Finding> limits(String name, DescribeHostResponse host) {
    List<Finding> findings = new ArrayList<>();
    String raise = "raise 'ulimit -n', or LimitNOFILE in the systemd unit, and restart the server";
    if (host.getOpenFiles() >= 0.9 * host.getMaxOpenFiles()) {
      findings.add(
          Check.LIMITS.error(
              name,
              host.getOpenFiles() + " of at most " + host.getMaxOpenFiles() + " files are open",
              raise));
    } else if (host.getMaxOpenFiles() < MIN_OPEN_FILES) {
      findings.add(
          Check.LIMITS.warning(
              name,
              "only "
                  + host.getMaxOpenFiles()
                  + " files may be open; use at least "
                  + MIN_OPEN_FILES,
              raise));
    }
    String heap = "the heap of " + Quantities.human(host.getMaxHeapBytes());
    if (host.getLiveHeapPercent() >= MAX_LIVE_HEAP_PERCENT) {
      findings.add(
          Check.LIMITS.warning(
              name,
              heap + " is " + host.getLiveHeapPercent() + "% full",
              "raise -Xmx in LEASEFS_OPTS"));
    }
    if (host.getMaxHeapBytes() > 0.85 * host.getMemoryBytes()) {
      findings.add(
          Check.LIMITS.warning(
              name,
              heap
                  + " leaves too little of "
                  + Quantities.human(host.getMemoryBytes())
                  + " of memory",
              "add memory or lower -Xmx in LEASEFS_OPTS, or the kernel may kill the server"));
    }
    return findings;
  }

  static List<Finding> mount(String name, DataMountProto mount) {
    String path = mount.getPath();
    if (!mount.getFailure().isEmpty()) {
      return List.of(
          Check.FILE_SYSTEMS.error(
              name,
              path + " cannot be examined: " + mount.getFailure(),
              "check the disk and the kernel's log"));
    }
    List<Finding> findings = new ArrayList<>();
    type(name, mount).ifPresent(findings::add);
    List<String> options = mount.getOptionsList();
    for (String option : options) {
      if (option.equals("ro") || option.equals("emergency_ro")) {
        findings.add(
            Check.FILE_SYSTEMS.error(
                name, path + " is mounted read-only", "look for disk errors in the kernel's log"));
      } else if (UNSAFE_OPTIONS.contains(option)) {
        findings.add(
            Check.FILE_SYSTEMS.warning(
                name,
                path + " is mounted with " + option + ", so a power failure can lose synced data",
                "mount it without that option"));
      }
    }
    if (mount.getFreeBytes() < Math.max(FULL_BYTES, mount.getTotalBytes() / 10)) {
      findings.add(
          new Finding(
              mount.getFreeBytes() < FULL_BYTES ? Level.ERROR : Level.WARNING,
              Check.FILE_SYSTEMS,
              name,
              "%s has only %s of %s free"
                  .formatted(
                      path,
                      Quantities.human(mount.getFreeBytes()),
                      Quantities.human(mount.getTotalBytes())),
              "free or add space; see 'leasefs df'"));
    }
    return Collections.unmodifiableList(findings);
  }

  private static Optional<Finding> type(String name, DataMountProto mount) {
    if (DURABLE_TYPES.contains(mount.getType())) {
      return Optional.empty();
    }
    String hint = "keep the data on ext4, XFS, Btrfs or ZFS";
    return Optional.of(
        switch (mount.getType()) {
          case "" ->
              Check.FILE_SYSTEMS.notChecked(
                  name, mount.getPath() + " is on an unknown file system", hint);
          case "overlay" ->
              Check.FILE_SYSTEMS.warning(
                  name,
                  mount.getPath() + " is on overlayfs, which is usually deleted with its container",
                  "keep the data on a volume");
          default ->
              Check.FILE_SYSTEMS.warning(
                  name,
                  mount.getPath()
                      + " is on "
                      + mount.getType()
                      + ", where synced data may not be durable",
                  hint);
        });
  }

  private static List<Finding> sharing(Map<LinkTargetProto, DescribeHostResponse> hosts) {
    record Disk(String server, String path) {}
    Map<String, List<Disk>> byFileSystem = new LinkedHashMap<>();
    hosts.forEach((server, host) -> {
      for (DataMountProto mount : host.getMountsList()) {
        if (!server.getMaster() && mount.getFailure().isEmpty()) {
          byFileSystem
              .computeIfAbsent(mount.getId(), _ -> new ArrayList<>())
              .add(new Disk(server.getName(), mount.getPath()));
        }
      }
    });
    List<Finding> findings = new ArrayList<>();
    for (List<Disk> disks : byFileSystem.values()) {
      List<String> others =
          disks.stream().skip(1).map(disk -> disk.server + ":" + disk.path).toList();
      if (!others.isEmpty()) {
        findings.add(
            Check.FILE_SYSTEMS.warning(
                disks.getFirst().server,
                disks.getFirst().path + " shares a file system with " + Finding.some(others),
                "give each its own disk: they fail together, and their space is counted for each"));
      }
    }
    return findings;
  }
}
