# Alert rules of Prometheus for etcdpp. docs/operations/monitoring.md has more about them.
# Each cluster must be a job of its own, with "etcd" in its name.
# Each runbook_url is a path in the manual. To get clickable links, prefix it with the URL of your copy.
groups:
  - name: etcdpp-cluster
    rules:
      - alert: EtcdppMemberDown
        expr: up{job=~".*etcd.*"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus."
          description: "Run `etcdppctl status`. Start the member, or replace it if its machine is lost."
          runbook_url: docs/operations/troubleshooting.md#members-and-the-network
      - alert: EtcdppMajorityDown
        expr: 2 * sum by (job) (up{job=~".*etcd.*"}) <= count by (job) (up{job=~".*etcd.*"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "At least half of the members of {{ $labels.job }} do not answer Prometheus."
          description: "Without a quorum, all writes fail. Run `etcdppctl status`, and restart the missing members."
          runbook_url: docs/runbooks/quorum-loss.md
      - alert: EtcdppNoLeader
        expr: etcd_server_has_leader{job=~".*etcd.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no leader."
          description: "The member cannot reach a quorum, and rejects writes. Run `etcdppctl status`."
          runbook_url: docs/runbooks/quorum-loss.md
      - alert: EtcdppPeerUnreachable
        # A member that was removed is no longer a known peer.
        expr: etcd_network_active_peers{job=~".*etcd.*"} == 0 and etcd_network_known_peers{job=~".*etcd.*"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not reach the member {{ $labels.Remote }}."
          description: "If that member runs, check the firewall and the certificates of the peer port."
          runbook_url: docs/operations/troubleshooting.md#members-and-the-network
      - alert: EtcdppFrequentElections
        expr: increase(etcd_server_leader_changes_seen_total{job=~".*etcd.*"}[15m]) > 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has seen more than four leaders in 15 minutes."
          description: "The network or a disk is too slow for --election-timeout, or a member restarts again and again."
          runbook_url: docs/runbooks/slow-disks-and-tuning.md
      - alert: EtcdppRequestsFail
        # Streams usually end with an error when their client leaves, and the other codes are mistakes of clients.
        expr: >-
          sum by (job, instance) (rate(grpc_server_handled_total{job=~".*etcd.*", grpc_type="unary",
            grpc_code=~"Unavailable|DeadlineExceeded|ResourceExhausted|Internal|DataLoss"}[5m]))
          / sum by (job, instance) (rate(grpc_server_handled_total{job=~".*etcd.*", grpc_type="unary"}[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.instance }} fail."
          description: "Run `etcdppctl status`, and read the member's log."
          runbook_url: docs/operations/troubleshooting.md#by-symptom

  - name: etcdpp-data
    rules:
      - alert: EtcdppMemberDiverged
        expr: etcdpp_state_diverged{job=~".*etcd.*"} == 1 unless etcdpp_shadow{job=~".*etcd.*"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The data of {{ $labels.instance }} differ from those of the majority."
          description: "The member refuses clients. `etcdppctl status` shows the command that repairs it."
          runbook_url: docs/runbooks/data-corruption.md
      - alert: EtcdppShadowDiffers
        expr: etcdpp_state_diverged{job=~".*etcd.*"} == 1 and etcdpp_shadow{job=~".*etcd.*"} == 1
        labels: {severity: warning}
        annotations:
          summary: "The keys of the shadow {{ $labels.instance }} differ from the voters'."
          description: "The cluster is not affected, but its archive gets no new base snapshots. Replace the shadow."
          runbook_url: docs/operations/shadow.md#if-the-shadow-differs
      - alert: EtcdppMemberRepaired
        expr: time() - etcdpp_repair_last_timestamp_seconds{job=~".*etcd.*"} < 3600 and etcdpp_repair_last_timestamp_seconds{job=~".*etcd.*"} > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found its files damaged, and has begun a repair."
          description: "Check its disk. The old files and a report are in member/damaged-* of its data directory."
          runbook_url: docs/runbooks/data-corruption.md
      - alert: EtcdppRepairStalls
        expr: etcdpp_repair_refilling{job=~".*etcd.*"} + etcdpp_repair_waiting{job=~".*etcd.*"} > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is damaged, and its repair has not finished."
          description: "Its log says what it waits for. A refill needs a quorum of healthy members."
          runbook_url: docs/runbooks/data-corruption.md
      - alert: EtcdppDataDiffer
        expr: increase(etcdpp_state_mismatches_total{job=~".*etcd.*"}[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has found that the data of the members differ."
          description: "Its log names the members. Compare them with `etcdppctl endpoint hashkv --cluster`."
          runbook_url: docs/runbooks/data-corruption.md
      - alert: EtcdppAlarm
        expr: max by (job, alarm_type, server_id) (etcd_debugging_server_alarms{job=~".*etcd.*"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "The member {{ $labels.server_id }} of {{ $labels.job }} has raised the alarm {{ $labels.alarm_type }}."
          description: "The cluster refuses puts. `etcdppctl status` says what to do; for NOSPACE, that is `etcdppctl make-room`."
          runbook_url: docs/operations/troubleshooting.md#by-symptom
      - alert: EtcdppDataFilesDeleted
        expr: etcdpp_data_files_deleted{job=~".*etcd.*"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The data files of {{ $labels.instance }} were deleted."
          description: "Do not restart the member. Save its data with `etcdppctl snapshot save` first."
          runbook_url: docs/runbooks/deleted-data-directory.md
      - alert: EtcdppDiskHangs
        expr: >-
          etcdpp_wal_write_pending_seconds{job=~".*etcd.*"} > 5
          or (etcdpp_commit_overdue_seconds{job=~".*etcd.*"} > 5 unless etcdpp_disk_full{job=~".*etcd.*"} > 0)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A disk of {{ $labels.instance }} does not complete writes."
          description: "The member cannot store writes. Check the volume and the kernel log."
          runbook_url: docs/runbooks/slow-disks-and-tuning.md
      - alert: EtcdppWritesStalled
        expr: etcdpp_quorum_wait_seconds{job=~".*etcd.*"} > 5 and etcd_server_is_leader{job=~".*etcd.*"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The leader {{ $labels.instance }} cannot commit writes."
          description: "No quorum of members stores them. `etcdppctl status` shows whose disks hang."
          runbook_url: docs/runbooks/slow-disks-and-tuning.md
      - alert: EtcdppDiskFull
        expr: etcdpp_disk_full{job=~".*etcd.*"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A disk of {{ $labels.instance }} is full."
          description: "Free space there. The member then resumes automatically. `etcdppctl status` names the directory."
          runbook_url: docs/runbooks/database-space-exceeded.md
      - alert: EtcdppDisksRefusePuts
        expr: max by (job) (etcdpp_disk_full_refuses_puts{job=~".*etcd.*"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "Too many members of {{ $labels.job }} have full disks."
          description: "The cluster refuses puts. Free space, or delete keys and run `etcdppctl make-room`."
          runbook_url: docs/runbooks/database-space-exceeded.md
      - alert: EtcdppDatabaseNearQuota
        expr: etcd_mvcc_db_total_size_in_bytes{job=~".*etcd.*"} / (etcd_server_quota_backend_bytes{job=~".*etcd.*"} > 0) > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The database of {{ $labels.instance }} takes {{ $value | humanizePercentage }} of its quota."
          description: "At the quota, the cluster refuses puts. Run `etcdppctl make-room`, or raise --quota-backend-bytes."
          runbook_url: docs/runbooks/database-space-exceeded.md
      - alert: EtcdppDatabaseFillingUp
        expr: etcdpp_quota_full_in_seconds{job=~".*etcd.*"} > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "At its present growth, the database of {{ $labels.instance }} is full in {{ $value | humanizeDuration }}."
          description: "At the quota, the cluster refuses puts. `etcdppctl status` names the prefix and its writer."
          runbook_url: docs/runbooks/database-space-exceeded.md
      - alert: EtcdppArchiveBehind
        expr: etcdpp_archive_lag_seconds{job=~".*etcd.*"} > etcdpp_archive_interval_seconds{job=~".*etcd.*"} + 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.instance }} lacks the writes of the last {{ $value | humanizeDuration }}."
          description: "Its log has the reason. `etcdppctl archive list` shows what all members together have archived."
          runbook_url: docs/operations/backup.md#if-archiving-falls-behind
      - alert: EtcdppArchiveLags
        expr: etcdpp_archive_waiting_segments{job=~".*etcd.*"} > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "For an hour, WAL segments of {{ $labels.instance }} have been waiting for --wal-archive."
          description: "The archive is full, slow or unreachable. The member keeps at most 16 such segments, and then deletes the oldest."
          runbook_url: docs/operations/backup.md#if-archiving-falls-behind
      - alert: EtcdppArchiveFails
        expr: increase(etcdpp_archive_failures_total{job=~".*etcd.*"}[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot write to --wal-archive."
          description: "Its log has the reason."
          runbook_url: docs/operations/backup.md#if-archiving-falls-behind
      - alert: EtcdppArchiveUnrestorable
        expr: etcdpp_archive_unrestorable{job=~".*etcd.*"} == 1
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "The archive of {{ $labels.instance }} cannot restore the current state."
          description: "It needs a new base snapshot, whose upload has not finished. Check the member's log, and save a snapshot meanwhile."
          runbook_url: docs/operations/backup.md#if-the-archive-cannot-be-restored
      - alert: EtcdppArchiveEncryptionDiffers
        expr: count by (job) (count by (job, recipients) (etcdpp_archive_encryption_info{job=~".*etcd.*"})) > 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The members of {{ $labels.job }} encrypt the archive for different recipients."
          description: "`etcdppctl status` shows which members differ. Give all of them the same recipients."
          runbook_url: docs/operations/backup.md#changing-the-encryption-key
      - alert: EtcdppArchiveCleanupFails
        expr: increase(etcdpp_archive_cleanup_failures_total{job=~".*etcd.*"}[15m]) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot delete old objects from the archive."
          description: "Backups are not affected, but the archive keeps growing. Check the permission to delete, and any lock on the bucket."
          runbook_url: docs/operations/backup.md#retention
      - alert: EtcdppArchiveHasGap
        expr: increase(etcdpp_archive_gaps_total{job=~".*etcd.*"}[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has deleted a WAL segment that was not archived."
          description: "Point-in-time recovery into that gap works only if another member archived it. Save a snapshot, and repair the archive."
          runbook_url: docs/operations/backup.md#if-archiving-falls-behind

  - name: etcdpp-member
    rules:
      - alert: EtcdppCertificateExpiresSoon
        expr: etcdpp_certificate_expiry_timestamp_seconds{job=~".*etcd.*"} - time() < 30 * 86400 >= 7 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate in {{ $labels.file }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          description: "Replace the file. The member reads it without a restart."
          runbook_url: docs/runbooks/certificate-rotation.md
      - alert: EtcdppCertificateExpires
        expr: etcdpp_certificate_expiry_timestamp_seconds{job=~".*etcd.*"} - time() < 7 * 86400
        labels: {severity: critical}
        annotations:
          summary: "A certificate in {{ $labels.file }} of {{ $labels.instance }} expires within a week, or has expired."
          description: "Replace the file. The member reads it without a restart."
          runbook_url: docs/runbooks/certificate-rotation.md
      - alert: EtcdppTlsFileUnusable
        expr: etcdpp_tls_file_unusable{job=~".*etcd.*"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot use {{ $labels.file }}, or the key for it."
          description: "Its log says why. Until the file is repaired, renewals and revocations in it have no effect, and a restart may fail."
          runbook_url: docs/runbooks/certificate-rotation.md
      - alert: EtcdppCertificateUnsuitable
        expr: etcdpp_certificate_unsuitable{job=~".*etcd.*",problem!~"expired|not_allowed"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Others would refuse {{ $labels.file }} of {{ $labels.instance }}: {{ $labels.problem }}."
          description: "Open connections go on, but new ones fail. Replace the file before any member restarts."
          runbook_url: docs/runbooks/certificate-rotation.md
      - alert: EtcdppClocksDiffer
        expr: abs(etcdpp_peer_clock_difference_seconds{job=~".*etcd.*"}) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The clocks of {{ $labels.instance }} and member {{ $labels.To }} differ by {{ $value | humanizeDuration }}."
          description: "Members may refuse each other's tokens and new certificates. Check the time service of both machines."
          runbook_url: docs/operations/troubleshooting.md#other-findings
      - alert: EtcdppAuditLinesDropped
        expr: increase(etcdpp_audit_dropped_lines_total{job=~".*etcd.*"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has dropped lines of its audit log."
          description: "The file of --audit-log is slow or cannot be written. Its lines with `dropped` show the gaps."
          runbook_url: docs/operations/security.md#the-audit-log
      - alert: EtcdppScrubFoundDamage
        expr: etcdpp_scrub_damaged{job=~".*etcd.*"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The scrub has found damage in the files of {{ $labels.instance }}."
          description: "Do not restart the member. Its log names the file, and says whether it can repair itself. Save a snapshot, and check the disk."
          runbook_url: docs/runbooks/data-corruption.md
      - alert: EtcdppScrubOverdue
        expr: etcdpp_scrub_age_seconds{job=~".*etcd.*"} > 3 * etcdpp_scrub_interval_seconds{job=~".*etcd.*"}
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not finished a scrub for {{ $value | humanizeDuration }}."
          description: "Damage may go unnoticed. The member's log says why the scrub cannot go on."
          runbook_url: docs/operations/repair.md#the-scrub
      - alert: EtcdppSlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*etcd.*"}[5m])) > 0.01
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The p99 WAL fsync latency of {{ $labels.instance }} is {{ $value | humanizeDuration }}."
          description: "Each write waits for an fsync. Move the WAL to a dedicated disk with --wal-dir."
          runbook_url: docs/runbooks/slow-disks-and-tuning.md
      - alert: EtcdppApplyLags
        expr: >-
          etcd_server_proposals_committed_total{job=~".*etcd.*"} - etcd_server_proposals_applied_total{job=~".*etcd.*"} > 1000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not yet applied {{ $value }} committed entries."
          description: "Its processor or disk is too slow for the load. `etcdppctl top` shows what is written."
          runbook_url: docs/runbooks/slow-disks-and-tuning.md
      - alert: EtcdppFewFileDescriptors
        expr: os_fd_used{job=~".*etcd.*"} / os_fd_limit{job=~".*etcd.*"} > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors."
          description: "Near the limit, it accepts no more clients. Raise LimitNOFILE, or find the client that leaks connections."
          runbook_url: docs/operations/troubleshooting.md#other-findings
