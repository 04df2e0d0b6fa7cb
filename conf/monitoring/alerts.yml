# Prometheus alert rules for LeaseFS. See docs/operating/monitoring.md.
# Each "runbook" is a path in the source tree and in the distribution.
groups:
  - name: leasefs
    rules:
      # No delay: the master has already waited for the session to expire. Drained servers may stop.
      - alert: LeaseFsServerDown
        expr: >-
          max by (job, server) (leasefs_cluster_server_up + leasefs_cluster_server_drained) == 0
          unless on (job, server) leasefs_cluster_server_maintenance_seconds > 0
        labels: { severity: warning }
        annotations:
          summary: "Chunkserver {{ $labels.server }} is down."
          description: "Restart it, or remove it with 'leasefs node rm'."
          runbook: "docs/operating/runbooks.md#a-chunkserver-is-down"

      - alert: LeaseFsNoLeader
        expr: count by (job) (up{job=~"leasefs.*"}) unless on (job) leasefs_cluster_term
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "No master is serving."
          description: "Start a majority of the masters and check their /health."
          runbook: "docs/operating/runbooks.md#there-is-no-leader"

      - alert: LeaseFsMasterDown
        expr: >-
          max by (job, master) (leasefs_master_peer_up
          and on (job, instance) leasefs_master_leading == 1) == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The leader cannot reach {{ $labels.master }}."
          description: "Restart or replace it. See 'leasefs masters'."
          runbook: "docs/operating/runbooks.md#one-master-is-down"

      - alert: LeaseFsMasterStuck
        expr: max by (job, master) (leasefs_master_peer_stuck) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.master }} has stopped applying the log."
          description: "Check its log and disk. Restart or replace it."
          runbook: "docs/operating/runbooks.md#a-master-is-stuck-or-far-behind"

      - alert: LeaseFsBackupOverdue
        expr: >-
          time() - max by (job) (leasefs_master_backup_timestamp_seconds)
          > 2 * max by (job) (leasefs_master_backup_interval_seconds > 0)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The last scheduled backup is over two intervals old."
          description: "Check the leader's log and its backup.dir."
          runbook: "docs/operating/runbooks.md#backups-are-overdue"

      - alert: LeaseFsMasterLagging
        expr: max by (job, master) (leasefs_master_peer_lag_entries) > 10000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.master }} is far behind the leader."
          description: "Check its disk and network."
          runbook: "docs/operating/runbooks.md#a-master-is-stuck-or-far-behind"

      - alert: LeaseFsChunksUnavailable
        expr: max by (job) (leasefs_cluster_chunks_unavailable) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Some chunks cannot be read."
          description: "Restart dead chunkservers. 'leasefs fsck' lists the files."
          runbook: "docs/operating/runbooks.md#chunks-are-unavailable"

      - alert: LeaseFsChunksUnderReplicated
        expr: max by (job) (leasefs_cluster_chunks_under_replicated) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Chunks have lacked replicas for 15 minutes."
          description: "'leasefs why PATH' tells what a repair is waiting for."
          runbook: "docs/operating/runbooks.md#chunks-stay-under-replicated"

      - alert: LeaseFsDataMisplaced
        expr: max by (job) (leasefs_cluster_chunks_misplaced + leasefs_cluster_stripes_misplaced) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Chunks or stripes have depended on one rack for an hour."
          description: "Start chunkservers or free space on other racks. 'leasefs fsck' lists the files."
          runbook: "docs/operating/runbooks.md#data-depends-on-one-rack"

      # One rack, or fewer than three masters, can never tolerate a loss.
      - alert: LeaseFsNoRedundancy
        expr: >-
          max by (job, domain) (leasefs_cluster_tolerable_losses{domain="server"}
          or (leasefs_cluster_tolerable_losses{domain="rack"} and on (job) leasefs_cluster_racks > 1)
          or label_replace(leasefs_master_tolerable_losses
          and on (job, instance) leasefs_master_leading == 1
          and on (job, instance) count by (job, instance) (leasefs_master_peer_up) > 2,
          "domain", "master", "", "")) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The cluster cannot lose another {{ $labels.domain }}."
          description: "See 'leasefs status'. 'leasefs node ok-to-stop' names a file at risk."
          runbook: "docs/operating/runbooks.md#the-cluster-cannot-lose-another-server"

      - alert: LeaseFsCorruptReplicas
        expr: max by (job) (leasefs_cluster_replicas_corrupt) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Corrupt replicas are not being repaired."
          description: "Run 'leasefs fsck' and check the disks."
          runbook: "docs/operating/runbooks.md#replicas-stay-corrupt"

      # Expendable trash counts as free space. It is taken to have one replica, and to be spread evenly.
      - alert: LeaseFsDiskAlmostFull
        expr: >-
          min by (job, server) (leasefs_cluster_server_free_bytes
          / leasefs_cluster_server_capacity_bytes) < 0.1
          unless min by (job, server) (leasefs_cluster_server_free_bytes
          / leasefs_cluster_server_capacity_bytes)
          + on (job) group_left () (max by (job) (leasefs_master_trash_expendable_bytes)
          / sum by (job) (max by (job, server) (leasefs_cluster_server_capacity_bytes))) >= 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.server }} has less than 10% free space."
          description: "Empty the trash or add capacity."
          runbook: "docs/operating/runbooks.md#the-cluster-is-full"

      - alert: LeaseFsDiskFailed
        expr: max by (job, server) (leasefs_cluster_server_disks_failed) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.server }} has a failed disk."
          description: "Find it with 'leasefs disk ls', and replace it."
          runbook: "docs/operating/runbooks.md#a-disk-has-failed"

      - alert: LeaseFsScrubOverdue
        expr: max by (job, server) (leasefs_cluster_server_scrub_age_seconds) > 28 * 86400
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.server }} has a disk that was not scrubbed for 28 days."
          description: "Check scrub.period and scrub.rate."
          runbook: "docs/operating/runbooks.md#scrubbing-is-overdue"

      - alert: LeaseFsDiskStalled
        expr: leasefs_disk_stalled_nanos > 1e9
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Disk writes on {{ $labels.instance }} wait for over a second."
          description: "Check the disk, or drain the server."
          runbook: "docs/operating/runbooks.md#a-disk-is-slow-or-hangs"

      # The threshold suits the default lease duration of 10 s.
      - alert: LeaseFsSlowFailover
        expr: >-
          histogram_quantile(0.9, sum by (job, le)
          (rate(leasefs_failover_seconds_bucket[10m]))) > 15
        labels: { severity: warning }
        annotations:
          summary: "Failovers take more than 15 seconds."
          description: "See 'leasefs lease timeline PATH'."
          runbook: "docs/operating/runbooks.md#failovers-are-slow"

      - alert: LeaseFsSlowMetadata
        expr: >-
          histogram_quantile(0.99, sum by (job, le)
          (rate(leasefs_rpc_duration_seconds_bucket{method=~"Stat|List|Layout|Mkdir|Rename|Delete"}[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Metadata requests take more than 500 ms."
          description: "Check the leader's disk, heap and CPU."
          runbook: "docs/operating/runbooks.md#the-master-is-slow"

      - alert: LeaseFsMasterOverloaded
        expr: max by (job) (leasefs_master_control_waiting) > 5000
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The master's request queue is more than half full."
          description: "Reduce the load or give the leader more CPU."
          runbook: "docs/operating/runbooks.md#the-master-is-slow"

      - alert: LeaseFsHeapAlmostFull
        expr: >-
          sum by (job, instance) (jvm_memory_used_bytes{job=~"leasefs.*", area="heap"})
          / sum by (job, instance) (jvm_memory_max_bytes{area="heap"} > 0) > 0.85
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses more than 85% of its heap."
          description: "Raise -Xmx in LEASEFS_OPTS."
          runbook: "docs/operating/runbooks.md#a-heap-is-almost-full"

      # Only servers in secure mode have this metric.
      - alert: LeaseFsCertificateExpiring
        expr: leasefs_tls_certificate_expiry_seconds - time() < 30 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The certificate chain of {{ $labels.instance }} expires within 30 days."
          description: "Renew the certificate or its CA. The log reports a refused renewal."
          runbook: "docs/operating/runbooks.md#certificates-expire"

      # Only one master may have seen the renewed certificate.
      - alert: LeaseFsClientCertificateExpiring
        expr: max by (job, client) (leasefs_tls_client_certificate_expiry_seconds) - time() < 30 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The certificate of the client {{ $labels.client }} expires within 30 days."
          description: "Renew it, and let the client connect with the new one. If the user has left, revoke the name."
          runbook: "docs/operating/runbooks.md#certificates-expire"

      - alert: LeaseFsWritesBlocked
        expr: max by (job) (leasefs_cluster_problems{kind="too_few_servers"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Too few chunkservers can take a write."
          description: "See 'leasefs status'."
          runbook: "docs/operating/runbooks.md#too-few-chunkservers-can-take-a-write"

      - alert: LeaseFsDisksFull
        expr: max by (job) (leasefs_cluster_problems{kind="no_space"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The disks are too full for a write."
          description: "Empty the trash, delete files and snapshots, or add disks. See 'leasefs status'."
          runbook: "docs/operating/runbooks.md#the-cluster-is-full"

      - alert: LeaseFsMasterHeapFull
        expr: max by (job) (leasefs_cluster_problems{kind="heap_full"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The master's heap is too full for new files."
          description: "Empty the trash, delete files and snapshots, or raise the masters' -Xmx. See 'leasefs status'."
          runbook: "docs/operating/runbooks.md#the-cluster-is-full"

      - alert: LeaseFsServerUnreachable
        expr: max by (job) (leasefs_cluster_problems{kind="server_unreachable"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A chunkserver sends heartbeats, but its peers cannot reach it."
          description: "See 'leasefs status'."
          runbook: "docs/operating/runbooks.md#a-chunkserver-cannot-be-reached"

      - alert: LeaseFsMasterDiskAlmostFull
        expr: max by (job) (leasefs_cluster_problems{kind="master_disk_full"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The disk of a master's log is almost full."
          description: "See 'leasefs status'."
          runbook: "docs/operating/runbooks.md#the-disk-of-a-master-is-almost-full"

      - alert: LeaseFsFrequentElections
        expr: max by (job) (leasefs_cluster_problems{kind="frequent_elections"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The masters have held at least 60 elections in an hour."
          description: "See 'leasefs status'."
          runbook: "docs/operating/runbooks.md#elections-are-frequent"

      - alert: LeaseFsClockWrong
        expr: max by (job) (leasefs_cluster_problems{kind="clock_wrong"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A server's clock differs from the others by more than a minute."
          description: "See 'leasefs status'."
          runbook: "docs/operating/runbooks.md#a-clock-is-wrong"

      - alert: LeaseFsScheduleFailing
        expr: max by (job) (leasefs_cluster_problems{kind=~"snapshots_failing|backups_failing"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Scheduled snapshots or backups fail."
          description: "See 'leasefs status'."
          runbook: "docs/operating/runbooks.md#a-schedule-fails"

      - alert: LeaseFsQuotaAlmostFull
        expr: max by (job, directory, limit) (leasefs_cluster_quota_used_ratio) > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Directory {{ $labels.directory }} uses over 90 % of its quota ({{ $labels.limit }})."
          description: "See 'leasefs quota get -h --id {{ $labels.directory }}'."
          runbook: "docs/operating/runbooks.md#a-quota-is-almost-full"

      - alert: LeaseFsRemovalRefused
        expr: increase(leasefs_removals_refused_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has refused to remove a replica, which means a fault in LeaseFS."
          description: "The replica was kept. See 'leasefs events'."
          runbook: "docs/operating/runbooks.md#a-removal-was-refused"

      # A restarted master counts the refusals in its log again. That is over before the 15 minutes are.
      - alert: LeaseFsQuotaReached
        expr: max by (job) (increase(leasefs_master_quota_refusals_total[10m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "A directory's quota keeps refusing changes."
          description: "See 'leasefs quota ls -h'."
          runbook: "docs/operating/runbooks.md#a-quota-is-reached"

      - alert: LeaseFsMirrorReadOnly
        expr: max by (job) (leasefs_cluster_problems{kind="mirror_read_only"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "A mirrored directory that should be writable is read-only."
          description: "See 'leasefs mirror status'."
          runbook: "docs/operating/runbooks.md#a-mirrored-directory-is-read-only"

      - alert: LeaseFsMirrorFailing
        expr: max by (job) (leasefs_cluster_problems{kind="mirror_failing"}) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "A mirror does not run, or its rounds fail."
          description: "See 'leasefs mirror status'."
          runbook: "docs/operating/runbooks.md#a-mirror-fails"

      - alert: LeaseFsMirrorBehind
        expr: max by (job) (leasefs_cluster_problems{kind="mirror_behind"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A standby is far behind its source."
          description: "See 'leasefs mirror status'."
          runbook: "docs/operating/runbooks.md#a-mirror-is-behind"
