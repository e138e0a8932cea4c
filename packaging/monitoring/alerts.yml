# Prometheus alert rules. Use one job per cluster, with a name that starts with "predastore".
# Runbook paths are relative to the manual: docs/, or /usr/share/doc/predastore.
groups:
  - name: predastore
    rules:
      # The codes of which every problem is muted.
      - record: job_code:muted_health_checks:count
        expr: |
          count by (job, code) (predastore_health_check{muted="true"})
          unless count by (job, code) (predastore_health_check{muted!="true"})

      - alert: PredastoreUnavailable
        expr: max by (job) (predastore_cluster_health_status) == 2
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Data or metadata of {{ $labels.job }} is unreadable on at least one node."
          runbook: guides/troubleshooting.md#status-messages

      - alert: PredastoreAllNodesDown
        expr: max by (job) (up{job=~"predastore.*"}) == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "No node of {{ $labels.job }} can be scraped. Check the nodes and the certificates."
          runbook: guides/nodes.md#a-node-is-down

      - alert: PredastoreUnrepairableData
        expr: |
          max by (job) (predastore_heal_unrepairable_chunks) > 0
          unless (
            count by (job) (predastore_health_check{code="data_lost"})
            unless count by (job) (predastore_health_check{code="data_damaged"})
          )
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Chunks in {{ $labels.job }} have too few intact shards."
          runbook: guides/drives.md#objects-are-damaged-beyond-repair

      - alert: PredastoreDriveFull
        expr: max by (job) (predastore_cluster_drives{state="full"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "A drive in {{ $labels.job }} is full."
          runbook: guides/drives.md#a-drive-is-full

      - alert: PredastoreDegraded
        expr: |
          max by (job) (predastore_cluster_health_status) == 1
          unless (
            count by (job) (predastore_health_check{severity!="warning",muted="true"})
            unless count by (job) (predastore_health_check{severity!="warning",muted!="true"})
          )
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Cluster {{ $labels.job }} is degraded."
          runbook: guides/troubleshooting.md#status-messages

      - alert: PredastoreHealthWarning
        expr: max by (job, code, resource) (predastore_health_check{severity="warning",muted!="true"})
        for: 1h
        labels:
          severity: info
        annotations:
          summary: "Cluster {{ $labels.job }} reports {{ $labels.code }} for {{ $labels.resource }}."
          runbook: guides/troubleshooting.md#status-messages

      - alert: PredastoreNodeDown
        expr: up{job=~"predastore.*"} == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.instance }} cannot be scraped."
          runbook: guides/nodes.md#a-node-is-down

      - alert: PredastoreDriveFailed
        expr: |
          max by (job) (predastore_cluster_drives{state="failed"}) > 0
          unless on (job) job_code:muted_health_checks:count{code=~"drive_failed|drive_lost"}
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "A drive in {{ $labels.job }} has failed."
          runbook: guides/drives.md#replace-a-failed-drive

      - alert: PredastoreDriveSuspect
        expr: |
          predastore_drive_suspect == 1
          unless on (job) job_code:muted_health_checks:count{code="drive_suspect"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Drive {{ $labels.drive }} of {{ $labels.instance }} has damaged data, and is being scrubbed."
          runbook: guides/drives.md#a-drive-has-damaged-data

      - alert: PredastoreMetadataDamaged
        expr: |
          predastore_metadata_damage_found == 1
          unless on (job) job_code:muted_health_checks:count{code="metadata_disk"}
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has found damaged metadata. Check its disk."
          runbook: guides/troubleshooting.md#slow-or-damaged-metadata

      - alert: PredastoreVoterSlow
        expr: |
          max by (job, voter) (predastore_voter_delay_seconds) > 0.25
          unless on (job) job_code:muted_health_checks:count{code=~"voter_slow|voter_lagging"}
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Voter {{ $labels.voter }} of {{ $labels.job }} is slow."
          runbook: guides/troubleshooting.md#slow-or-damaged-metadata

      - alert: PredastoreScrubOverdue
        expr: |
          predastore_scrub_overdue == 1
          unless on (job) job_code:muted_health_checks:count{code="scrub_overdue"}
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Drive {{ $labels.drive }} of {{ $labels.instance }} has not completed a scrub for two periods."
          runbook: guides/drives.md#scrub

      - alert: PredastoreSpaceRunningOut
        expr: |
          predict_linear((max by (job) (predastore_capacity_writable_bytes))[6h:5m], 3 * 86400) < 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "At the current rate, {{ $labels.job }} rejects writes within three days."
          runbook: guides/drives.md#a-drive-is-full

      - alert: PredastorePoolNearlyFull
        expr: |
          max by (job, pool) (predastore_pool_writable_bytes / predastore_pool_usable_bytes) < 0.1
          and max by (job, pool) (predastore_pool_in_use) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Less than 10 % of pool {{ $labels.pool }} in {{ $labels.job }} is writable."
          runbook: guides/drives.md#a-drive-is-full

      - alert: PredastoreDriveNearlyFull
        expr: |
          max by (job) (predastore_cluster_drives{state="near_full"}) > 0
          unless on (job) job_code:muted_health_checks:count{code="drive_near_full"}
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "A drive in {{ $labels.job }} is nearly full."
          runbook: guides/drives.md#a-drive-is-full

      - alert: PredastoreBucketAtQuota
        expr: max by (job, resource) (predastore_health_check{code="bucket_quota",muted!="true"})
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Bucket {{ $labels.resource }} of {{ $labels.job }} has reached its quota."
          runbook: guides/troubleshooting.md#status-messages

      - alert: PredastoreAccountAtQuota
        expr: max by (job, resource) (predastore_health_check{code="account_quota",muted!="true"})
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Account {{ $labels.resource }} of {{ $labels.job }} has reached its quota."
          runbook: guides/troubleshooting.md#status-messages

      - alert: PredastoreRepairStalled
        expr: |
          max by (job) (predastore_repair_pending_chunks) > 0
          unless sum by (job) (increase(predastore_heal_chunks_total[5m])) > 0
          unless on (job) job_code:muted_health_checks:count{code="repair_pending"}
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Repair in {{ $labels.job }} makes no progress."
          runbook: guides/drives.md#repair-does-not-finish

      # 501 means an unsupported operation, which is not a server fault.
      - alert: PredastoreHighErrorRate
        expr: |
          sum by (job) (rate(predastore_s3_requests_total{code=~"5..",code!="501"}[5m]))
          / sum by (job) (rate(predastore_s3_requests_total[5m])) > 0.05
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "More than 5% of the S3 requests to {{ $labels.job }} fail."
          runbook: guides/troubleshooting.md#s3-errors

      - alert: PredastoreJournalFailing
        expr: |
          max by (job) (predastore_journal_failing) == 1
          unless on (job) job_code:muted_health_checks:count{code="metadata_journal"}
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} fails to copy its metadata to the data drives."
          runbook: guides/metadata.md#the-metadata-journal-has-stalled

      - alert: PredastoreBackupFailing
        expr: |
          max by (job) (predastore_backup_failing) == 1
          unless on (job) job_code:muted_health_checks:count{code="metadata_backup"}
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Scheduled metadata backups of {{ $labels.job }} fail."
          runbook: guides/metadata.md#back-up-the-metadata

      # Set the threshold to twice the backup interval.
      - alert: PredastoreBackupStale
        expr: |
          max by (job) (predastore_backup_age_seconds) > 48 * 3600
          unless on (job) job_code:muted_health_checks:count{code="metadata_backup"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The last verified metadata backup of {{ $labels.job }} is too old."
          runbook: guides/metadata.md#back-up-the-metadata

      - alert: PredastoreKeyringNotExported
        expr: |
          max by (job) (predastore_kms_unexported_versions) > 0
          unless on (job) job_code:muted_health_checks:count{code=~"keyring_export|recovery_secret"}
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} uses a master key that has not been exported."
          runbook: guides/secrets.md#the-recovery-secret

      - alert: PredastoreMasterKeyUnavailable
        expr: max by (job) (predastore_kms_nodes_missing_keys + predastore_kms_nodes_without_vault) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Nodes of {{ $labels.job }} lack a master key or cannot use Vault."
          runbook: guides/encryption.md#failures

      - alert: PredastoreNodeCertificateExpiring
        expr: |
          predastore_certificate_end_timestamp_seconds - time() < 30 * 86400
          unless on (job) job_code:muted_health_checks:count{code="node_certificate"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The node certificate of {{ $labels.instance }} expires within 30 days."
          runbook: guides/secrets.md#renew-certificates

      - alert: PredastoreS3CertificateExpiring
        expr: |
          predastore_s3_certificate_end_timestamp_seconds - time() < 14 * 86400
          unless on (job) job_code:muted_health_checks:count{code="s3_certificate"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The S3 certificate of {{ $labels.instance }} expires within 14 days."
          runbook: guides/secrets.md#renew-certificates

      - alert: PredastoreNotificationsDelayed
        expr: |
          max by (job, target) (predastore_notification_oldest_event_age_seconds) > 300
          unless on (job) job_code:muted_health_checks:count{code="notifications_failing"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Events of {{ $labels.job }} for target {{ $labels.target }} are delayed."
          runbook: guides/notifications.md#troubleshooting

      - alert: PredastoreNotificationBacklogFull
        expr: max by (job) (predastore_notification_full_buckets) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A full event backlog in {{ $labels.job }} drops events or rejects writes."
          runbook: guides/notifications.md#troubleshooting

      - alert: PredastoreNotificationsLost
        expr: max by (job) (increase(predastore_notification_lost_events_total[1h])) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} lost or discarded events in the last hour."
          runbook: guides/notifications.md#troubleshooting

      - alert: PredastoreNotificationsRejected
        expr: max by (job) (increase(predastore_notification_rejected_events_total[1h])) > 0
        labels:
          severity: warning
        annotations:
          summary: "A target of {{ $labels.job }} rejected events in the last hour."
          runbook: guides/notifications.md#troubleshooting

      - alert: PredastoreStandbyLagging
        expr: |
          max by (job) (predastore_standby_lag_seconds) > 600
          unless on (job) job_code:muted_health_checks:count{code="standby"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The copy in the standby {{ $labels.job }} is more than 10 minutes old."
          runbook: guides/second_site.md#standby-problems

      - alert: PredastoreStandbyFailing
        expr: |
          max by (job) (predastore_standby_failing_buckets) > 0
          unless on (job) job_code:muted_health_checks:count{code="standby"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The standby {{ $labels.job }} cannot copy some changes."
          runbook: guides/second_site.md#standby-problems

      - alert: PredastoreReplicationLagging
        expr: |
          max by (job, target) (predastore_replication_lag_seconds) > 900
          unless on (job) job_code:muted_health_checks:count{code=~"replication_behind|replication_paused"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Replication of {{ $labels.job }} to target {{ $labels.target }} is more than 15 minutes behind."
          runbook: guides/second_site.md#replication-problems

      - alert: PredastoreReplicationStopped
        expr: |
          max by (job, target) (predastore_replication_paused_destinations + predastore_replication_failing_destinations) > 0
          unless on (job) job_code:muted_health_checks:count{code=~"replication_behind|replication_paused"}
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Replication of {{ $labels.job }} to target {{ $labels.target }} is paused or failing."
          runbook: guides/second_site.md#replication-problems

      - alert: PredastoreReplicationIncomplete
        expr: |
          max by (job, target) (predastore_replication_failed_changes + predastore_replication_skipped_versions + predastore_replication_lost_deletes) > 0
          unless on (job) job_code:muted_health_checks:count{code=~"replication_incomplete|replication_lost_deletes"}
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Replication of {{ $labels.job }} to target {{ $labels.target }} omits some changes."
          runbook: guides/second_site.md#replication-problems
