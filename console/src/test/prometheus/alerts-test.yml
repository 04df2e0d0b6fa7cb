# Each series has one sample a minute. It needs no alert for ten minutes, and then it does.
rule_files:
  - ../../../../conf/monitoring/alerts.yml

tests:
  - interval: 1m
    input_series:
      - series: leasefs_cluster_server_up{job="leasefs",server="cs1"}
        values: 1+0x10 0+0x30
      - series: leasefs_cluster_server_drained{job="leasefs",server="cs1"}
        values: 0+0x10 0+0x30
      - series: leasefs_cluster_server_up{job="leasefs",server="cs2"}
        values: 1+0x10 0+0x30
      - series: leasefs_cluster_server_drained{job="leasefs",server="cs2"}
        values: 1+0x10 1+0x30
      - series: leasefs_cluster_server_up{job="leasefs",server="cs3"}
        values: 0+0x40
      - series: leasefs_cluster_server_drained{job="leasefs",server="cs3"}
        values: 0+0x40
      - series: leasefs_cluster_server_maintenance_seconds{job="leasefs",server="cs3"}
        values: 60+0x40
    alert_rule_test:
      - { alertname: LeaseFsServerDown, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsServerDown
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning, server: cs1 }
            exp_annotations:
              summary: "Chunkserver cs1 is down."
              description: "Restart it, or remove it with 'leasefs node rm'."
              runbook: "docs/operating/runbooks.md#a-chunkserver-is-down"

  - interval: 1m
    input_series:
      - series: up{job="leasefs"}
        values: 1+0x10 0+0x30
      - series: leasefs_cluster_term{job="leasefs"}
        values: 1+0x10 stale
    alert_rule_test:
      - { alertname: LeaseFsNoLeader, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsNoLeader
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: critical }
            exp_annotations:
              summary: "No master is serving."
              description: "Start a majority of the masters and check their /health."
              runbook: "docs/operating/runbooks.md#there-is-no-leader"

  - interval: 1m
    input_series:
      - series: leasefs_master_peer_up{job="leasefs",master="master2"}
        values: 1+0x10 0+0x30
      - series: leasefs_master_leading{job="leasefs"}
        values: 1+0x10 1+0x30
    alert_rule_test:
      - { alertname: LeaseFsMasterDown, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsMasterDown
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning, master: master2 }
            exp_annotations:
              summary: "The leader cannot reach master2."
              description: "Restart or replace it. See 'leasefs masters'."
              runbook: "docs/operating/runbooks.md#one-master-is-down"

  - interval: 1m
    input_series:
      - series: leasefs_master_peer_stuck{job="leasefs",master="master2"}
        values: 0+0x10 1+0x30
    alert_rule_test:
      - { alertname: LeaseFsMasterStuck, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsMasterStuck
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning, master: master2 }
            exp_annotations:
              summary: "master2 has stopped applying the log."
              description: "Check its log and disk. Restart or replace it."
              runbook: "docs/operating/runbooks.md#a-master-is-stuck-or-far-behind"

  - interval: 1m
    input_series:
      - series: leasefs_master_backup_timestamp_seconds{job="leasefs"}
        values: 0+60x10 600+0x30
      - series: leasefs_master_backup_interval_seconds{job="leasefs"}
        values: 60+0x40
      - series: leasefs_master_backup_timestamp_seconds{job="unscheduled"}
        values: 0+0x40
      - series: leasefs_master_backup_interval_seconds{job="unscheduled"}
        values: 0+0x40
    alert_rule_test:
      - { alertname: LeaseFsBackupOverdue, eval_time: 20m, exp_alerts: [] }
      - alertname: LeaseFsBackupOverdue
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning }
            exp_annotations:
              summary: "The last scheduled backup is over two intervals old."
              description: "Check the leader's log and its backup.dir."
              runbook: "docs/operating/runbooks.md#backups-are-overdue"

  - interval: 1m
    input_series:
      - series: leasefs_master_peer_lag_entries{job="leasefs",master="master2"}
        values: 50+0x10 20000+0x30
    alert_rule_test:
      - { alertname: LeaseFsMasterLagging, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsMasterLagging
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning, master: master2 }
            exp_annotations:
              summary: "master2 is far behind the leader."
              description: "Check its disk and network."
              runbook: "docs/operating/runbooks.md#a-master-is-stuck-or-far-behind"

  - interval: 1m
    input_series:
      - series: leasefs_cluster_chunks_unavailable{job="leasefs"}
        values: 0+0x10 1+0x30
    alert_rule_test:
      - { alertname: LeaseFsChunksUnavailable, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsChunksUnavailable
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: critical }
            exp_annotations:
              summary: "Some chunks cannot be read."
              description: "Restart dead chunkservers. 'leasefs fsck' lists the files."
              runbook: "docs/operating/runbooks.md#chunks-are-unavailable"

  - interval: 1m
    input_series:
      - series: leasefs_cluster_chunks_under_replicated{job="leasefs"}
        values: 9+0x10 0 9+0x30
    alert_rule_test:
      - { alertname: LeaseFsChunksUnderReplicated, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsChunksUnderReplicated
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning }
            exp_annotations:
              summary: "Chunks have lacked replicas for 15 minutes."
              description: "'leasefs why PATH' tells what a repair is waiting for."
              runbook: "docs/operating/runbooks.md#chunks-stay-under-replicated"

  - interval: 1m
    input_series:
      - series: leasefs_cluster_chunks_misplaced{job="leasefs"}
        values: 9+0x30 0+0x60
      - series: leasefs_cluster_stripes_misplaced{job="leasefs"}
        values: 0+0x20 2+0x70
    alert_rule_test:
      - { alertname: LeaseFsDataMisplaced, eval_time: 50m, exp_alerts: [] }
      - alertname: LeaseFsDataMisplaced
        eval_time: 70m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning }
            exp_annotations:
              summary: "Chunks or stripes have depended on one rack for an hour."
              description: "Start chunkservers or free space on other racks. 'leasefs fsck' lists the files."
              runbook: "docs/operating/runbooks.md#data-depends-on-one-rack"

  - interval: 1m
    input_series:
      - series: leasefs_cluster_replicas_corrupt{job="leasefs"}
        values: 0+0x10 2+0x30
    alert_rule_test:
      - { alertname: LeaseFsCorruptReplicas, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsCorruptReplicas
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning }
            exp_annotations:
              summary: "Corrupt replicas are not being repaired."
              description: "Run 'leasefs fsck' and check the disks."
              runbook: "docs/operating/runbooks.md#replicas-stay-corrupt"

  - interval: 1m
    input_series:
      - series: leasefs_cluster_server_free_bytes{job="leasefs",server="cs1"}
        values: 11+0x10 9+0x30
      - series: leasefs_cluster_server_capacity_bytes{job="leasefs",server="cs1"}
        values: 100+0x10 100+0x30
    alert_rule_test:
      - { alertname: LeaseFsDiskAlmostFull, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsDiskAlmostFull
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning, server: cs1 }
            exp_annotations:
              summary: "cs1 has less than 10% free space."
              description: "Empty the trash or add capacity."
              runbook: "docs/operating/runbooks.md#the-cluster-is-full"

  - interval: 1m
    input_series:
      - series: leasefs_cluster_server_disks_failed{job="leasefs",server="cs1"}
        values: 0+0x10 1+0x30
    alert_rule_test:
      - { alertname: LeaseFsDiskFailed, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsDiskFailed
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning, server: cs1 }
            exp_annotations:
              summary: "cs1 has a failed disk."
              description: "Find it with 'leasefs disk ls', and replace it."
              runbook: "docs/operating/runbooks.md#a-disk-has-failed"

  - interval: 1m
    input_series:
      - series: leasefs_cluster_server_scrub_age_seconds{job="leasefs",server="cs1"}
        values: 0+0x10 2500000+0x30
    alert_rule_test:
      - { alertname: LeaseFsScrubOverdue, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsScrubOverdue
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning, server: cs1 }
            exp_annotations:
              summary: "cs1 has a disk that was not scrubbed for 28 days."
              description: "Check scrub.period and scrub.rate."
              runbook: "docs/operating/runbooks.md#scrubbing-is-overdue"

  - interval: 1m
    input_series:
      - series: leasefs_disk_stalled_nanos{job="leasefs",instance="cs1"}
        values: 5000000+0x10 3000000000+0x30
    alert_rule_test:
      - { alertname: LeaseFsDiskStalled, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsDiskStalled
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning, instance: cs1 }
            exp_annotations:
              summary: "Disk writes on cs1 wait for over a second."
              description: "Check the disk, or drain the server."
              runbook: "docs/operating/runbooks.md#a-disk-is-slow-or-hangs"

  - interval: 1m
    input_series:
      - series: leasefs_failover_seconds_bucket{job="leasefs",le="15.0"}
        values: 0+1x10 10+0x30
      - series: leasefs_failover_seconds_bucket{job="leasefs",le="30.0"}
        values: 0+1x41
      - series: leasefs_failover_seconds_bucket{job="leasefs",le="+Inf"}
        values: 0+1x41
    alert_rule_test:
      - { alertname: LeaseFsSlowFailover, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsSlowFailover
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning }
            exp_annotations:
              summary: "Failovers take more than 15 seconds."
              description: "See 'leasefs lease timeline PATH'."
              runbook: "docs/operating/runbooks.md#failovers-are-slow"

  - interval: 1m
    input_series:
      - series: leasefs_rpc_duration_seconds_bucket{job="leasefs",method="Stat",le="0.5"}
        values: 0+9x10 90+0x30
      - series: leasefs_rpc_duration_seconds_bucket{job="leasefs",method="Stat",le="1.0"}
        values: 0+9x41
      - series: leasefs_rpc_duration_seconds_bucket{job="leasefs",method="Stat",le="+Inf"}
        values: 0+9x41
    alert_rule_test:
      - { alertname: LeaseFsSlowMetadata, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsSlowMetadata
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning }
            exp_annotations:
              summary: "Metadata requests take more than 500 ms."
              description: "Check the leader's disk, heap and CPU."
              runbook: "docs/operating/runbooks.md#the-master-is-slow"

  - interval: 1m
    input_series:
      - series: leasefs_master_control_waiting{job="leasefs"}
        values: 100+0x10 8000+0x30
    alert_rule_test:
      - { alertname: LeaseFsMasterOverloaded, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsMasterOverloaded
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning }
            exp_annotations:
              summary: "The master's request queue is more than half full."
              description: "Reduce the load or give the leader more CPU."
              runbook: "docs/operating/runbooks.md#the-master-is-slow"

  - interval: 1m
    input_series:
      - series: jvm_memory_used_bytes{job="leasefs",instance="master",area="heap"}
        values: 50+0x10 90+0x30
      - series: jvm_memory_max_bytes{job="leasefs",instance="master",area="heap"}
        values: 100+0x10 100+0x30
    alert_rule_test:
      - { alertname: LeaseFsHeapAlmostFull, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsHeapAlmostFull
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning, instance: master }
            exp_annotations:
              summary: "master uses more than 85% of its heap."
              description: "Raise -Xmx in LEASEFS_OPTS."
              runbook: "docs/operating/runbooks.md#a-heap-is-almost-full"

  - interval: 1m
    input_series:
      - series: leasefs_cluster_tolerable_losses{job="leasefs",domain="server"}
        values: 1+0x10 0+0x30
      - series: leasefs_cluster_tolerable_losses{job="leasefs",domain="rack"}
        values: 1+0x10 0+0x30
      - series: leasefs_cluster_racks{job="leasefs"}
        values: 2+0x40
      - series: leasefs_master_tolerable_losses{job="leasefs"}
        values: 1+0x10 0+0x30
      - series: leasefs_master_leading{job="leasefs"}
        values: 1+0x40
      - series: leasefs_master_peer_up{job="leasefs",master="master1"}
        values: 1+0x40
      - series: leasefs_master_peer_up{job="leasefs",master="master2"}
        values: 1+0x40
      - series: leasefs_master_peer_up{job="leasefs",master="master3"}
        values: 1+0x10 0+0x30
      - series: leasefs_cluster_tolerable_losses{job="leasefs-small",domain="rack"}
        values: 0+0x40
      - series: leasefs_cluster_racks{job="leasefs-small"}
        values: 1+0x40
      - series: leasefs_master_tolerable_losses{job="leasefs-small"}
        values: 0+0x40
      - series: leasefs_master_leading{job="leasefs-small"}
        values: 1+0x40
    alert_rule_test:
      - { alertname: LeaseFsNoRedundancy, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsNoRedundancy
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning, domain: server }
            exp_annotations:
              summary: "The cluster cannot lose another server."
              description: "See 'leasefs status'. 'leasefs node ok-to-stop' names a file at risk."
              runbook: "docs/operating/runbooks.md#the-cluster-cannot-lose-another-server"
          - exp_labels: { job: leasefs, severity: warning, domain: rack }
            exp_annotations:
              summary: "The cluster cannot lose another rack."
              description: "See 'leasefs status'. 'leasefs node ok-to-stop' names a file at risk."
              runbook: "docs/operating/runbooks.md#the-cluster-cannot-lose-another-server"
          - exp_labels: { job: leasefs, severity: warning, domain: master }
            exp_annotations:
              summary: "The cluster cannot lose another master."
              description: "See 'leasefs status'. 'leasefs node ok-to-stop' names a file at risk."
              runbook: "docs/operating/runbooks.md#the-cluster-cannot-lose-another-server"

  # The test's clock starts at 0. The first certificate expires after 30 days and 20 minutes.
  - interval: 1m
    input_series:
      - series: leasefs_tls_certificate_expiry_seconds{job="leasefs",instance="cs1"}
        values: 2593200+0x40
      - series: leasefs_tls_certificate_expiry_seconds{job="leasefs",instance="cs2"}
        values: 31536000+0x40
    alert_rule_test:
      - { alertname: LeaseFsCertificateExpiring, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsCertificateExpiring
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning, instance: cs1 }
            exp_annotations:
              summary: "The certificate chain of cs1 expires within 30 days."
              description: "Renew the certificate or its CA. The log reports a refused renewal."
              runbook: "docs/operating/runbooks.md#certificates-expire"

  # After 40 minutes, the client connects to another master with a renewed certificate.
  - interval: 1m
    input_series:
      - series: leasefs_tls_client_certificate_expiry_seconds{job="leasefs",instance="m1",client="etl"}
        values: 2593200+0x60
      - series: leasefs_tls_client_certificate_expiry_seconds{job="leasefs",instance="m2",client="etl"}
        values: 2593200+0x39 31536000+0x20
    alert_rule_test:
      - { alertname: LeaseFsClientCertificateExpiring, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsClientCertificateExpiring
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning, client: etl }
            exp_annotations:
              summary: "The certificate of the client etl expires within 30 days."
              description: "Renew it, and let the client connect with the new one. If the user has left, revoke the name."
              runbook: "docs/operating/runbooks.md#certificates-expire"
      - { alertname: LeaseFsClientCertificateExpiring, eval_time: 50m, exp_alerts: [] }

  # The problem in the fifth minute passes by itself.
  - interval: 1m
    input_series:
      - series: leasefs_cluster_problems{job="leasefs",kind="mirror_read_only"}
        values: 0+0x4 1 0+0x4 1+0x30
    alert_rule_test:
      - { alertname: LeaseFsMirrorReadOnly, eval_time: 5m, exp_alerts: [] }
      - alertname: LeaseFsMirrorReadOnly
        eval_time: 13m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: critical }
            exp_annotations:
              summary: "A mirrored directory that should be writable is read-only."
              description: "See 'leasefs mirror status'."
              runbook: "docs/operating/runbooks.md#a-mirrored-directory-is-read-only"

  # The problem in the fifth minute passes by itself.
  - interval: 1m
    input_series:
      - series: leasefs_cluster_problems{job="leasefs",kind="mirror_failing"}
        values: 0+0x4 1 0+0x4 1+0x30
    alert_rule_test:
      - { alertname: LeaseFsMirrorFailing, eval_time: 5m, exp_alerts: [] }
      - alertname: LeaseFsMirrorFailing
        eval_time: 13m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning }
            exp_annotations:
              summary: "A mirror does not run, or its rounds fail."
              description: "See 'leasefs mirror status'."
              runbook: "docs/operating/runbooks.md#a-mirror-fails"

  # The problem in the fifth minute passes by itself.
  - interval: 1m
    input_series:
      - series: leasefs_cluster_problems{job="leasefs",kind="mirror_behind"}
        values: 0+0x4 1 0+0x4 1+0x30
    alert_rule_test:
      - { alertname: LeaseFsMirrorBehind, eval_time: 5m, exp_alerts: [] }
      - alertname: LeaseFsMirrorBehind
        eval_time: 13m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning }
            exp_annotations:
              summary: "A standby is far behind its source."
              description: "See 'leasefs mirror status'."
              runbook: "docs/operating/runbooks.md#a-mirror-is-behind"

  # The refusals of the second minute do not go on.
  - interval: 1m
    input_series:
      - series: leasefs_master_quota_refusals_total{job="leasefs"}
        values: 0 0 9+0x18 10+1x30
    alert_rule_test:
      - { alertname: LeaseFsQuotaReached, eval_time: 18m, exp_alerts: [] }
      - alertname: LeaseFsQuotaReached
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning }
            exp_annotations:
              summary: "A directory's quota keeps refusing changes."
              description: "See 'leasefs quota ls -h'."
              runbook: "docs/operating/runbooks.md#a-quota-is-reached"

  # Directory 7 fills up, and keeps its alert when the leader changes. Directory 8 stays at 90 %.
  - interval: 1m
    input_series:
      - series: leasefs_cluster_quota_used_ratio{job="leasefs", instance="m1", directory="7", limit="bytes"}
        values: 0.5 0.5 0.95 0.95 stale
      - series: leasefs_cluster_quota_used_ratio{job="leasefs", instance="m2", directory="7", limit="bytes"}
        values: _x4 0.95+0x10
      - series: leasefs_cluster_quota_used_ratio{job="leasefs", instance="m2", directory="8", limit="files"}
        values: 0.9+0x14
    alert_rule_test:
      - { alertname: LeaseFsQuotaAlmostFull, eval_time: 6m, exp_alerts: [] }
      - alertname: LeaseFsQuotaAlmostFull
        eval_time: 8m
        exp_alerts:
          - exp_labels: { job: leasefs, directory: "7", limit: bytes, severity: warning }
            exp_annotations:
              summary: "Directory 7 uses over 90 % of its quota (bytes)."
              description: "See 'leasefs quota get -h --id 7'."
              runbook: "docs/operating/runbooks.md#a-quota-is-almost-full"

  - interval: 1m
    input_series:
      - series: leasefs_cluster_problems{job="leasefs",kind="no_space"}
        values: 0+0x10 1+0x30
    alert_rule_test:
      - { alertname: LeaseFsDisksFull, eval_time: 10m, exp_alerts: [] }
      - { alertname: LeaseFsWritesBlocked, eval_time: 30m, exp_alerts: [] }
      - alertname: LeaseFsDisksFull
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: critical }
            exp_annotations:
              summary: "The disks are too full for a write."
              description: "Empty the trash, delete files and snapshots, or add disks. See 'leasefs status'."
              runbook: "docs/operating/runbooks.md#the-cluster-is-full"

  - interval: 1m
    input_series:
      - series: leasefs_cluster_problems{job="leasefs",kind="heap_full"}
        values: 0+0x10 1+0x30
    alert_rule_test:
      - { alertname: LeaseFsMasterHeapFull, eval_time: 10m, exp_alerts: [] }
      - { alertname: LeaseFsWritesBlocked, eval_time: 30m, exp_alerts: [] }
      - alertname: LeaseFsMasterHeapFull
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: critical }
            exp_annotations:
              summary: "The master's heap is too full for new files."
              description: "Empty the trash, delete files and snapshots, or raise the masters' -Xmx. See 'leasefs status'."
              runbook: "docs/operating/runbooks.md#the-cluster-is-full"

  # Live data takes the place of expendable trash.
  - interval: 1m
    input_series:
      - series: leasefs_cluster_server_free_bytes{job="leasefs",server="cs1"}
        values: 5+0x40
      - series: leasefs_cluster_server_capacity_bytes{job="leasefs",server="cs1"}
        values: 100+0x40
      - series: leasefs_master_trash_expendable_bytes{job="leasefs",instance="m1"}
        values: 6+0x10 4+0x30
    alert_rule_test:
      - { alertname: LeaseFsDiskAlmostFull, eval_time: 10m, exp_alerts: [] }
      - alertname: LeaseFsDiskAlmostFull
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job: leasefs, severity: warning, server: cs1 }
            exp_annotations:
              summary: "cs1 has less than 10% free space."
              description: "Empty the trash or add capacity."
              runbook: "docs/operating/runbooks.md#the-cluster-is-full"

  # One refusal raises the alert for an hour.
  - interval: 1m
    input_series:
      - series: leasefs_removals_refused_total{job="leasefs", instance="m1"}
        values: 0+0x4 1+0x70
    alert_rule_test:
      - { alertname: LeaseFsRemovalRefused, eval_time: 4m, exp_alerts: [] }
      - alertname: LeaseFsRemovalRefused
        eval_time: 6m
        exp_alerts:
          - exp_labels: { job: leasefs, instance: m1, severity: warning }
            exp_annotations:
              summary: "m1 has refused to remove a replica, which means a fault in LeaseFS."
              description: "The replica was kept. See 'leasefs events'."
              runbook: "docs/operating/runbooks.md#a-removal-was-refused"
      - { alertname: LeaseFsRemovalRefused, eval_time: 70m, exp_alerts: [] }
